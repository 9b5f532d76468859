//! Single-decree Paxos, without timers, links or disks. One instance decides one roster.
//!
//! In the first phase, a proposer asks the voters to promise that they will reject lower ballots. In the second, it asks
//! them to accept a roster. Each phase needs a majority. [`respond`] is the voter's part, and [`Proposal`] the proposer's.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::ServerId;
use chatty_protocol::types::roster::{Ballot, Roster, Vote};
use chatty_protocol::wire::membership::VoteStep;

/// Handles a proposer's request, and returns the response. `vote` must be on disk before the response is sent. Returns
/// `None` if `request` is itself a response.
pub(super) fn respond(vote: &mut Vote, ballot: Ballot, request: &VoteStep) -> Option<VoteStep> {
    match request {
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

/// One ballot of a proposer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Proposal {
    pub(super) ballot: Ballot,
    /// The roster to propose in the second phase.
    value: Arc<Roster>,
    /// The ballot in which a voter accepted `value`, if it is not the proposer's own.
    inherited_from: Option<Ballot>,
    /// Whether a majority has promised, so that the second phase has begun.
    is_prepared: bool,
    /// The voters that have agreed in the current phase.
    agreed: BTreeSet<ServerId>,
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
        Self { ballot, value, inherited_from: None, is_prepared: false, agreed: BTreeSet::new() }
    }

    /// Handles a response to this ballot from a member of `current`.
    pub(super) fn on_response(
        &mut self,
        current: &Roster,
        from: ServerId,
        response: VoteStep,
    ) -> ProposalStep {
        match (response, self.is_prepared) {
            (VoteStep::Rejected(promised), _) => return ProposalStep::Lost(promised),
            (VoteStep::Promise(accepted), false) => {
                // An accepted roster may have been decided, so the newest replaces ours.
                if let Some((ballot, value)) = accepted
                    && Some(ballot) > self.inherited_from
                    && !bug!(AcceptedIgnored)
                {
                    self.inherited_from = Some(ballot);
                    self.value = value;
                }
            }
            (VoteStep::Accepted, true) => {}
            // The response belongs to the other phase.
            _ => return ProposalStep::Wait,
        }

        self.agreed.insert(from);
        let is_majority = current.has_majority(&current.voters, |disk| self.agreed.contains(&disk));
        if !is_majority && !bug!(MinorityDecides) {
            return ProposalStep::Wait;
        }

        self.agreed.clear();
        if self.is_prepared {
            ProposalStep::Decided(self.value.clone())
        } else {
            self.is_prepared = true;
            ProposalStep::Request(VoteStep::Accept(self.value.clone()))
        }
    }
}
