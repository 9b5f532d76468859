//! Reads the peers' clocks with pings, and corrects this server's clock. If that is not possible,
//! the server is *fenced*: it rejects writes.
//!
//! The time passes through three parts of the node, which this module connects:
//!
//! 1. `Node::drift` (`drift.rs`) adds an *offset* to the host's wall clock, so that it follows the
//!    voters. The result is the *corrected clock*.
//! 2. `Node::time` (`cluster_time.rs`) turns that into the *cluster time*. The two are equal,
//!    unless the corrected clock is far behind a time that is known to have passed. The cluster
//!    time is then an *estimate*, which continues from that time. One such time is the *agreed*
//!    time: the last median of a majority of the voters' clocks.
//! 3. `Node::clock` (`clock.rs`) issues timestamps from the cluster time, and decides whether to
//!    fence.
//!
//! Each answer to a ping, a *pong*, carries the peer's clocks and updates all three parts. A
//! [`Time`] is a reading of the monotonic clock, and a [`Now`] pairs one with a wall-clock time.

use chatty_protocol::types::id::LinkId;
use chatty_protocol::types::roster::Stage;
use chatty_protocol::types::time::{Now, Time};
use chatty_protocol::wire::frame::{
    Frame, OffsetPong, Ping, SITES_FROM, TIME_PONGS_FROM, TimePong,
};

use super::Node;
use super::clock::{Fence, HORIZON_MS};
use super::cluster_time::Basis;
use super::drift::{DEAD_BAND_MS, Readings};
use crate::broadcast::Broadcast;
use crate::io::Severity;

/// The first minor version whose servers correct their clocks. That came in the same release as
/// sites.
const CLOCK_CORRECTION_FROM: u16 = SITES_FROM;

/// Whether servers may correct a drifting clock with an offset, which needs all of them to be new
/// enough.
///
/// That is certain in a cluster with sites, which refuses older servers. Otherwise at least one
/// other member must have been linked, and none may have had an older version at its last link. An
/// older server that is still joining doesn't count.
pub(super) fn allows_drift(broadcast: &Broadcast) -> bool {
    let members = broadcast.members();
    let others = members.stages().filter(|(server, _)| server.name != members.me);
    let known_minors = others.filter_map(|(server, stage)| {
        let minor = broadcast.last_minor_version(&server.name)?;
        let is_old_and_joining = stage == Stage::Joining && minor < CLOCK_CORRECTION_FROM;
        if is_old_and_joining { None } else { Some(minor) }
    });
    members.has_sites() || known_minors.min().is_some_and(|oldest| oldest >= CLOCK_CORRECTION_FROM)
}

impl Node {
    /// The cluster time for a reading of the host's clocks.
    #[doc(hidden)]
    pub fn cluster_time(&self, host: Now) -> Now {
        self.time.at(self.drift.correct(host))
    }

    /// A reading of the host's clocks, corrected for their drift.
    #[cfg(any(test, feature = "models"))]
    pub fn corrected_clock(&self, host: Now) -> Now {
        self.drift.correct(host)
    }

    /// The cluster time at the last call of [`Self::tick`].
    #[doc(hidden)]
    pub fn last_tick(&self) -> Now {
        self.time.now(self.drift.ticked_at())
    }

    /// Whether this server's timestamps are ahead of the cluster time by more than the allowed
    /// skew. Timestamps never go back, so they stay ahead for a while after a fast clock was
    /// corrected.
    #[doc(hidden)]
    pub fn are_timestamps_ahead(&self) -> bool {
        let newest_stamp_ms = self.clock.last().ms();
        let limit_ms = self.last_tick().wall_ms.saturating_add(self.config.timing.max_skew_ms);
        newest_stamp_ms > limit_ms
    }

    /// The cutoff for a retention of `age_ms`, in Unix milliseconds. Messages up to the cutoff have
    /// expired. `now_ms` is the cluster time at the monotonic `time`.
    ///
    /// The cutoff is `now_ms - age_ms`, or earlier if a message may have been dated by a clock that
    /// was behind. No message may expire early because of that.
    #[doc(hidden)]
    pub fn expired_upto_ms(&self, time: Time, now_ms: u64, age_ms: u64) -> u64 {
        // Another site's clock may have drifted by up to `HORIZON_MS`.
        let site_margin_ms = if self.members().has_sites() { HORIZON_MS.min(age_ms) } else { 0 };

        // A positive offset means that the host's own clock is behind by that much.
        let host_behind_ms = self.drift.offset_ms().max(0);
        let margin_ms = site_margin_ms.saturating_add_signed(host_behind_ms);
        self.time.expired_upto_ms(time, now_ms, age_ms).saturating_sub(margin_ms)
    }

    /// The corrected clock at `time`, extrapolated from the last tick. Unlike the cluster time, it
    /// is never an estimate.
    fn corrected_clock_at(&self, time: Time) -> Now {
        self.time.machine(time)
    }

