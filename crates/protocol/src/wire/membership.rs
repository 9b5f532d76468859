//! The frames with which servers change the roster.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::types::id::Log;
use crate::types::roster::{Ballot, Roster, RosterId};

/// Says that the full vector before this frame is the sender's *mark*: everything that it had
/// acknowledged before this roster was on its disk, and perhaps more.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Mark {
    /// The roster.
    pub roster: RosterId,
    /// Whether the sender's disk still has everything that it ever acknowledged.
    pub is_healthy: bool,
    /// The logs that the sender knows to be forked. It does not serve them.
    pub forked: Vec<Log>,
}

/// A message of single-decree Paxos (Lamport: Paxos Made Simple, 2001).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct VoteMessage {
    /// The vote decides the roster after this one.
    pub after: RosterId,
    /// The proposer's ballot.
    pub ballot: Ballot,
    /// The request or response.
    pub step: VoteStep,
}

/// A proposer's request, or a voter's response.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum VoteStep {
    /// Phase 1a: asks for a promise to reject lower ballots.
    Prepare,
    /// Phase 1b: the promise, with the last proposal that the voter accepted.
    Promise(Option<(Ballot, Arc<Roster>)>),
    /// Phase 2a: proposes a roster.
    Accept(Arc<Roster>),
    /// Phase 2b: the proposal is accepted.
    Accepted,
    /// The voter has promised this higher ballot.
    Rejected(Ballot),
}
