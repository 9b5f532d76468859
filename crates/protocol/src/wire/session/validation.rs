//! Validates the texts, room names and nicknames in requests. Clients and servers share these
//! rules.
//!
//! Each check has two forms, and both return an error message for the user. `validate_…` returns a
//! [`Text`], which can be translated, and `check_…` returns only its English form.
//!
//! This file also defines the *room reference*, the string by which a request names a room. It is
//! either a name, such as `tea`, or an ID and a name, as in `#<room ID> tea`. A valid name can't be
//! mistaken for the second form, because it has no spaces and never starts with `#`.

use crate::text;
use crate::types::event::TEXT_BYTES_MAX;
use crate::types::id::RoomId;
use crate::types::strings::invisible::is_invisible;
use crate::types::translatable::Text;

/// The maximum length of a nick, in characters.
pub const NICK_CHARS_MAX: usize = 32;
/// The maximum length of a room's name, in characters.
pub const ROOM_CHARS_MAX: usize = 64;
/// The maximum length of a room reference, in bytes. It is that of the longest room name, since a
/// character takes up to four bytes.
const ROOM_BYTES_MAX: usize = 4 * ROOM_CHARS_MAX;
/// The maximum length of a topic or a kick reason, in bytes.
pub const TOPIC_BYTES_MAX: usize = 1024;

/// The characters that can't start a room name or a nick, because they would make it look like a
/// `#room`, a `@user`, a `/command` or an `-option`.
const RESERVED_PREFIXES: [char; 4] = ['#', '@', '/', '-'];

/// Validates a message's text and returns a user-facing error if it is empty or too long.
pub fn check_text(text: &str) -> Result<(), String> {
    validate_text(text).map_err(String::from)
}

/// Like [`check_text`], with an error that can be translated.
pub fn validate_text(text: &str) -> Result<(), Text> {
    if text.is_empty() {
        return Err(text!("text-empty", "the text is empty"));
    }

    if text.len() > TEXT_BYTES_MAX {
        return Err(text!(
            "text-too-long",
            "the text is {length} bytes long; the limit is {max}",
            length = text.len(),
            max = TEXT_BYTES_MAX
        ));
    }
    Ok(())
}

/// Validates a room name.
///
/// # Errors
/// A message for the user that says what is wrong with the name.
pub fn check_room(name: &str) -> Result<(), String> {
    validate_room(name).map_err(String::from)
}

/// Like [`check_room`], with an error that can be translated.
pub fn validate_room(name: &str) -> Result<(), Text> {
    let chars = name.chars().count();
    if chars == 0 {
        return Err(text!("room-name-empty", "the room name is empty"));
    }

    if chars > ROOM_CHARS_MAX {
        return Err(text!(
            "room-name-too-long",
            "the room name has {length} characters; the limit is {max}",
            length = chars,
            max = ROOM_CHARS_MAX
        ));
    }

    if let Some(mark) = name.chars().next()
        && RESERVED_PREFIXES.contains(&mark)
    {
        let rest = &name[mark.len_utf8()..];
        if mark == '@' {
            return Err(text!(
                "room-name-is-user",
                "{name:?} is a user, not a room; use dm to message them, and the history of \
                 {name:?} to read the conversation",
                name
            ));
        }

        return Err(text!(
            "room-name-bad-start",
            "a room name can't start with '{mark}'; try {rest:?}",
            mark,
            rest
        ));
    }
    reject_invisible_chars(name, "room")
}

/// Builds a room reference with an ID, which still finds the room if it has been renamed.
///
/// The name follows the ID, so that a server that does not know the room yet can create it, and so
/// that a rejection can mention it. If both together are too long, the reference is just the name.
pub fn by_id(room: RoomId, name: &str) -> String {
    let room_ref = format!("#{room} {name}");
    if room_ref.len() <= ROOM_BYTES_MAX { room_ref } else { name.to_owned() }
}

/// Splits a room reference into its ID, if it has one, and its name. This reverses [`by_id`].
pub fn id_and_name(room_ref: &str) -> (Option<RoomId>, &str) {
    if let Some(rest) = room_ref.strip_prefix('#')
        && let Some((id, name)) = rest.split_once(' ')
        && let Ok(room) = id.parse::<RoomId>()
    {
        return (Some(room), name);
    }
    (None, room_ref)
}

/// Validates a nick.
///
/// # Errors
/// A message for the user that says what is wrong with the name.
pub fn check_nick(nick: &str) -> Result<(), String> {
    validate_nick(nick).map_err(String::from)
}

/// Like [`check_nick`], with an error that can be translated.
pub fn validate_nick(nick: &str) -> Result<(), Text> {
    let chars = nick.chars().count();
    if chars == 0 {
        return Err(text!("nick-empty", "the nick is empty"));
    }

    if chars > NICK_CHARS_MAX {
        return Err(text!(
            "nick-too-long",
            "the nick has {length} characters; the limit is {max}",
            length = chars,
            max = NICK_CHARS_MAX
        ));
    }

    if nick.contains('~') {
        return Err(text!(
            "nick-has-tilde",
            "a nick can't contain '~', which marks a nick that was taken"
        ));
    }
    if nick.starts_with(RESERVED_PREFIXES) {
        return Err(text!("nick-bad-start", "a nick can't start with # @ / or -"));
    }
    reject_invisible_chars(nick, "nick")
}

/// Rejects spaces, control characters and invisible characters. `label` is "room" or "nick", and
/// appears in the error message.
fn reject_invisible_chars(name: &str, label: &str) -> Result<(), Text> {
    match name.chars().find(|c| is_invisible(*c)) {
        // A space is a common mistake, so it has its own code, for which the web app shows a
        // plainer text. Programs get the same text as for any other invisible character.
        Some(' ') => Err(text!(
            "name-has-space",
            "a {label} name can't contain spaces, control characters or invisible characters (found U+0020)",
            label
        )),
        Some(c) => Err(text!(
            "name-invisible",
            "a {label} name can't contain spaces, control characters or invisible characters (found {found})",
            label,
            found = format!("U+{:04X}", u32::from(c))
        )),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_texts_may_be_as_long_as_their_bounds() {
        // Whether each of these lengths is accepted: 0, 1, the bound, and one more than the bound.
        let fits = |check: fn(&str) -> Result<(), String>, letter: &str, bound: usize| {
            let accepts = |n| check(&letter.repeat(n)).is_ok();
            [accepts(0), accepts(1), accepts(bound), accepts(bound + 1)]
        };
        assert_eq!(fits(check_text, "x", TEXT_BYTES_MAX), [false, true, true, false]);
        assert_eq!(fits(check_room, "ä", ROOM_CHARS_MAX), [false, true, true, false]);
        assert_eq!(fits(check_nick, "ä", NICK_CHARS_MAX), [false, true, true, false]);
    }

    #[test]
    fn room_reference_has_id_unless_name_is_too_long() {
        let room = RoomId::new(7);
        for (name, id) in [("tea".to_owned(), Some(room)), ("😀".repeat(ROOM_CHARS_MAX), None)] {
            let room_ref = by_id(room, &name);
            assert!(room_ref.len() <= ROOM_BYTES_MAX);
            assert_eq!(id_and_name(&room_ref), (id, name.as_str()));
        }
    }

    #[test]
    fn room_name_cannot_look_like_a_reference() {
        assert!(check_room(&by_id(RoomId::new(7), "tea")).is_err());
        for room_ref in ["tea", "#tea", "#tea pot", "#"] {
            assert_eq!(id_and_name(room_ref), (None, room_ref));
        }
    }
}
