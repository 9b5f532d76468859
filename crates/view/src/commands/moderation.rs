//! Parses and executes the commands that moderate a room, such as `/ban`, `/quiet` and `/room`, and
//! the command that creates a group.
//!
//! The command grammar calls `parse_command`, and the view passes the result to `run_moderation`,
//! which sends the request. A request with the purpose `Done(text)` shows that text once it has
//! succeeded. With the purpose `Nothing`, only a failure is shown.
//!
//! `/room` changes two kinds of things. A room's *rules* are its three basic settings: who can
//! join, whether the directory lists it, and who can post. Its *restrictions* are IRC's further
//! channel modes, such as a key, which the `restrictions` module handles. This module also shows
//! the rules when a server reports that they have changed.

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

/// The duration that makes a ban permanent.
const PERMANENT_BAN_MS: u64 = 0;

/// A command that moderates the active room, or that creates a group. Users are given by nickname.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ModerationCommand {
    /// Ban a user. The fields are the nickname, the duration in milliseconds (0 means permanently)
    /// and the reason.
    Ban(String, u64, String),
    /// Lift a user's ban.
    Unban(String),
    /// Make a user read-only (`On`), or let them post again (`Off`).
    Quiet(String, Switch),
    /// Add a user to the room.
    Admit(String),
    /// Make a user the founder.
    Transfer(String),
    /// Change a room setting, or show the settings if `None`.
    Room(Option<RoomSetting>),
    /// Change one of the room's restrictions.
    Restrict(RoomMode),
    /// Archive (`true`) or unarchive (`false`) the room.
    Archive(bool),
    /// Open a group conversation with these users: direct messages between three or more people.
    /// With only one other user, or on a server that has no group conversations, create a private
    /// room instead.
    Group(Vec<String>),
    /// Create a private room with these users.
    PrivateGroup(Vec<String>),
}

impl ModerationCommand {
    /// Builds a [`Self::Group`]. Returns an error message if there is no nickname, or an invalid
    /// one.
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
    /// Whether the room directory lists the room.
    Listing(Listing),
    /// Who can post.
    Writers(Writers),
}

/// Parses one of this module's commands, or returns an error message. `command` is its name without
/// the slash.
pub(crate) fn parse_command(command: &str, arguments: &str) -> Result<ModerationCommand, String> {
    let (first_word, after_nick) = split(arguments);
    let nick = || required_nick(command, first_word);
    Ok(match command {
        "ban" => {
            // The duration is optional. A word that is no duration starts the reason.
            let (duration, reason) = split(after_nick);
            match parse_duration_ms(duration) {
                Some(for_ms) => ModerationCommand::Ban(nick()?, for_ms, reason.to_owned()),
                None => ModerationCommand::Ban(nick()?, PERMANENT_BAN_MS, after_nick.to_owned()),
            }
        }
        "unban" => ModerationCommand::Unban(nick()?),
        "quiet" => ModerationCommand::Quiet(nick()?, Switch::On),
        "unquiet" => ModerationCommand::Quiet(nick()?, Switch::Off),
        "invite" => ModerationCommand::Admit(nick()?),
        "transfer" => ModerationCommand::Transfer(nick()?),
        "group" => ModerationCommand::group(&arguments.split_whitespace().collect::<Vec<&str>>())?,
        "close-room" => ModerationCommand::Room(Some(RoomSetting::Join(Door::Invited))),
        // The only other command is `/room`.
        _ => parse_room_arguments(arguments)?,
    })
}

/// Parses the arguments of `/room`. If they are empty or unknown, the command shows the settings.
fn parse_room_arguments(arguments: &str) -> Result<ModerationCommand, String> {
    if arguments.eq_ignore_ascii_case("archive") {
        return Ok(ModerationCommand::Archive(true));
    }
    if arguments.eq_ignore_ascii_case("unarchive") {
        return Ok(ModerationCommand::Archive(false));
    }

    Ok(match restrictions::parse(arguments)? {
        Some(mode) => ModerationCommand::Restrict(mode),
        None => ModerationCommand::Room(parse_setting(arguments)),
    })
}

/// Parses a room setting, given by its name or as an IRC mode such as `+i`. Returns `None` if the
/// input is no setting.
pub(crate) fn parse_setting(input: &str) -> Option<RoomSetting> {
    let input = input.to_lowercase();
    // The word `writers` is optional: `/room writers ops` is the same as `/room ops`.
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
    let (unit_start, unit) = text.char_indices().next_back()?;
    let minutes_per_unit: u64 = match unit {
        'm' => 1,
        'h' => 60,
        'd' => 24 * 60,
        'w' => 7 * 24 * 60,
        _ => return None,
    };
    let count: u64 = text[..unit_start].parse().ok()?;
    (count > 0).then(|| count.saturating_mul(minutes_per_unit * 60_000))
}

