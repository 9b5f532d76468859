//! Announcements over links that lose frames silently and never go down ([`LinkReliability::Lossy`]).
//!
//! Any frame may be lost, so each is accompanied by a `Have` for all logs. Whichever frame arrives thus reveals
//! everything that was missed before. A peer *owes a proof* until its own `Have` confirms that it has what is durable
//! here. An idle link costs nothing: a standalone `Have` is sent only if there is *news*, meaning that more has become
//! durable here, or to a peer that owes a proof.
//!
//! When a peer's frame shows that it lacks something, it immediately gets a new announcement and
//! the missing events of this server's own log. A frame that crosses a healed partition in one
//! direction thus repairs the other direction too. It also suggests that a partition has ended, so
//! a few of the longest-silent peers are updated as well.
//!
//! When all traffic stops, news is sent standalone, and each server occasionally probes one peer
//! that owes a proof ([`PROBE_LINK`]). A peer that is silent for `suspect_after` may be
//! partitioned, and is probed every `ping_period`.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::types::id::LinkId;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::frame::{HAVES_MAX, Have, Haves};

use super::{Broadcast, Frame, Link, Now, Time};
use crate::config::{Config, LinkReliability};

/// How many silent peers are updated when one peer turns out to have lost something. The number is
/// small because it may have been a single frame and not a partition. Those peers update others in
/// turn.
const HEAL_FANOUT: usize = 4;

/// The interval between probes, multiplied by the number of links. A mesh of any size thus probes
/// about four links a second. One frame that gets through triggers the rest.
const PROBE_LINK: Duration = Duration::from_millis(250);

/// After `have_tick / QUIET_PART` without traffic, no frame is expected soon that could carry news, so it is sent
/// standalone.
const QUIET_PART: u32 = 4;

/// The maximum number of recorded times at which own events became durable.
const MARKS_MAX: usize = 16;

/// What a peer has yet to confirm.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Confirmation {
    /// Since when a proof has been owed, and what was durable here at that time. More is required only once this is
    /// confirmed, so a peer that always lags slightly still passes.
    owed: Option<(Time, Arc<Vector>)>,
    /// When anything was last sent to the peer.
    sent_at: Time,
    /// Since when there has been unannounced news for the peer.
    news_since: Option<Time>,
    /// When the announcement and own events were last resent.
    resent_at: Time,
    is_resend_due: bool,
}

impl Confirmation {
    /// Since when a proof has been owed, if it is overdue. It is not while a resend is due, or while a response may
    /// still be in flight because the debt or the last resend is younger than `patience`.
    fn overdue(&self, now: Now, patience: Duration) -> Option<Time> {
        let (since, _) = self.owed.as_ref()?;
        let is_old = |at: Time| at + patience <= now.time;
        (is_old(*since) && is_old(self.resent_at) && !self.is_resend_due).then_some(*since)
    }

    /// When the owed proof, if any, becomes overdue.
    fn overdue_at(&self, patience: Duration) -> Option<Time> {
        let (since, _) = self.owed.as_ref()?;
        Some((*since).max(self.resent_at) + patience)
    }

    /// When to announce news if there is no traffic in either direction.
    fn quiet_at(&self, heard_at: Time, quiet: Duration) -> Option<Time> {
        self.news_since.map(|since| since.max(heard_at) + quiet)
    }
}

/// The additional state for lossy links.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct LossyState {
    /// Whether links lose frames.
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

/// How much of this server's own log every responsive peer should have.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
struct OwnLogProgress {
    /// Recent times, oldest first, each with the number of events that were durable then.
    marks: VecDeque<(Time, u64)>,
    /// How many events were durable so long ago that a peer should have confirmed them by now.
    expected_upto: u64,
}

impl OwnLogProgress {
    fn mark(&mut self, now: Now, upto: u64) {
        if self.marks.len() >= MARKS_MAX {
            self.marks.pop_back(); // The slightly later mark that replaces it is good enough.
        }
        self.marks.push_back((now.time, upto));
    }

    /// Folds the marks that are older than `patience` into `expected_upto`, and returns that.
    fn advance(&mut self, now: Now, patience: Duration) -> u64 {
        while let Some((_, upto)) = self.marks.pop_front_if(|(at, _)| *at + patience <= now.time) {
            self.expected_upto = upto;
        }
        self.expected_upto
    }
}

impl Link {
    /// Whether the peer is known to hold everything in `vector`.
    fn covers(&self, vector: &Vector) -> bool {
        vector.iter().all(|(log, upto)| self.has(log) >= upto)
    }
}

impl Broadcast {
    /// Handles a frame. Any frame counts as traffic.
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

    /// Checks a peer's proof after its `Have` was handled. Whatever the peer should have by now, but lacks, was lost
    /// and is resent.
    fn on_proof(&mut self, now: Now, id: LinkId) {
        let patience = self.timing.want_retry_min;
        let expected_upto = self.losses.own_log.advance(now, patience);
        let Some(link) = self.links.get_mut(&id) else { return };

        let mut has_lost_frames = link.has(self.own) < expected_upto;
        match &link.proof.owed {
            Some((_, owed)) if link.covers(owed) => {
                // The proof is complete. The peer now owes one for whatever has become durable since.
                let owes_more = !link.covers(&self.durable);
                link.proof.owed = owes_more.then(|| (now.time, self.durable.clone()));
                link.suspect = false;
            }
            Some(_) => has_lost_frames |= link.proof.overdue(now, patience).is_some(),
            None => {}
        }

        let was_just_resent = now.time < link.proof.resent_at + patience;
        if !has_lost_frames || was_just_resent {
            return;
        }
        link.proof.is_resend_due = true;

        // A partition may just have ended, so other peers may lack events too.
        for id in self.overdue_links(now).into_iter().take(HEAL_FANOUT) {
            self.schedule_resend(id);
        }
    }

