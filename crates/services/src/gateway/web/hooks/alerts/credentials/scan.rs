//! Finds the credentials in a text, which may be prose, a URL, a form, or malformed JSON. The time
//! that this takes is proportional to the text's length.

mod blocks;
mod elements;
mod logins;
mod options;
mod pairs;

use std::ops::Range;

use super::{HIDDEN, Sensitivity, TEXT_BYTES_MAX, is_prose_word, looks_generated};

/// What can surround a value. The first is the quote of JSON that is itself in a JSON string.
const QUOTES: [&str; 3] = ["\\\"", "\"", "'"];
/// The words that come before the credential in an `Authorization` header.
const SCHEMES: [&str; 7] = ["apikey", "basic", "bearer", "negotiate", "ntlm", "oauth", "token"];
/// The longest value that is taken for the next word of a sentence.
const WORD_BYTES_MAX: usize = 12;

/// Finds one kind of credential. The positions are in order, and don't overlap.
type Finder = fn(&str) -> Vec<Range<usize>>;

/// Each of these searches what the ones before it have left.
const FINDERS: [Finder; 5] =
    [logins::in_urls, logins::in_data_sources, elements::find, options::find, in_fields];

/// Returns the start of a text, with its credentials hidden. Doing that again changes nothing.
pub(super) fn hide_in_text(text: &str) -> String {
    let start = start_of(text);
    let mut shown = hide_and_report(start, |_| {});
    if start.len() < text.len() {
        shown.push('…');
    }
    shown
}

/// Hides the credentials in all of a text, and calls `on_found` with each one that can't be just the
/// next word of a sentence.
pub(super) fn hide_and_report(text: &str, mut on_found: impl FnMut(&str)) -> String {
    let mut shown = text.to_owned();
    for find in FINDERS {
        let searched = std::mem::take(&mut shown);
        let mut copied = 0;
        for credential in find(&searched) {
            shown.extend([&searched[copied..credential.start], HIDDEN]);
            copied = credential.end;
            if !may_be_prose(&searched[..credential.start], &searched[credential.clone()]) {
                on_found(&searched[credential]);
            }
        }
        shown.push_str(&searched[copied..]);
    }
    shown
}

/// Whether a value is a plain word after a space, as in `Wrong password: server said no`. An `=`
/// before the space leaves no doubt that it is a credential.
fn may_be_prose(before: &str, value: &str) -> bool {
    value.chars().all(char::is_lowercase)
        && before.ends_with(char::is_whitespace)
        && !before.trim_end().ends_with('=')
}

/// Cuts a long text between words if possible, because half a URL would not be recognized.
pub(super) fn start_of(text: &str) -> &str {
    if text.len() <= TEXT_BYTES_MAX {
        return text;
    }
    let start = &text[..text.floor_char_boundary(TEXT_BYTES_MAX)];
    match start.rfind(char::is_whitespace) {
        Some(end) if end > TEXT_BYTES_MAX / 2 => &start[..end],
        _ => start,
    }
}

/// Finds the values of fields such as `token=…`, `Password: …` and `"secret":"…"`.
fn in_fields(text: &str) -> Vec<Range<usize>> {
    let mut credentials = Vec::new();
    let mut searched = 0;
    for (separator, _) in text.match_indices([':', '=']) {
        if separator >= searched
            && let Some(credential) = credential_after(text, searched, separator)
        {
            searched = credential.end;
            credentials.push(credential);
        }
    }
    credentials
}

/// What comes before a `:` or `=`.
struct Name<'a> {
    /// The last two words, because a name can be `API key`. For a `value`, this is the name in the
    /// field before it.
    words: &'a str,
    is_quoted: bool,
    starts_line: bool,
    /// The character before the last word.
    preceded_by: Option<char>,
}

