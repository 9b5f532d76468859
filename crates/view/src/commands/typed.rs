//! Converts a front end's [`Request`] into the equivalent slash command.
//!
//! A `Request` comes from a dialog or a menu. It is *typed* in the sense of data types: its
//! arguments are values, not text that has to be parsed. This module turns it into the
//! [`ParsedInput`] that the command grammar would produce, so that the same code executes both. For
//! example, `Request::SetPrivate(true)` becomes the parsed form of `/room private`.

use chatty_protocol::event::Rank;
use chatty_protocol::features::account::settings::Switch;
use chatty_protocol::features::room::policy::{Door, Listing, Writers};

use crate::commands::grammar::{ParsedInput, required_nick, room, without_spaces};
use crate::commands::messages::MessageCommand;
use crate::commands::moderation::{ModerationCommand, RoomSetting};
use crate::model::Request;

/// Returns the command for a request, or an error message if a name in it is invalid.
///
/// Names are checked by the grammar's functions. Their first argument, such as `"nick"`, is the
/// slash command that the error message refers to.
pub(crate) fn command(request: Request) -> Result<ParsedInput, String> {
    Ok(match request {
        Request::SetNick(nick) => {
            let nick = without_spaces("nick", &nick)?;
            ParsedInput::Nick(required_nick("nick", nick)?)
        }
        Request::SetAway(reason) => ParsedInput::Away(reason),
        Request::Ignore(nick) => ParsedInput::Ignore(Some(nick), Switch::On),
        Request::CreateGroup(nicks) => {
            ParsedInput::Moderation(ModerationCommand::PrivateGroup(nicks))
        }
        Request::OpenGroup(nicks) => ParsedInput::Moderation(ModerationCommand::group(&nicks)?),
        Request::SetModerator(nick, is_moderator) => {
            ParsedInput::Role(nick, if is_moderator { Rank::Op } else { Rank::Member })
        }
        Request::SetReadOnly(nick, is_read_only) => {
            let switch = if is_read_only { Switch::On } else { Switch::Off };
            ParsedInput::Moderation(ModerationCommand::Quiet(nick, switch))
        }
        Request::Kick { nick, reason } => ParsedInput::Kick(nick, reason),
        Request::Ban { nick, duration_ms, reason } => {
            ParsedInput::Moderation(ModerationCommand::Ban(nick, duration_ms, reason))
        }
        Request::SetTopic(topic) => ParsedInput::Topic(Some(topic)),
        Request::ListPins => ParsedInput::Pins,
        Request::SetNotifyAll(all) => {
            // Without a room, the command applies to the active one.
            ParsedInput::Message(MessageCommand::Notify { all: Some(all), room: None })
        }
        Request::SetPrivate(true) => change_room(RoomSetting::Join(Door::Invited)),
        Request::SetPrivate(false) => change_room(RoomSetting::Join(Door::Open)),
        Request::SetHidden(true) => change_room(RoomSetting::Listing(Listing::Hidden)),
        Request::SetHidden(false) => change_room(RoomSetting::Listing(Listing::Listed)),
        Request::SetModerated(true) => change_room(RoomSetting::Writers(Writers::Ops)),
        Request::SetModerated(false) => change_room(RoomSetting::Writers(Writers::All)),
        Request::RenameRoom(name) => {
            let name = without_spaces("rename", &name)?;
            ParsedInput::Rename(room("rename", name)?)
        }
        Request::DeleteRoom(name) => ParsedInput::Delete(room("delete", &name)?),
        // These links are secrets, whose text only `reveal` gives out.
        Request::ClaimOwnership(link) => ParsedInput::Own(link.reveal().to_owned()),
        Request::AcceptInvitation(link) => ParsedInput::Accept(link.reveal().to_owned()),
    })
}

/// The `/room` command that changes this setting of the active room.
fn change_room(setting: RoomSetting) -> ParsedInput {
    ParsedInput::Moderation(ModerationCommand::Room(Some(setting)))
}
