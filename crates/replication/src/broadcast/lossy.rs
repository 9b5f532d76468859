//! Announcements over links that lose frames silently and never go down ([`Links::Lossy`]).
//!
//! Any frame may be lost, so each is accompanied by the full `Have`, and whichever arrives reveals
//! everything missed before. An idle link costs nothing: a standalone `Have` is sent only if it has
//! news, after `have_tick`, and only to peers that *owe a proof*, meaning that they have not
//! confirmed what is held here.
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

/// After a silence of `have_tick` divided by this, no frame is expected soon to piggyback news on.
const QUIET_PART: u32 = 4;

/// The maximum number of recorded times at which own events became durable.
const MARKS_MAX: usize = 16;

/// What a peer has yet to confirm.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Confirmation {
    /// What was durable here at the given time. More is required only once this is confirmed, so a
    /// peer that always lags slightly still passes.
    owed: Option<(Time, Arc<Vector>)>,
    /// When anything was last sent to it.
    sent: Time,
    /// Since when there has been unannounced news for it.
    news: Option<Time>,
    /// When the announcement and own events were last resent.
    resent_at: Time,
    /// Whether a resend is due.
    again: bool,
}

impl Confirmation {
    /// Since when a proof has been owed, if both that and the last resend are too old for a
    /// response to be in flight.
    fn overdue(&self, now: Now, patience: Duration) -> Option<Time> {
        let (since, _) = self.owed.as_ref()?;
        let is_old = |at: Time| at + patience <= now.time;
        (is_old(*since) && is_old(self.resent_at) && !self.again).then_some(*since)
    }

    /// When to announce news if there is no traffic in either direction.
    fn quiet_at(&self, heard: Time, quiet: Duration) -> Option<Time> {
        self.news.map(|since| since.max(heard) + quiet)
    }
}

/// The additional state for lossy links.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct LossyState {
    /// Whether links lose frames.
    pub(super) expected: bool,
    sent: OwnLogProgress,
    /// When any frame last arrived.
    heard: Time,
    /// When the next peer that owes a proof may be probed.
    probe_at: Time,
}

impl LossyState {
    pub(super) fn new(config: &Config, now: Now) -> Self {
        let expected = config.mesh.links == LinkReliability::Lossy;
        Self { expected, sent: OwnLogProgress::default(), heard: now.time, probe_at: now.time }
    }
}

/// How much of the own log every responsive peer should have.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
struct OwnLogProgress {
    /// How much was durable when, the oldest first.
    marks: VecDeque<(Time, u64)>,
    /// How much was durable so long ago that an answer would have come by now.
    old: u64,
}

impl OwnLogProgress {
    fn mark(&mut self, now: Now, upto: u64) {
        if self.marks.len() >= MARKS_MAX {
            self.marks.pop_back(); // a slightly later mark is good enough
        }
        self.marks.push_back((now.time, upto));
    }

    fn old(&mut self, now: Now, patience: Duration) -> u64 {
        while let Some((_, upto)) = self.marks.pop_front_if(|(at, _)| *at + patience <= now.time) {
            self.old = upto;
        }
        self.old
    }
}

