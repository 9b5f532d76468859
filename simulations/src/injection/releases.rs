//! A rolling downgrade to the previous release followed by a rolling upgrade, while users chat and
//! features attempt changes.
//!
//! The older release stores a change but never applies it, and refuses to open data that features
//! have changed. If a change reached it, its disk would lack a register after the upgrade.

use chatty_core::event::{Change, Merge};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::rng::Rng;
use chatty_core::session::ServerState;
use chatty_core::time::Hlc;
use chatty_core::wire::frame::{CHANGES_FROM, SERVER_MINOR};

use super::FaultStep;
use crate::schedule::Injection;
use crate::user::room_name;
use crate::world::{Action, World};

/// The minor version of the older release.
const OLDER: u16 = CHANGES_FROM - 1;
/// The minimum time between two servers' restarts. Each is down for part of it.
const TURN_MICROS: u64 = 500_000;
const DOWN_MICROS: u64 = 100_000;

impl World {
    /// Downgrades all servers in turn, then upgrades them. Features start attempting changes at a
    /// random time.
    pub(super) fn downgrade_and_upgrade(&mut self, injection: &Injection) -> bool {
        let all = self.swarm.servers;
        // The older release opens no folder with a roster or with features.
        if self.has_roster()
            || self.originals().any(|server| server.minor == OLDER || server.disk.has_features())
        {
            return false;
        }

        let interval = TURN_MICROS.max(injection.micros() / (2 * all as u64));
        let order = (0..all).map(|nth| (injection.server + nth) % all);
        let back = order.clone().map(|n| (n, OLDER));
        for (nth, (n, minor)) in back.chain(order.map(|n| (n, SERVER_MINOR))).enumerate() {
            self.later(nth as u64 * interval, Action::FaultStep(FaultStep::Install(n, minor)));
        }

        let begin = injection.seed % (2 * all as u64 * interval);
        self.later(begin, Action::FaultStep(FaultStep::Change(injection.seed)));
        true
    }

    /// Starts another release on a server's disk.
    pub(super) fn install(&mut self, n: usize, minor: u16) {
        if minor == SERVER_MINOR || self.faults_active && !self.has_roster() {
            self.crash(n, DOWN_MICROS);
            self.servers[n].minor = minor;
        }
    }

    /// Repeatedly attempts a feature change. It is refused while an older server is present.
    pub(super) fn attempt_change(&mut self, seed: u64) {
        if !self.faults_active {
            return;
        }

        let mut rng = Rng::new(seed);
        let n = rng.below(self.swarm.servers as u64) as usize;
        let (feature, merge) = if rng.one_in(2) { (1, Merge::Last) } else { (2, Merge::First) };
        let about = u128::from(rng.below(3));
        let value = vec![rng.below(256) as u8];
        let change = Change { nick: "a feature".into(), feature, about, merge, value };
        self.later(20_000 + rng.below(200_000), Action::FaultStep(FaultStep::Change(rng.bits())));

        let now = self.now_of(n);
        let well = self.is_responsive(n) && self.servers[n].minor >= CHANGES_FROM;
        let Some(replica) = self.servers[n].replica.as_mut().filter(|_| well) else { return };
        replica.handle_timeout(now); // it checks its clock before writing
        if replica.state() == ServerState::Ready && !replica.broadcast().is_full() {
            let mid = Mid::at(now.wall_ms, rng.bits128());
            let about = (RoomId::public(&room_name(0)), AccountId::new(0), mid);
            let _ = replica.append_change(now, Hlc::default(), about, &change);
        }
        self.tick_soon(n);
    }
}
