//! Protection against a date that has jumped far ahead. `cluster_time.rs` detects the jump.
//!
//! A date is *vouched for* when a majority agrees on it, the operator confirms it, or a sole voter reaches it without a
//! jump. After a jump, a server that has peers rejects writes until a majority confirms its clock. A sole voter keeps
//! serving, but erases nothing until the operator confirms the date. See
//! `docs/internals/decisions/0010-clock-check-when-isolated.md`.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::time::Time;

use super::Node;
use crate::io::Severity;
use crate::store::{Batch, LoadedState, SavedTime};

/// A vouched date that has advanced by more than this is written even if nothing else is.
const SAVE_AFTER_MS: u64 = 86_400_000;

/// What has been stored and logged about the date.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct DateGuard {
    /// The last vouched date on disk, or 0.
    saved_ms: u64,
    /// The last vouched date that is on disk or for which a write was requested, or 0.
    requested_ms: u64,
    /// Whether the log last said that retention is suspended.
    logged_suspension: bool,
}

impl DateGuard {
    pub(super) fn new(loaded: &LoadedState) -> Self {
        let saved_ms = loaded.time.map_or(0, SavedTime::vouched_ms);
        Self { saved_ms, requested_ms: saved_ms, logged_suspension: false }
    }

    /// Whether the vouched date has advanced enough to need a write of its own. If so, that write counts as requested.
    pub(super) fn needs_write(&mut self, time: SavedTime) -> bool {
        let is_due = self.requested_ms > 0
            && time.vouched_ms() > self.requested_ms.saturating_add(SAVE_AFTER_MS);
        if is_due {
            self.requested_ms = time.vouched_ms();
        }
        is_due
    }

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
    /// Refused: a majority of the servers has another time.
    Outvoted,
}

impl Node {
    /// Whether no other server's clock counts.
    pub(crate) fn is_sole_voter(&self) -> bool {
        self.members().voters().eq([&self.members().me])
    }

    /// Whether nothing may be erased or released for its age.
    #[doc(hidden)]
    pub fn is_expiry_suspended(&self, time: Time) -> bool {
        self.time.is_date_unconfirmed(time) && !bug!(DateJumpErases)
    }

    /// Checks whether the date has jumped, and if so fences the clock or warns that retention is suspended.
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
        if self.time.lead_ms(time) > 0 {
            return DateConfirmation::ClockBehind;
        }
        if self.clock.fence() == super::Fence::Skewed {
            return DateConfirmation::Outvoted;
        }

        self.time.confirm(time);
        self.broadcast.write_time();

        // Lift the fence, if the jump had caused one.
        let now = self.time.now(time);
        self.check_clock(now);
        DateConfirmation::Confirmed(now.wall_ms)
    }

    /// The last vouched date on disk, in Unix milliseconds.
    #[doc(hidden)]
    pub const fn saved_date_ms(&self) -> u64 {
        self.date.saved_ms
    }
}
