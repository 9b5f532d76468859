//! Reads the peers' clocks with pings, corrects this server's, and fences it if that is not possible.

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

/// Whether there are other servers, and all that were seen can correct their clocks.
pub(super) fn allows_drift(broadcast: &Broadcast) -> bool {
    let members = broadcast.members();
    let others = members.stages().filter(|(server, _)| server.name != members.me);
    let minors = others.filter_map(|(server, stage)| {
        broadcast
            .last_minor_version(&server.name)
            .filter(|minor| stage != Stage::Joining || *minor >= SITES_FROM)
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
        let site_ms = if self.members().has_sites() { HORIZON_MS.min(age_ms) } else { 0 };
        let margin_ms = site_ms.saturating_add_signed(self.drift.offset_ms().max(0));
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

    pub(super) fn on_ping(&mut self, now: Now, link: LinkId, ping: Ping) {
        let pong = Ping { clock_ms: self.clock.reading_ms(now), ..ping };
        self.broadcast.on_ping(now.time, link);
        let offset_ms = self.drift.offset_ms();
        if self.clock.allows_drift()
            && self.links.get(&link).is_some_and(|peer| peer.minor >= SITES_FROM)
            && (offset_ms != 0 || pong.clock_ms.abs_diff(ping.clock_ms) > DEAD_BAND_MS)
        {
            let time = TimePong {
                pong,
                wall_ms: self.time.machine(now.time).wall_ms,
                agreed_ms: self.time.reached_ms(now.time),
            };
            return self.send_control(link, Frame::OffsetPong(OffsetPong { time, offset_ms }));
        }

        let is_understood = self.links.get(&link).is_some_and(|peer| peer.minor >= TIME_PONGS_FROM);
        let answer = self.time.answer(now.time, link, ping, pong).filter(|_| is_understood);
        self.send_control(link, answer.map_or(Frame::Pong(pong), Frame::TimePong));
    }

    pub(super) fn on_pong(&mut self, now: Now, link: LinkId, answer: TimePong, offset_ms: i64) {
        let Some(name) = self.links.get(&link).map(|peer| &peer.slot) else { return };
        let is_voter = self.members().voters().any(|voter| voter == name);
        if self.health.pong(now, link, answer.pong) && !self.members().may_be_away(name) {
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
            let offset_ms = self.drift.offset_ms();
            let seconds = offset_ms.unsigned_abs().saturating_add(500) / 1000;
            let side = if offset_ms > 0 { "behind" } else { "ahead of" };
            let message = format!(
                "this server's clock is {seconds} s {side} the other servers' time, which it \
                 follows instead"
            );
            self.log(Severity::Warn, message);
        }
    }

    pub(super) fn judge_clock(&mut self, now: Now) {
        let members = &self.broadcast.members;
        let voters = members.voters().count();
        if let Some(ms) = self.time.agree(now.time, voters)
            && self.broadcast.next_seq() == 1
        {
            self.clock.rewind(ms);
        }

        let mut clocks = self
            .health
            .clocks(now, |server_name| members.voters().any(|voter| voter == server_name));
        if let Some(estimate) = self.time.estimate_ms(now.time) {
            // Peers that report less are about to adopt it.
            clocks.iter_mut().for_each(|ms| *ms = estimate.max(*ms));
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
        let was_set = self.clock.check(own);
        self.check_date(now.time);
        self.log_fence_change(before);
        if was_set {
            self.judge_clock(now);
        }
    }

    fn log_lead(&mut self, now: Now) {
        let seconds = self.time.lead_ms(now.time) / 1000;
        match (std::mem::replace(&mut self.logged_behind, seconds > 0), seconds > 0) {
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
