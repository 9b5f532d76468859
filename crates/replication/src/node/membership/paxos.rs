//! Single-decree Paxos, without timers, links or disks, which `voting.rs` adds. One instance
//! decides the roster that follows the current one.
//!
//! A *ballot* is one numbered attempt by a proposer. In the first phase, the proposer asks the
//! voters to promise that they will reject lower ballots. In the second, it asks them to accept a
//! roster. Each phase needs a majority. [`respond`] is the voter's part, and [`Proposal`] the
//! proposer's. The requests and responses of both phases are variants of [`VoteStep`].

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::ServerId;
use chatty_protocol::types::roster::{Ballot, Roster, Vote};
use chatty_protocol::wire::membership::VoteStep;

/// Updates a voter's state, `vote`, for a proposer's request, and returns the response. Returns
/// `None` if `step` is not a request.
///
/// `vote` must be on disk before the response is sent.
pub(super) fn respond(vote: &mut Vote, ballot: Ballot, step: &VoteStep) -> Option<VoteStep> {
    match step {
        VoteStep::Promise(_) | VoteStep::Accepted | VoteStep::Rejected(_) => None,
        _ if ballot < vote.promised && !bug!(PromiseBroken) => {
            Some(VoteStep::Rejected(vote.promised))
        }
        VoteStep::Prepare => {
            vote.promised = ballot;
            Some(VoteStep::Promise(vote.accepted.clone()))
        }
        VoteStep::Accept(roster) => {
            *vote = Vote { promised: ballot, accepted: Some((ballot, roster.clone())) };
            Some(VoteStep::Accepted)
        }
    }
}

/// A proposer's state during one ballot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Proposal {
    pub(super) ballot: Ballot,
    /// The roster to propose in the second phase.
    value: Arc<Roster>,
    /// The earlier ballot in which a voter accepted `value`, or `None` while `value` is the
    /// proposer's own roster.
    inherited_from: Option<Ballot>,
    phase: Phase,
    /// The voters that have agreed in the current phase.
    agreed: BTreeSet<ServerId>,
}

/// Which responses a proposer is collecting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    /// The first phase, which needs a majority of [`VoteStep::Promise`].
    Prepare,
    /// The second phase, which needs a majority of [`VoteStep::Accepted`].
    Accept,
}

/// What a proposer does next.
pub(super) enum ProposalStep {
    /// Wait for more responses.
    Wait,
    /// Send this request to all voters.
    Request(VoteStep),
    /// A majority has accepted this roster.
    Decided(Arc<Roster>),
    /// Give up, because a voter has promised this higher ballot.
    Lost(Ballot),
}

impl Proposal {
    /// Starts a ballot. The caller sends [`VoteStep::Prepare`].
    pub(super) const fn new(ballot: Ballot, value: Arc<Roster>) -> Self {
        Self { ballot, value, inherited_from: None, phase: Phase::Prepare, agreed: BTreeSet::new() }
    }

    /// Handles a voter's response to this ballot. `current` is the roster whose voters decide.
    pub(super) fn on_response(
        &mut self,
        current: &Roster,
        from: ServerId,
        response: VoteStep,
    ) -> ProposalStep {
        match (response, self.phase) {
            (VoteStep::Rejected(promised), _) => return ProposalStep::Lost(promised),
            (VoteStep::Promise(accepted), Phase::Prepare) => {
                // A roster that a voter has accepted may already have been decided. So the proposer
                // gives up its own for the one that was accepted in the highest ballot.
                if let Some((ballot, value)) = accepted
                    && self.inherited_from.is_none_or(|highest| ballot > highest)
                    && !bug!(AcceptedIgnored)
                {
                    self.inherited_from = Some(ballot);
                    self.value = value;
                }
            }
            (VoteStep::Accepted, Phase::Accept) => {}
            // The response belongs to the other phase.
            _ => return ProposalStep::Wait,
        }

        self.agreed.insert(from);
        let is_majority = current.has_majority(&current.voters, |disk| self.agreed.contains(&disk));
        if !is_majority && !bug!(MinorityDecides) {
            return ProposalStep::Wait;
        }

        self.agreed.clear();
        match self.phase {
            Phase::Prepare => {
                self.phase = Phase::Accept;
                ProposalStep::Request(VoteStep::Accept(self.value.clone()))
            }
            Phase::Accept => ProposalStep::Decided(self.value.clone()),
        }
    }
}