/// Describes a room's rules in one sentence.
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

/// Executes a command in the active conversation, where its result also appears.
pub(crate) fn run_moderation(
    active: ConversationId,
    command: ModerationCommand,
    composer: &mut Composer,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    let room = match (active, &command) {
        (ConversationId::Room(room), _) => room,
        // Creating a group needs no room, so this ID is never used.
        (_, ModerationCommand::Group(_) | ModerationCommand::PrivateGroup(_)) => RoomId::default(),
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
            // The restrictions are shown when the response arrives.
            restrictions::load(room, RequestPurpose::Restrictions, conversations, session);
        }
        ModerationCommand::Restrict(mode) => {
            let change = restrictions::change(room, mode, conversations);
            session.request_feature(active, RequestPurpose::Restricted, &change);
        }
        ModerationCommand::Group(nicks) if nicks.len() > 1 && has_group_conversations(session) => {
            let people = nicks.into_iter().map(UserRef::Nick).collect();
            let request = OpenGroupConversation::new(people);
            session.request_feature(active, RequestPurpose::Group, &request);
            hold_input_for_new_room(composer, conversations, session);
        }
        ModerationCommand::Group(nicks) | ModerationCommand::PrivateGroup(nicks) => {
            let people = nicks.into_iter().map(UserRef::Nick).collect();
            let request = CreateGroup { name: None, people };
            session.request_feature(active, RequestPurpose::Group, &request);
            hold_input_for_new_room(composer, conversations, session);
        }
    }
}

/// Whether the current server supports group conversations. Without a server, that is assumed.
fn has_group_conversations(session: &Session) -> bool {
    session.server_minor().is_none_or(|minor| minor >= CONVERSATIONS_SINCE)
}

/// Holds what the user types next for the room that the latest request creates.
fn hold_input_for_new_room(
    composer: &mut Composer,
    conversations: &mut Conversations,
    session: &Session,
) {
    composer.type_ahead(tr!("view-the-new-room", "the new room"), conversations, session);
}

/// Sends the request that changes one of a room's rules.
fn change_setting(
    active: ConversationId,
    room: RoomId,
    setting: RoomSetting,
    conversations: &Conversations,
    session: &mut Session,
) {
    // Success usually needs no note, because everyone in the room receives the new settings.
    let mut purpose = RequestPurpose::Nothing;
    let mut request = SetRoom { room, door: None, listing: None, writers: None };
    match setting {
        RoomSetting::Join(join_policy) => {
            request.door = Some(join_policy);
            if join_policy == Door::Open && !conversations.is_public(active) {
                purpose = RequestPurpose::Done(tr!(
                    "view-room-now-public",
                    "Everyone can now read this room, including its earlier messages. /room private undoes this."
                ));
            }
        }
        RoomSetting::Listing(listing) => request.listing = Some(listing),
        RoomSetting::Writers(writers) => request.writers = Some(writers),
    }
    session.request_feature(active, purpose, &request);
}

/// Shows a room's rules in its timeline, and how to change them.
fn show_rules(conv: ConversationId, conversations: &mut Conversations, session: &Session) {
    let Some(conversation) = conversations.get(&conv) else { return };
    let text = describe_rules(&conversation.name, conversation.rules.unwrap_or_default());
    let hint = tr!(
        "view-room-rules-hint",
        "To change it: /room public, private, listed, hidden, all, members, registered or moderated"
    );
    conversations.show_note(conv, EntryKind::Info, format!("{text}. {hint}"), session);
}

/// Handles a server's update of a room's name and rules. A server sends it to the users who have
/// the room open, and to a user who has just been invited.
pub(crate) fn on_room_details(
    details: RoomDetails,
    conversations: &mut Conversations,
    session: &Session,
) {
    let RoomDetails { room, name, rules, to_you: relation } = details;
    match relation {
        RoomRelation::Joinable { by } => {
            let text = tr!("view-invited", "{by} invited you to {name}: /join {name}", by, name);
            conversations.show_in_active(EntryKind::Info, text, session);
        }
        // The user has the room open.
        RoomRelation::Open => {
            let conv = ConversationId::Room(room);
            conversations.on_room_renamed(conv, &name, session);
            let Some(conversation) = conversations.get_mut(&conv) else { return };

            // The first report of the rules is no change, so it gets no note.
            let previous_rules = conversation.rules.replace(rules);
            if previous_rules.is_some_and(|previous| previous != rules) {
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
        for (name, irc_mode, rule) in [
            ("invited", "+i", RoomSetting::Join(Door::Invited)),
            ("Hidden", "+s", RoomSetting::Listing(Listing::Hidden)),
            ("writers ops", "+m", RoomSetting::Writers(Writers::Ops)),
        ] {
            assert_eq!(
                [name, irc_mode].map(|input| parse_command("room", input)),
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
