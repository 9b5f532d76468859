//! One server's scheduled backups in a folder, which other servers, histories and clusters may share.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use chatty_core::id::{ClusterId, ServerName};
use chatty_core::types::strings::calendar::utc_minute;
use chatty_runtime::system::files::{self, FileError};
use chatty_runtime::system::wall_clock::unix_ms;

use crate::backup_status::Saved;
use crate::lineage::Lineage;

/// The shape of the time in a file's name.
const TIME_PATTERN: &str = "0000-00-00-000000";
/// How many backups that lack files are kept, and taken in one interval.
pub(super) const PARTIAL_MAX: usize = 3;

impl Saved {
    fn parse(file: PathBuf) -> Option<Self> {
        let mut rest = file.file_name()?.to_str()?;
        let mut strip = |ending| rest.strip_suffix(ending).map(|shorter| rest = shorter).is_some();
        let is_unfinished = strip(".part");
        let is_backup = strip(".backup");
        let has_keys = strip("-keys");
        let is_partial = strip("-partial");
        let (prefix, time) = rest.split_at_checked(rest.len().checked_sub(TIME_PATTERN.len())?)?;
        if !is_backup || time.replace(|c: char| c.is_ascii_digit(), "0") != TIME_PATTERN {
            return None;
        }

        let taken = jiff::Timestamp::strptime("%Y-%m-%d-%H%M%S%z", format!("{time}+0000")).ok()?;
        let taken_ms = taken.as_millisecond().try_into().ok()?;
        let modified_ms = unix_ms(file.metadata().ok()?.modified().ok()?);
        Some(Self {
            prefix: prefix.to_owned(),
            file,
            taken_ms,
            modified_ms,
            has_keys,
            is_partial,
            is_unfinished,
        })
    }
}

#[derive(Clone, PartialEq)]
pub(super) struct Series {
    pub(super) folder: PathBuf,
    pub(super) cluster: ClusterId,
    pub(super) lineage: Lineage,
    pub(super) server: ServerName,
}

impl Series {
    fn cluster_prefix(&self) -> String {
        format!("chatty-{:.8}", self.cluster.to_string())
    }

    fn prefix_of(&self, server: &ServerName) -> String {
        let history = self.lineage.history().map(|recovery| format!(".{:08x}", recovery.id));
        format!("{}{}-{server}-", self.cluster_prefix(), history.unwrap_or_default())
    }

    pub(super) fn path(&self, ms: u64, is_partial: bool, has_keys: bool) -> PathBuf {
        let prefix = self.prefix_of(&self.server);
        let minute = utc_minute(ms).replace(" UTC", "").replace(' ', "-").replace(':', "");
        let partial = if is_partial { "-partial" } else { "" };
        let keys = if has_keys { "-keys" } else { "" };
        self.folder.join(format!("{prefix}{minute}{:02}{partial}{keys}.backup", ms / 1000 % 60))
    }

    fn all(&self) -> Result<impl Iterator<Item = Saved>, FileError> {
        let entries =
            fs::read_dir(&self.folder).map_err(FileError::new(&self.folder, "reading"))?;
        Ok(entries.flatten().filter_map(|entry| Saved::parse(entry.path())))
    }

    /// This server's backups, newest first. It deletes what an interrupted one has left.
    pub(super) fn own(&self) -> Result<Vec<Saved>, FileError> {
        let prefix = self.prefix_of(&self.server);
        let mut own: Vec<_> = self.all()?.filter(|saved| saved.prefix == prefix).collect();
        own.extract_if(.., |saved| saved.is_unfinished)
            .try_for_each(|saved| delete(&saved.file))?;
        own.sort_by(|one, other| other.file.cmp(&one.file));
        Ok(own)
    }

    /// Deletes the oldest backups. One that lacks files never displaces a complete one.
    pub(super) fn rotate(&self, new: &Path, keep: usize) -> Result<(), FileError> {
        let mut own = self.own()?;
        // The clock may have been ahead when the others were named.
        own.sort_by_key(|saved| saved.file != new);
        let recent_partial =
            own.iter().take_while(|saved| saved.is_partial).count().min(PARTIAL_MAX);
        let (partial, complete): (Vec<_>, Vec<_>) = own.iter().partition(|saved| saved.is_partial);
        partial
            .iter()
            .skip(recent_partial)
            .chain(complete.iter().skip(keep))
            .try_for_each(|saved| delete(&saved.file))
    }

    /// The starts of the names of this chat's backups that none of these servers rotates.
    pub(super) fn orphans(&self, servers: &[ServerName]) -> Result<BTreeSet<String>, FileError> {
        let mut prefixes: BTreeSet<_> = self.all()?.map(|saved| saved.prefix).collect();
        prefixes.retain(|prefix| {
            prefix.starts_with(&self.cluster_prefix())
                && servers.iter().all(|server| *prefix != self.prefix_of(server))
        });
        Ok(prefixes)
    }
}

fn delete(file: &Path) -> Result<(), FileError> {
    files::remove(file).map_err(FileError::new(file, "deleting"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backups_that_lack_files_never_displace_a_complete_one() {
        let folder = tempfile::tempdir().unwrap();
        let series = Series {
            folder: folder.path().into(),
            cluster: ClusterId::new(1),
            lineage: Lineage::default(),
            server: ServerName::new("s1").unwrap(),
        };
        let save = |second: u64, is_partial| {
            let file = series.path(1000 * second, is_partial, true);
            fs::write(&file, "").unwrap();
            series.rotate(&file, 1).unwrap();
            series.own().unwrap().iter().map(|saved| saved.is_partial).collect::<Vec<_>>()
        };
        for second in 0..6 {
            save(second, second > 0);
        }
        assert_eq!(save(6, true), [true, true, true, false]);
        assert_eq!(save(7, false), [false]);
    }
}
