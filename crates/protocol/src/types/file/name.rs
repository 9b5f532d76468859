//! File names that are harmless on screens, in HTTP headers and on any common file system.

use crate::types::strings::invisible::{is_invisible, is_layout_control};

/// The maximum length of a name. It is below the 255 bytes that file systems allow, which leaves
/// space for a suffix.
const NAME_BYTES_MAX: usize = 200;
/// The longest extension, including its dot, that is preserved when a name is shortened.
const EXTENSION_BYTES_MAX: usize = 16;

/// Makes a harmless file name from the last component of a path. It removes or replaces anything
/// that could hide the extension, break a line, make the name look like an option or a hidden file,
/// or be refused by Windows. A name that is already safe is returned unchanged.
pub fn safe_name(path: &str) -> String {
    let base = path.rsplit(['/', '\\']).find(|part| !part.is_empty()).unwrap_or_default();
    let name: String = base.chars().filter_map(safe_char).collect();

    // Shortening can leave a dot or a space at the end, so the name is trimmed again afterwards.
    let name = shortened(trimmed(&name));
    match trimmed(&name) {
        "" => "file".to_owned(),
        name if is_device(name) => {
            // The prefix can make the name too long again.
            let prefixed = format!("_{name}");
            trimmed(&shortened(&prefixed)).to_owned()
        }
        name => name.to_owned(),
    }
}

/// What stands for a character in a safe name, or `None` if the character is left out.
fn safe_char(c: char) -> Option<char> {
    match c {
        // Windows doesn't allow these.
        '<' | '>' | ':' | '"' | '|' | '?' | '*' => Some('_'),
        c if c.is_whitespace() => Some(' '),
        // Layout controls can reverse the text, so that `gpj.exe` looks like `exe.jpg`.
        c if c.is_control() || is_layout_control(c) => None,
        c => Some(c),
    }
}

/// Removes a start that would make the name a hidden file or an option, and the dots and spaces at
/// the end, which Windows doesn't allow.
fn trimmed(name: &str) -> &str {
    name.trim_start_matches(|c| matches!(c, '.' | '-') || is_invisible(c))
        .trim_end_matches(['.', ' '])
}

/// Cuts a name to [`NAME_BYTES_MAX`], keeping its extension.
fn shortened(name: &str) -> String {
    if name.len() <= NAME_BYTES_MAX {
        return name.to_owned();
    }

    // A name without an extension, or with a very long one, is all stem.
    let dot = name.rfind('.').filter(|dot| name.len() - dot <= EXTENSION_BYTES_MAX);
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    let end = stem.floor_char_boundary(NAME_BYTES_MAX - extension.len());
    format!("{}{extension}", &stem[..end])
}

/// Whether Windows takes the name for a device, such as `NUL` or `COM1`, whatever its extension.
fn is_device(name: &str) -> bool {
    let stem = name.split('.').next().unwrap_or_default().trim_end().to_ascii_uppercase();
    match stem.as_bytes() {
        [port @ .., b'0'..=b'9'] => matches!(port, b"COM" | b"LPT"),
        stem => matches!(stem, b"CON" | b"PRN" | b"AUX" | b"NUL"),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn dangerous_names_become_harmless() {
        for (given, safe) in [
            ("../../x", "x"),
            ("C:\\Users\\ann\\Café 東京.jpg", "Café 東京.jpg"),
            ("..", "file"),
            ("", "file"),
            (".bashrc", "bashrc"),
            ("-rf", "rf"),
            ("a\"b\r\nSet-Cookie: c.txt", "a_b  Set-Cookie_ c.txt"),
            ("photo\u{202e}gpj.exe", "photogpj.exe"),
            ("\u{1b}[2J\0.txt", "[2J.txt"),
            ("nul.txt", "_nul.txt"),
            ("run.exe. . ", "run.exe"),
        ] {
            assert_eq!(safe_name(given), safe, "{given:?}");
        }
        assert_eq!(
            safe_name(&format!("{}.pdf", "é".repeat(200))),
            format!("{}.pdf", "é".repeat(98))
        );
    }

    proptest! {
        #[test]
        fn safe_names_are_stable(path in "(con|nul|[ ./\\\\a-]|\u{202e}|\u{fe0f}|é{90}|.){0,8}") {
            let name = safe_name(&path);
            prop_assert!(!name.is_empty() && name.len() <= NAME_BYTES_MAX);
            prop_assert_eq!(safe_name(&name), name);
        }
    }
}
