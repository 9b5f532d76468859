//! Runs [`super::paxos`] over the links. It gives each ballot a deadline, pauses after one that failed, and holds each
//! response back until its vote is on disk.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, ServerId};
use chatty_protocol::types::roster::{Ballot, Roster, RosterId, StoredRoster};
use chatty_protocol::types::time::Time;
use chatty_protocol::wire::frame::Frame;
use chatty_protocol::wire::membership::{VoteMessage, VoteStep};

use super::Membership;
use super::paxos::{Proposal, ProposalStep, respond};
use crate::broadcast::Broadcast;

/// How long the first ballot may take. Each further one gets as much again, for slow disks and
/// links, up to [`BALLOT_LIMIT_MAX`].
const BALLOT_LIMIT: Duration = Duration::from_secs(1);
const BALLOT_LIMIT_MAX: Duration = Duration::from_secs(8);
/// The longest random pause after a failed ballot, which keeps two proposers from overtaking each
/// other forever.
const BACKOFF_MAX_MICROS: u64 = 500_000;

/// The part of the vote on the next roster that is only in memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Voting {
    /// This server's ballot and its deadline.
    proposal: Option<(Proposal, Time)>,
    /// The highest round that was seen.
    round: u64,
    /// How many ballots this server has started for this roster.
    attempts: u32,
    /// Until when no new ballot starts, because the last one failed.
    paused_until: Time,
    /// The newest response to each proposer, until the vote is on disk. `None` is this server.
    responses: BTreeMap<Option<LinkId>, VoteMessage>,
}

impl Voting {
    pub(super) const fn is_proposing(&self) -> bool {
        self.proposal.is_some()
    }

    pub(super) fn link_down(&mut self, link: LinkId) {
        self.responses.remove(&Some(link));
    }

    /// Restarts the running ballot, or the pause after a failed one, at `now`.
    #[cfg(feature = "models")]
    pub(super) fn forget_time(&mut self, now: Time) {
        let is_paused = self.proposal.is_none() && now < self.paused_until;
        self.paused_until = if is_paused { now + BALLOT_LIMIT } else { now };
        if let Some((_, deadline)) = &mut self.proposal {
            *deadline = now + BALLOT_LIMIT;
        }
        self.attempts = 0;
    }
}

impl Membership {
    /// Proposes the next roster, unless a ballot is running or has just failed. Another roster may
    /// be decided instead, so callers check the result and call again.
    pub(super) fn propose(&mut self, broadcast: &mut Broadcast, now: Time, mut next: Roster) {
        // Voters learn the current roster from this server only once it is saved.
        let Some(current) = self.settled_roster() else { return };
        if self.voting.is_proposing() || now < self.voting.paused_until {
            return;
        }

        next.id = RosterId { number: current.id.number.saturating_add(1), ..current.id };

        // The new ballot must be higher than any that this server has seen or promised.
        let promised_round = self.state.as_ref().map_or(0, |state| state.vote.promised.round);
        let voting = &mut self.voting;
        voting.round = voting.round.max(promised_round).saturating_add(1);
        let ballot = Ballot { round: voting.round, proposer: self.me.origin };

        voting.attempts = voting.attempts.saturating_add(1);
        let limit = BALLOT_LIMIT.saturating_mul(voting.attempts).min(BALLOT_LIMIT_MAX);
        voting.proposal = Some((Proposal::new(ballot, Arc::new(next)), now + limit));

        self.request_votes(broadcast, now, &current, ballot, VoteStep::Prepare);
        self.schedule_check(now);
    }

    /// Sends a request to the linked voters, and handles it here too.
    fn request_votes(
        &mut self,
        broadcast: &mut Broadcast,
        now: Time,
        current: &Roster,
        ballot: Ballot,
        step: VoteStep,
    ) {
        let message = VoteMessage { after: current.id, ballot, step };
        for (link, linked) in &self.peers {
            if current.is_voter(linked.peer.server) {
                broadcast.send_control(*link, Frame::Vote(message.clone()));
            }
        }
        self.on_vote(broadcast, now, None, message);
    }

