//! Converts between chatty's names and IRC's.
//!
//! A *nick* is the IRC form of a user's name, and a *channel* is the IRC form of a room's name.
//! Chatty allows characters in names that have a special meaning on IRC. Such a character is
//! *escaped*: it becomes a backslash and two hex digits, as in `a\2Cb` for `a,b`. A backslash
//! itself is only escaped where it would look like the start of an escape.
//!
//! A *service* is a pseudo-user, such as NickServ, that takes commands as direct messages.

use chatty_protocol::id::AccountId;
use chatty_protocol::types::mask;
use chatty_protocol::types::strings::name::fold;

/// The service that registers and identifies users.
pub(crate) const NICKSERV: &str = "NickServ";
/// The service that describes rooms.
pub(crate) const CHANSERV: &str = "ChanServ";

/// The characters that are escaped anywhere in a nick.
const SPECIAL_IN_NICK: &str = ",!@*?.";
/// The characters that are also escaped at the start of a nick.
const SPECIAL_AT_NICK_START: &str = ":$&+%=";
/// The length of an escape: a backslash and two digits.
const ESCAPE_BYTES: usize = 3;

/// Converts a user's name to a nick. If the name is that of a service, its first letter is escaped,
/// so that the user can't pass for the service.
pub(crate) fn nick(name: &str) -> String {
    let is_service = [NICKSERV, CHANSERV].iter().any(|service| same(service, name));
    escape(name, |index, c| {
        let is_special_at_start = is_service || SPECIAL_AT_NICK_START.contains(c);
        SPECIAL_IN_NICK.contains(c) || (index == 0 && is_special_at_start)
    })
}

/// The service that a message is addressed to, if its target is `SERVICE` or `SERVICE@SERVER`.
pub(crate) fn service(target: &str) -> Option<&'static str> {
    let nick = target.split('@').next()?;
    [NICKSERV, CHANSERV].into_iter().find(|service| same(service, nick))
}

/// Converts a room's name to a channel.
pub(crate) fn channel(room: &str) -> String {
    format!("#{}", escape(room, |_, c| c == ','))
}

/// Converts a nick to a user's name. Returns `None` unless [`nick`] could have produced the nick,
/// so that each name has only one spelling on IRC.
pub(crate) fn parse_nick(text: &str) -> Option<String> {
    let name = unescape(text);
    (!name.is_empty() && nick(&name).eq_ignore_ascii_case(text)).then_some(name)
}

/// Converts a channel to a room's name. Returns `None` unless [`channel`] could have produced it.
pub(crate) fn parse_channel(text: &str) -> Option<String> {
    let room = unescape(text.strip_prefix('#')?);
    // A request can refer to a room as `#ID name`. A room's name must not look like that.
    let is_name = !room.is_empty() && !room.starts_with('#') && !room.contains(' ');
    (is_name && channel(&room).eq_ignore_ascii_case(text)).then_some(room)
}

/// The `nick!user@host` that identifies a user as the sender of a line.
pub(crate) fn source(name: &str, account: AccountId) -> String {
    format!("{}!{}@{}", nick(name), mask::USER, mask::host(account))
}

/// Whether two names are the same apart from case.
pub(crate) fn same(one: &str, other: &str) -> bool {
    if one.is_ascii() && other.is_ascii() {
        return one.eq_ignore_ascii_case(other);
    }
    fold(one) == fold(other)
}

/// Escapes the special ASCII characters in a name, and any backslash that looks like an escape.
/// `is_special` gets each character's byte offset and the character.
fn escape(name: &str, is_special: impl Fn(usize, char) -> bool) -> String {
    let mut escaped = String::with_capacity(name.len());
    for (index, c) in name.char_indices() {
        if c.is_ascii() && (is_special(index, c) || leading_escape(&name[index..]).is_some()) {
            escaped.push_str(&format!("\\{:02X}", u32::from(c)));
        } else {
            escaped.push(c);
        }
    }
    escaped
}

/// Replaces each escape in a name or a pattern by the character that it stands for.
pub(crate) fn unescape(mut text: &str) -> String {
    let mut name = String::new();
    while let Some(first) = text.chars().next() {
        let (c, length) = match leading_escape(text) {
            Some(unescaped) => (unescaped, ESCAPE_BYTES),
            None => (first, first.len_utf8()),
        };
        name.push(c);
        text = &text[length..];
    }
    name
}

/// If `text` starts with an escape, returns the character that the escape stands for.
fn leading_escape(text: &str) -> Option<char> {
    let digits = text.strip_prefix('\\')?.get(..2)?;
    // `from_str_radix` would accept a sign in place of the first digit.
    if digits.starts_with('+') {
        return None;
    }
    u8::from_str_radix(digits, 16).ok().filter(u8::is_ascii).map(char::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escaping_is_reversible() {
        for (name, on_irc) in [
            ("a,b", "a\\2Cb"),
            ("x!y", "x\\21y"),
            (":o:", "\\3Ao:"),
            ("[a\\b]|ä~4k2x9c", "[a\\b]|ä~4k2x9c"),
            ("a\\2Cb", "a\\5C2Cb"),
            ("\\,", "\\\\2C"),
            ("nickserv", "\\6Eickserv"),
        ] {
            assert_eq!((nick(name), parse_nick(on_irc)), (on_irc.into(), Some(name.into())));
        }
        assert_eq!(parse_channel(&channel("a,b!")), Some("a,b!".into()));
    }

    #[test]
    fn each_name_has_one_spelling() {
        for text in ["", "*", "a,b", "a\\41", "NickServ"] {
            assert_eq!(parse_nick(text), None, "{text}");
        }
        for text in ["tea", "#", "##tea", "#a b", "#\\23a", "#a\\20b"] {
            assert_eq!(parse_channel(text), None, "{text}");
        }
    }
}
