//! Parses the path in an `/upload` or `/save` command, and completes it when the user presses Tab.
//!
//! Users often drop a file on the terminal, which then types its path. Terminals differ in how
//! they do that, so all of these forms are accepted:
//!
//! ```text
//! '/tmp/my deck.jpg'    /tmp/my\ deck.jpg    file:///tmp/my%20deck.jpg    /tmp/my deck.jpg
//! ```

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt as _;
use std::path::{Path, PathBuf};

use chatty_protocol::types::strings::hex;
use chatty_view::commands::grammar::{ParsedInput, parse, split};
use chatty_view::commands::messages::MessageCommand;

/// The flag of `/upload` that keeps a photo's metadata, such as its location.
const ORIGINAL_FLAG: &str = "--original";
const USAGE: &str = "Usage: /upload [--original] PATH [TEXT]. Tab completes the path.";
/// How many spaces are tried as the end of a path that has no quotes or escapes.
const SPACES_MAX: usize = 32;
/// How many entries of a folder are searched for completions.
const FOLDER_ENTRIES_MAX: usize = 20_000;

/// The arguments of `/upload`.
#[derive(Debug, PartialEq, Eq)]
pub struct UploadArguments {
    pub path: PathBuf,
    /// Whether `--original` was given.
    pub is_original: bool,
    /// The text to send with the file. It may be empty.
    pub caption: String,
}

impl UploadArguments {
    /// Parses `[--original] PATH [TEXT]`. This looks at the file system to find where the path
    /// ends. The error is a message for the user.
    pub fn parse(arguments: &str) -> Result<Self, String> {
        let (has_flag_before_path, rest) = strip_original_flag(arguments.trim());
        if rest.is_empty() || rest.starts_with("--") {
            return Err(USAGE.into());
        }

        // An unquoted path may contain spaces, so it is unclear where the caption starts. Each
        // candidate is a path and a caption. Try the first word, then the text up to each space,
        // then the whole text.
        let (word, after_word) = first_word(rest);
        let first_word_split = (word.as_str(), after_word);
        let space_offsets = rest.match_indices(char::is_whitespace).map(|(offset, _)| offset);
        let path_ends = space_offsets.take(SPACES_MAX).chain([rest.len()]);
        let unquoted_splits = path_ends.map(|end| rest.split_at(end));
        let mut candidates = [first_word_split].into_iter().chain(unquoted_splits);

        // If no candidate names a file, the caller reports the error of opening the first word.
        let (path, caption) =
            candidates.find(|(path, _)| expand(path).is_file()).unwrap_or(first_word_split);

        // Users also put the flag after the path.
        let (has_flag_after_path, caption) = strip_original_flag(caption.trim());
        let is_original = has_flag_before_path || has_flag_after_path;
        Ok(Self { path: expand(path), is_original, caption: caption.to_owned() })
    }
}

/// Returns whether a text starts with the word `--original`, and the text without that word.
fn strip_original_flag(text: &str) -> (bool, &str) {
    match text.strip_prefix(ORIGINAL_FLAG) {
        Some(rest) if rest.is_empty() || rest.starts_with(char::is_whitespace) => {
            (true, rest.trim_start())
        }
        _ => (false, text),
    }
}

/// Reads a whole text as one path, as `/save` needs. Returns `None` if the text is blank.
pub fn whole(text: &str) -> Option<PathBuf> {
    let text = text.trim();
    if text.is_empty() {
        return None;
    }

    // A single word may have quotes or escapes. Several words are a path with unescaped spaces.
    let (word, after_word) = first_word(text);
    let path = if after_word.is_empty() { word.as_str() } else { text };
    Some(expand(path))
}

/// Splits off the first word as a shell would. Returns the word without its quotes and escapes, and
/// the text that follows it.
///
/// Unlike in a shell, a quote needs no end, and the apostrophe in `ann's.jpg` is an ordinary
/// character. A quote only opens directly after a slash, or in a word that starts with a quote.
fn first_word(text: &str) -> (String, &str) {
    let mut word = String::new();
    let mut open_quote = None;
    let starts_with_quote = text.starts_with(['\'', '"']);
    let mut chars = text.char_indices();
    while let Some((offset, c)) = chars.next() {
        match (open_quote, c) {
            (Some(quote), _) if c == quote => open_quote = None,
            // A backslash escapes the next character, except within single quotes.
            (None | Some('"'), '\\') => word.extend(chars.next().map(|(_, escaped)| escaped)),
            (None, '\'' | '"') if starts_with_quote || word.ends_with('/') => open_quote = Some(c),
            (None, _) if c.is_whitespace() => return (word, &text[offset..]),
            _ => word.push(c),
        }
    }
    (word, "")
}

/// Turns a `file:` URL into a path, or replaces a leading `~` with the home folder. Any other path,
/// including `~ann`, stays as it is.
fn expand(path: &str) -> PathBuf {
    if let Some(host_and_path) = path.strip_prefix("file://") {
        let encoded_path = host_and_path.trim_start_matches("localhost");
        return OsString::from_vec(percent_decode(encoded_path)).into();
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
    for after_percent in parts {
        if let Some((digits, rest)) = after_percent.split_at_checked(2)
            && let Some(decoded) = hex::decode(digits)
        {
            bytes.extend(decoded);
            bytes.extend(rest.bytes());
        } else {
            bytes.push(b'%');
            bytes.extend(after_percent.bytes());
        }
    }
    bytes
}

/// Completes the path of `/upload` or `/save`. Returns `None` unless the text before the cursor is
/// such a command, and ends in its path.
///
/// Otherwise returns the byte offset at which the path starts, and the completions that can replace
/// the path. A folder's completion ends with a slash, and a file's with a space.
pub fn complete(before_cursor: &str) -> Option<(usize, Vec<String>)> {
    let ParsedInput::Message(MessageCommand::Upload(_) | MessageCommand::Save(_)) =
        parse(before_cursor)
    else {
        return None;
    };

    // `split` trims the arguments, but a trailing space matters here, so find them separately.
    let (command, _) = split(before_cursor);
    let after_command = before_cursor.trim_start().strip_prefix(command)?;
    let arguments = after_command.strip_prefix(char::is_whitespace)?.trim_start();
    let (_, typed_path) = strip_original_flag(arguments);
    // If anything follows the first word, the cursor is past the path.
    let (path, "") = first_word(typed_path) else { return None };

    let completions = match path.as_str() {
        "~" => vec!["~/".to_owned()],
        flag if flag.starts_with('-') && ORIGINAL_FLAG.starts_with(flag) => {
            vec![format!("{ORIGINAL_FLAG} ")]
        }
        path => entries_starting_with(path),
    };
    let path_start = before_cursor.len() - typed_path.len();
    Some((path_start, completions))
}

/// The files and folders that complete a partly typed path, escaped and sorted. Hidden ones are
/// only offered once the user has typed their leading dot.
fn entries_starting_with(path: &str) -> Vec<String> {
    let name_start = path.rfind('/').map_or(0, |slash| slash + 1);
    let (folder, prefix) = path.split_at(name_start);
    // Joining to `.` makes an empty `folder` mean the current folder.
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

    /// Calls `check` with the path of a temporary folder that holds a subfolder and four files.
    /// `test` makes the folder's name unique.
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
            // Returns the completions without the temporary folder's path.
            let names = |before: &str| {
                let (path_start, completions) = complete(before)?;
                assert!(before[path_start..].starts_with(folder), "{before}");
                Some(completions.iter().map(|path| path.replace(folder, "")).collect::<Vec<_>>())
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
