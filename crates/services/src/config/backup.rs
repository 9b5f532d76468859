//! The `[backup]` section. It is never replicated or restored, so that no server can run a program on another.

use std::path::Path;
use std::time::Duration;

use chatty_runtime::system::files;

use super::reader::{Section, Source};
use super::{ConfigError, keys};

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
