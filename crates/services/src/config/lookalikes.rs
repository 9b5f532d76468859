//! Detects typographic quotes and special spaces, which people paste from documents and web pages
//! and which look like the plain ones.

const QUOTES: [char; 10] = ['“', '”', '„', '‟', '‘', '’', '‚', '‛', '«', '»'];
const BLANKS: [char; 5] = ['\u{a0}', '\u{2007}', '\u{202f}', '\u{200b}', '\u{feff}'];

/// Explains an invalid TOML line if it contains such characters.
pub(super) fn explain(line: &str) -> Option<&'static str> {
    let code = code(line);
    if code.contains(QUOTES) {
        Some("these are typographic quotes, probably pasted from a document; type plain ones: \"")
    } else if code.contains(BLANKS) {
        Some("this line contains a non-breaking or invisible space; retype the line")
    } else {
        None
    }
}

/// Strips the comment and plain strings from a line, since those may contain any character.
fn code(line: &str) -> String {
    let mut code = String::new();
    let mut rest = line;
    while let Some(at) = rest.find(['"', '\'', '#']) {
        let (before, from) = rest.split_at(at);
        code += before;
        let (mark, inside) = from.split_at(1);
        if mark == "#" {
            return code;
        }

        // An unterminated string may have been closed with a typographic quote.
        let Some((_, behind)) = inside.split_once(mark) else { return code + inside };
        rest = behind;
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
        for (line, right) in lines {
            let error = parse(Path::new("f"), &format!("# a\n{line}\n")).unwrap_err().to_string();
            assert!(error.starts_with("f, line 2 (") && error.ends_with(right), "{error}");
        }
    }

    #[test]
    fn comments_and_strings_are_ignored() {
        for line in ["name = s1 # “s1”", "data = \"/ann’s\" x", "data = '/my\u{a0}data' x"] {
            assert_eq!(explain(line), None, "{line}");
        }
    }
}
