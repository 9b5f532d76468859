//! The `[backup]` section of `server.toml`. It names a program that gets each complete scheduled
//! backup on its standard input, usually to copy it off-site.
//!
//! The section is never replicated or restored, so that no server can run a program on another.

use std::fs::File;
use std::io::{ErrorKind, Read as _};
use std::path::Path;
use std::time::Duration;

use chatty_runtime::system::files;

use super::reader::{Section, Source};
use super::{ConfigError, keys};

/// The most that Linux reads of a script's first line.
const INTERPRETER_LINE_BYTES: u64 = 256;

/// The program that receives backups, and how it is run.
#[derive(Clone, PartialEq)]
pub(crate) struct BackupCommand {
    /// The program and its arguments. It is never empty.
    pub(crate) words: Vec<String>,
    /// How long the program may run. `None` means the time between two scheduled backups.
    pub(crate) timeout: Option<Duration>,
}

impl BackupCommand {
    /// Reads the command from the configuration `file`. Returns `None` if that sets no command.
    pub(crate) fn read(file: &Path) -> Result<Option<Self>, ConfigError> {
        let text = &files::read(file)?;
        Self::parse(&mut Section::parse_file(Source { file, text }, keys::TOP)?)
    }

    /// Says why the program can't start, if it is missing or is a script in a Windows format. The
    /// system's own errors are misleading for such a script. Returns `None` if it finds no fault.
    pub(crate) fn problem(&self) -> Option<String> {
        // A name without a slash is looked up in `PATH`, and is not checked here.
        let program = self.words.first().filter(|program| program.contains('/'))?;
        let mut start = Vec::new();
        let read = File::open(program)
            .and_then(|file| file.take(INTERPRETER_LINE_BYTES).read_to_end(&mut start));
        if read.is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            return Some(format!("{program} does not exist"));
        }

        let first_line = start.split(|byte| *byte == b'\n').next()?;
        let has_byte_order_mark = first_line.starts_with("\u{feff}#!".as_bytes());
        let has_windows_line_end = first_line.starts_with(b"#!") && first_line.ends_with(b"\r");
        if !has_byte_order_mark && !has_windows_line_end {
            return None;
        }
        Some(format!(
            "{program} is in a Windows format; save it with Unix line ends, and without a byte \
             order mark"
        ))
    }

    /// Reads the section from the file's top level. Returns `None` if it has no command.
    pub(super) fn parse(top: &mut Section<'_>) -> Result<Option<Self>, ConfigError> {
        let mut section = top.section("backup", keys::BACKUP)?;
        // The minimum is 0. So is the default, which stands for no timeout of its own.
        let timeout_seconds = section.number("timeout_seconds", 0, 0_u64)?;

        let example = r#""restic", "backup", "--stdin""#;
        let strings = section.texts("command", example)?.unwrap_or_default();
        let words: Vec<String> = match &strings[..] {
            // A single string is a whole command line, unless it is the path of a file.
            [(command_line, _location)] if !Path::new(command_line).is_file() => {
                command_line.split_whitespace().map(str::to_owned).collect()
            }
            _ => strings.into_iter().map(|(word, _location)| word).collect(),
        };
        if words.is_empty() {
            return Ok(None);
        }

        let timeout = (timeout_seconds > 0).then(|| Duration::from_secs(timeout_seconds));
        Ok(Some(Self { words, timeout }))
    }
}
