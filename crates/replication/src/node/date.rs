//! Protects the cluster from a server whose date has jumped far ahead. Such a server would put the
//! wrong date on messages, and erase all that seem to have expired.
//!
//! A date is *vouched for* when a majority agrees on it, or the operator confirms it. The cluster's
//! only voter (a *sole voter*) has no majority to ask, so it vouches for each date that it reaches
//! without a jump. The last vouched date is saved on disk. The date has *jumped*, and is
//! *unconfirmed*, if it is more than 30 days beyond that.
//!
//! `cluster_time.rs` detects the jump, and this file reacts to it. No messages expire while the
//! date is unconfirmed. A sole voter keeps serving, and any other server rejects writes until a
//! majority confirms its clock. In both cases the operator can run `chatty-server confirm-date`.
//!
//! `docs/internals/decisions/0010-clock-check-when-isolated.md` gives the reasons.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::time::Time;

use super::Node;
use crate::io::Severity;
use crate::store::{Batch, LoadedState, SavedTime};

/// Every write saves the vouched date. If the date has advanced by more than this (one day) without
/// a write, it gets a write of its own.
const SAVE_AFTER_MS: u64 = 86_400_000;

/// What has been stored and logged about the date.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct DateGuard {
    /// The last vouched date on disk, in Unix milliseconds, or 0 if there is none.
    saved_ms: u64,
    /// Like `saved_ms`, but it includes a date whose write was requested and is not complete yet.
    requested_ms: u64,
    /// Whether the operator was warned that no messages expire, and that is still the case.
    logged_suspension: bool,
}

impl DateGuard {
    pub(super) fn new(loaded: &LoadedState) -> Self {
        let saved_ms = loaded.time.map_or(0, SavedTime::vouched_ms);
        Self { saved_ms, requested_ms: saved_ms, logged_suspension: false }
    }

    /// Returns whether the vouched date in `time` has advanced enough to need a write of its own.
    /// If so, this records the write as requested, and the caller must start it.
    pub(super) fn needs_write(&mut self, time: SavedTime) -> bool {
        let is_due = self.requested_ms > 0
            && time.vouched_ms() > self.requested_ms.saturating_add(SAVE_AFTER_MS);
        if is_due {
            self.requested_ms = time.vouched_ms();
        }
        is_due
    }

    /// Records the vouched date in a batch that has reached the disk.
    pub(super) fn persisted(&mut self, batch: &Batch) {
        if let Some(time) = batch.time {
            self.saved_ms = time.vouched_ms();
            self.requested_ms = self.requested_ms.max(self.saved_ms);
        }
    }
}

/// The outcome of the operator's confirmation of the date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DateConfirmation {
    /// The date was not in doubt.
    NotNeeded,
    /// This date, in Unix milliseconds, is confirmed. It is being written to disk.
    Confirmed(u64),
    /// Refused: the host's clock is behind the cluster time, so the operator sees another date than
    /// the one in use.
    ClockBehind,
    /// Refused: this server's clock is too far from those of a majority of the voters.
    Outvoted,
}

impl Node {
    /// Whether this server is the cluster's only voter, so that no other server's clock counts.
    pub(crate) fn is_sole_voter(&self) -> bool {
        self.members().voters().eq([&self.members().me])
    }

    /// Whether expiry is suspended because the date is unconfirmed. No message may then be erased
    /// for its age, and no guest's name released.
    #[doc(hidden)]
    pub fn is_expiry_suspended(&self, time: Time) -> bool {
        self.time.is_date_unconfirmed(time) && !bug!(DateJumpErases)
    }

    /// Checks whether the date has jumped. If so, a sole voter warns that expiry is suspended, and
    /// any other server is fenced unless a majority confirms its clock.
    pub(super) fn check_date(&mut self, time: Time) {
        let is_sole = self.is_sole_voter();
        let has_jumped = self.time.is_date_unconfirmed(time);
        self.clock.set_jumped(has_jumped && !is_sole && !bug!(DateJumpWrites));

        // A sole voter has no majority to ask, so it vouches for its own clock.
        if is_sole && !has_jumped {
            self.time.confirm(time);
        }

        let is_suspended = is_sole && has_jumped;
        let was_logged = std::mem::replace(&mut self.date.logged_suspension, is_suspended);
        if is_suspended && !was_logged {
            let message = "the date has jumped far ahead: no messages expire until you run \
                        `chatty-server confirm-date`. If the date is wrong, correct the clock.";
            self.log(Severity::Warn, message.into());
        }
    }

    /// Handles `chatty-server confirm-date`, by which the operator vouches for the host's date.
    #[doc(hidden)]
    pub fn confirm_date(&mut self, time: Time) -> DateConfirmation {
        if !self.time.is_date_unconfirmed(time) {
            return DateConfirmation::NotNeeded;
        }

        // The lead is how far the cluster time is ahead of the wall clock.
        if self.time.lead_ms(time) > 0 {
            return DateConfirmation::ClockBehind;
        }
        if self.clock.fence() == super::Fence::Skewed {
            return DateConfirmation::Outvoted;
        }

        // Save the confirmation at once, so that a restart doesn't lose it.
        self.time.confirm(time);
        self.broadcast.write_time();

        // Lift the fence, if the jump had caused one.
        let now = self.time.now(time);
        self.check_clock(now);
        DateConfirmation::Confirmed(now.wall_ms)
    }

    /// The last vouched date on disk, in Unix milliseconds, or 0 if there is none.
    #[doc(hidden)]
    pub const fn saved_date_ms(&self) -> u64 {
        self.date.saved_ms
    }
}
