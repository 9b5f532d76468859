//! One attachment on this disk: which parts it has, and verified reads and writes of them.
//!
//! A *part* is a piece of the content, the thumbnail, or the list of the pieces' hashes. A file is
//! *whole* once all its parts are synced.
//!
//! The methods block on the disk. Hashing and copying happen outside the file's lock, so that
//! several transfers of one file proceed in parallel.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use chatty_core::event::Identity;
use chatty_core::types::file::{Attachment, Part, PieceHashes};
use rustix::fs::{Advice, fadvise};
use tokio::sync::watch;

use super::folder::{Completeness, FileFolder, read_part, write_part};

/// A file is synced after this many bytes, so that the database's next sync never waits for much.
const SYNC_BYTES: usize = 1 << 20;

/// Why a part was not stored.
#[derive(Debug, thiserror::Error)]
pub(super) enum WriteError {
    #[error("the bytes don't match the file's hash; was the file changed during the upload?")]
    Mismatch,
    #[error("the server lacks the file's hashes, which must be sent first")]
    NoHashes,
    #[error("the message was deleted")]
    Deleted,
    #[error("the server's disk is nearly full; ask the server operator to free some space")]
    NoSpace,
    #[error("the server's disk failed: {0}")]
    Io(#[from] io::Error),
}

/// What all stored files share.
pub(super) struct FileContext {
    pub(super) folder: FileFolder,
    /// Reports whether a file is whole. Calls for one file are in order.
    pub(super) report: Box<dyn Fn(Identity, bool) + Send + Sync>,
}

/// A message's file, which may have nothing on disk yet. There is at most one for each message.
pub(super) struct StoredFile {
    pub(super) message: Identity,
    context: Arc<FileContext>,
    state: Mutex<State>,
    /// Changed only while `state` is locked, but readable without waiting for the disk.
    missing: watch::Sender<BTreeSet<Part>>,
    /// The missing parts that readers wait for.
    urgent: Mutex<BTreeSet<Part>>,
}

#[derive(Default)]
struct State {
    /// What the message says, once the disk has been examined.
    attachment: Option<Arc<Attachment>>,
    file: Option<Arc<File>>,
    hashes: Option<Arc<PieceHashes>>,
    is_whole: bool,
    is_deleted: bool,
    unsynced_bytes: usize,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl StoredFile {
    pub(super) fn new(message: Identity, context: Arc<FileContext>) -> Self {
        let missing = watch::Sender::default();
        Self { message, context, state: Mutex::default(), missing, urgent: Mutex::default() }
    }

    /// Watches the parts that are not on disk. Borrow the value only briefly.
    pub(super) fn missing(&self) -> watch::Receiver<BTreeSet<Part>> {
        self.missing.subscribe()
    }

    /// Asks for a part to be fetched before the others.
    pub(super) fn prioritize(&self, part: Part) {
        lock(&self.urgent).insert(part);
    }

    /// Whether a user has asked for a piece that was missing.
    pub(super) fn has_reader(&self) -> bool {
        lock(&self.urgent).iter().any(|part| matches!(part, Part::Piece(_)))
    }

    /// The eligible missing part to fetch next: the hashes, then urgent parts, then the others.
    pub(super) fn next_to_fetch(&self, is_eligible: impl Fn(&Part) -> bool) -> Option<Part> {
        let urgent = lock(&self.urgent);
        let missing = self.missing.borrow();
        let hashes = missing.get(&Part::Hashes).into_iter();
        let by_priority = hashes.chain(urgent.intersection(&missing)).chain(missing.iter());
        by_priority.copied().find(is_eligible)
    }

    /// Examines the disk, unless that has been done. A whole file's pieces are checked only when
    /// they are read.
    pub(super) fn load(&self, attachment: &Arc<Attachment>) -> io::Result<()> {
        let mut state = lock(&self.state);
        if state.attachment.as_ref() == Some(attachment) {
            return Ok(());
        }
        self.examine(&mut state, attachment)
    }

    /// Reads a range of a whole file's parts from the disk, and returns whether they are intact.
    /// Damaged parts become missing.
    pub(super) fn scrub(
        &self,
        attachment: &Arc<Attachment>,
        parts: Range<usize>,
    ) -> io::Result<bool> {
        let mut state = lock(&self.state);
        let mut is_intact = true;

        // The open file may have been deleted or replaced in the folder.
        if parts.start == 0 || state.attachment.as_ref() != Some(attachment) {
            self.examine(&mut state, attachment)?;
            is_intact = state.is_whole;
            if let Some(file) = &state.file {
                // If this fails, the check reads the kernel's cache instead of the disk.
                let _ = fadvise(file, 0, None, Advice::DontNeed);
            }
        }

        drop(state);
        for part in attachment.parts().take(parts.end).skip(parts.start) {
            is_intact &= self.read(attachment, part)?.is_some();
        }
        Ok(is_intact || lock(&self.state).is_deleted)
    }

    /// Opens the file afresh, finds out which parts it lacks, and reports whether it is whole.
    fn examine(&self, state: &mut State, attachment: &Arc<Attachment>) -> io::Result<()> {
        let (file, completeness) = self.context.folder.open(&self.message)?.unzip();
        let hashes = file.as_ref().and_then(|file| read_part(file, attachment, Part::Hashes).ok());
        state.hashes =
            hashes.and_then(|bytes| PieceHashes::verified(attachment, &bytes)).map(Arc::new);
        state.file = file.map(Arc::new);
        state.is_whole = completeness == Some(Completeness::Whole);

        let is_trusted = state.is_whole && state.hashes.is_some();
        let missing = if is_trusted { BTreeSet::new() } else { find_missing(state, attachment) };
        let is_complete = missing.is_empty();
        self.missing.send_replace(missing);

        if is_complete {
            self.finish(state)?;
        } else {
            self.withdraw(state)?;
        }
        state.attachment = Some(Arc::clone(attachment));
        Ok(())
    }

    /// Reads and verifies a part. Returns `None` if it is missing. A damaged part becomes missing.
    pub(super) fn read(&self, attachment: &Attachment, part: Part) -> io::Result<Option<Vec<u8>>> {
        let state = lock(&self.state);
        let (Some(file), Some(hashes)) = (state.file.clone(), state.hashes.clone()) else {
            return Ok(None);
        };
        if self.missing.borrow().contains(&part) {
            return Ok(None);
        }

        drop(state);
        let problem = match read_part(&file, attachment, part) {
            Ok(bytes) if hashes.matches(attachment, part, &bytes) => return Ok(Some(bytes)),
            Ok(_) => "does not match its hash".to_owned(),
            Err(error) => format!("is unreadable: {error}"),
        };

        let mut state = lock(&self.state);
        if self.missing.send_if_modified(|missing| missing.insert(part)) {
            tracing::warn!("{part:?} of the file of message {} {problem}", self.message.mid);
        }
        self.withdraw(&mut state)?;
        Ok(None)
    }

    /// Verifies and stores a part, unless it is already there.
    pub(super) fn write(
        &self,
        attachment: &Attachment,
        part: Part,
        bytes: &[u8],
    ) -> Result<(), WriteError> {
        let hashes = self.verify(attachment, part, bytes)?;
        let Some((file, is_new)) = self.file_for(part)? else { return Ok(()) };
        write_part(&file, attachment, part, bytes)?;

        let mut state = lock(&self.state);
        if state.file.as_ref().is_none_or(|current| !Arc::ptr_eq(current, &file)) {
            // It was deleted or examined again meanwhile. If the part is missing, it is sent again.
            return Ok(());
        }

        let had_hashes = state.hashes.replace(hashes).is_some();
        if !had_hashes && !is_new {
            // Perhaps only the hashes were damaged. The other parts can now be checked.
            self.missing.send_replace(find_missing(&state, attachment));
        }
        self.missing.send_if_modified(|missing| missing.remove(&part));
        if self.missing.borrow().is_empty() {
            return Ok(self.finish(&mut state)?);
        }

        state.unsynced_bytes += bytes.len();
        if state.unsynced_bytes >= SYNC_BYTES {
            state.unsynced_bytes = 0;
            drop(state);
            file.sync_data().inspect_err(|_| self.discard(&mut lock(&self.state)))?;
        }
        Ok(())
    }

    /// Checks the bytes of a part, and returns the file's hashes.
    fn verify(
        &self,
        attachment: &Attachment,
        part: Part,
        bytes: &[u8],
    ) -> Result<Arc<PieceHashes>, WriteError> {
        let known = lock(&self.state).hashes.clone();
        match known {
            Some(hashes) if hashes.matches(attachment, part, bytes) => Ok(hashes),
            Some(_) => Err(WriteError::Mismatch),
            None if part == Part::Hashes => {
                PieceHashes::verified(attachment, bytes).map(Arc::new).ok_or(WriteError::Mismatch)
            }
            None => Err(WriteError::NoHashes),
        }
    }

    /// The file to write a part to, and whether it was just created. `None` if the part is there.
    fn file_for(&self, part: Part) -> Result<Option<(Arc<File>, bool)>, WriteError> {
        let mut state = lock(&self.state);
        if state.is_deleted {
            return Err(WriteError::Deleted);
        }
        if !self.missing.borrow().contains(&part) {
            return Ok(None);
        }

        let is_new = state.file.is_none();
        if is_new {
            state.file = Some(Arc::new(self.context.folder.create(&self.message)?));
        }
        Ok(state.file.clone().map(|file| (file, is_new)))
    }

    /// Makes a file that has all its parts durable, and only then reports it as whole.
    fn finish(&self, state: &mut State) -> io::Result<()> {
        if let Some(file) = state.file.clone()
            && !state.is_whole
        {
            file.sync_data()
                .and_then(|()| self.context.folder.mark(&self.message, Completeness::Whole))
                .inspect_err(|_| self.discard(state))?;
            state.is_whole = true;
        }
        (self.context.report)(self.message, state.is_whole);
        Ok(())
    }

    /// Reports that the file is not whole, so that it is fetched.
    fn withdraw(&self, state: &mut State) -> io::Result<()> {
        (self.context.report)(self.message, false);
        if std::mem::take(&mut state.is_whole) {
            tracing::warn!(
                "the file of message {} is damaged; fetching it again",
                self.message.mid
            );
            self.context.folder.mark(&self.message, Completeness::Partial)?;
        }
        Ok(())
    }

    /// Starts over. After a failed sync, the kernel's cache may hold bytes that the disk lacks.
    fn discard(&self, state: &mut State) {
        if let Err(error) = self.clear(state) {
            tracing::error!("cannot delete the file of message {}: {error}", self.message.mid);
        }
    }

    /// Deletes the file permanently. Parts that are still on their way are not stored.
    pub(super) fn delete(&self) -> io::Result<()> {
        let mut state = lock(&self.state);
        state.is_deleted = true;
        self.clear(&mut state)
    }

    /// Removes the file from the disk, and marks all its parts as missing.
    fn clear(&self, state: &mut State) -> io::Result<()> {
        state.file = None;
        state.hashes = None;
        state.is_whole = false;
        self.missing.send_replace(
            state.attachment.iter().flat_map(|attachment| attachment.parts()).collect(),
        );
        (self.context.report)(self.message, false);
        self.context.folder.remove(&self.message)
    }
}

/// Reads the whole file, and returns the parts that don't match their hashes.
fn find_missing(state: &State, attachment: &Attachment) -> BTreeSet<Part> {
    let is_there = |part: &Part| {
        let (Some(file), Some(hashes)) = (&state.file, &state.hashes) else { return false };
        read_part(file, attachment, *part)
            .is_ok_and(|bytes| hashes.matches(attachment, *part, &bytes))
    };
    attachment.parts().filter(|part| !is_there(part)).collect()
}

#[cfg(test)]
mod tests;
