//! Showing and changing a room's [restrictions](crate::model::RoomRestrictions), and joining a room with a key.

use chatty_core::chat::features::room::modes::{GetRoomModes, MaskList, RoomMode, SetRoomMode};
use chatty_core::chat::features::room::naming::FindRoom;
use chatty_core::id::RoomId;

use crate::commands::grammar::{required_nick, split};
use crate::model::{ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::view::View;

const USAGE: &str = "/room [no] key KEY, limit NUMBER, topic-lock, voice NICK, ban-mask MASK, except-mask MASK or invite-mask MASK";

/// Parses arguments of `/room` such as `key hunter2`, `no voice bob` or `+l 10`. Returns `None` if they are about
/// something else.
pub(crate) fn parse(arguments: &str) -> Result<Option<RoomMode>, String> {
    let (first, rest) = split(arguments);
    let (on, (name, value)) = match first {
        "no" => (false, split(rest)),
        _ => (!first.starts_with('-'), (first.trim_start_matches(['+', '-']), rest)),
    };
    let usage = || format!("Usage: {USAGE}");
    let text = || if value.is_empty() { Err(usage()) } else { Ok(value.to_owned()) };
    Ok(Some(match name {
        "key" | "k" => RoomMode::Key(if on { Some(text()?) } else { None }),
        "limit" | "l" if on => RoomMode::Limit(Some(value.parse().map_err(|_| usage())?)),
        "limit" | "l" => RoomMode::Limit(None),
        "topic-lock" | "t" => RoomMode::TopicLocked(on),
        "n" => RoomMode::MembersOnly(on),
        "voice" | "v" => RoomMode::Voice(required_nick("room", &text()?)?, on),
        "ban-mask" | "b" => RoomMode::Mask(MaskList::Bans, text()?, on),
        "except-mask" | "e" => RoomMode::Mask(MaskList::BanExceptions, text()?, on),
        "invite-mask" | "I" => RoomMode::Mask(MaskList::Invited, text()?, on),
        _ => return Ok(None),
    }))
}

/// The request that changes a restriction of a listed room.
pub(crate) fn change(view: &View, room: RoomId, mode: RoomMode) -> SetRoomMode {
    SetRoomMode { room: reference(view, room), mode }
}

/// Requests a listed room's restrictions, which arrive in the account state.
pub(crate) fn load(view: &mut View, room: RoomId, purpose: RequestPurpose) {
    view.request_feature(ConversationId::Room(room), purpose, &GetRoomModes(reference(view, room)));
}

fn reference(view: &View, room: RoomId) -> String {
    let conversation = view.conversations.get(&ConversationId::Room(room));
    conversation.map(|conversation| conversation.room_reference(room)).unwrap_or_default()
}

/// Shows the restrictions that have just been loaded.
pub(crate) fn show(view: &mut View, conversation: ConversationId) {
    let Some(restrictions) = &view.account_state.restrictions else { return };
    let text = match restrictions.lines().join("\n") {
        lines if lines.is_empty() => format!("No other restrictions. To add one: {USAGE}"),
        // Preformatted, because masks contain asterisks.
        lines => format!("Restrictions (to remove one: /room no …):\n```\n{lines}\n```"),
    };
    view.show_note(conversation, EntryKind::Info, text);
}

/// Joins a room with a key, once it is known to exist: the two words may also be a new room's name.
pub(crate) fn join_with_key(view: &mut View, active: ConversationId, name: String, key: String) {
    let purpose = RequestPurpose::JoinWithKey(name.clone(), key);
    view.request_feature(active, purpose, &FindRoom { name: name.clone() });
    view.type_ahead(name);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restrictions_are_parsed_by_name_or_as_irc_modes() {
        let mask = |list, on| RoomMode::Mask(list, "a*".into(), on);
        for (ours, irc, mode) in [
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
            assert_eq!([ours, irc].map(parse), [Ok(Some(mode.clone())), Ok(Some(mode))]);
        }
        assert_eq!(["private", "+i", ""].map(parse), [Ok(None), Ok(None), Ok(None)]);
        for incomplete in ["key", "limit many", "no voice"] {
            assert!(parse(incomplete).is_err_and(|why| why.starts_with("Usage: /room")));
        }
    }
}
