//! Converts between chatty's names and IRC's.
//!
//! A character that IRC can't carry in a name becomes a backslash and two hex digits, as in `a\2Cb`
//! for `a,b`. A backslash is only escaped where it would look like such an escape.

use chatty_protocol::id::AccountId;
use chatty_protocol::types::mask;
use chatty_protocol::types::strings::name::fold;

/// The service that registers and identifies users.
pub(crate) const NICKSERV: &str = "NickServ";
/// The service that describes rooms.
pub(crate) const CHANSERV: &str = "ChanServ";

/// A user's name on IRC. A user can't pass for a service, whose first letter is escaped.
pub(crate) fn nick(name: &str) -> String {
    let is_service = [NICKSERV, CHANSERV].iter().any(|service| same(service, name));
    escape(name, |index, c| {
        ",!@*?.".contains(c) || (index == 0 && (is_service || ":$&+%=".contains(c)))
    })
}

/// The service that a message's target names, as `NICK` or `NICK@SERVER`.
pub(crate) fn service(target: &str) -> Option<&'static str> {
    let nick = target.split('@').next()?;
    [NICKSERV, CHANSERV].into_iter().find(|service| same(service, nick))
}

/// A room's name on IRC.
pub(crate) fn channel(room: &str) -> String {
    format!("#{}", escape(room, |_, c| c == ','))
}

/// The user's name that an IRC nick stands for, if [`nick`] could have produced it.
pub(crate) fn parse_nick(text: &str) -> Option<String> {
    Some(unescape(text)).filter(|name| !name.is_empty() && nick(name).eq_ignore_ascii_case(text))
}

/// The room's name that an IRC channel stands for, if [`channel`] could have produced it.
pub(crate) fn parse_channel(text: &str) -> Option<String> {
    let room = unescape(text.strip_prefix('#')?);
    // A space or a leading `#` would make it a reference to a room by ID.
    let is_name = !room.is_empty() && !room.starts_with('#') && !room.contains(' ');
    (is_name && channel(&room).eq_ignore_ascii_case(text)).then_some(room)
}

/// A user's `nick!user@host`.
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

fn escape(name: &str, is_special: impl Fn(usize, char) -> bool) -> String {
    let mut escaped = String::with_capacity(name.len());
    for (index, c) in name.char_indices() {
        if c.is_ascii() && (is_special(index, c) || escape_at(&name[index..]).is_some()) {
            escaped.push_str(&format!("\\{:02X}", u32::from(c)));
        } else {
            escaped.push(c);
        }
    }
    escaped
}

/// Replaces the escapes in a name or a pattern.
pub(crate) fn unescape(mut text: &str) -> String {
    let mut name = String::new();
    while let Some(first) = text.chars().next() {
        let (c, length) = escape_at(text).map_or((first, first.len_utf8()), |c| (c, 3));
        name.push(c);
        text = &text[length..];
    }
    name
}

/// The character that the escape at the start of a text stands for.
fn escape_at(text: &str) -> Option<char> {
    let digits = text.strip_prefix('\\')?.get(..2).filter(|digits| !digits.starts_with('+'))?;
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