impl<'a> Name<'a> {
    /// Reads the name at the end of a part of a text.
    fn at_end_of(whole: &'a str, part: Range<usize>) -> Self {
        let starts_text = part.start == 0;
        let text = whole[part].trim_end_matches([' ', '\t']);
        let unquoted = text.trim_end_matches(['"', '\'', '\\']);
        let before_word = unquoted.trim_end_matches(is_name_character);
        let before_words = before_word
            .strip_suffix(' ')
            .map_or(before_word, |before| before.trim_end_matches(is_name_character));

        let before_indent = before_word.trim_end_matches([' ', '\t']);
        Self {
            words: pairs::name_of_value(unquoted).unwrap_or(&unquoted[before_words.len()..]),
            is_quoted: unquoted.len() < text.len(),
            starts_line: (starts_text && before_indent.is_empty()) || before_indent.ends_with('\n'),
            preceded_by: before_word.chars().next_back(),
        }
    }

    fn sensitivity(&self) -> Sensitivity {
        // In a URL's query, `auth` and `sig` are credentials whatever their values look like.
        let is_parameter = matches!(self.preceded_by, Some('?' | '&' | ';'));
        match Sensitivity::of(self.words) {
            Sensitivity::Key if is_parameter && !self.allows_any_value() => Sensitivity::Credential,
            other => other,
        }
    }

    /// Whether a value that follows this name, a colon and a space is the next word of a sentence.
    fn is_followed_by_prose(&self, value: &str, after_value: &str) -> bool {
        // Go's errors quote a URL, as in `Post "https://example.org/token": timeout`.
        if self.is_quoted {
            return is_word(value) && matches!(self.preceded_by, Some('/' | '='));
        }

        // A header or a setting has a line to itself.
        let next_word = after_value.strip_prefix(' ').unwrap_or_default();
        let is_in_sentence = !self.starts_line || next_word.starts_with(char::is_alphabetic);
        is_prose_word(value) || (is_word(value) && is_in_sentence && !self.allows_any_value())
    }

    /// Whether this names a password or a key. Those can be ordinary words or short numbers.
    fn allows_any_value(&self) -> bool {
        let words = self.words.to_ascii_lowercase();
        words.contains("pass") || words.contains("key")
    }
}

/// The position of the value after the `:` or `=` at `separator`, if that is a credential. The
/// previous credential ends at `searched`, and is never taken for a name.
fn credential_after(text: &str, searched: usize, separator: usize) -> Option<Range<usize>> {
    let name = Name::at_end_of(text, searched..separator);
    let sensitivity = name.sensitivity();
    if sensitivity == Sensitivity::Harmless {
        return None;
    }

    if !name.is_quoted
        && let Some(block) = blocks::value_below(text, separator, &name)
    {
        return Some(block);
    }

    // This also skips the rest of `==` and `=>`. In JSON, the value can be on the next line.
    let after_separator = &text[separator + 1..];
    let rest = after_separator.trim_start_matches([' ', '\t', '=', '>']);
    let rest = if name.is_quoted { rest.trim_start() } else { rest };
    let quote = QUOTES.into_iter().find(|quote| rest.starts_with(quote));
    let rest = &rest[quote.map_or(0, str::len)..];

    let value = match quote {
        _ if sensitivity == Sensitivity::Key => generated_value(rest)?,
        Some(quote) => quoted_value(rest, quote, name.is_quoted),
        None if rest.starts_with(['{', '[']) => bracketed_value(rest),
        None => {
            let value = bare_value(rest);
            let is_spaced = rest.len() < after_separator.len();
            let follows_colon = text[separator..].starts_with(':');

            // A colon also appears in `vault-token:8200` and in `invalid token: expired`.
            let may_be_host = !is_spaced && !name.is_quoted && !name.allows_any_value();
            let is_port = may_be_host && value.parse::<u16>().is_ok();
            let is_prose = is_spaced && name.is_followed_by_prose(value, &rest[value.len()..]);
            let is_literal = matches!(value, "null" | "true" | "false");
            if is_literal || (follows_colon && (is_port || is_prose)) {
                return None;
            }
            value
        }
    };

    let start = text.len() - rest.len();
    (!value.is_empty()).then_some(start..start + value.len())
}

/// The value at the start of a text, if it looks generated.
fn generated_value(text: &str) -> Option<&str> {
    let is_inside = |character: char| is_name_character(character) || "+/".contains(character);
    let value = text.split(|character: char| !is_inside(character)).next()?;
    looks_generated(value).then_some(value)
}