    /// The links whose proof is overdue, oldest first.
    fn overdue_links(&self, now: Now) -> Vec<LinkId> {
        let patience = self.timing.want_retry_min;
        let mut overdue: Vec<(Time, LinkId)> = Vec::new();
        for (id, link) in &self.links {
            if let Some(since) = link.proof.overdue(now, patience) {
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

    /// Resends the unconfirmed events of this server's own log to the links that are due. Each server resends only its
    /// own log: it is sure to have those events, and no other server sends the same ones.
    fn resend_own_events(&mut self, now: Now) {
        let own = self.own;
        let upto = self.durable.upto(own);
        let mut lacking = Vec::new();
        for (id, link) in self.links.iter_mut().filter(|(_, link)| link.proof.is_resend_due) {
            link.proof.is_resend_due = false;
            link.proof.resent_at = now.time;
            link.touched = true; // This resends the announcement too.

            // The events are served as if the peer had requested them.
            let from = link.has(own).saturating_add(1);
            if from <= upto {
                link.serving.queue.insert(own, (from, upto));
                lacking.push(*id);
            }
        }

        for id in lacking {
            self.pump(id);
        }
    }

    /// Announces everything durable to the peers that get a frame in this tick anyway, have waited
    /// long enough for news, or are being probed.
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
            for piece in haves.chunks(HAVES_MAX) {
                self.counts.have_frames += 1;
                self.send_control(id, Frame::Have(Haves { haves: piece.to_vec() }));
            }
        }
    }

    /// Returns the links that get an announcement in this tick, and resets their timers.
    fn take_links_due_for_have(&mut self, now: Now) -> Vec<LinkId> {
        let quiet = self.timing.have_tick / QUIET_PART;
        let mut due = Vec::new();
        for (id, link) in &mut self.links {
            let probe_at = link.suspect.then(|| link.proof.sent_at + self.timing.ping_period);
            let quiet_at = link.proof.quiet_at(self.losses.heard_at, quiet);
            let deadlines = [link.announce_at, link.ack_at, quiet_at, probe_at];
            let is_due = deadlines.into_iter().flatten().any(|at| at <= now.time);
            let is_sending = std::mem::take(&mut link.touched);
            if !is_sending && !is_due {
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

    /// Records that more is durable here, which every peer must now confirm.
    pub(super) fn owe_proofs(&mut self, now: Now) {
        let own_upto = self.durable.upto(self.own);
        let patience = self.timing.want_retry_min;
        self.losses.own_log.advance(now, patience);
        self.losses.own_log.mark(now, own_upto);

        for link in self.links.values_mut() {
            link.proof.news_since.get_or_insert(now.time);
            if link.proof.owed.is_none() && !link.covers(&self.durable) {
                link.proof.owed = Some((now.time, self.durable.clone()));
            }
        }
    }

    /// The next deadline if no frame arrives.
    pub(super) fn lossy_deadline(&self) -> Option<Time> {
        if !self.is_lossy() {
            return None;
        }
        let proofs = self.links.values().filter_map(|link| self.proof_deadline(link));
        proofs.chain(self.probe_deadline()).chain(self.quiet_deadline()).min()
    }

    /// When a link becomes suspect or is probed again.
    fn proof_deadline(&self, link: &Link) -> Option<Time> {
        let (since, _) = link.proof.owed.as_ref()?;
        if link.suspect {
            Some(link.proof.sent_at + self.timing.ping_period)
        } else {
            Some(*since + self.timing.suspect_after)
        }
    }

    /// When to announce news that found no frame to piggyback on.
    fn quiet_deadline(&self) -> Option<Time> {
        let quiet = self.timing.have_tick / QUIET_PART;
        self.links
            .values()
            .filter_map(|link| link.proof.quiet_at(self.losses.heard_at, quiet))
            .min()
    }

    /// When to probe the link whose proof is most overdue.
    fn probe_deadline(&self) -> Option<Time> {
        let patience = self.timing.want_retry_min;
        let first_overdue_at =
            self.links.values().filter_map(|link| link.proof.overdue_at(patience)).min()?;
        Some(first_overdue_at.max(self.losses.probe_at))
    }

    /// Probes the peer whose proof is most overdue, and treats peers whose proofs are long overdue as partitioned.
    pub(super) fn check_proofs(&mut self, now: Now) {
        if self.probe_deadline().is_some_and(|at| at <= now.time) {
            if let Some(id) = self.overdue_links(now).first() {
                self.schedule_resend(*id);
            }
            let links = u32::try_from(self.links.len()).unwrap_or(u32::MAX);
            self.losses.probe_at = now.time + PROBE_LINK.saturating_mul(links);
        }

        let mut has_new_suspects = false;
        for link in self.links.values_mut() {
            let Some((since, _)) = &link.proof.owed else { continue };
            let is_long_overdue = *since + self.timing.suspect_after <= now.time;
            if is_long_overdue && !link.suspect {
                link.suspect = true;
                has_new_suspects = true;
            }
        }

        if has_new_suspects {
            self.check_feeds(now);
        }
    }
}
