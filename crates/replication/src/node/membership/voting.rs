//! Decides the next roster by running [`super::paxos`] over the links.
//!
//! Any member can be the proposer: [`Membership::propose`] starts a *ballot*, which is one numbered
//! attempt. The ballot has a deadline, and a failed one is followed by a random pause. The proposer
//! may be a voter too, so it also handles its own requests, without a link.
//!
//! A voter must not forget in a crash what it has promised or accepted. [`Membership::on_vote`]
//! therefore only queues each response, and [`Membership::send_responses`] sends it once the vote
//! is on disk.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, ServerId};
use chatty_protocol::types::roster::{Ballot, Roster, RosterId, StoredRoster};
use chatty_protocol::types::time::Time;
use chatty_protocol::wire::frame::Frame;
use chatty_protocol::wire::membership::{VoteMessage, VoteStep};

use super::paxos::{Proposal, ProposalStep, respond};
use super::{Membership, Source};
use crate::broadcast::Broadcast;

/// How long the first ballot may take. To allow for slow disks and links, the second gets twice as
/// long, the third three times, and so on up to [`BALLOT_TIMEOUT_MAX`].
const BALLOT_TIMEOUT: Duration = Duration::from_secs(1);
const BALLOT_TIMEOUT_MAX: Duration = Duration::from_secs(8);
/// The longest random pause after a failed ballot, which keeps two proposers from overtaking each
/// other forever.
const BACKOFF_MAX_MICROS: u64 = 500_000;

/// The ballot that this server is running as the proposer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct RunningBallot {
    proposal: Proposal,
    /// When the ballot is abandoned unless it has succeeded.
    deadline: Time,
}

/// The state of deciding the next roster, as far as it is only in memory. What this server has
/// promised and accepted is in [`StoredRoster::vote`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Voting {
    running: Option<RunningBallot>,
    /// The highest [`Ballot::round`] that this server has used, or has seen in a rejection.
    highest_round: u64,
    /// How many ballots this server has started for this roster.
    attempts: u32,
    /// Until when no new ballot starts, because the last one failed.
    paused_until: Time,
    /// The newest response to each proposer, which waits here until the vote is on disk.
    responses: BTreeMap<Source, VoteMessage>,
}

impl Voting {
    pub(super) const fn is_proposing(&self) -> bool {
        self.running.is_some()
    }

    pub(super) fn link_down(&mut self, link: LinkId) {
        self.responses.remove(&Source::Peer(link));
    }

    /// Restarts the running ballot, or the pause after a failed one, at `now`. This is for the
    /// model checker, so the pause gets a fixed length instead of a random one.
    #[cfg(feature = "models")]
    pub(super) fn forget_time(&mut self, now: Time) {
        let is_paused = self.running.is_none() && now < self.paused_until;
        self.paused_until = if is_paused { now + BALLOT_TIMEOUT } else { now };
        if let Some(running) = &mut self.running {
            running.deadline = now + BALLOT_TIMEOUT;
        }
        self.attempts = 0;
    }
}

impl Membership {
    /// Proposes the next roster, unless a ballot is running or has just failed. Another roster may
    /// be decided instead, so callers check the result and call again.
    pub(super) fn propose(&mut self, broadcast: &mut Broadcast, now: Time, mut next: Roster) {
        // The voters need the current roster to vote on the next, and this server passes it on only
        // once it is on disk.
        let Some(current) = self.durable_roster() else { return };
        if self.voting.is_proposing() || now < self.voting.paused_until {
            return;
        }

        next.id = RosterId { number: current.id.number.saturating_add(1), ..current.id };

        // The new ballot must be higher than any that this server has seen or promised.
        let promised_round = self.state.as_ref().map_or(0, |state| state.vote.promised.round);
        let voting = &mut self.voting;
        voting.highest_round = voting.highest_round.max(promised_round).saturating_add(1);
        let ballot = Ballot { round: voting.highest_round, proposer: self.me.origin };

        voting.attempts = voting.attempts.saturating_add(1);
        let timeout = BALLOT_TIMEOUT.saturating_mul(voting.attempts).min(BALLOT_TIMEOUT_MAX);
        let proposal = Proposal::new(ballot, Arc::new(next));
        voting.running = Some(RunningBallot { proposal, deadline: now + timeout });

        self.request_votes(broadcast, now, &current, ballot, VoteStep::Prepare);
        self.schedule_check(now);
    }

