//! The `[backup]` section. It is never replicated or restored, so that no server can run a program on another.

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
    pub(crate) words: Vec<String>,
    pub(crate) timeout: Option<Duration>,
}

impl BackupCommand {
    pub(crate) fn read(file: &Path) -> Result<Option<Self>, ConfigError> {
        let text = &files::read(file)?;
        Self::parse(&mut Section::parse_file(Source { file, text }, keys::TOP)?)
    }

    /// Says why a program that is given by its path can't start. The system's errors for a script mislead.
    pub(crate) fn problem(&self) -> Option<String> {
        let program = self.words.first().filter(|program| program.contains('/'))?;
        let mut start = Vec::new();
        let read = File::open(program)
            .and_then(|file| file.take(INTERPRETER_LINE_BYTES).read_to_end(&mut start));
        if read.is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            return Some(format!("{program} does not exist"));
        }

        let line = start.split(|byte| *byte == b'\n').next()?;
        let is_from_windows = line.starts_with("\u{feff}#!".as_bytes())
            || line.starts_with(b"#!") && line.ends_with(b"\r");
        is_from_windows.then(|| {
            format!("{program} is in a Windows format; save it with Unix line ends, and without a byte order mark")
        })
    }

    pub(super) fn parse(top: &mut Section<'_>) -> Result<Option<Self>, ConfigError> {
        let mut section = top.section("backup", keys::BACKUP)?;
        let seconds = section.number("timeout_seconds", 0, 0_u64)?;
        let given =
            section.texts("command", r#""restic", "backup", "--stdin""#)?.unwrap_or_default();
        let words: Vec<String> = match &given[..] {
            [(line, _)] if !Path::new(line).is_file() => {
                line.split_whitespace().map(str::to_owned).collect()
            }
            _ => given.into_iter().map(|(word, _)| word).collect(),
        };
        let timeout = (seconds > 0).then(|| Duration::from_secs(seconds));
        Ok((!words.is_empty()).then_some(Self { words, timeout }))
    }
}
