//! Finds the backups in a folder, by their contents.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};

use chatty_core::id::Slot;

use super::setup::Setup;
use super::{MAGIC, OLDER_MAGIC, Record, Source};

/// The longest of a backup's first records.
const HEAD_BYTES_MAX: u32 = 16 << 20;

/// A backup, according to its first records. The rest is not verified.
pub struct FoundBackup {
    pub file: PathBuf,
    pub source: Source,
    pub taken_ms: u64,
    /// The site of its server, unless that is the main one or votes.
    pub site: Option<Slot>,
}

/// The backups in a folder, newest first.
pub fn backups_in(folder: &Path) -> Vec<FoundBackup> {
    let files = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let complete = files.filter(|it| it.is_file() && it.extension().is_none_or(|it| it != "part"));
    let mut found = Vec::from_iter(complete.filter_map(read_head));
    found.sort_by_key(|it| std::cmp::Reverse(it.taken_ms));
    found
}

fn read_head(file: PathBuf) -> Option<FoundBackup> {
    let (mut opened, mut magic) = (File::open(&file).ok()?, [0; MAGIC.len()]);
    opened
        .read_exact(&mut magic)
        .ok()
        .filter(|()| magic == *MAGIC || OLDER_MAGIC.contains(&&magic))?;
    let mut next = || {
        let (mut length, mut bytes) = ([0; 4], Vec::new());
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
    let site = setup.and_then(|it| it.site_of(source.server));
    Some(FoundBackup { file, source, taken_ms, site })
}
