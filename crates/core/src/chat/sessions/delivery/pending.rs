//! One client's pending output: what is in its send queue, and what is held back.

use std::collections::{BTreeMap, VecDeque};

use super::send_queue::SessionQueue;
use crate::chat::sessions::request::responses::{SMALL, answers_max, cost_of};
use crate::config::Limits;
use crate::types::id::{RequestId, RoomId};
use crate::types::time::Key;
use crate::wire::session::Item;

/// A response that is held back.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum PendingResponse {
    /// A complete item.
    Item(Item),
    /// The nickname, as of the time that the response is sent.
    Named(RequestId),
    /// A token for the newly set password.
    Token,
}

impl PendingResponse {
    /// Its size for queue accounting, in bytes.
    fn cost(&self) -> usize {
        match self {
            Self::Item(item) => cost_of(item),
            Self::Named(_) | Self::Token => SMALL,
        }
    }
}

/// The queued and held output of one session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct PendingOutput {
    /// Output that was queued but not sent yet.
    pub(crate) queue: SessionQueue,
    /// Rooms with dropped entries, and the lowest dropped key in each.
    pub(crate) gapped: BTreeMap<RoomId, Key>,
    /// Responses waiting for an event of this server to become durable, with its sequence number.
    pub(crate) answers: VecDeque<(u64, PendingResponse)>,
    /// Items that imply the client has everything before them. They wait while entries are being
    /// dropped, until the gap is reported.
    proofs: VecDeque<Item>,
    /// Bytes of `answers` and `proofs`.
    pub(crate) held_bytes: usize,
}

impl PendingOutput {
    /// Holds a response until this server's log is durable up to `barrier`. Returns its size.
    pub(crate) fn hold_answer(&mut self, barrier: u64, answer: PendingResponse) -> usize {
        let cost = answer.cost();
        self.held_bytes += cost;
        self.answers.push_back((barrier, answer));
        cost
    }

    /// The next response, if it is ready.
    pub(crate) fn take_answer(&mut self, durable: u64) -> Option<PendingResponse> {
        self.answers.front().filter(|(barrier, _)| *barrier <= durable)?;
        let (_, answer) = self.answers.pop_front()?;
        self.held_bytes -= answer.cost();
        Some(answer)
    }

    /// Holds a proof until the gap is reported. Returns its size.
    pub(crate) fn hold_proof(&mut self, proof: Item) -> usize {
        let cost = cost_of(&proof);
        self.held_bytes += cost;
        self.proofs.push_back(proof);
        cost
    }

    /// The next proof.
    pub(crate) fn take_proof(&mut self) -> Option<Item> {
        let proof = self.proofs.pop_front()?;
        self.held_bytes -= cost_of(&proof);
        Some(proof)
    }

    /// The total size of queued and held output, in bytes.
    pub(crate) const fn bytes(&self) -> usize {
        self.queue.bytes() + self.held_bytes
    }

    /// Whether nothing is held back.
    pub(crate) fn holds_nothing(&self) -> bool {
        self.answers.is_empty() && self.proofs.is_empty() && self.gapped.is_empty()
    }

    /// Drops everything that is held back.
    pub(crate) fn forget_held(&mut self) {
        self.answers.clear();
        self.proofs.clear();
        self.held_bytes = 0;
    }

    pub(crate) fn assert_invariants(&self, limits: &Limits) {
        let answers = self.answers.iter().map(|(_, answer)| answer.cost());
        let held: usize = answers.chain(self.proofs.iter().map(cost_of)).sum();
        assert_eq!(self.held_bytes, held, "held answers are counted");
        assert!(held <= answers_max(limits), "held answers over their bound");
    }
}