    /// Sends a ping, which measures the round trip and carries this server's time.
    #[doc(hidden)]
    pub fn ping(&mut self, now: Now, link: LinkId) {
        let sent_micros = now.time.as_micros();
        let clock_ms = self.clock.reading_ms(now);

        // Announcements that are waiting for another site travel along with pings and pongs.
        self.broadcast.on_ping(now.time, link);
        self.send_control(link, Frame::Ping(Ping { sent_micros, clock_ms }));
    }

    /// Answers a ping. The pong is a `Ping` too: it echoes `sent_micros`, and has this server's
    /// time.
    pub(super) fn on_ping(&mut self, now: Now, link: LinkId, ping: Ping) {
        let pong = Ping { clock_ms: self.clock.reading_ms(now), ..ping };
        self.broadcast.on_ping(now.time, link);
        let frame = self.pong_frame(now.time, link, ping, pong);
        self.send_control(link, frame);
    }

    /// Wraps `pong`, the answer to `ping`, in the shortest frame that tells the peer what it needs,
    /// and that the peer's version can read:
    ///
    /// - `Pong` has only the time that this server goes by.
    /// - `TimePong` adds the corrected clock and the agreed time. They matter if either server's
    ///   clock is behind.
    /// - `OffsetPong` adds the offset too. It matters if there is one, or if the two clocks differ
    ///   enough to be corrected.
    fn pong_frame(&self, now: Time, link: LinkId, ping: Ping, pong: Ping) -> Frame {
        let peer_minor = self.links.get(&link).map(|peer| peer.minor);
        let reads_offset_pongs = peer_minor.is_some_and(|minor| minor >= CLOCK_CORRECTION_FROM);
        let reads_time_pongs = peer_minor.is_some_and(|minor| minor >= TIME_PONGS_FROM);

        let offset_ms = self.drift.offset_ms();
        let clocks_differ = pong.clock_ms.abs_diff(ping.clock_ms) > DEAD_BAND_MS;
        let is_offset_needed = offset_ms != 0 || clocks_differ;
        if self.clock.allows_drift() && reads_offset_pongs && is_offset_needed {
            let time = TimePong {
                pong,
                wall_ms: self.corrected_clock_at(now).wall_ms,
                agreed_ms: self.time.reached_ms(now),
            };
            return Frame::OffsetPong(OffsetPong { time, offset_ms });
        }

        // `answer` returns `None` if a plain `Pong` is enough.
        match self.time.answer(now, link, ping, pong) {
            Some(answer) if reads_time_pongs => Frame::TimePong(answer),
            _ => Frame::Pong(pong),
        }
    }

    /// Records the clocks in an answer to a ping, and checks this server's clock against them.
    /// `offset_ms` is what the peer adds to its host's wall clock.
    pub(super) fn on_pong(&mut self, now: Now, link: LinkId, answer: TimePong, offset_ms: i64) {
        let Some(name) = self.links.get(&link).map(|peer| &peer.slot) else { return };
        let is_voter = self.members().voters().any(|voter| voter == name);

        // The clocks in a pong that took long are stale. The cluster time also ignores servers at a
        // site without a vote.
        let is_fresh = self.health.pong(now, link, answer.pong);
        if is_fresh && !self.members().may_be_away(name) {
            self.time.report(now.time, link, is_voter, answer);
        }

        if is_voter {
            self.drift.sample(now.time, link, OffsetPong { time: answer, offset_ms });
        } else {
            // The link is still up. This only drops any sample from when the peer was a voter.
            self.drift.link_down(link);
        }

        self.correct_clock(now.time);
        self.update_link_health(now, link);
        self.judge_clock(now);
    }

    /// Adjusts the offset, so that the corrected clock moves towards the voters' time.
    pub(super) fn correct_clock(&mut self, time: Time) {
        // While corrections are not allowed, none is started, and the voters' clocks are no
        // reference for this one. An existing offset is still kept up to date.
        if !self.clock.allows_drift() && self.drift.offset_ms() == 0 {
            self.drift.has_reference = false;
            return;
        }

        let now_ms = self.time.now(time).wall_ms;
        let members = &self.broadcast.members;
        let own_readings = Readings {
            host_ms: self.drift.host_ms(time),
            time_ms: now_ms,
            agreed_ms: self.time.reached_ms(time),
        };
        let is_voter = members.voters().any(|voter| *voter == members.me);
        let new_corrected_ms = self.drift.adjust(time, own_readings, is_voter, members.majority());
        if let Some(wall_ms) = new_corrected_ms {
            self.time.correct(Now { time, wall_ms });
        }

        // This is true only once each time that the offset becomes large.
        let has_become_large = self.drift.needs_warning();
        if has_become_large {
            self.log_offset();
        }
    }

    /// Warns that the host's clock needs a large correction.
    fn log_offset(&mut self) {
        let offset_ms = self.drift.offset_ms();
        // Round to the nearest second.
        let seconds = offset_ms.unsigned_abs().saturating_add(500) / 1000;
        let direction = if offset_ms > 0 { "behind" } else { "ahead of" };
        let message = format!(
            "this server's clock is {seconds} s {direction} the other servers' time, which it \
             follows instead"
        );
        self.log(Severity::Warn, message);
    }

