//! Shows and changes a room's [restrictions](crate::model::RoomRestrictions), and joins a room that
//! needs a key.
//!
//! Here, a *restriction* is one of IRC's channel modes, such as a key (the room's password), a
//! member limit or a ban mask (a pattern that matches the users to ban). The protocol calls it a
//! [`RoomMode`]. Both the `/room` command and the front ends' dialogs use this module.
//!
//! Showing the restrictions takes two steps. [`load`] requests them, and the response is stored in
//! the [`Account`]. [`show`] then lists them in the timeline.

use chatty_protocol::features::room::modes::{GetRoomModes, MaskList, RoomMode, SetRoomMode};
use chatty_protocol::features::room::naming::FindRoom;
use chatty_protocol::id::RoomId;

use crate::account::Account;
use crate::commands::grammar::{required_nick, split};
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::model::{ConversationId, EntryKind, RestrictionKind};
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::tr;

const USAGE: &str = "/room [no] key KEY, limit NUMBER, topic-lock, voice NICK, ban-mask MASK, except-mask MASK or invite-mask MASK";

/// Parses arguments of `/room` such as `key hunter2`, `no voice bob` or `+l 10`. A leading `no` or
/// `-` removes the restriction.
///
/// Returns `Ok(None)` if the arguments name no restriction, and an error message if the value is
/// missing or invalid.
pub(crate) fn parse(arguments: &str) -> Result<Option<RoomMode>, String> {
    let (first_word, rest) = split(arguments);
    let is_on = first_word != "no" && !first_word.starts_with('-');
    let (name, value) = if first_word == "no" {
        split(rest)
    } else {
        (first_word.trim_start_matches(['+', '-']), rest)
    };

    let kind = match name {
        "key" | "k" => RestrictionKind::Key,
        "limit" | "l" => RestrictionKind::Limit,
        "topic-lock" | "t" => RestrictionKind::TopicLock,
        "voice" | "v" => RestrictionKind::Voice,
        "ban-mask" | "b" => RestrictionKind::BanMask,
        "except-mask" | "e" => RestrictionKind::ExceptMask,
        "invite-mask" | "I" => RestrictionKind::InviteMask,
        // IRC's `+n` lets only members post. It has no `RestrictionKind`.
        "n" => return Ok(Some(RoomMode::MembersOnly(is_on))),
        _ => return Ok(None),
    };
    mode(kind, value, is_on).map(Some)
}

/// Builds the mode that adds a restriction, or that removes it if `is_on` is false. Returns an
/// error message if the value is missing or invalid.
pub(crate) fn mode(kind: RestrictionKind, value: &str, is_on: bool) -> Result<RoomMode, String> {
    let usage = || tr!("view-usage", "Usage: {usage}", usage = USAGE);
    let required_value = || if value.is_empty() { Err(usage()) } else { Ok(value.to_owned()) };
    Ok(match kind {
        RestrictionKind::Key => RoomMode::Key(if is_on { Some(required_value()?) } else { None }),
        RestrictionKind::Limit if is_on => {
            RoomMode::Limit(Some(value.parse().map_err(|_| usage())?))
        }
        RestrictionKind::Limit => RoomMode::Limit(None),
        RestrictionKind::TopicLock => RoomMode::TopicLocked(is_on),
        RestrictionKind::Voice => {
            RoomMode::Voice(required_nick("room", &required_value()?)?, is_on)
        }
        RestrictionKind::BanMask => RoomMode::Mask(MaskList::Bans, required_value()?, is_on),
        RestrictionKind::ExceptMask => {
            RoomMode::Mask(MaskList::BanExceptions, required_value()?, is_on)
        }
        RestrictionKind::InviteMask => RoomMode::Mask(MaskList::Invited, required_value()?, is_on),
    })
}

/// Builds the request that changes a restriction of a room in the conversation list.
pub(crate) fn change(room: RoomId, mode: RoomMode, conversations: &Conversations) -> SetRoomMode {
    SetRoomMode { room: reference(room, conversations), mode }
}

/// Requests the restrictions of a room in the conversation list.
pub(crate) fn load(
    room: RoomId,
    purpose: RequestPurpose,
    conversations: &Conversations,
    session: &mut Session,
) {
    let request = GetRoomModes(reference(room, conversations));
    session.request_feature(ConversationId::Room(room), purpose, &request);
}

/// The text by which a request names a room. It is empty if the room is not in the conversation
/// list.
fn reference(room: RoomId, conversations: &Conversations) -> String {
    let conversation = conversations.get(&ConversationId::Room(room));
    conversation.map(|conversation| conversation.room_reference(room)).unwrap_or_default()
}

/// Lists the restrictions that [`load`] has just fetched, in a note in `conversation`.
pub(crate) fn show(
    conversation: ConversationId,
    account: &Account,
    conversations: &mut Conversations,
    session: &Session,
) {
    let Some(restrictions) = &account.state().restrictions else { return };
    let lines = restrictions.lines().join("\n");
    let text = if lines.is_empty() {
        tr!("view-no-restrictions", "No other restrictions. To add one: {usage}", usage = USAGE)
    } else {
        // Preformatted, because masks contain asterisks.
        tr!(
            "view-restrictions",
            "Restrictions (to remove one: /room no …):\n```\n{list}\n```",
            list = lines
        )
    };
    conversations.show_note(conversation, EntryKind::Info, text, session);
}

/// Starts to execute `/join NAME KEY`. The room is looked up first, because the two words may also
/// be meant as the name of a new room. The handler of the response does the joining.
pub(crate) fn join_with_key(
    active: ConversationId,
    name: String,
    key: String,
    composer: &mut Composer,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    let purpose = RequestPurpose::JoinWithKey(name.clone(), key);
    session.request_feature(active, purpose, &FindRoom { name: name.clone() });

    // What the user types until the response is meant for that room.
    composer.type_ahead(name, conversations, session);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restrictions_are_parsed_by_name_or_as_irc_modes() {
        let mask = |list, on| RoomMode::Mask(list, "a*".into(), on);
        for (by_name, as_irc_mode, mode) in [
            ("key Tea", "+k Tea", RoomMode::Key(Some("Tea".into()))),
            ("no key", "-k Tea", RoomMode::Key(None)),
            ("limit 5", "+l 5", RoomMode::Limit(Some(5))),
            ("no limit", "-l", RoomMode::Limit(None)),
            ("topic-lock", "+t", RoomMode::TopicLocked(true)),
            ("no voice @bob", "-v bob", RoomMode::Voice("bob".into(), false)),
            ("ban-mask a*", "+b a*", mask(MaskList::Bans, true)),
            ("no except-mask a*", "-e a*", mask(MaskList::BanExceptions, false)),
            ("invite-mask a*", "+I a*", mask(MaskList::Invited, true)),
        ] {
            assert_eq!([by_name, as_irc_mode].map(parse), [Ok(Some(mode.clone())), Ok(Some(mode))]);
        }
        assert_eq!(["private", "+i", ""].map(parse), [Ok(None), Ok(None), Ok(None)]);
        for incomplete in ["key", "limit many", "no voice"] {
            assert!(parse(incomplete).is_err_and(|reason| reason.starts_with("Usage: /room")));
        }
    }
}
