//! Explains syntax errors in a TOML file that come from typographic quotes or special spaces.
//! People paste those from documents and web pages, and they look like the plain ones.

const TYPOGRAPHIC_QUOTES: [char; 10] = ['“', '”', '„', '‟', '‘', '’', '‚', '‛', '«', '»'];
/// Three non-breaking spaces, the zero-width space, and the byte order mark.
const SPECIAL_SPACES: [char; 5] = ['\u{a0}', '\u{2007}', '\u{202f}', '\u{200b}', '\u{feff}'];

/// Returns advice for an invalid TOML line, if it has such a character outside of its strings and
/// its comment.
pub(super) fn explain(line: &str) -> Option<&'static str> {
    let code = strip_strings_and_comment(line);
    if code.contains(TYPOGRAPHIC_QUOTES) {
        Some("these are typographic quotes, probably pasted from a document; type plain ones: \"")
    } else if code.contains(SPECIAL_SPACES) {
        Some("this line contains a non-breaking or invisible space; retype the line")
    } else {
        None
    }
}

/// Returns a line without its comment and its properly quoted strings, since those may contain any
/// character.
fn strip_strings_and_comment(line: &str) -> String {
    let mut code = String::new();
    let mut rest = line;
    while let Some(index) = rest.find(['"', '\'', '#']) {
        let (before, from_delimiter) = rest.split_at(index);
        let (delimiter, after_delimiter) = from_delimiter.split_at(1);
        code += before;
        if delimiter == "#" {
            return code;
        }

        // The delimiter opens a string, so skip to the matching quote.
        match after_delimiter.split_once(delimiter) {
            Some((_string, after_string)) => rest = after_string,
            // Keep an unterminated string, which may have been closed with a typographic quote.
            None => return code + after_delimiter,
        }
    }
    code + rest
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::config::parse;

    #[test]
    fn pasted_quotes_and_spaces_are_reported_with_their_line() {
        let lines = [
            ("name = “s1”", "type plain ones: \""),
            ("name = \"s1”", "type plain ones: \""),
            ("listen = „[::]:7400“", "type plain ones: \""),
            ("name =\u{a0}\"s1\"", "retype the line"),
            ("\u{a0}name = \"s1\"", "retype the line"),
            ("name = \"s1\"\u{a0}", "retype the line"),
        ];
        for (line, advice) in lines {
            let error = parse(Path::new("f"), &format!("# a\n{line}\n")).unwrap_err().to_string();
            assert!(error.starts_with("f, line 2 (") && error.ends_with(advice), "{error}");
        }
    }

    #[test]
    fn comments_and_strings_are_ignored() {
        for line in ["name = s1 # “s1”", "data = \"/ann’s\" x", "data = '/my\u{a0}data' x"] {
            assert_eq!(explain(line), None, "{line}");
        }
    }
}
