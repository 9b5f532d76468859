//! Announces durable events over links that lose frames silently and never go down
//! ([`LinkReliability::Lossy`]). Only tests have such links.
//!
//! Any frame may be lost, so each is accompanied by a `Have` that announces everything on the
//! sender's disk. Whichever frame arrives thus reveals everything that was missed before. When more
//! becomes durable here, there is *news* for every peer. The peer then *owes a proof*: a `Have` of
//! its own which shows that it has those events too. A `Have` is sent without another frame only
//! for news, or to a peer that owes a proof, so an idle link costs nothing.
//!
//! A proof is *overdue* once the peer has had time to answer. A peer whose `Have` still lacks the
//! events gets a *resend*: a new announcement, and the events of this server's own log that it
//! lacks. A frame that crosses a healed partition in one direction thus repairs the other direction
//! too. A few other peers with overdue proofs get a resend as well, since the partition may have
//! cut them off too.
//!
//! If no frames arrive at all, this server occasionally *probes* the peer whose proof is most
//! overdue, by giving it a resend. A peer that owes a proof for `Timing::suspect_after` is
//! *suspect*: it may be partitioned, and is sent an announcement every `Timing::ping_period`.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::types::id::LinkId;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::{HAVES_MAX, Have, Haves};

use super::{Broadcast, Frame, Link, Now, Time};
use crate::config::{Config, LinkReliability};

/// How many peers with overdue proofs get a resend when another peer turns out to have lost frames.
/// The number is small because the cause may have been a single frame and not a partition. Those
/// peers update others in turn.
const HEAL_FANOUT: usize = 4;

/// A server waits this long for each of its links between two probes. A whole cluster of any size
/// thus sends about four probes a second. One probe that gets through triggers the other resends.
const PROBE_INTERVAL_PER_LINK: Duration = Duration::from_millis(250);

/// `Timing::have_tick` divided by this is the quiet period. See [`Broadcast::quiet_period`].
const QUIET_PART: u32 = 4;

/// The maximum number of samples in an [`OwnLogProgress`].
const SAMPLES_MAX: usize = 16;

/// The state of one lossy link: the proof that its peer owes, and what the peer was last sent.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Confirmation {
    owed: Option<OwedProof>,
    /// When the peer was last sent an announcement.
    sent_at: Time,
    /// Since when there has been unannounced news for the peer.
    news_since: Option<Time>,
    /// When the peer last got a resend.
    resent_at: Time,
    /// Whether the peer gets a resend at the end of this tick.
    is_resend_due: bool,
}

/// A proof that a peer owes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct OwedProof {
    since: Time,
    /// What was durable here at that time. More is required only once this is proven, so a peer
    /// that always lags slightly still passes.
    events: Arc<Vector>,
}

impl Confirmation {
    /// If the proof is overdue and no resend is scheduled yet, returns since when it has been owed.
    fn owed_since_if_overdue(&self, now: Now, patience: Duration) -> Option<Time> {
        let owed = self.owed.as_ref()?;
        let is_overdue = self.overdue_at(patience)? <= now.time;
        (is_overdue && !self.is_resend_due).then_some(owed.since)
    }

    /// When the proof becomes overdue, or `None` if none is owed. The peer has `patience` to
    /// answer, and each resend restarts that time.
    fn overdue_at(&self, patience: Duration) -> Option<Time> {
        let owed = self.owed.as_ref()?;
        Some(owed.since.max(self.resent_at) + patience)
    }

    /// When to announce news without another frame, or `None` if there is no news. That is one
    /// `quiet_period` after the news arose or any frame arrived (`heard_at`), whichever is later.
    fn quiet_at(&self, heard_at: Time, quiet_period: Duration) -> Option<Time> {
        self.news_since.map(|since| since.max(heard_at) + quiet_period)
    }
}

/// The state that all lossy links of a server share.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct LossyState {
    /// Whether links are configured to lose frames. If not, nothing in this file has an effect.
    pub(super) expected: bool,
    own_log: OwnLogProgress,
    /// When any frame last arrived.
    heard_at: Time,
    /// When the next peer that owes a proof may be probed.
    probe_at: Time,
}

impl LossyState {
    pub(super) fn new(config: &Config, now: Now) -> Self {
        let expected = config.mesh.links == LinkReliability::Lossy;
        Self {
            expected,
            own_log: OwnLogProgress::default(),
            heard_at: now.time,
            probe_at: now.time,
        }
    }
}

/// Tracks how much of this server's own log every responsive peer should have by now.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
struct OwnLogProgress {
    /// The progress that is too recent to be expected of the peers, oldest first.
    samples: VecDeque<Sample>,
    /// How many events were durable so long ago that a peer should have proven them by now.
    expected_upto: u64,
}

/// How many events of this server's own log were durable at some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Sample {
    at: Time,
    upto: u64,
}