    /// Handles a request or response. `link` is `None` if it comes from this server itself.
    pub(super) fn on_vote(
        &mut self,
        broadcast: &mut Broadcast,
        now: Time,
        link: Option<LinkId>,
        message: VoteMessage,
    ) {
        let VoteMessage { after, ballot, step } = message;
        let Some(state) = self.state.clone() else { return };

        // Each roster has its own instance of Paxos, and only that of the current one is running.
        if state.view.roster.id != after {
            return;
        }
        let Some(from) = self.sender_disk(link) else { return };

        let mut vote = state.vote.clone();
        let Some(response) = respond(&mut vote, ballot, &step) else {
            self.on_response(broadcast, now, &state.view.roster, from, ballot, step);
            return;
        };

        // A disk that has lost data may also have lost its earlier votes.
        let is_healthy = broadcast.is_healthy() || bug!(UnhealthyVotes);
        if !is_healthy || !state.view.roster.is_voter(self.me.server) {
            return;
        }

        if vote != state.vote {
            self.store(broadcast, StoredRoster { vote, ..StoredRoster::clone(&state) });
            self.changing.voted(now);
            self.schedule_check(now);
        }

        // `send_responses` sends it once the vote is on disk.
        self.voting.responses.insert(link, VoteMessage { after, ballot, step: response });
    }

    /// The disk that a vote message comes from, or `None` if the link is gone or its peer has sent no signed roster yet.
    fn sender_disk(&self, link: Option<LinkId>) -> Option<ServerId> {
        let Some(link) = link else { return Some(self.me.server) };
        let linked = self.peers.get(&link)?;
        let has_sent_roster = linked.is_healthy.is_some();
        has_sent_roster.then_some(linked.peer.server)
    }

    /// Handles a voter's response, if it is for the running ballot and comes from a disk that was not rolled back.
    fn on_response(
        &mut self,
        broadcast: &mut Broadcast,
        now: Time,
        current: &Roster,
        from: ServerId,
        ballot: Ballot,
        step: VoteStep,
    ) {
        let Some((proposal, _)) = &mut self.voting.proposal else { return };
        let is_rolled_back = broadcast.is_rolled_back(from) && !bug!(UnhealthyVotes);
        if proposal.ballot != ballot || is_rolled_back {
            return;
        }

        match proposal.on_response(current, from, step) {
            ProposalStep::Wait => {}
            ProposalStep::Request(step) => {
                self.request_votes(broadcast, now, current, ballot, step)
            }
            ProposalStep::Decided(roster) => self.decided(broadcast, now, roster),
            ProposalStep::Lost(promised) => {
                self.voting.round = self.voting.round.max(promised.round);
                self.abandon_ballot(now);
            }
        }
    }

    /// Sends the responses whose vote is on disk.
    pub(super) fn send_responses(&mut self, broadcast: &mut Broadcast, now: Time) {
        while !self.voting.responses.is_empty() {
            // This is checked each time, because this server's response to itself can lead to a new vote.
            let is_vote_on_disk = self.state == self.saved || bug!(VoteBeforeFsync);
            if !is_vote_on_disk {
                return;
            }

            let Some((proposer, response)) = self.voting.responses.pop_last() else { return };
            match proposer {
                Some(link) => broadcast.send_control(link, Frame::Vote(response)),
                None => self.on_vote(broadcast, now, None, response),
            }
        }
    }

    /// Abandons a ballot that has taken too long.
    pub(super) fn expire_ballot(&mut self, now: Time) {
        if self.voting.proposal.as_ref().is_some_and(|(_, deadline)| *deadline <= now) {
            self.abandon_ballot(now);
        }
    }

    fn abandon_ballot(&mut self, now: Time) {
        self.voting.proposal = None;
        self.voting.paused_until = now + Duration::from_micros(self.rng.below(BACKOFF_MAX_MICROS));
    }
}
