//! The `[backup]` section of `server.toml`, which names a program that receives backups.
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

#[derive(Clone, PartialEq)]
pub(crate) struct BackupCommand {
    /// The program and its arguments. It is never empty.
    pub(crate) words: Vec<String>,
    pub(crate) timeout: Option<Duration>,
}

impl BackupCommand {
    pub(crate) fn read(file: &Path) -> Result<Option<Self>, ConfigError> {
        let text = &files::read(file)?;
        Self::parse(&mut Section::parse_file(Source { file, text }, keys::TOP)?)
    }

    /// Says why the program can't start, if it is given by its path and has a known fault. The
    /// system's own errors are misleading for a script.
    pub(crate) fn problem(&self) -> Option<String> {
        let program = self.words.first().filter(|program| program.contains('/'))?;
        let mut start = Vec::new();
        let read = File::open(program)
            .and_then(|file| file.take(INTERPRETER_LINE_BYTES).read_to_end(&mut start));
        if read.is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            return Some(format!("{program} does not exist"));
        }

        let line = start.split(|byte| *byte == b'\n').next()?;
        let has_byte_order_mark = line.starts_with("\u{feff}#!".as_bytes());
        let has_windows_line_end = line.starts_with(b"#!") && line.ends_with(b"\r");
        if !has_byte_order_mark && !has_windows_line_end {
            return None;
        }
        Some(format!(
            "{program} is in a Windows format; save it with Unix line ends, and without a byte \
             order mark"
        ))
    }

    /// Reads the section. Returns `None` if it has no command.
    pub(super) fn parse(top: &mut Section<'_>) -> Result<Option<Self>, ConfigError> {
        let mut section = top.section("backup", keys::BACKUP)?;
        let seconds = section.number("timeout_seconds", 0, 0_u64)?;
        let given =
            section.texts("command", r#""restic", "backup", "--stdin""#)?.unwrap_or_default();
        let words: Vec<String> = match &given[..] {
            // A single string is a whole command line, unless it is the path of a file.
            [(line, _)] if !Path::new(line).is_file() => {
                line.split_whitespace().map(str::to_owned).collect()
            }
            _ => given.into_iter().map(|(word, _)| word).collect(),
        };
        if words.is_empty() {
            return Ok(None);
        }

        let timeout = (seconds > 0).then(|| Duration::from_secs(seconds));
        Ok(Some(Self { words, timeout }))
    }
}
