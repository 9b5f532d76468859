//! A model of a disk whose power can be cut at any moment.
//!
//! Synced data survives. Each page (or sector) written since may be in any of its intermediate
//! states. Directory changes survive in the order in which they were made. With
//! [`DirectoryDurability::Synced`], only those in synced folders survive, which is all that POSIX
//! guarantees.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use chatty_core::rng::Rng;

use super::trace::FileOp;

const PAGE: usize = 4096;
const SECTOR: usize = 512;

/// Which directory changes survive a power cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DirectoryDurability {
    /// A prefix that includes at least the last synced change, as on most file systems.
    InOrder,
    /// Only what was synced.
    Synced,
}

type FolderId = usize;
type FileId = usize;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Node {
    Folder(FolderId),
    File(FileId),
}

/// Entries of each folder; the first is the root.
type Folders = Vec<BTreeMap<OsString, Node>>;
/// Directory entries that change atomically, with their new values.
type Change = Vec<(FolderId, OsString, Option<Node>)>;

/// A file's contents, omitting pages of zeroes.
#[derive(Clone, Debug, Default)]
struct Content {
    length: u64,
    pages: BTreeMap<u64, Box<[u8]>>,
}

impl Content {
    fn resize(&mut self, length: u64) {
        if length < self.length {
            let last = length / PAGE as u64;
            self.pages.retain(|page, _| *page <= last);
            if let Some(page) = self.pages.get_mut(&last) {
                page[(length % PAGE as u64) as usize..].fill(0);
            }
        }
        self.length = length;
    }

    fn write(&mut self, mut at: u64, mut bytes: &[u8]) {
        self.length = self.length.max(at + bytes.len() as u64);
        while !bytes.is_empty() {
            let from = (at % PAGE as u64) as usize;
            let (piece, rest) = bytes.split_at(bytes.len().min(PAGE - from));
            let zeroes = || vec![0; PAGE].into_boxed_slice();
            let page = self.pages.entry(at / PAGE as u64).or_insert_with(zeroes);
            page[from..from + piece.len()].copy_from_slice(piece);
            at += piece.len() as u64;
            bytes = rest;
        }
    }

    fn put(&self, path: &Path) -> io::Result<()> {
        let file = File::create(path)?;
        file.set_len(self.length)?;
        for (number, page) in &self.pages {
            let at = number * PAGE as u64;
            let length = self.length.saturating_sub(at).min(PAGE as u64) as usize;
            file.write_all_at(&page[..length], at)?;
        }
        Ok(())
    }
}

#[derive(Clone, Debug)]
enum UnsyncedChange {
    Write(u64, Vec<u8>),
    Resize(u64),
}

/// A file's synced contents and the changes made since.
#[derive(Clone, Debug, Default)]
struct FileState {
    synced: Content,
    unsynced: Vec<UnsyncedChange>,
    length: u64,
}

impl FileState {
    fn sync(&mut self) {
        for change in self.unsynced.drain(..) {
            match change {
                UnsyncedChange::Write(at, bytes) => self.synced.write(at, &bytes),
                UnsyncedChange::Resize(length) => self.synced.resize(length),
            }
        }
    }

    /// One possible state of the file if the power is cut now.
    fn after_cut(&self, rng: &mut Rng, unit: usize) -> Content {
        let mut content = self.synced.clone();
        if self.unsynced.is_empty() {
            return content;
        }

        // Vary the loss rate from almost nothing to almost everything.
        let lost_of_16 = [0, 1, 4, 8, 15][rng.below(5) as usize];
        let mut stale: BTreeSet<u64> = BTreeSet::new();
        let mut length = content.length;

        let mut grows = true;
        for change in &self.unsynced {
            grows &= rng.below(16) >= lost_of_16;
            match change {
                UnsyncedChange::Resize(to) if grows => {
                    content.resize(*to);
                    length = *to;
                }
                UnsyncedChange::Resize(_) => {}
                UnsyncedChange::Write(at, bytes) => {
                    let end = at + bytes.len() as u64;
                    let mut from = *at;
                    while from < end {
                        let number = from / unit as u64;
                        let to = end.min((number + 1) * unit as u64);
                        if !stale.contains(&number) && rng.below(16) < lost_of_16 {
                            stale.insert(number);
                        }
                        if !stale.contains(&number) {
                            content.write(from, &bytes[(from - at) as usize..(to - at) as usize]);
                        }
                        from = to;
                    }

                    if grows {
                        length = length.max(end);
                    }
                }
            }
        }
        content.resize(length);
        content
    }
}

