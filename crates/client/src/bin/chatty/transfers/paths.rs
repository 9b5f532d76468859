//! Reads and completes the paths in `/upload` and `/save`.
//!
//! Terminals insert a dropped file in quotes, with backslashes, as a `file:` URL, or just as it is.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt as _;
use std::path::{Path, PathBuf};

use chatty_protocol::types::strings::hex;
use chatty_view::commands::grammar::{ParsedInput, parse, split};
use chatty_view::commands::messages::MessageCommand;

const ORIGINAL: &str = "--original";
const USAGE: &str = "Usage: /upload [--original] PATH [TEXT]. Tab completes the path.";
/// The most spaces in a path without quotes.
const SPACES_MAX: usize = 32;
/// How many entries of a folder are searched for completions.
const FOLDER_ENTRIES_MAX: usize = 20_000;

/// What follows `/upload`.
#[derive(Debug, PartialEq, Eq)]
pub struct UploadArguments {
    pub path: PathBuf,
    pub is_original: bool,
    pub caption: String,
}

impl UploadArguments {
    /// Parses `[--original] PATH [TEXT]`. The error is a message for the user.
    pub fn parse(arguments: &str) -> Result<Self, String> {
        let (is_original, rest) = without_flag(arguments.trim());
        if rest.is_empty() || rest.starts_with("--") {
            return Err(USAGE.into());
        }

        let (word, after) = first_word(rest);
        // An unquoted path may contain spaces, so it is unclear where the caption starts. Try the
        // first word, then the text up to each space, and take the first that names a file.
        let spaces = rest.match_indices(char::is_whitespace).map(|(at, _)| at);
        let unquoted = spaces.take(SPACES_MAX).chain([rest.len()]).map(|end| rest.split_at(end));
        let mut readings = [(word.as_str(), after)].into_iter().chain(unquoted);
        let (path, caption) =
            readings.find(|(path, _)| expand(path).is_file()).unwrap_or((&word, after));

        // Users also put the flag after the path.
        let (is_also_original, caption) = without_flag(caption.trim());
        let is_original = is_original || is_also_original;
        Ok(Self { path: expand(path), is_original, caption: caption.to_owned() })
    }
}

/// Whether a text starts with `--original`, and the rest.
fn without_flag(text: &str) -> (bool, &str) {
    match text.strip_prefix(ORIGINAL) {
        Some(rest) if rest.is_empty() || rest.starts_with(char::is_whitespace) => {
            (true, rest.trim_start())
        }
        _ => (false, text),
    }
}

/// Reads a whole text as one path. `None` if it is empty.
pub fn whole(text: &str) -> Option<PathBuf> {
    let text = text.trim();
    if text.is_empty() {
        return None;
    }

    let (word, after) = first_word(text);
    let path = if after.is_empty() { word.as_str() } else { text };
    Some(expand(path))
}

/// The first word as a shell reads it, and what follows it. Unlike in a shell, an apostrophe inside
/// a name is not a quote, and a quote needs no end.
fn first_word(text: &str) -> (String, &str) {
    let mut word = String::new();
    let mut quote = None;
    let is_quoted = text.starts_with(['\'', '"']);
    let mut chars = text.char_indices();
    while let Some((at, c)) = chars.next() {
        match (quote, c) {
            (Some(open), _) if c == open => quote = None,
            (None | Some('"'), '\\') => word.extend(chars.next().map(|(_, escaped)| escaped)),
            (None, '\'' | '"') if is_quoted || word.ends_with('/') => quote = Some(c),
            (None, _) if c.is_whitespace() => return (word, &text[at..]),
            _ => word.push(c),
        }
    }
    (word, "")
}

/// Resolves `~` and `file:` URLs.
fn expand(path: &str) -> PathBuf {
    if let Some(url) = path.strip_prefix("file://") {
        return OsString::from_vec(percent_decode(url.trim_start_matches("localhost"))).into();
    }
    match (path.strip_prefix('~'), std::env::home_dir()) {
        (Some(rest), Some(home)) if rest.is_empty() || rest.starts_with('/') => {
            home.join(rest.trim_start_matches('/'))
        }
        _ => path.into(),
    }
}

/// Decodes `%20` and the like. A `%` without two hex digits after it stays as it is.
fn percent_decode(text: &str) -> Vec<u8> {
    let mut parts = text.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let escape = part.split_at_checked(2);
        let escape = escape.and_then(|(digits, rest)| Some((hex::decode(digits)?, rest)));
        let (decoded, rest) = escape.unwrap_or((vec![b'%'], part));
        bytes.extend(decoded.into_iter().chain(rest.bytes()));
    }
    bytes
}

