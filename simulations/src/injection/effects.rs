//! Tracks which injections had an effect. A cut route that carried no traffic, or a slow disk that
//! nobody wrote to, has tested nothing and doesn't count as a fault.

use std::collections::BTreeMap;

use crate::faults::{Counts, Fault};
use crate::world::World;

/// The outcome of an injection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum InjectionOutcome {
    /// It never started, because it had no target.
    Missed,
    /// It started but changed nothing.
    Ineffective,
    /// It changed something.
    Effective,
}

/// The injection that caused something, or `None` in a scripted scenario.
pub(crate) type Cause = Option<usize>;

/// Where a fault takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FaultSite {
    /// On the route from one server to another.
    Route(usize, usize),
    /// At a server.
    Server(usize),
    /// At a client.
    Client(usize),
}

impl Fault {
    /// Whether starting the fault is already its effect, as when a server or a connection dies.
    const fn has_immediate_effect(self) -> bool {
        match self {
            Self::Crash
            | Self::CrashAll
            | Self::Wipe
            | Self::Reset
            | Self::ResetAll
            | Self::ClientReset
            | Self::Stop
            | Self::Torn
            | Self::Copy
            | Self::Drain
            | Self::FalseHint
            | Self::ClientCrash
            | Self::ClientForgets
            | Self::AnswerLost
            | Self::Upgrade
            | Self::Adopt
            | Self::Drift
            | Self::Absence
            | Self::Move => true,
            Self::RollBack
            | Self::Damage
            | Self::Cut
            | Self::OneWay
            | Self::Isolate
            | Self::Pause
            | Self::Clock
            | Self::SlowDisk
            | Self::DiskFull
            | Self::ClientCut
            | Self::Partition
            | Self::Flap
            | Self::Blip
            | Self::Loss
            | Self::SlowLink
            | Self::NarrowLink
            | Self::Skew
            | Self::SlowServer
            | Self::SlowClient
            | Self::Newer
            | Self::Clone
            | Self::Expired
            | Self::Rot
            | Self::Join
            | Self::Queue
            | Self::HungDisk
            | Self::CrawlingDisk
            | Self::OneWayIsolate
            | Self::Flicker
            | Self::Remove => false,
        }
    }
}

impl World {
    /// Records that the last injection of this kind delayed, dropped or refused something at this
    /// site.
    pub(crate) fn record_effect(&mut self, fault: Fault, site: FaultSite) {
        self.record_effect_of(self.causes.get(&(fault, site)).copied());
    }

    /// Records that an injection had an effect.
    pub(crate) fn record_effect_of(&mut self, cause: Cause) {
        if let Some(plan) = cause.and_then(|nth| self.injections.get_mut(nth)) {
            plan.outcome = InjectionOutcome::Effective;
        }
    }

    /// Records that a fault has started at these servers and this client.
    pub(super) fn record_fault_sites(
        &mut self,
        nth: usize,
        servers: &[usize],
        client: Option<usize>,
    ) {
        let plan = &mut self.injections[nth];
        let fault = plan.injection.fault;
        plan.outcome = plan.outcome.max(if fault.has_immediate_effect() {
            InjectionOutcome::Effective
        } else {
            InjectionOutcome::Ineffective
        });

        let sites: Vec<FaultSite> = match (fault, servers) {
            (Fault::Loss | Fault::SlowLink | Fault::NarrowLink | Fault::Queue, &[a, b]) => {
                vec![FaultSite::Route(a, b), FaultSite::Route(b, a)]
            }
            _ => {
                let servers = servers.iter().map(|n| FaultSite::Server(*n));
                servers.chain(client.map(FaultSite::Client)).collect()
            }
        };
        self.causes.extend(sites.into_iter().map(|site| ((fault, site), nth)));
    }

    /// The number of injections of each kind, by outcome.
    pub(crate) fn injection_outcomes(&self) -> BTreeMap<InjectionOutcome, Counts> {
        let mut outcomes: BTreeMap<InjectionOutcome, Counts> = BTreeMap::new();
        for plan in &self.injections {
            *outcomes.entry(plan.outcome).or_default().entry(plan.injection.fault).or_insert(0) +=
                1;
        }
        outcomes
    }
}
