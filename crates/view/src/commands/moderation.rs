//! Commands for moderating a room or creating a private one, and the requests that they send.

use chatty_protocol::features::account::settings::Switch;
use chatty_protocol::features::moderation::ban::{Ban, BanAction};
use chatty_protocol::features::moderation::quiet::SetReadOnly;
use chatty_protocol::features::moderation::transfer::TransferRoom;
use chatty_protocol::features::room::flags::SetArchived;
use chatty_protocol::features::room::group::{CreateGroup, OpenGroupConversation};
use chatty_protocol::features::room::modes::RoomMode;
use chatty_protocol::features::room::policy::{
    Door, Listing, RoomDetails, RoomRelation, RoomRules, SetRoom, Writers,
};
use chatty_protocol::features::user_ref::UserRef;
use chatty_protocol::id::RoomId;
use chatty_protocol::wire::session::CONVERSATIONS_SINCE;

use crate::commands::grammar::{incomplete, required_nick, split};
use crate::commands::restrictions;
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::rooms::adding::add;
use crate::session::Session;
use crate::tr;

/// A command about the active room, except for [`ModerationCommand::Group`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ModerationCommand {
    /// Ban a user for this many milliseconds (0 means permanently), with a reason.
    Ban(String, u64, String),
    /// Lift a user's ban.
    Unban(String),
    /// Make a user read-only, or lift that.
    Quiet(String, Switch),
    /// Admit a user.
    Admit(String),
    /// Make a user the founder.
    Transfer(String),
    /// Change a room setting, or show the settings if `None`.
    Room(Option<RoomSetting>),
    /// Change one of the room's restrictions.
    Restrict(RoomMode),
    /// Archive or unarchive the room.
    Archive(bool),
    /// Open a group conversation with these users. With only one user, or on a server that has no
    /// group conversations, create a private room instead.
    Group(Vec<String>),
    /// Create a private room with these users.
    PrivateGroup(Vec<String>),
}

impl ModerationCommand {
    /// The command that creates a group with at least one other user.
    pub(crate) fn group(nicks: &[impl AsRef<str>]) -> Result<Self, String> {
        if nicks.is_empty() {
            return Err(incomplete("group"));
        }
        let nicks = nicks.iter().map(|nick| required_nick("group", nick.as_ref()));
        nicks.collect::<Result<_, _>>().map(Self::Group)
    }
}

/// One of the [`RoomRules`] of a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoomSetting {
    /// Who can join.
    Join(Door),
    /// Who sees it in the directory.
    Listing(Listing),
    /// Who can post.
    Writers(Writers),
}

/// Parses a command of this group with its arguments, or returns an error message.
pub(crate) fn parse_command(command: &str, rest: &str) -> Result<ModerationCommand, String> {
    let (first, more) = split(rest);
    let nick = || required_nick(command, first);
    Ok(match command {
        "ban" => {
            let (time, reason) = split(more);
            match parse_duration_ms(time) {
                Some(for_ms) => ModerationCommand::Ban(nick()?, for_ms, reason.to_owned()),
                None => ModerationCommand::Ban(nick()?, 0, more.to_owned()),
            }
        }
        "unban" => ModerationCommand::Unban(nick()?),
        "quiet" => ModerationCommand::Quiet(nick()?, Switch::On),
        "unquiet" => ModerationCommand::Quiet(nick()?, Switch::Off),
        "invite" => ModerationCommand::Admit(nick()?),
        "transfer" => ModerationCommand::Transfer(nick()?),
        "group" => ModerationCommand::group(&rest.split_whitespace().collect::<Vec<&str>>())?,
        "close-room" => ModerationCommand::Room(Some(RoomSetting::Join(Door::Invited))),
        // The remaining cases are the arguments of `/room`.
        _ if rest.eq_ignore_ascii_case("archive") => ModerationCommand::Archive(true),
        _ if rest.eq_ignore_ascii_case("unarchive") => ModerationCommand::Archive(false),
        _ => match restrictions::parse(rest)? {
            Some(mode) => ModerationCommand::Restrict(mode),
            None => ModerationCommand::Room(parse_setting(rest)),
        },
    })
}

/// Parses a room setting, given by its name or as an IRC mode.
pub(crate) fn parse_setting(input: &str) -> Option<RoomSetting> {
    let input = input.to_lowercase();
    let input = input.strip_prefix("writers ").unwrap_or(&input);
    let is_irc_mode = input.starts_with(['+', '-']);
    let name = if is_irc_mode { split(input).0 } else { input.trim() };

    Some(match name {
        "public" | "open" | "-i" => RoomSetting::Join(Door::Open),
        "invited" | "closed" | "private" | "+i" => RoomSetting::Join(Door::Invited),
        "listed" | "-s" | "-p" => RoomSetting::Listing(Listing::Listed),
        "hidden" | "secret" | "+s" | "+p" => RoomSetting::Listing(Listing::Hidden),
        "all" | "-m" => RoomSetting::Writers(Writers::All),
        "members" => RoomSetting::Writers(Writers::Members),
        "registered" | "+r" => RoomSetting::Writers(Writers::Registered),
        "ops" | "moderators" | "moderated" | "+m" => RoomSetting::Writers(Writers::Ops),
        _ => return None,
    })
}