/// The text up to its closing quote. A template may have left quotes inside the value unescaped, so
/// what follows a quote decides whether it is the closing one.
fn quoted_value<'a>(text: &'a str, quote: &str, is_json: bool) -> &'a str {
    let is_closing = |offset: &usize| {
        let after = &text[offset + quote.len()..];
        let ends_value = if is_json {
            after.trim_start().starts_with([',', '}', ']'])
        } else {
            !after.starts_with(char::is_alphanumeric)
        };
        (ends_value || after.is_empty()) && !text[..*offset].ends_with('\\')
    };
    let end = text.match_indices(quote).map(|(offset, _)| offset).find(is_closing);
    &text[..end.unwrap_or(text.len())]
}

/// The array or object at the start of a text.
fn bracketed_value(text: &str) -> &str {
    let mut depth: usize = 0;
    for (offset, byte) in text.bytes().enumerate() {
        match byte {
            b'{' | b'[' => depth += 1,
            b'}' | b']' if depth <= 1 => return &text[..=offset],
            b'}' | b']' => depth -= 1,
            _ => {}
        }
    }
    text
}

/// The unquoted value at the start of a text, including a scheme such as `Bearer`.
fn bare_value(text: &str) -> &str {
    let first = first_word(text);
    match text[first.len()..].strip_prefix(' ') {
        Some(rest) if is_scheme(first) => &text[..first.len() + 1 + first_word(rest).len()],
        _ => first,
    }
}

/// The text up to a space, or up to the next field of a query or of a connection string.
fn first_word(text: &str) -> &str {
    let is_end = |&(offset, character): &(usize, char)| match character {
        '&' | ';' | ',' => {
            text[offset + 1..].trim_start_matches(is_name_character).starts_with('=')
        }
        other => ends_word(other),
    };
    let end = text.char_indices().find(is_end).map_or(text.len(), |(offset, _)| offset);
    text[..end].trim_end_matches([',', ';', '.', '}', ')', '\\'])
}

pub(super) fn is_scheme(word: &str) -> bool {
    SCHEMES.iter().any(|scheme| word.eq_ignore_ascii_case(scheme))
}

fn is_word(value: &str) -> bool {
    value.len() <= WORD_BYTES_MAX && value.chars().all(char::is_alphabetic)
}

fn ends_word(character: char) -> bool {
    character.is_whitespace() || character == '"'
}