    /// Sends the request `step` to the linked voters of the `current` roster, and to this server
    /// itself.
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
        self.on_vote(broadcast, now, Source::ThisServer, message);
    }

    /// Handles a Paxos message: a request as a voter, or a response as the proposer.
    pub(super) fn on_vote(
        &mut self,
        broadcast: &mut Broadcast,
        now: Time,
        source: Source,
        message: VoteMessage,
    ) {
        let VoteMessage { after, ballot, step } = message;
        let Some(state) = self.state.clone() else { return };

        // The message is about the successor of the roster `after`. Only the successor of the
        // current roster is being decided.
        if state.view.roster.id != after {
            return;
        }
        let Some(from) = self.sender_disk(source) else { return };

        // `respond` changes only a copy of the vote, which is stored below if this server may vote.
        let mut vote = state.vote.clone();
        let Some(response) = respond(&mut vote, ballot, &step) else {
            // The message is not a request, but a voter's response.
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
            self.changing.record_vote(now);
            self.schedule_check(now);
        }

        // `send_responses` sends the response once the vote is on disk.
        self.voting.responses.insert(source, VoteMessage { after, ballot, step: response });
    }

    /// The ID of the disk that a Paxos message comes from, or `None` if the link is gone or its
    /// peer has sent no signed roster yet.
    fn sender_disk(&self, source: Source) -> Option<ServerId> {
        let Source::Peer(link) = source else { return Some(self.me.server) };
        let linked = self.peers.get(&link)?;

        // A peer reports its health with its roster.
        let has_sent_roster = linked.is_healthy.is_some();
        has_sent_roster.then_some(linked.peer.server)
    }

    /// Handles a voter's response, if it is for the running ballot. It is ignored if the voter's
    /// disk was *rolled back*: found to hold less than it once announced.
    fn on_response(
        &mut self,
        broadcast: &mut Broadcast,
        now: Time,
        current: &Roster,
        from: ServerId,
        ballot: Ballot,
        step: VoteStep,
    ) {
        let Some(RunningBallot { proposal, .. }) = &mut self.voting.running else { return };
        let is_rolled_back = broadcast.is_rolled_back(from) && !bug!(UnhealthyVotes);
        if proposal.ballot != ballot || is_rolled_back {
            return;
        }

        match proposal.on_response(current, from, step) {
            ProposalStep::Wait => {}
            ProposalStep::Request(request) => {
                self.request_votes(broadcast, now, current, ballot, request)
            }
            ProposalStep::Decided(roster) => self.apply_decided(broadcast, now, roster),
            ProposalStep::Lost(promised) => {
                self.voting.highest_round = self.voting.highest_round.max(promised.round);
                self.abandon_ballot(now);
            }
        }
    }

    /// Sends the responses whose vote is on disk.
    pub(super) fn send_responses(&mut self, broadcast: &mut Broadcast, now: Time) {
        while !self.voting.responses.is_empty() {
            // This is checked each time, because this server's response to itself can lead to a new
            // vote.
            let is_vote_on_disk = self.is_state_saved() || bug!(VoteBeforeFsync);
            if !is_vote_on_disk {
                return;
            }

            let Some((proposer, response)) = self.voting.responses.pop_last() else { return };
            match proposer {
                Source::Peer(link) => broadcast.send_control(link, Frame::Vote(response)),
                Source::ThisServer => self.on_vote(broadcast, now, Source::ThisServer, response),
            }
        }
    }

    /// Abandons the running ballot if its deadline has passed.
    pub(super) fn expire_ballot(&mut self, now: Time) {
        if self.voting.running.as_ref().is_some_and(|running| running.deadline <= now) {
            self.abandon_ballot(now);
        }
    }

    /// Ends the running ballot, and starts the random pause before the next.
    fn abandon_ballot(&mut self, now: Time) {
        self.voting.running = None;
        self.voting.paused_until = now + Duration::from_micros(self.rng.below(BACKOFF_MAX_MICROS));
    }
}