/// Completes the path of `/upload` or `/save`, if the text before the cursor ends in one. Returns
/// the offset at which the path starts, and the completions. A folder's completion ends with a
/// slash, and a file's with a space.
pub fn complete(before: &str) -> Option<(usize, Vec<String>)> {
    let ParsedInput::Message(MessageCommand::Upload(_) | MessageCommand::Save(_)) = parse(before)
    else {
        return None;
    };

    let command = split(before).0;
    let after_command = before.trim_start().strip_prefix(command)?;
    let arguments = after_command.strip_prefix(char::is_whitespace)?.trim_start();
    let (_, typed) = without_flag(arguments);
    // If anything follows the first word, the cursor is past the path.
    let (path, "") = first_word(typed) else { return None };

    let found = match path.as_str() {
        "~" => vec!["~/".to_owned()],
        flag if flag.starts_with('-') && ORIGINAL.starts_with(flag) => vec![format!("{ORIGINAL} ")],
        path => entries_starting_with(path),
    };
    Some((before.len() - typed.len(), found))
}

/// The files and folders that complete a partly typed path, escaped and sorted.
fn entries_starting_with(path: &str) -> Vec<String> {
    let name_start = path.rfind('/').map_or(0, |slash| slash + 1);
    let (folder, prefix) = path.split_at(name_start);
    let Ok(entries) = Path::new(".").join(expand(folder)).read_dir() else { return Vec::new() };

    let mut found = Vec::new();
    for entry in entries.take(FOLDER_ENTRIES_MAX).flatten() {
        let Ok(name) = entry.file_name().into_string() else { continue };
        let is_hidden = name.starts_with('.') && prefix.is_empty();
        if name.starts_with(prefix) && !is_hidden && !name.contains(char::is_control) {
            let end = if entry.path().is_dir() { '/' } else { ' ' };
            found.push(format!("{}{}{end}", escape(folder), escape(&name)));
        }
    }

    found.sort_unstable();
    found
}

/// Puts a backslash before each character that [`first_word`] would treat specially.
fn escape(name: &str) -> String {
    let mut escaped = String::with_capacity(name.len());
    for c in name.chars() {
        if c.is_whitespace() || matches!(c, '\\' | '\'' | '"') {
            escaped.push('\\');
        }
        escaped.push(c);
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a test with the path of a folder that has these files.
    fn with_folder(test: &str, check: impl FnOnce(&str)) -> std::io::Result<()> {
        let folder = std::env::temp_dir().join(format!("chatty-{test}-{}", std::process::id()));
        std::fs::create_dir_all(folder.join("days"))?;
        for name in ["deck.jpg", "ann's deck é.jpg", ".hidden", "d\x1b[2J"] {
            std::fs::write(folder.join(name), b"")?;
        }
        check(&folder.to_string_lossy());
        std::fs::remove_dir_all(folder)
    }

    #[test]
    fn dropped_paths_are_read_in_every_form() {
        let check = |folder: &str| {
            for typed in [
                format!("{folder}/ann's deck é.jpg"),
                format!(r"{folder}/ann\'s\ deck\ é.jpg"),
                format!(r#""{folder}/ann's deck é.jpg""#),
                format!(r#"{folder}/"ann's deck é.jpg""#),
                format!(r"'{folder}/ann'\''s deck é.jpg'"),
                format!("file://{folder}/ann's%20deck%20%C3%A9.jpg"),
            ] {
                for caption in ["", "it's at\ndawn"] {
                    let path = Path::new(folder).join("ann's deck é.jpg");
                    let expected =
                        UploadArguments { path, is_original: false, caption: caption.into() };
                    assert_eq!(UploadArguments::parse(&format!("{typed} {caption}")), Ok(expected));
                }
                assert_eq!(whole(&typed), Some(Path::new(folder).join("ann's deck é.jpg")));
            }
        };
        with_folder("dropped", check).unwrap();
    }

    #[test]
    fn flag_and_home_folder_are_recognized() {
        let path = std::env::home_dir().unwrap().join("a.jpg");
        let expected = Ok(UploadArguments { path, is_original: true, caption: "hi".into() });
        assert_eq!(UploadArguments::parse("--original ~/a.jpg hi"), expected);
        assert_eq!(UploadArguments::parse("~/a.jpg --original hi"), expected);
        for wrong in ["", "--original", "--orignal a.jpg"] {
            assert_eq!(UploadArguments::parse(wrong), Err(USAGE.into()));
        }
        assert_eq!((whole(" "), whole("~ann/100%")), (None, Some("~ann/100%".into())));
    }

    #[test]
    fn only_the_path_is_completed() {
        let check = |folder: &str| {
            let names = |before: &str| {
                let (from, found) = complete(before)?;
                assert!(before[from..].starts_with(folder), "{before}");
                Some(found.iter().map(|path| path.replace(folder, "")).collect::<Vec<_>>())
            };
            assert_eq!(names(&format!("/save {folder}/d")).unwrap(), ["/days/", "/deck.jpg "]);
            let typed = format!(r"/upload --original {folder}/ann\'s\ ");
            assert_eq!(names(&typed).unwrap(), [r"/ann\'s\ deck\ é.jpg "]);
            assert_eq!(names(&format!("/upload {folder}/")).unwrap().len(), 3);
            for other in [
                "/upload".into(),
                format!("/upload {folder}/deck.jpg @b"),
                format!("/me {folder}/"),
            ] {
                assert_eq!(complete(&other), None, "{other}");
            }
        };
        with_folder("completed", check).unwrap();
    }
}
