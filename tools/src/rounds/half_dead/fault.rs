//! The ways in which a server is half dead.

use std::fmt;
use std::time::{Duration, Instant};

use chatty_tests::Faults;
use clap::ValueEnum;

use super::{VICTIM, sleep_until};

const SLOW_SYNC: Duration = Duration::from_secs(5);
/// A flapping server is cut off at the start of each period.
const FLAP_PERIOD: Duration = Duration::from_secs(8);
const FLAP_CUT: Duration = Duration::from_secs(6);

/// A fault at one server, during which clients can reach all servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum HalfDeadFault {
    /// The packets between it and its peers are dropped.
    Cut,
    /// The packets that it sends to its peers are dropped.
    CutOutgoing,
    /// The packets that its peers send to it are dropped.
    CutIncoming,
    /// It is cut off for 6 of every 8 seconds.
    Flapping,
    /// Every sync hangs.
    HungDisk,
    /// Each sync takes 5 seconds.
    SlowDisk,
}

impl HalfDeadFault {
    pub(super) const fn is_of_disk(self) -> bool {
        matches!(self, Self::HungDisk | Self::SlowDisk)
    }

    /// Injects the fault, and returns when it has been healed.
    pub(super) fn inject_for(self, duration: Duration, faults: &Faults) {
        let end = Instant::now() + duration;
        match self {
            Self::Cut => faults.cut_off(VICTIM),
            Self::CutOutgoing => faults.cut_outgoing(VICTIM),
            Self::CutIncoming => faults.cut_incoming(VICTIM),
            Self::Flapping => flap_until(end, faults),
            Self::HungDisk => faults.hang_disk(VICTIM),
            Self::SlowDisk => faults.slow_down_disk(VICTIM, SLOW_SYNC),
        }

        sleep_until(end);
        faults.heal();
    }
}

fn flap_until(end: Instant, faults: &Faults) {
    let mut period_start = Instant::now();
    while period_start < end {
        sleep_until(period_start);
        faults.cut_off(VICTIM);

        sleep_until(end.min(period_start + FLAP_CUT));
        faults.heal();
        period_start += FLAP_PERIOD;
    }
}

impl fmt::Display for HalfDeadFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.to_possible_value().ok_or(fmt::Error)?.get_name())
    }
}
