//! Finds the backups in a folder, by their contents.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};

use chatty_core::id::ServerName;

use super::setup::{Coverage, Setup};
use super::{MAGIC, OLDER_MAGIC, Record, Source};
use crate::lineage::Lineage;

/// The longest of a backup's first records.
const HEAD_BYTES_MAX: u32 = 16 << 20;

/// A backup, according to its first records. The rest is not verified.
pub struct FoundBackup {
    pub file: PathBuf,
    pub source: Source,
    pub taken_ms: u64,
    /// The site of its server, unless that is the main one or votes.
    pub site: Option<ServerName>,
    pub lineage: Lineage,
    pub coverage: Option<Coverage>,
}

/// The backups in a folder, newest first.
pub fn backups_in(folder: &Path) -> Vec<FoundBackup> {
    let files = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let complete = files.filter(|path| {
        path.is_file() && path.extension().is_none_or(|extension| extension != "part")
    });
    let mut found: Vec<_> = complete.filter_map(read_head).collect();
    found.sort_by_key(|backup| std::cmp::Reverse(backup.taken_ms));
    found
}

/// Groups backups by history, each with its best backup first. They must be given newest first.
///
/// A history is left out if a recovery has continued it from its last backup. So several histories mean that they diverge.
pub fn histories(backups: &[FoundBackup]) -> Vec<Vec<&FoundBackup>> {
    let mut histories: Vec<Vec<&FoundBackup>> = Vec::new();
    for backup in backups {
        match histories
            .iter_mut()
            .find(|history| history[0].lineage.history() == backup.lineage.history())
        {
            Some(history) => history.push(backup),
            None => histories.push(vec![backup]),
        }
    }

    for history in &mut histories {
        // A server that is cut off goes on saving new backups of old data.
        let linked = history
            .iter()
            .filter_map(|backup| backup.coverage)
            .filter(|coverage| !coverage.is_cut_off);
        let events = linked.map(|coverage| coverage.events).next().unwrap_or(0);
        history.sort_by_key(|backup| {
            backup.coverage.is_some_and(|coverage| coverage.is_cut_off && coverage.events < events)
        });
    }
    histories.retain(|history| !backups.iter().any(|other| supersedes(other, history[0])));
    histories
}

/// Whether one backup shows that the history with this last backup has ended.
fn supersedes(later: &FoundBackup, last: &FoundBackup) -> bool {
    later.lineage.since(&last.lineage).first().is_some_and(|recovery| {
        // After a theft, the other servers go on with the old keys until they join.

        recovery.from_ms >= last.taken_ms
            || (recovery.is_after_theft() && later.taken_ms > last.taken_ms)
    })
}

pub(super) fn read_head(file: PathBuf) -> Option<FoundBackup> {
    let mut opened = File::open(&file).ok()?;
    let mut magic = [0; MAGIC.len()];
    opened
        .read_exact(&mut magic)
        .ok()
        .filter(|()| magic == *MAGIC || OLDER_MAGIC.contains(&&magic))?;

    let mut next = || {
        let mut length = [0; 4];
        let mut bytes = Vec::new();
        opened.read_exact(&mut length).ok()?;
        let length = u32::from_be_bytes(length).min(HEAD_BYTES_MAX);
        (&mut opened).take(length.into()).read_to_end(&mut bytes).ok()?;
        postcard::from_bytes::<Record>(&bytes).ok()
    };

    let Record::Head { source, taken_ms, .. } = next()? else { return None };
    let setup = match next() {
        Some(Record::Setup(text)) => serde_json::from_str::<Setup>(&text).ok(),
        _ => None,
    };
    let setup = setup.unwrap_or_default();
    let site = setup.site_of(source.server);
    Some(FoundBackup {
        file,
        source,
        taken_ms,
        site,
        lineage: setup.lineage,
        coverage: setup.coverage,
    })
}

#[cfg(test)]
mod tests {
    use chatty_core::id::{ClusterId, ServerId};

    use super::*;
    use crate::lineage::Recovery;

    fn backup(taken_ms: u64, restored_from: &[u64]) -> FoundBackup {
        let mut lineage = Lineage::default();
        for &from_ms in restored_from {
            lineage.add(Recovery { id: 1, at_ms: from_ms, from_ms, has_new_keys: false });
        }
        let source = Source {
            cluster: ClusterId::new(1),
            slot: ServerName::new("s1").unwrap(),
            server: ServerId::new(1),
        };
        FoundBackup { file: PathBuf::new(), source, taken_ms, site: None, lineage, coverage: None }
    }

    fn best(backups: &[FoundBackup]) -> Vec<u64> {
        histories(backups).iter().map(|history| history[0].taken_ms).collect()
    }

    #[test]
    fn server_that_joins_late_after_a_theft_leaves_no_second_history() {
        for (from_ms, expected) in [(10, 1), (5, 2)] {
            let mut new = backup(30, &[]);
            new.lineage.add(Recovery { id: 1, at_ms: 10, from_ms, has_new_keys: true });
            assert_eq!(histories(&[new, backup(20, &[])]).len(), expected);
        }
    }

    #[test]
    fn history_diverges_only_if_it_went_on_after_a_restore() {
        assert_eq!(best(&[backup(3, &[1, 2]), backup(2, &[1]), backup(1, &[])]), [3]);
        assert_eq!(best(&[backup(3, &[1]), backup(2, &[]), backup(1, &[])]), [3, 2]);
        assert_eq!(best(&[backup(4, &[1]), backup(3, &[2]), backup(2, &[])]), [4, 3]);
    }

    #[test]
    fn backup_of_a_cut_off_server_wins_only_with_more_events() {
        let with = |taken_ms, events, is_cut_off| FoundBackup {
            coverage: Some(Coverage { events, is_cut_off, unavailable_files: 0, links: 0 }),
            ..backup(taken_ms, &[])
        };
        assert_eq!(best(&[with(2, 10, true), with(1, 20, false)]), [1]);
        assert_eq!(best(&[with(2, 30, true), with(1, 20, false)]), [2]);
    }
}