impl OwnLogProgress {
    /// Records that the first `upto` events are durable now.
    fn add_sample(&mut self, now: Now, upto: u64) {
        if self.samples.len() >= SAMPLES_MAX {
            // The new sample replaces the newest one, whose events are then expected a bit later.
            self.samples.pop_back();
        }
        self.samples.push_back(Sample { at: now.time, upto });
    }

    /// Moves the samples that are at least `patience` old into `expected_upto`.
    fn advance(&mut self, now: Now, patience: Duration) {
        while let Some(oldest) = self.samples.front().copied()
            && oldest.at + patience <= now.time
        {
            self.expected_upto = oldest.upto;
            self.samples.pop_front();
        }
    }
}

impl Link {
    /// Whether the peer is known to hold everything in `vector`.
    fn covers(&self, vector: &Vector) -> bool {
        vector.iter().all(|(log, upto)| self.has(log) >= upto)
    }
}

impl Broadcast {
    /// How long a peer has to answer before its proof is overdue.
    fn proof_patience(&self) -> Duration {
        self.timing.want_retry_min
    }

    /// How long news waits for another frame to travel with while no frames arrive. After such a
    /// silence, no frame is expected soon.
    fn quiet_period(&self) -> Duration {
        self.timing.have_tick / QUIET_PART
    }

    /// Handles a frame from a lossy link as usual, and also checks a `Have` as a proof. An error is
    /// a protocol violation by the peer.
    pub(super) fn take_lossy(
        &mut self,
        now: Now,
        link: LinkId,
        frame: Frame,
    ) -> Result<(), String> {
        self.losses.heard_at = now.time;

        let is_proof = matches!(frame, Frame::Have(_));
        let result = self.take_frame(now, link, frame);
        if is_proof {
            self.on_proof(now, link);
        }
        result
    }

    /// Checks a peer's proof after its `Have` was handled. Whatever the peer should have by now,
    /// but lacks, was lost and is resent.
    fn on_proof(&mut self, now: Now, id: LinkId) {
        let patience = self.proof_patience();
        self.losses.own_log.advance(now, patience);
        let expected_upto = self.losses.own_log.expected_upto;
        let Some(link) = self.links.get_mut(&id) else { return };

        let mut has_lost_frames = link.has(self.own) < expected_upto;
        match &link.proof.owed {
            Some(owed) if link.covers(&owed.events) => {
                // The proof is complete. The peer now owes one for whatever has become durable
                // since.
                let owes_more = !link.covers(&self.durable);
                link.proof.owed =
                    owes_more.then(|| OwedProof { since: now.time, events: self.durable.clone() });
                link.suspect = false;
            }
            // The proof is incomplete. That shows a loss only if the peer has had enough time.
            Some(_) => has_lost_frames |= link.proof.owed_since_if_overdue(now, patience).is_some(),
            None => {}
        }

        let was_just_resent = now.time < link.proof.resent_at + patience;
        if !has_lost_frames || was_just_resent {
            return;
        }
        link.proof.is_resend_due = true;

        // A partition may just have ended, so other peers may lack events too.
        for other in self.overdue_links(now).into_iter().take(HEAL_FANOUT) {
            self.schedule_resend(other);
        }
    }

    /// The links whose proof is overdue and that have no resend scheduled. The proof that has been
    /// owed longest is first.
    fn overdue_links(&self, now: Now) -> Vec<LinkId> {
        let patience = self.proof_patience();
        let mut overdue: Vec<(Time, LinkId)> = Vec::new();
        for (id, link) in &self.links {
            if let Some(since) = link.proof.owed_since_if_overdue(now, patience) {
                overdue.push((since, *id));
            }
        }

        overdue.sort();
        overdue.into_iter().map(|(_, id)| id).collect()
    }

    fn schedule_resend(&mut self, id: LinkId) {
        if let Some(link) = self.links.get_mut(&id) {
            link.proof.is_resend_due = true;
        }
    }

    /// Performs the scheduled resends. Each server resends only the events of its own log: it is
    /// sure to have them, and no other server sends the same ones.
    fn resend_own_events(&mut self, now: Now) {
        let own = self.own;
        let upto = self.durable.upto(own);
        let mut links_to_serve = Vec::new();
        for (id, link) in self.links.iter_mut().filter(|(_, link)| link.proof.is_resend_due) {
            link.proof.is_resend_due = false;
            link.proof.resent_at = now.time;
            link.touched = true; // This makes `announce_lossy` send the announcement.

            // The events are served as if the peer had requested them.
            let from = link.has(own).saturating_add(1);
            if from <= upto {
                link.serving.queue.insert(own, from..=upto);
                links_to_serve.push(*id);
            }
        }

        for id in links_to_serve {
            self.pump(id);
        }
    }