/// The disk model. See the module documentation.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    files: Vec<FileState>,
    now: Folders,
    /// The entries that certainly survive if changes persist in order. `pending` has the later
    /// changes.
    in_order: Folders,
    pending: Vec<Change>,
    synced: Folders,
}

impl Disk {
    /// A disk that has what is in a folder, all of it synced.
    ///
    /// # Errors
    /// It cannot be read.
    pub fn of(folder: &Path) -> io::Result<Self> {
        let mut disk = Self { now: vec![BTreeMap::new()], ..Self::default() };
        disk.import(folder, 0)?;
        disk.in_order = disk.now.clone();
        disk.synced = disk.now.clone();
        Ok(disk)
    }

    fn import(&mut self, from: &Path, into: FolderId) -> io::Result<()> {
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            let kind = entry.file_type()?;
            if kind.is_dir() {
                self.now.push(BTreeMap::new());
                let id = self.now.len() - 1;
                self.now[into].insert(entry.file_name(), Node::Folder(id));
                self.import(&entry.path(), id)?;
            } else if kind.is_file() {
                let mut retained = FileState::default();
                let bytes = fs::read(entry.path())?;
                for (nth, page) in bytes.chunks(PAGE).enumerate() {
                    if page.iter().any(|byte| *byte != 0) {
                        retained.synced.write((nth * PAGE) as u64, page);
                    }
                }

                retained.synced.length = bytes.len() as u64;
                retained.length = bytes.len() as u64;
                self.files.push(retained);
                self.now[into].insert(entry.file_name(), Node::File(self.files.len() - 1));
            }
        }
        Ok(())
    }

    fn find(&self, path: &Path) -> Option<Node> {
        path.iter().try_fold(Node::Folder(0), |node, name| match node {
            Node::Folder(id) => self.now[id].get(name).copied(),
            Node::File(_) => None,
        })
    }

    /// The folder that contains a path, and its name there.
    fn split_path(&self, path: &Path) -> Result<(FolderId, OsString), String> {
        let strange = || format!("{} lies nowhere", path.display());
        let name = path.file_name().ok_or_else(strange)?.to_owned();
        match self.find(path.parent().unwrap_or(Path::new(""))) {
            Some(Node::Folder(id)) => Ok((id, name)),
            _ => Err(strange()),
        }
    }

    fn file(&mut self, path: &Path) -> Result<&mut FileState, String> {
        match self.find(path) {
            Some(Node::File(id)) => Ok(&mut self.files[id]),
            _ => Err(format!("{} is no file", path.display())),
        }
    }

    fn change(&mut self, change: Change) {
        apply(&mut self.now, &change);
        self.pending.push(change);
    }

    /// Applies a recorded operation.
    ///
    /// # Errors
    /// The operation is impossible in this state, so the recording is incomplete.
    pub fn apply(&mut self, op: &FileOp) -> Result<(), String> {
        match op {
            FileOp::Open { path, empty } => {
                if self.find(path).is_none() {
                    let (folder, name) = self.split_path(path)?;
                    self.files.push(FileState::default());
                    self.change(vec![(folder, name, Some(Node::File(self.files.len() - 1)))]);
                } else if *empty {
                    self.apply(&FileOp::Resize(path.clone(), 0))?;
                }
            }
            FileOp::Write { path, at, bytes } => {
                let file = self.file(path)?;
                let at = at.unwrap_or(file.length);
                file.length = file.length.max(at + bytes.len() as u64);
                file.unsynced.push(UnsyncedChange::Write(at, bytes.clone()));
            }
            FileOp::Resize(path, length) => {
                let file = self.file(path)?;
                file.length = *length;
                file.unsynced.push(UnsyncedChange::Resize(*length));
            }
            FileOp::Sync(path) => match self.find(path) {
                Some(Node::File(id)) => self.files[id].sync(),
                Some(Node::Folder(id)) => self.sync_folder(id),
                None => return Err(format!("{} is not there", path.display())),
            },
            FileOp::Rename(from, to) => {
                let node =
                    self.find(from).ok_or_else(|| format!("no {} to rename", from.display()))?;
                let (from, old) = self.split_path(from)?;
                let (to, new) = self.split_path(to)?;
                self.change(vec![(from, old, None), (to, new, Some(node))]);
            }
            FileOp::Link(from, to) => {
                let node =
                    self.find(from).ok_or_else(|| format!("no {} to link", from.display()))?;
                let (folder, name) = self.split_path(to)?;
                self.change(vec![(folder, name, Some(node))]);
            }
            FileOp::Remove(path) => {
                let (folder, name) = self.split_path(path)?;
                self.change(vec![(folder, name, None)]);
            }
            FileOp::Folder(path) => {
                let (folder, name) = self.split_path(path)?;
                for folders in [&mut self.now, &mut self.in_order, &mut self.synced] {
                    folders.push(BTreeMap::new());
                }
                self.change(vec![(folder, name, Some(Node::Folder(self.now.len() - 1)))]);
            }
        }
        Ok(())
    }

    fn sync_folder(&mut self, id: FolderId) {
        self.synced[id] = self.now[id].clone();
        let touches = |change: &Change| change.iter().any(|(folder, ..)| *folder == id);
        let certain = self.pending.iter().rposition(touches).map_or(0, |last| last + 1);
        for change in self.pending.drain(..certain) {
            apply(&mut self.in_order, &change);
        }
    }

    /// Whether any change is unsynced.
    pub fn has_unsynced(&self) -> bool {
        !self.pending.is_empty() || self.files.iter().any(|file| !file.unsynced.is_empty())
    }

    /// Writes one possible state after a power cut into a new folder.
    ///
    /// # Errors
    /// The folder cannot be written.
    pub fn cut(&self, rng: &mut Rng, names: DirectoryDurability, to: &Path) -> io::Result<()> {
        let unit = if rng.below(2) == 0 { PAGE } else { SECTOR };
        let mut folders = match names {
            DirectoryDurability::InOrder => self.in_order.clone(),
            DirectoryDurability::Synced => self.synced.clone(),
        };
        if names == DirectoryDurability::InOrder {
            let arrived = rng.below(self.pending.len() as u64 + 1) as usize;
            self.pending.iter().take(arrived).for_each(|change| apply(&mut folders, change));
        }
        self.put(rng, unit, &folders, 0, to)
    }

    fn put(
        &self,
        rng: &mut Rng,
        unit: usize,
        folders: &Folders,
        id: FolderId,
        to: &Path,
    ) -> io::Result<()> {
        fs::create_dir_all(to)?;
        for (name, node) in &folders[id] {
            match node {
                Node::Folder(id) => self.put(rng, unit, folders, *id, &to.join(name))?,
                Node::File(id) => self.files[*id].after_cut(rng, unit).put(&to.join(name))?,
            }
        }
        Ok(())
    }
}