/// Parses `30m`, `2h`, `7d` or `2w` into milliseconds. Returns `None` for anything else.
pub fn parse_duration_ms(text: &str) -> Option<u64> {
    let (at, unit) = text.char_indices().next_back()?;
    let minutes: u64 = match unit {
        'm' => 1,
        'h' => 60,
        'd' => 24 * 60,
        'w' => 7 * 24 * 60,
        _ => return None,
    };
    let count: u64 = text[..at].parse().ok()?;
    (count > 0).then(|| count.saturating_mul(minutes * 60_000))
}

/// Describes a room's settings.
fn describe_rules(name: &str, rules: RoomRules) -> String {
    let join_policy = match rules.door {
        Door::Open => tr!("view-rule-public", "public"),
        Door::Invited => tr!("view-rule-private", "private"),
    };
    let listing = match rules.listing {
        Listing::Listed => tr!("view-rule-listed", "listed"),
        Listing::Hidden => tr!("view-rule-hidden", "hidden"),
    };

    let writers = match rules.writers {
        Writers::All => tr!("view-writers-all", "anyone in it can post"),
        Writers::Members => tr!("view-writers-members", "only members can post"),
        Writers::Registered => tr!("view-writers-registered", "only registered users can post"),
        Writers::Ops => tr!("view-writers-moderators", "only moderators can post"),
    };
    tr!(
        "view-room-rules",
        "{name} is {visibility} and {listing}; {writers}",
        name,
        visibility = join_policy,
        listing,
        writers
    )
}

/// Executes a command in the active conversation.
pub(crate) fn run_moderation(
    active: ConversationId,
    command: ModerationCommand,
    composer: &mut Composer,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    let room = match (active, &command) {
        (ConversationId::Room(room), _) => room,
        // Creating a group needs no room.
        (ConversationId::Person(_), ModerationCommand::Group(_)) => Default::default(),
        (ConversationId::Person(_), _) => return conversations.show_needs_room(active, session),
    };

    match command {
        ModerationCommand::Ban(nick, for_ms, reason) => {
            let text =
                tr!("view-user-banned", "Banned {nick}. Use /unban {nick} to lift the ban.", nick);
            let action = BanAction::Banned { for_ms, reason };
            let ban = Ban { room, whom: UserRef::Nick(nick), sentence: action };
            session.request_feature(active, RequestPurpose::Done(text), &ban);
        }
        ModerationCommand::Unban(nick) => {
            let text = tr!("view-user-unbanned", "Unbanned {nick}.", nick);
            let ban = Ban { room, whom: UserRef::Nick(nick), sentence: BanAction::Lifted };
            session.request_feature(active, RequestPurpose::Done(text), &ban);
        }
        ModerationCommand::Quiet(nick, to) => {
            let text = match to {
                Switch::On => {
                    tr!(
                        "view-user-read-only",
                        "{nick} is now read-only. Use /unquiet {nick} to undo this.",
                        nick
                    )
                }
                Switch::Off => tr!("view-user-can-post", "{nick} can post again.", nick),
            };
            let quiet = SetReadOnly { room, whom: UserRef::Nick(nick), to };
            session.request_feature(active, RequestPurpose::Done(text), &quiet);
        }
        ModerationCommand::Admit(nick) => add(active, room, nick, session),
        ModerationCommand::Archive(is_archived) => {
            let text = if is_archived {
                tr!(
                    "rooms-archive-done",
                    "The room is archived. It can be read, but nobody can post."
                )
            } else {
                tr!("rooms-unarchive-done", "The room is no longer archived.")
            };
            let request = SetArchived::new(room, is_archived);
            session.request_feature(active, RequestPurpose::Done(text), &request);
        }
        ModerationCommand::Transfer(nick) => {
            let request = TransferRoom { room, to: UserRef::Nick(nick) };
            session.request_feature(active, RequestPurpose::Nothing, &request);
        }
        ModerationCommand::Room(Some(setting)) => {
            change_setting(active, room, setting, conversations, session);
        }
        ModerationCommand::Room(None) => {
            show_rules(active, conversations, session);
            restrictions::load(room, RequestPurpose::Restrictions, conversations, session);
        }
        ModerationCommand::Restrict(mode) => {
            let change = restrictions::change(room, mode, conversations);
            session.request_feature(active, RequestPurpose::Restricted, &change);
        }
        ModerationCommand::Group(people)
            if people.len() > 1
                && session.server_minor().is_none_or(|minor| minor >= CONVERSATIONS_SINCE) =>
        {
            let request =
                OpenGroupConversation::new(people.into_iter().map(UserRef::Nick).collect());
            session.request_feature(active, RequestPurpose::Group, &request);
            composer.type_ahead(tr!("view-the-new-room", "the new room"), conversations, session);
        }
        ModerationCommand::Group(people) | ModerationCommand::PrivateGroup(people) => {
            let people = people.into_iter().map(UserRef::Nick).collect();
            let request = CreateGroup { name: None, people };
            session.request_feature(active, RequestPurpose::Group, &request);
            composer.type_ahead(tr!("view-the-new-room", "the new room"), conversations, session);
        }
    }
}