    /// Ends a tick: performs the resends, and announces everything durable to the peers that get a
    /// frame anyway or whose announcement is due.
    pub(super) fn announce_lossy(&mut self, now: Now) {
        self.resend_own_events(now);
        let due = self.take_links_due_for_have(now);
        if due.is_empty() {
            return;
        }

        let haves: Vec<Have> = self
            .durable
            .iter()
            .filter_map(|(log, upto)| {
                let state = self.logs.get(&log).filter(|state| !state.forked)?;
                Some(Have { log, upto, chain: state.durable_chain })
            })
            .collect();
        for id in due {
            for chunk in haves.chunks(HAVES_MAX) {
                self.counts.have_frames += 1;
                self.send_control(id, Frame::Have(Haves { haves: chunk.to_vec() }));
            }
        }
    }

    /// Returns the links that get an announcement in this tick, and resets their timers.
    fn take_links_due_for_have(&mut self, now: Now) -> Vec<LinkId> {
        let quiet_period = self.quiet_period();
        let mut due = Vec::new();
        for (id, link) in &mut self.links {
            let repeat_at = link.suspect.then(|| link.proof.sent_at + self.timing.ping_period);
            let quiet_at = link.proof.quiet_at(self.losses.heard_at, quiet_period);
            let deadlines = [link.announce_at, link.ack_at, quiet_at, repeat_at];
            let is_due = deadlines.into_iter().flatten().any(|at| at <= now.time);

            // `touched` says that another frame goes to the peer in this tick. It is reset here.
            let has_other_frame = std::mem::take(&mut link.touched);
            if !has_other_frame && !is_due {
                continue;
            }

            link.announce_at = None;
            link.ack_at = None;
            link.unannounced.clear();
            link.proof.news_since = None;
            link.proof.sent_at = now.time;
            due.push(*id);
        }
        due
    }

    /// Records that more is durable here. This is news for every peer, and a peer that is not known
    /// to have it owes a proof.
    pub(super) fn owe_proofs(&mut self, now: Now) {
        let own_upto = self.durable.upto(self.own);
        let patience = self.proof_patience();
        self.losses.own_log.advance(now, patience);
        self.losses.own_log.add_sample(now, own_upto);

        for link in self.links.values_mut() {
            link.proof.news_since.get_or_insert(now.time);
            if link.proof.owed.is_none() && !link.covers(&self.durable) {
                link.proof.owed = Some(OwedProof { since: now.time, events: self.durable.clone() });
            }
        }
    }

    /// The earliest deadline of this file's timers, or `None` if none is armed or links are
    /// reliable.
    pub(super) fn lossy_deadline(&self) -> Option<Time> {
        if !self.is_lossy() {
            return None;
        }
        let proofs = self.links.values().filter_map(|link| self.proof_deadline(link));
        proofs.chain(self.probe_deadline()).chain(self.quiet_deadline()).min()
    }

    /// When a link becomes suspect or, if it already is, gets its next announcement. Returns `None`
    /// if its peer owes no proof.
    fn proof_deadline(&self, link: &Link) -> Option<Time> {
        let owed = link.proof.owed.as_ref()?;
        if link.suspect {
            Some(link.proof.sent_at + self.timing.ping_period)
        } else {
            Some(owed.since + self.timing.suspect_after)
        }
    }

    /// When to announce news that has found no other frame to travel with.
    fn quiet_deadline(&self) -> Option<Time> {
        let quiet_period = self.quiet_period();
        self.links
            .values()
            .filter_map(|link| link.proof.quiet_at(self.losses.heard_at, quiet_period))
            .min()
    }

    /// When to probe the link whose proof is most overdue.
    fn probe_deadline(&self) -> Option<Time> {
        let patience = self.proof_patience();
        let first_overdue_at =
            self.links.values().filter_map(|link| link.proof.overdue_at(patience)).min()?;
        Some(first_overdue_at.max(self.losses.probe_at))
    }

    /// Handles the timers: probes the peer whose proof is most overdue, and marks the peers that
    /// have owed a proof for too long as suspect.
    pub(super) fn check_proofs(&mut self, now: Now) {
        if self.probe_deadline().is_some_and(|at| at <= now.time) {
            if let Some(id) = self.overdue_links(now).first() {
                self.schedule_resend(*id);
            }
            let link_count = u32::try_from(self.links.len()).unwrap_or(u32::MAX);
            self.losses.probe_at = now.time + PROBE_INTERVAL_PER_LINK.saturating_mul(link_count);
        }

        let mut has_new_suspects = false;
        for link in self.links.values_mut() {
            let Some(owed) = &link.proof.owed else { continue };
            let is_long_overdue = owed.since + self.timing.suspect_after <= now.time;
            if is_long_overdue && !link.suspect {
                link.suspect = true;
                has_new_suspects = true;
            }
        }

        // A suspect peer no longer counts as a feed, so others may have to take its place.
        if has_new_suspects {
            self.check_feeds(now);
        }
    }
}