fn apply(to: &mut Folders, change: &Change) {
    for (folder, name, node) in change {
        match node {
            Some(node) => to[*folder].insert(name.clone(), *node),
            None => to[*folder].remove(name),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// All contents of file `a` that a power cut after these operations can leave. `None` means no
    /// file.
    fn left(ops: &[FileOp], names: DirectoryDurability) -> BTreeSet<Option<Vec<u8>>> {
        let process = std::process::id();
        let thread = std::thread::current().id();
        let folder = std::env::temp_dir().join(format!("chatty-cut-{process}-{thread:?}"));
        let mut disk = Disk { now: vec![BTreeMap::new()], ..Disk::default() };
        disk.in_order = disk.now.clone();
        disk.synced = disk.now.clone();
        ops.iter().for_each(|op| disk.apply(op).unwrap());
        let mut rng = Rng::new(5);
        let found = (0..200).map(|_| {
            let _ = fs::remove_dir_all(&folder);
            disk.cut(&mut rng, names, &folder).unwrap();
            fs::read(folder.join("a")).ok()
        });
        let found = found.collect();
        fs::remove_dir_all(&folder).unwrap();
        found
    }

    #[test]
    fn synced_data_survives_and_unsynced_sectors_may() {
        let a = || "a".into();
        let ops = [
            FileOp::Open { path: a(), empty: false },
            FileOp::Write { path: a(), at: Some(0), bytes: b"old".to_vec() },
            FileOp::Sync(a()),
            FileOp::Sync("".into()),
            FileOp::Write { path: a(), at: Some(0), bytes: b"new".to_vec() },
        ];
        let all = BTreeSet::from([Some(b"old".to_vec()), Some(b"new".to_vec())]);
        assert_eq!(left(&ops, DirectoryDurability::InOrder), all);
        assert_eq!(left(&ops, DirectoryDurability::Synced), all);
    }

    #[test]
    fn name_in_unsynced_folder_may_be_lost() {
        let ops = [
            FileOp::Open { path: "b".into(), empty: false },
            FileOp::Write { path: "b".into(), at: None, bytes: b"x".to_vec() },
            FileOp::Sync("b".into()),
            FileOp::Rename("b".into(), "a".into()),
        ];
        assert_eq!(
            left(&ops, DirectoryDurability::InOrder),
            BTreeSet::from([None, Some(b"x".to_vec())])
        );
        assert_eq!(left(&ops, DirectoryDurability::Synced), BTreeSet::from([None]));
    }
}