fn is_name_character(character: char) -> bool {
    character.is_ascii_alphanumeric() || matches!(character, '_' | '-')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_credential_is_hidden() {
        for (text, shown) in [
            ("at postgres://ann:p@ss@db/shop now", "at postgres://[hidden]@db/shop now"),
            ("redis://:a/b@cache:6379", "redis://[hidden]@cache:6379"),
            ("https://a.test/?api_key=a1&page=2", "https://a.test/?api_key=[hidden]&page=2"),
            ("Server=db;Password=a;b;Port=1", "Server=db;Password=[hidden];Port=1"),
            ("sent Authorization: Bearer abc to it", "sent Authorization: [hidden] to it"),
            ("Down\n  token: abc\nsince 3", "Down\n  token: [hidden]\nsince 3"),
            ("mysql --password abc --user ann", "mysql --password [hidden] --user ann"),
            ("run -api-key 'a b' now", "run -api-key '[hidden]' now"),
            (r#"["--token","abc","-v"]"#, r#"["--token","[hidden]","-v"]"#),
            ("/a?auth=abc&sig=a%2Fb&page=2", "/a?auth=[hidden]&sig=[hidden]&page=2"),
            ("open ann:p@ss@tcp(db:3306)/x", "open [hidden]@tcp(db:3306)/x"),
            ("db=ann:a=b@unix(/run/db)/x", "db=[hidden]@unix(/run/db)/x"),
            ("mysql://ann:abc@tcp(db:3306)/x", "mysql://[hidden]@tcp(db:3306)/x"),
            ("<a><password>a b</password></a>", "<a><password>[hidden]</password></a>"),
            ("<s:Token id='1'><![CDATA[<]]></s:Token>", "<s:Token id='1'>[hidden]</s:Token>"),
            ("Authorization: Negotiate abc", "Authorization: [hidden]"),
            (r#"Get \"/?token=SECRET4\": refused"#, r#"Get \"/?token=[hidden]\": refused"#),
            ("run --token\tabc now", "run --token\t[hidden] now"),
            ("curl -u bob:abc https://a.test", "curl -u [hidden] https://a.test"),
            ("curl -ubob:abc https://a.test", "curl -u[hidden] https://a.test"),
            (
                r#"{"Name":"DB_PASSWORD","Type":"S","Value":"abc"}"#,
                r#"{"Name":"DB_PASSWORD","Type":"S","Value":"[hidden]"}"#,
            ),
            ("curl -su 'bob@a.test:a b' -v", "curl -su '[hidden]' -v"),
            (r#"["curl","--user","bob:abc"]"#, r#"["curl","--user","[hidden]"]"#),
            ("password:\n  abc\nuser: ann", "password:\n  [hidden]\nuser: ann"),
            ("password: |\n  a: b\n\n  c\nuser: ann", "password: |\n  [hidden]\nuser: ann"),
            ("- token: >-\r\n    abc\r\n  a: b", "- token: >-\r\n    [hidden]\r\n  a: b"),
            ("secret:\n  token:\n    'a b'", "secret:\n  token:\n    '[hidden]'"),
            (r#"{"name":"DB_PASS","value":"a b"}"#, r#"{"name":"DB_PASS","value":"[hidden]"}"#),
            (r#"<a key="Db:Pwd" value="abc"/>"#, r#"<a key="Db:Pwd" value="[hidden]"/>"#),
            ("- Name: TOKEN\n  Value: abc", "- Name: TOKEN\n  Value: [hidden]"),
            ("password:1234", "password:[hidden]"),
            ("with password: swordfish.", "with password: [hidden]."),
            ("its API key = 'a b' failed", "its API key = '[hidden]' failed"),
            ("?key=R0a1B2c3D4e5F6g7H8i9&a=1", "?key=[hidden]&a=1"),
            (r#"{"secret": "a "b" c", "n": 1"#, r#"{"secret": "[hidden]", "n": 1"#),
            (r#"{"token":"cut short"#, r#"{"token":"[hidden]"#),
            (r#"{"passwords":[["a"],"b"],"n":1"#, r#"{"passwords":[hidden],"n":1"#),
        ] {
            assert_eq!(hide_in_text(text), shown);
            assert_eq!(hide_in_text(shown), shown);
        }
    }

    #[test]
    fn harmless_text_is_unchanged() {
        for text in [
            "invalid token: expired",
            "could not read the secret: not found",
            "key=db1 at 03:00, disk=95%",
            "https://social.test:8443/@ann and http://[::1]/@bob",
            "the password has expired",
            "Authorization: denied for 300 users",
            "Authorization: slow for 300 users",
            "Password: expired",
            r#"Post \"https://a.test/oauth/token\": connection refused"#,
            "--password is required, or --password-file a or --no-password b",
            "mysql --password --user ann",
            "usage: login <password> <host>",
            "Wrong password: connection refused; connection lost",
            r#"[{"name":"TOKEN"},{"name":"HOST","value":"db1"}]"#,
            "name=db1 metric=tokens value=7",
            "password:\nnext line",
            "secret:\n  secretName: tls-cert",
            "could not refresh the token:\n  no route to host",
            "docker run -u 1000:1000 shop",
            "curl -u bob https://a.test | sort -u hosts",
            "ann@tcp(db:3306)/x?key=db1 got sig=term with auth=ldap",
        ] {
            assert_eq!(hide_in_text(text), text);
        }
    }

    #[test]
    fn a_cut_does_not_expose_half_a_login() {
        let text = format!("a{}https://ann:hunter2@db.test", " ".repeat(TEXT_BYTES_MAX - 20));
        let shown = hide_in_text(&text);
        assert!(!shown.contains("hunter") && shown.ends_with('…'));
    }
}
