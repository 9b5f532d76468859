//! Converts typed [`Request`]s into the commands that the grammar produces, so that both are executed alike.

use chatty_protocol::event::Rank;
use chatty_protocol::features::account::settings::Switch;
use chatty_protocol::features::room::policy::{Door, Listing, Writers};

use crate::commands::grammar::{ParsedInput, required_nick, room, without_spaces};
use crate::commands::messages::MessageCommand;
use crate::commands::moderation::{ModerationCommand, RoomSetting};
use crate::model::Request;

/// The command for a request, or the error message for an invalid name.
pub(crate) fn command(request: Request) -> Result<ParsedInput, String> {
    let set =
        |setting: RoomSetting| ParsedInput::Moderation(ModerationCommand::Room(Some(setting)));
    Ok(match request {
        Request::SetNick(nick) => {
            ParsedInput::Nick(required_nick("nick", without_spaces("nick", &nick)?)?)
        }
        Request::SetAway(reason) => ParsedInput::Away(reason),
        Request::Ignore(nick) => ParsedInput::Ignore(Some(nick), Switch::On),
        Request::CreateGroup(nicks) => {
            ParsedInput::Moderation(ModerationCommand::PrivateGroup(nicks))
        }
        Request::OpenGroup(nicks) => ParsedInput::Moderation(ModerationCommand::group(&nicks)?),
        Request::SetModerator(nick, on) => {
            ParsedInput::Role(nick, if on { Rank::Op } else { Rank::Member })
        }
        Request::SetReadOnly(nick, on) => {
            let switch = if on { Switch::On } else { Switch::Off };
            ParsedInput::Moderation(ModerationCommand::Quiet(nick, switch))
        }
        Request::Kick { nick, reason } => ParsedInput::Kick(nick, reason),
        Request::Ban { nick, duration_ms, reason } => {
            ParsedInput::Moderation(ModerationCommand::Ban(nick, duration_ms, reason))
        }
        Request::SetTopic(topic) => ParsedInput::Topic(Some(topic)),
        Request::ListPins => ParsedInput::Pins,
        Request::SetNotifyAll(all) => {
            ParsedInput::Message(MessageCommand::Notify { all: Some(all), room: None })
        }
        Request::SetPrivate(true) => set(RoomSetting::Join(Door::Invited)),
        Request::SetPrivate(false) => set(RoomSetting::Join(Door::Open)),
        Request::SetHidden(true) => set(RoomSetting::Listing(Listing::Hidden)),
        Request::SetHidden(false) => set(RoomSetting::Listing(Listing::Listed)),
        Request::SetModerated(true) => set(RoomSetting::Writers(Writers::Ops)),
        Request::SetModerated(false) => set(RoomSetting::Writers(Writers::All)),
        Request::RenameRoom(name) => {
            ParsedInput::Rename(room("rename", without_spaces("rename", &name)?)?)
        }
        Request::DeleteRoom(name) => ParsedInput::Delete(room("delete", &name)?),
        Request::ClaimOwnership(link) => ParsedInput::Own(link.reveal().to_owned()),
        Request::AcceptInvitation(link) => ParsedInput::Accept(link.reveal().to_owned()),
    })
}
