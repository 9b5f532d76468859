//! Names and texts: how long they may be, and what is wrong with one, in words for its writer. And how a request
//! names a room by its id.

use crate::types::event::TEXT_BYTES_MAX;
use crate::types::id::RoomId;
use crate::types::visible::is_invisible;

/// The most characters that a nick may have.
pub const NICK_CHARS_MAX: usize = 32;
/// The most characters that a room's name may have.
pub const ROOM_CHARS_MAX: usize = 64;
/// The most bytes that may name a room in a request: as many as a name can have.
const ROOM_BYTES_MAX: usize = 4 * ROOM_CHARS_MAX;
/// The most bytes that a topic or the reason of a kick may have.
pub const TOPIC_BYTES_MAX: usize = 1024;

/// Why a name or a text is refused, in words for its writer.
pub fn check_text(text: &str) -> Result<(), String> {
    if text.is_empty() {
        return Err("the text is empty".into());
    }
    if text.len() > TEXT_BYTES_MAX {
        return Err(format!(
            "the text is {} bytes long; the limit is {TEXT_BYTES_MAX}",
            text.len()
        ));
    }
    Ok(())
}

/// Whether `name` can name a room: see the error for the rule.
///
/// # Errors
/// What is wrong with it and what to do.
pub fn check_room(name: &str) -> Result<(), String> {
    let chars = name.chars().count();
    if chars == 0 {
        return Err("the room name is empty".into());
    }
    if chars > ROOM_CHARS_MAX {
        return Err(format!("the room name has {chars} characters; the limit is {ROOM_CHARS_MAX}"));
    }
    if let Some(mark) = name.chars().next().filter(|c| matches!(c, '#' | '@' | '/' | '-')) {
        let rest = &name[mark.len_utf8()..];
        if mark == '@' {
            return Err(format!(
                "{name:?} is a user, not a room; use dm to message them, and the history of \
                 {name:?} to read the conversation"
            ));
        }
        return Err(format!("a room name can't start with '{mark}'; try {rest:?}"));
    }
    name_chars(name, "room")
}

/// What a request says in the place of a room's name to mean the room of that id, whatever it is called by then.
///
/// The name stands behind the id: a server that has not heard of the room yet makes it, and a refusal names it so. A
/// name that leaves no space for the id goes alone.
pub fn by_id(room: RoomId, name: &str) -> String {
    let said = format!("#{room} {name}");
    if said.len() <= ROOM_BYTES_MAX { said } else { name.to_owned() }
}

/// What a request says of a room: its id, if it goes by that, and its name. A name has no blanks, and never begins with
/// `#`.
pub fn id_and_name(said: &str) -> (Option<RoomId>, &str) {
    let by_id = said.strip_prefix('#').and_then(|said| said.split_once(' '));
    match by_id.map(|(room, name)| (room.parse::<RoomId>(), name)) {
        Some((Ok(room), name)) => (Some(room), name),
        _ => (None, said),
    }
}

/// Whether `nick` can name a person.
///
/// # Errors
/// What is wrong with it and what to do.
pub fn check_nick(nick: &str) -> Result<(), String> {
    let chars = nick.chars().count();
    if chars == 0 {
        return Err("the nick is empty".into());
    }
    if chars > NICK_CHARS_MAX {
        return Err(format!("the nick has {chars} characters; the limit is {NICK_CHARS_MAX}"));
    }
    if nick.contains('~') {
        return Err("a nick can't contain '~', which marks a nick that was taken".into());
    }
    if nick.starts_with(['#', '@', '/', '-']) {
        return Err("a nick can't start with # @ / or -".into());
    }
    name_chars(nick, "nick")
}

fn name_chars(name: &str, what: &str) -> Result<(), String> {
    match name.chars().find(|c| is_invisible(*c)) {
        Some(c) => Err(format!(
            "a {what} name can't contain spaces, control characters or invisible characters (found U+{:04X})",
            u32::from(c)
        )),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_texts_may_be_as_long_as_their_bounds() {
        let fits = |check: fn(&str) -> Result<(), String>, letter: &str, bound: usize| {
            let of = |n| check(&letter.repeat(n)).is_ok();
            [of(0), of(1), of(bound), of(bound + 1)]
        };
        assert_eq!(fits(check_text, "x", TEXT_BYTES_MAX), [false, true, true, false]);
        assert_eq!(fits(check_room, "ä", ROOM_CHARS_MAX), [false, true, true, false]);
        assert_eq!(fits(check_nick, "ä", NICK_CHARS_MAX), [false, true, true, false]);
    }

    #[test]
    fn a_request_names_a_room_by_its_id_unless_its_name_leaves_no_space_for_that() {
        let room = RoomId::new(7);
        for (name, id) in [("tea".to_owned(), Some(room)), ("😀".repeat(ROOM_CHARS_MAX), None)] {
            let said = by_id(room, &name);
            assert!(said.len() <= ROOM_BYTES_MAX);
            assert_eq!(id_and_name(&said), (id, name.as_str()));
        }
    }

    #[test]
    fn no_room_can_be_called_as_another_one_is_named_by_its_id() {
        assert!(check_room(&by_id(RoomId::new(7), "tea")).is_err());
        for said in ["tea", "#tea", "#tea pot", "#"] {
            assert_eq!(id_and_name(said), (None, said));
        }
    }
}
