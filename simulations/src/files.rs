//! Simulated attachments. A file is only a number of pieces, but every decision about it is made by
//! the real [`chatty_core::replica::Replica`].
//!
//! - `transfers.rs`: the clients that upload, and each server's fetcher and cleanup
//! - `checks.rs`: what must hold of replicated and deleted files
//!
//! `scenarios/files.rs` has the scripts.

mod checks;
mod transfers;

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Log};
use chatty_core::store::Batch;
use chatty_core::types::file::{Attachment, PIECE_BYTES, PieceHashes};

use crate::invariants::rosters::EraKey;

/// What becomes of a file's upload. It is the file's name, so it travels with the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UploadPlan {
    /// The client uploads it, on any server, until it is replicated.
    Finish,
    /// The client never sends the last piece.
    Abandon,
}

impl UploadPlan {
    /// The name of a file with this plan.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Finish => "finished",
            Self::Abandon => "abandoned",
        }
    }
}

/// Describes a file of this many pieces. Unless its name is that of an [`UploadPlan`], a script
/// uploads it.
pub(crate) fn attachment(name: &str, pieces: u32) -> Attachment {
    Attachment::new(name, u64::from(pieces) * PIECE_BYTES as u64, b"", &PieceHashes::of(b""))
}

/// The pieces of a file that are on a disk. They arrive in order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct StoredPieces {
    pub(crate) count: u32,
    pub(crate) is_whole: bool,
}

/// A file whose message some server has begun to write.
#[derive(Clone, Debug)]
struct SimFile {
    pieces: u32,
    /// The logs that have its message.
    logs: BTreeSet<Log>,
    /// What its client is doing, until it has stopped.
    plan: Option<UploadPlan>,
    /// The server that its client uses.
    server: Option<usize>,
    /// The eras in which a server has called it replicated.
    replicated_in: BTreeSet<EraKey>,
    /// The servers on which it was whole and then damaged.
    damaged_on: BTreeSet<usize>,
}

/// All files of a world.
#[derive(Debug, Default)]
pub(crate) struct Files {
    all: BTreeMap<Identity, SimFile>,
    /// The servers whose fetcher and cleanup a script holds back.
    pub(crate) held_back: Vec<usize>,
    /// Whether the servers look up and write the notes that files were whole. A script turns it on.
    pub(crate) has_notes: bool,
    /// How many sets of voters there had been when the replicated files were last checked.
    checked_voters: usize,
    fetched: u64,
    deleted: u64,
}

impl Files {
    /// Records the files in a batch that a server begins to write.
    pub(crate) fn record_batch(&mut self, batch: &Batch) {
        for entry in &batch.entries {
            let Some(message) = entry.event.identity() else { continue };
            let Some(file) = entry.event.details().file else { continue };
            let plans = [UploadPlan::Finish, UploadPlan::Abandon];
            let known = self.all.entry(message).or_insert_with(|| SimFile {
                pieces: file.pieces(),
                logs: BTreeSet::new(),
                plan: plans.into_iter().find(|plan| plan.name() == file.name),
                server: None,
                replicated_in: BTreeSet::new(),
                damaged_on: BTreeSet::new(),
            });
            known.logs.insert(entry.log);
        }
    }

    /// The newest file of an account.
    pub(crate) fn newest_of(&self, account: AccountId) -> Option<Identity> {
        self.all.keys().filter(|it| it.account == account).max_by_key(|it| it.mid).copied()
    }

    /// How often each thing happened to files.
    pub(crate) fn counts(&self) -> BTreeMap<&'static str, u64> {
        let count = |test: fn(&&SimFile) -> bool| self.all.values().filter(test).count() as u64;
        BTreeMap::from([
            ("sent", self.all.len() as u64),
            ("replicated", count(|file| !file.replicated_in.is_empty())),
            ("damaged", count(|file| !file.damaged_on.is_empty())),
            ("copies fetched", self.fetched),
            ("copies deleted", self.deleted),
        ])
    }
}
