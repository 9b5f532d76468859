//! Reads the peers' clocks with pings, and corrects this server's clock. If that is not possible, the server is
//! *fenced*: it rejects writes.
//!
//! This module connects three parts of the node:
//!
//! - `drift.rs` adds an offset to the host's wall clock, so that it follows the voters.
//! - `cluster_time.rs` replaces that clock while it is behind a time that is known to have passed.
//! - `clock.rs` issues timestamps, and decides whether to fence.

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

/// Whether servers may correct their clocks: either the cluster has sites, or other servers were seen and all of them
/// have a version that can do so. A joining server with an older version doesn't count.
pub(super) fn allows_drift(broadcast: &Broadcast) -> bool {
    let members = broadcast.members();
    let others = members.stages().filter(|(server, _)| server.name != members.me);
    let minors = others.filter_map(|(server, stage)| {
        let minor = broadcast.last_minor_version(&server.name)?;
        let is_old_newcomer = stage == Stage::Joining && minor < SITES_FROM;
        if is_old_newcomer { None } else { Some(minor) }
    });
    members.has_sites() || minors.min().is_some_and(|minor| minor >= SITES_FROM)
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

    /// The cluster time of the last input.
    #[doc(hidden)]
    pub fn last_tick(&self) -> Now {
        self.time.now(self.drift.ticked_at())
    }

    /// Whether timestamps follow those of a clock that was ahead.
    #[doc(hidden)]
    pub fn are_timestamps_ahead(&self) -> bool {
        self.clock.last().ms()
            > self.last_tick().wall_ms.saturating_add(self.config.timing.max_skew_ms)
    }

    /// Up to which time messages are older than `age_ms` by every clock that may have dated them.
    #[doc(hidden)]
    pub fn expired_upto_ms(&self, time: Time, now_ms: u64, age_ms: u64) -> u64 {
        // The clock of a site may have drifted, and no message may expire early because of that.
        let site_margin_ms = if self.members().has_sites() { HORIZON_MS.min(age_ms) } else { 0 };
        let margin_ms = site_margin_ms.saturating_add_signed(self.drift.offset_ms().max(0));
        self.time.expired_upto_ms(time, now_ms, age_ms).saturating_sub(margin_ms)
    }

    /// Sends a ping, which measures the round trip and carries this server's time.
    #[doc(hidden)]
    pub fn ping(&mut self, now: Now, link: LinkId) {
        let sent_micros = now.time.as_micros();
        let clock_ms = self.clock.reading_ms(now);
        self.broadcast.on_ping(now.time, link);
        self.send_control(link, Frame::Ping(Ping { sent_micros, clock_ms }));
    }

    /// Answers a ping.
    pub(super) fn on_ping(&mut self, now: Now, link: LinkId, ping: Ping) {
        let pong = Ping { clock_ms: self.clock.reading_ms(now), ..ping };
        self.broadcast.on_ping(now.time, link);
        let frame = self.pong_frame(now.time, link, ping, pong);
        self.send_control(link, frame);
    }

    /// Wraps `pong` in a frame. The longer frames add more of this server's clocks, so they are only used if the peer
    /// needs and understands them.
    fn pong_frame(&self, now: Time, link: LinkId, ping: Ping, pong: Ping) -> Frame {
        let peer_minor = self.links.get(&link).map(|peer| peer.minor);
        let reads_offset_pongs = peer_minor.is_some_and(|minor| minor >= SITES_FROM);
        let reads_time_pongs = peer_minor.is_some_and(|minor| minor >= TIME_PONGS_FROM);

        let offset_ms = self.drift.offset_ms();
        let clocks_differ = pong.clock_ms.abs_diff(ping.clock_ms) > DEAD_BAND_MS;
        if self.clock.allows_drift() && reads_offset_pongs && (offset_ms != 0 || clocks_differ) {
            let time = TimePong {
                pong,
                wall_ms: self.time.machine(now).wall_ms,
                agreed_ms: self.time.reached_ms(now),
            };
            return Frame::OffsetPong(OffsetPong { time, offset_ms });
        }

        match self.time.answer(now, link, ping, pong) {
            Some(answer) if reads_time_pongs => Frame::TimePong(answer),
            _ => Frame::Pong(pong),
        }
    }

    /// Records the clocks in an answer to a ping, and checks this server's clock against them. `offset_ms` is what the
    /// peer adds to its host's wall clock.
    pub(super) fn on_pong(&mut self, now: Now, link: LinkId, answer: TimePong, offset_ms: i64) {
        let Some(name) = self.links.get(&link).map(|peer| &peer.slot) else { return };
        let is_voter = self.members().voters().any(|voter| voter == name);
        let is_fresh = self.health.pong(now, link, answer.pong);
        if is_fresh && !self.members().may_be_away(name) {
            self.time.report(now.time, link, is_voter, answer);
        }

        if is_voter {
            self.drift.sample(now.time, link, OffsetPong { time: answer, offset_ms });
        } else {
            self.drift.link_down(link);
        }

        self.correct_clock(now.time);
        self.update_link_health(now, link);
        self.judge_clock(now);
    }

    /// Moves this server's time towards that of the voters.
    pub(super) fn correct_clock(&mut self, time: Time) {
        if !self.clock.allows_drift() && self.drift.offset_ms() == 0 {
            self.drift.has_reference = false;
            return;
        }

        let now_ms = self.time.now(time).wall_ms;
        let members = &self.broadcast.members;
        let own = Readings {
            host_ms: self.drift.host_ms(time),
            time_ms: now_ms,
            agreed_ms: self.time.reached_ms(time),
        };
        let is_voter = members.voters().any(|voter| *voter == members.me);
        if let Some(wall_ms) = self.drift.adjust(time, own, is_voter, members.majority()) {
            self.time.correct(Now { time, wall_ms });
        }

        if self.drift.needs_warning() {
            self.log_offset();
        }
    }

    /// Warns that the host's clock needs a large correction.
    fn log_offset(&mut self) {
        let offset_ms = self.drift.offset_ms();
        let seconds = offset_ms.unsigned_abs().saturating_add(500) / 1000;
        let side = if offset_ms > 0 { "behind" } else { "ahead of" };
        let message = format!(
            "this server's clock is {seconds} s {side} the other servers' time, which it \
             follows instead"
        );
        self.log(Severity::Warn, message);
    }

    /// Compares this server's clock with those of the linked voters, and fences or unfences the server accordingly.
    pub(super) fn judge_clock(&mut self, now: Now) {
        let members = &self.broadcast.members;
        let voters = members.voters().count();

        // Timestamps increase within a log, so the clock can only be rewound before the first event of this run.
        if let Some(agreed_ms) = self.time.agree(now.time, voters)
            && self.broadcast.next_seq() == 1
        {
            self.clock.rewind(agreed_ms);
        }

        let mut clocks = self
            .health
            .clocks(now, |server_name| members.voters().any(|voter| voter == server_name));
        if let Some(estimate) = self.time.estimate_ms(now.time) {
            // Peers that report an earlier time are about to adopt the estimate.
            for clock_ms in &mut clocks {
                *clock_ms = estimate.max(*clock_ms);
            }
        }

        // Where most wall clocks agree, one that differs is fenced, even if its cluster time is right.
        let own = match self.time.basis() {
            Basis::WallClocks => self.time.machine(now.time),
            Basis::Unconfirmed | Basis::Estimate => self.time.now(now.time),
        };
        let before = self.clock.fence();
        self.clock.judge(own, &clocks, voters);
        self.log_fence_change(before);
    }

    /// Runs the clock checks that need no peers.
    #[doc(hidden)]
    pub fn check_clock(&mut self, now: Now) {
        self.log_lead(now);
        if self.drift.offset_ms() != 0 && self.is_sole_voter() {
            self.correct_clock(now.time);
        }
        let before = self.clock.fence();

        // A server that has met no majority cannot tell how old its disk is, so its estimate is not held against the
        // certificate.
        let own = match self.time.basis() {
            Basis::Unconfirmed | Basis::WallClocks => self.time.machine(now.time),
            Basis::Estimate => self.time.now(now.time),
        };
        let was_stepped = self.clock.check(own);
        self.check_date(now.time);
        self.log_fence_change(before);

        // A clock that has jumped must be compared with the others again before it issues a timestamp.
        if was_stepped {
            self.judge_clock(now);
        }
    }

    /// Logs when the wall clock falls behind the cluster time, and when it has caught up again.
    fn log_lead(&mut self, now: Now) {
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

    fn log_fence_change(&mut self, before: Fence) {
        let fence = self.clock.fence();
        if fence == before {
            return;
        }

        match fence {
            Fence::Skewed => {
                // Timestamps issued while the clock was ahead stay ahead. The next run starts
                // without them.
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
