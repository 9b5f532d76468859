//! The bodies of the frames with which servers change the roster. `docs/internals/membership.md`
//! describes the procedure.
//!
//! The voters of each roster decide the next one with single-decree Paxos (Lamport: Paxos Made
//! Simple, 2001), by exchanging [`VoteMessage`]s.
//!
//! A change of the voters must not lose events that only the old voters have. So a first roster
//! *opens* the change, and each server then sends its [`Mark`], which says what is on its disk. A
//! second roster closes the change once a majority of the new voters have everything in the marks.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::types::id::Log;
use crate::types::roster::{Ballot, Roster, RosterId};

/// Declares that the `Vector` frame before this frame is the sender's *mark*. That vector covers at
/// least every event that the sender had acknowledged before it stored `roster`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Mark {
    /// The roster for which the mark is given.
    pub roster: RosterId,
    /// Whether the sender's disk still has everything that it ever acknowledged.
    pub is_healthy: bool,
    /// The logs that the sender knows to be *forked*: they have different events with the same
    /// sequence number. The sender does not serve them, so nobody should wait for their events.
    pub forked: Vec<Log>,
}

/// A Paxos message in the vote on the next roster.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct VoteMessage {
    /// The current roster, whose successor the vote decides.
    pub after: RosterId,
    /// The ballot, which identifies and ranks one proposer's attempt. A response repeats the ballot
    /// of its request.
    pub ballot: Ballot,
    /// The request or response.
    pub step: VoteStep,
}

/// A proposer's request, or a voter's response.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum VoteStep {
    /// Phase 1a: asks for a promise to reject lower ballots.
    Prepare,
    /// Phase 1b: gives that promise. It has the ballot and roster of the last proposal that the
    /// voter accepted, if there is one.
    Promise(Option<(Ballot, Arc<Roster>)>),
    /// Phase 2a: proposes a roster.
    Accept(Arc<Roster>),
    /// Phase 2b: the proposal is accepted.
    Accepted,
    /// The request is rejected, because the voter has made a promise for this higher ballot.
    Rejected(Ballot),
}