    /// Compares this server's clock with those of the linked voters, and fences or unfences the
    /// server accordingly.
    pub(super) fn judge_clock(&mut self, now: Now) {
        let members = &self.broadcast.members;
        let voter_count = members.voters().count();

        // Update the agreed time. It is returned only if a majority of the wall clocks confirm it.
        let confirmed_ms = self.time.agree(now.time, voter_count);

        // Timestamps that are far ahead of a confirmed time can be discarded. But they must
        // increase within a log, so that is only possible before the first event of this run.
        let is_own_log_empty = self.broadcast.next_seq() == 1;
        if is_own_log_empty && let Some(confirmed_ms) = confirmed_ms {
            self.clock.rewind(confirmed_ms);
        }

        let mut voter_clocks_ms = self
            .health
            .clocks(now, |server_name| members.voters().any(|voter| voter == server_name));
        if let Some(estimate_ms) = self.time.estimate_ms(now.time) {
            // This server goes by an estimate. Peers that report an earlier time are about to adopt
            // it.
            for clock_ms in &mut voter_clocks_ms {
                *clock_ms = estimate_ms.max(*clock_ms);
            }
        }

        let own_clock = match self.time.basis() {
            // Most wall clocks agree. A server whose clock differs is then fenced, even if its
            // cluster time is right.
            Basis::WallClocks => self.corrected_clock_at(now.time),
            // No majority has answered, or its wall clocks disagree. The cluster time is compared
            // instead.
            Basis::Unconfirmed | Basis::Estimate => self.time.now(now.time),
        };
        let old_fence = self.clock.fence();
        self.clock.judge(own_clock, &voter_clocks_ms, voter_count);
        self.log_fence_change(old_fence);
    }

    /// Runs the clock checks that need no peers: whether the clock is within the certificate's
    /// validity period, and whether it has jumped. Every tick calls this.
    #[doc(hidden)]
    pub fn check_clock(&mut self, now: Now) {
        self.log_behind_change(now);

        // Pongs normally trigger the correction, but the only voter may have no peers.
        if self.drift.offset_ms() != 0 && self.is_sole_voter() {
            self.correct_clock(now.time);
        }

        // Choose the time to compare with the certificate. An estimate continues from the time on
        // disk. Until it has met a majority (`Unconfirmed`), a server cannot tell how old that is,
        // so it uses its clock instead.
        let own_clock = match self.time.basis() {
            Basis::Unconfirmed | Basis::WallClocks => self.corrected_clock_at(now.time),
            Basis::Estimate => self.time.now(now.time),
        };
        let old_fence = self.clock.fence();
        let has_jumped = self.clock.check(own_clock);
        self.check_date(now.time);
        self.log_fence_change(old_fence);

        // A clock that has jumped must be compared with the others again before it issues a
        // timestamp.
        if has_jumped {
            self.judge_clock(now);
        }
    }

    /// Logs when the wall clock falls behind the cluster time, and when it has caught up again.
    fn log_behind_change(&mut self, now: Now) {
        let seconds = self.time.lead_ms(now.time) / 1000;
        let is_behind = seconds > 0;
        let was_behind = std::mem::replace(&mut self.logged_behind, is_behind);

        match (was_behind, is_behind) {
            (false, true) => {
                let message = format!(
                    "this server's clock is {seconds} s behind the cluster time, which it uses \
                     instead. Set the clock. If it is right, and the clocks were ahead before, see \
                     `chatty-server reset-clock --help`."
                );
                self.log(Severity::Warn, message);
            }
            (true, false) => {
                let message = "this server's clock is no longer behind the cluster time";
                self.log(Severity::Info, message.into());
            }
            (false, false) | (true, true) => {}
        }
    }

    /// Logs why the server now rejects or accepts writes, if the fence is no longer `old_fence`.
    fn log_fence_change(&mut self, old_fence: Fence) {
        let fence = self.clock.fence();
        if fence == old_fence {
            return;
        }

        match fence {
            Fence::Skewed => {
                // The message advises a restart, because timestamps that were issued while the
                // clock was ahead stay ahead. Only the next run starts without them.
                let message = "this server's clock is off: it rejects writes until the clock is \
                            fixed (reads and replication continue). If it was ahead and has been \
                            corrected, restart the server.";
                self.log(Severity::Error, message.into());
            }
            Fence::Unverified => {
                let message = "by this server's clock its certificate is not valid, and it reaches \
                            too few servers to check the clock: it rejects writes. Fix the clock \
                            if it is wrong; otherwise renew the certificate.";
                self.log(Severity::Error, message.into());
            }
            Fence::Jumped => {
                let message = "the date is far beyond the last one that the servers agreed on: this \
                            server rejects writes until it reaches a majority. If the date is \
                            right and the others stay off, run `chatty-server confirm-date`.";
                self.log(Severity::Warn, message.into());
            }
            // The host's clock is still behind, so the server accepts writes by an estimate.
            Fence::Open if self.logged_behind => {
                let message = "the servers agree on the cluster time: accepting writes";
                self.log(Severity::Info, message.into());
            }
            Fence::Open => {
                self.log(Severity::Info, "the clock is correct again: accepting writes".into());
            }
        }
    }
}