fn change_setting(
    active: ConversationId,
    room: RoomId,
    setting: RoomSetting,
    conversations: &Conversations,
    session: &mut Session,
) {
    // Success usually needs no note, because everyone in the room receives the new settings.
    let mut purpose = RequestPurpose::Nothing;
    let mut set = SetRoom { room, door: None, listing: None, writers: None };
    match setting {
        RoomSetting::Join(join_policy) => {
            set.door = Some(join_policy);
            if join_policy == Door::Open && !conversations.is_public(active) {
                purpose = RequestPurpose::Done(tr!(
                    "view-room-now-public",
                    "Everyone can now read this room, including its earlier messages. /room private undoes this."
                ));
            }
        }
        RoomSetting::Listing(listing) => set.listing = Some(listing),
        RoomSetting::Writers(writers) => set.writers = Some(writers),
    }
    session.request_feature(active, purpose, &set);
}

fn show_rules(conv: ConversationId, conversations: &mut Conversations, session: &Session) {
    let Some(conversation) = conversations.get(&conv) else { return };
    let text = describe_rules(&conversation.name, conversation.rules.unwrap_or_default());
    let how = tr!(
        "view-room-rules-hint",
        "To change it: /room public, private, listed, hidden, all, members, registered or moderated"
    );
    conversations.show_note(conv, EntryKind::Info, format!("{text}. {how}"), session);
}

/// Handles an update of a room's settings.
pub(crate) fn on_room_details(
    details: RoomDetails,
    conversations: &mut Conversations,
    session: &Session,
) {
    let RoomDetails { room, name, rules, to_you } = details;
    match to_you {
        RoomRelation::Joinable { by } => {
            let text = tr!("view-invited", "{by} invited you to {name}: /join {name}", by, name);
            conversations.show_in_active(EntryKind::Info, text, session);
        }
        RoomRelation::Open => {
            let conv = ConversationId::Room(room);
            conversations.on_room_renamed(conv, &name, session);
            let Some(conversation) = conversations.get_mut(&conv) else { return };
            let before = conversation.rules.replace(rules);
            if before.is_some_and(|before| before != rules) {
                let text = describe_rules(&name, rules);
                conversations.show_note(conv, EntryKind::Info, text, session);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ban_takes_optional_duration_and_reason() {
        for (rest, for_ms, reason) in [
            ("bob", 0, ""),
            ("@bob 2h", 7_200_000, ""),
            ("bob 30m too loud", 1_800_000, "too loud"),
            ("bob too loud", 0, "too loud"),
            ("bob 0m", 0, "0m"),
        ] {
            let ban = ModerationCommand::Ban("bob".into(), for_ms, reason.into());
            assert_eq!(parse_command("ban", rest), Ok(ban), "{rest}");
        }
    }

    #[test]
    fn room_settings_accept_irc_modes() {
        for (ours, theirs, rule) in [
            ("invited", "+i", RoomSetting::Join(Door::Invited)),
            ("Hidden", "+s", RoomSetting::Listing(Listing::Hidden)),
            ("writers ops", "+m", RoomSetting::Writers(Writers::Ops)),
        ] {
            assert_eq!(
                [ours, theirs].map(|input| parse_command("room", input)),
                [Ok(ModerationCommand::Room(Some(rule))), Ok(ModerationCommand::Room(Some(rule)))]
            );
        }
        assert_eq!(parse_command("room", "what"), Ok(ModerationCommand::Room(None)));
    }

    #[test]
    fn group_needs_members() {
        assert_eq!(
            parse_command("group", "@bob cid"),
            Ok(ModerationCommand::Group(vec!["bob".into(), "cid".into()]))
        );
        assert!(parse_command("group", "").is_err());
    }
}
