//! Shows and changes a room's [restrictions](crate::model::RoomRestrictions), which are IRC's
//! channel modes such as a key, a member limit or a ban mask. Also joins a room with a key.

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

/// Parses arguments of `/room` such as `key hunter2`, `no voice bob` or `+l 10`. Returns `None` if
/// they are about something else.
pub(crate) fn parse(arguments: &str) -> Result<Option<RoomMode>, String> {
    let (first, rest) = split(arguments);
    let on = first != "no" && !first.starts_with('-');
    let (name, value) =
        if first == "no" { split(rest) } else { (first.trim_start_matches(['+', '-']), rest) };

    let kind = match name {
        "key" | "k" => RestrictionKind::Key,
        "limit" | "l" => RestrictionKind::Limit,
        "topic-lock" | "t" => RestrictionKind::TopicLock,
        "voice" | "v" => RestrictionKind::Voice,
        "ban-mask" | "b" => RestrictionKind::BanMask,
        "except-mask" | "e" => RestrictionKind::ExceptMask,
        "invite-mask" | "I" => RestrictionKind::InviteMask,
        "n" => return Ok(Some(RoomMode::MembersOnly(on))),
        _ => return Ok(None),
    };
    mode(kind, value, on).map(Some)
}

/// The mode that adds or removes a restriction, or the error message for an invalid value.
pub(crate) fn mode(kind: RestrictionKind, value: &str, on: bool) -> Result<RoomMode, String> {
    let usage = || tr!("view-usage", "Usage: {usage}", usage = USAGE);
    let text = || if value.is_empty() { Err(usage()) } else { Ok(value.to_owned()) };
    Ok(match kind {
        RestrictionKind::Key => RoomMode::Key(if on { Some(text()?) } else { None }),
        RestrictionKind::Limit if on => RoomMode::Limit(Some(value.parse().map_err(|_| usage())?)),
        RestrictionKind::Limit => RoomMode::Limit(None),
        RestrictionKind::TopicLock => RoomMode::TopicLocked(on),
        RestrictionKind::Voice => RoomMode::Voice(required_nick("room", &text()?)?, on),
        RestrictionKind::BanMask => RoomMode::Mask(MaskList::Bans, text()?, on),
        RestrictionKind::ExceptMask => RoomMode::Mask(MaskList::BanExceptions, text()?, on),
        RestrictionKind::InviteMask => RoomMode::Mask(MaskList::Invited, text()?, on),
    })
}

/// The request that changes a restriction of a listed room.
pub(crate) fn change(room: RoomId, mode: RoomMode, conversations: &Conversations) -> SetRoomMode {
    SetRoomMode { room: reference(room, conversations), mode }
}

/// Requests a listed room's restrictions, which arrive in the account state.
pub(crate) fn load(
    room: RoomId,
    purpose: RequestPurpose,
    conversations: &Conversations,
    session: &mut Session,
) {
    let request = GetRoomModes(reference(room, conversations));
    session.request_feature(ConversationId::Room(room), purpose, &request);
}

/// The text by which a request names a listed room. It is empty if the room is not listed.
fn reference(room: RoomId, conversations: &Conversations) -> String {
    let conversation = conversations.get(&ConversationId::Room(room));
    conversation.map(|conversation| conversation.room_reference(room)).unwrap_or_default()
}

/// Shows the restrictions that have just been loaded.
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

/// Starts to join a room with a key. It first looks the room up, because the two words of `/join
/// NAME KEY` may also be the name of a new room.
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
    composer.type_ahead(name, conversations, session);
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
            assert!(parse(incomplete).is_err_and(|reason| reason.starts_with("Usage: /room")));
        }
    }
}