impl Link {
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
        self.losses.heard = now.time;
        let proves = matches!(frame, Frame::Have(_));
        let taken = self.take_frame(now, link, frame);
        if proves {
            self.prove(now, link);
        }
        taken
    }

    /// Handles a `Have`, which confirms what it covers. Anything else that it should cover was lost
    /// and is resent.
    fn prove(&mut self, now: Now, id: LinkId) {
        let own = self.own;
        let patience = self.timing.want_retry_min;
        let sent = self.losses.sent.old(now, patience);
        let Some(link) = self.links.get_mut(&id) else { return };
        let mut lacks = link.has(own) < sent;
        match &link.proof.owed {
            Some((_, owed)) if link.covers(owed) => {
                let more = !link.covers(&self.durable);
                link.proof.owed = more.then(|| (now.time, self.durable.clone()));
                link.suspect = false;
            }
            Some(_) => lacks |= link.proof.overdue(now, patience).is_some(),
            None => {}
        }

        if !lacks || now.time < link.proof.resent_at + patience {
            return;
        }

        link.proof.again = true;
        for id in self.overdue_links(now).into_iter().take(HEAL_FANOUT) {
            self.schedule_resend(id);
        }
    }

    /// The links whose proof is overdue, oldest first.
    fn overdue_links(&self, now: Now) -> Vec<LinkId> {
        let patience = self.timing.want_retry_min;
        let owing = |(id, link): (&LinkId, &Link)| Some((link.proof.overdue(now, patience)?, *id));
        let mut owing: Vec<(Time, LinkId)> = self.links.iter().filter_map(owing).collect();
        owing.sort();
        owing.into_iter().map(|(_, id)| id).collect()
    }

    fn schedule_resend(&mut self, id: LinkId) {
        if let Some(link) = self.links.get_mut(&id) {
            link.proof.again = true;
        }
    }

    /// Resends the unconfirmed events of the own log to the links that are due. No other server is
    /// sure to have them or sends the same ones.
    fn send_own_again(&mut self, now: Now) {
        let own = self.own;
        let upto = self.durable.upto(self.own);
        let mut lacking = Vec::new();
        for (id, link) in self.links.iter_mut().filter(|(_, link)| link.proof.again) {
            link.proof.again = false;
            link.proof.resent_at = now.time;
            link.touched = true;
            let from = link.has(own).saturating_add(1);
            if from <= upto {
                link.serving.queue.insert(own, (from, upto));
                lacking.push(*id);
            }
        }
        lacking.into_iter().for_each(|id| self.pump(id));
    }

    /// Announces everything durable to the peers that get a frame in this tick anyway, have waited
    /// long enough for news, or are being probed.
    pub(super) fn announce_lossy(&mut self, now: Now) {
        self.send_own_again(now);
        let heard = self.losses.heard;
        let quiet = self.timing.have_tick / QUIET_PART;
        let mut due = Vec::new();
        for (id, link) in &mut self.links {
            let probe = link.suspect.then(|| link.proof.sent + self.timing.ping_period);
            let quiet_at = link.proof.quiet_at(heard, quiet);
            let times = [link.announce_at, link.ack_at, quiet_at, probe];
            let is_due = times.into_iter().flatten().any(|at| at <= now.time);
            if !(std::mem::take(&mut link.touched) || is_due) {
                continue;
            }

            link.announce_at = None;
            link.ack_at = None;
            link.proof.news = None;
            link.unannounced.clear();
            link.proof.sent = now.time;
            due.push(*id);
        }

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

    /// Records that more is durable here, which every peer must now confirm.
    pub(super) fn owe_proofs(&mut self, now: Now) {
        let own = self.durable.upto(self.own);
        let patience = self.timing.want_retry_min;
        self.losses.sent.old(now, patience);
        self.losses.sent.mark(now, own);
        for link in self.links.values_mut() {
            link.proof.news.get_or_insert(now.time);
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
        Some(match link.suspect {
            true => link.proof.sent + self.timing.ping_period,
            false => *since + self.timing.suspect_after,
        })
    }

    /// When to announce news that found no frame to piggyback on.
    fn quiet_deadline(&self) -> Option<Time> {
        let quiet = self.timing.have_tick / QUIET_PART;
        self.links.values().filter_map(|link| link.proof.quiet_at(self.losses.heard, quiet)).min()
    }

    /// When to probe the link whose proof is most overdue.
    fn probe_deadline(&self) -> Option<Time> {
        let patience = self.timing.want_retry_min;
        let of = |link: &Link| {
            let (since, _) = link.proof.owed.as_ref()?;
            Some((*since).max(link.proof.resent_at) + patience)
        };
        let owing = self.links.values().filter_map(of).min();
        owing.map(|at| at.max(self.losses.probe_at))
    }

    /// Treats a peer whose proof is long overdue as partitioned.
    pub(super) fn check_proofs(&mut self, now: Now) {
        if self.probe_deadline().is_some_and(|at| at <= now.time) {
            if let Some(id) = self.overdue_links(now).first() {
                self.schedule_resend(*id);
            }
            let links = u32::try_from(self.links.len()).unwrap_or(u32::MAX);
            self.losses.probe_at = now.time + PROBE_LINK.saturating_mul(links);
        }

        let mut cut = false;
        for link in self.links.values_mut() {
            let overdue = |(since, _): &(Time, _)| *since + self.timing.suspect_after <= now.time;
            if !link.suspect && link.proof.owed.as_ref().is_some_and(overdue) {
                link.suspect = true;
                cut = true;
            }
        }

        if cut {
            self.check_feeds(now);
        }
    }
}
