//! Crashes, partitions, wipes, drifting clocks and changes of the rota, together with storms,
//! failing subscriptions, frozen servers and alerts that flap after an acknowledgement.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::chat::features::room::paging::{LossCause, ReportLostAlerts};
use chatty_core::types::alert::State;
use chatty_core::types::push::PushOutcome::{Accepted, Failed, Rejected};

use super::frozen::{Freeze, UNLINKED_WITHIN};
use super::promise::Promise;
use super::storms::{BEYOND_LIMITS, OPEN_MAX, Storm};
use super::team::AlertId::{self, Keyed, Timed};
use super::team::Reported::{self, Firing, Resolved};
use super::team::{
    BETWEEN_REPORTS, BOB, CID, ON_CALL, Team, create_webhook, has_succeeded, states_of,
};
use crate::scenarios::ScenarioResult;
use crate::scenarios::push::steps::PushScenario;

const STEPS: u64 = 16;
/// The alerts that keep changing their state. Each step's new alert has the step's number.
const CHANGING: [AlertId; 2] = [Timed(100), Keyed(101)];
/// The key of an alert that flaps is this plus the step's number.
const FIRST_FLAPPING: u64 = 200;
/// The size of a storm that is cheap enough for many seeds.
const SMALL_STORM: u64 = 100;

pub(in crate::scenarios::push) fn faults_happen_at_random(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    Run::new(world, SMALL_STORM)?.play()
}

pub(in crate::scenarios::push) fn faults_happen_during_a_storm(
    world: &mut PushScenario<'_>,
) -> ScenarioResult {
    Run::new(world, BEYOND_LIMITS)?.play()
}

struct Run<'a, 'b> {
    team: Team<'a, 'b>,
    promise: Promise,
    /// It has a webhook of its own.
    storm: Storm,
    /// The last report of each alert, if a server has confirmed it and no other can overtake it.
    latest: BTreeMap<AlertId, Reported>,
    /// The losses that must have an alert in the end.
    losses: BTreeSet<LossCause>,
}

impl<'a, 'b> Run<'a, 'b> {
    fn new(world: &'a mut PushScenario<'b>, storm_size: u64) -> ScenarioResult<Self> {
        let team = Team::new(world)?;
        let storm = Storm::new(create_webhook(team.world, "storm", ON_CALL)?, storm_size);

        let mut losses = BTreeSet::new();
        if storm_size > OPEN_MAX {
            losses.insert(LossCause::TooManyOpen);
        }
        Ok(Self { team, promise: Promise::default(), storm, latest: BTreeMap::new(), losses })
    }

    fn play(mut self) -> ScenarioResult {
        // The four themes take turns, so that every seed has each of them.
        let first_theme = self.team.world.stage.rng.below(4);
        for step in 0..STEPS {
            self.inject_fault()?;
            has_succeeded(match (first_theme + step) % 4 {
                0 => self.send_storm(),
                1 => self.break_subscriptions(),
                2 => self.freeze_server(),
                _ => self.flap(Keyed(FIRST_FLAPPING + step)),
            })?;
            has_succeeded(self.send_usual_reports(Timed(step)))?;

            self.team.world.run(BETWEEN_REPORTS)?;
            if step % 8 == 3 {
                self.promise.check(&mut self.team)?;
            }
        }

        self.team.world.recover()?;
        self.storm.send(&mut self.team)?;
        self.check_messages()?;
        self.promise.check(&mut self.team)?;

        // Only a success ends a subscription's failure, and no page may be owed.
        self.repair_subscriptions();
        self.team.send_test(0, CID)?;
        self.promise.check(&mut self.team)?;
        self.team.expect_healthy("in the end")
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.team.world.stage.rng.below(choices.len() as u64) as usize]
    }

    fn inject_fault(&mut self) -> ScenarioResult {
        self.team.world.inject_fault()?;

        // A wiped server starts by itself, with push turned off.
        self.team.world.run(1)?;
        (0..3).for_each(|server| self.team.world.enable_push(server));
        Ok(())
    }

    /// Reports an alert. If that fails, the server may still have applied the report.
    fn report(&mut self, server: usize, alert: AlertId, reported: Reported) -> ScenarioResult {
        self.promise.on_report(&self.team, alert);
        self.latest.remove(&alert);
        self.team.report(server, alert, reported)?;
        self.latest.insert(alert, reported);
        Ok(())
    }

    /// Sometimes changes the rota. Then reports a new alert, and one of the changing ones.
    fn send_usual_reports(&mut self, new_alert: AlertId) -> ScenarioResult {
        let [server] = self.team.world.stage.servers()?;
        if self.team.world.stage.rng.one_in(3) {
            let members = [self.team.world.bob.account, self.team.world.cid.account];
            let on_call = self.pick(&members);
            self.team.set_group(server, ON_CALL, &[on_call])?;
        }
        self.report(server, new_alert, Firing)?;

        let alert = self.pick(&CHANGING);
        let reported = self.pick(&[Firing, Resolved]);
        self.report(server, alert, reported)
    }

    /// Continues the storm, and loses one of its requests.
    fn send_storm(&mut self) -> ScenarioResult {
        self.storm.send(&mut self.team)?;

        let [server] = self.team.world.stage.servers()?;
        let cause = self.pick(&[LossCause::TooLarge, LossCause::Invalid, LossCause::TimedOut]);
        self.team.post(server, &ReportLostAlerts::new(self.storm.secret.clone(), cause))?;
        self.losses.insert(cause);
        Ok(())
    }

    /// Begins or ends a fault of the push service, while Bob may have an idle tab.
    fn break_subscriptions(&mut self) -> ScenarioResult {
        let server = self.pick(&[0, 1, 2]);
        let world = &mut *self.team.world;
        match world.stage.rng.below(7) {
            0 => _ = world.broken_devices.entry(BOB).or_insert(Failed),
            1 => _ = world.broken_devices.insert(BOB, Rejected),
            2 => _ = world.broken_devices.insert(CID, Failed),
            3 => world.responses[server] = Failed,
            4 => world.responses = [Failed; 3],
            _ => self.repair_subscriptions(),
        }

        if self.team.world.stage.rng.one_in(2) {
            self.team.open_tab(server)?;
        }
        Ok(())
    }

    /// A revoked token stays revoked, because the servers would not try it again for a long time.
    fn repair_subscriptions(&mut self) {
        self.team.world.responses = [Accepted; 3];
        self.team.world.broken_devices.retain(|_, outcome| *outcome == Rejected);
    }

    /// A report waits at a frozen server, while its alert changes at another.
    fn freeze_server(&mut self) -> ScenarioResult {
        if self.team.world.stage.rng.one_in(2) {
            self.team.world.recover()?;
            (0..3).try_for_each(|server| self.team.world.stage.wait_for_all_links(server))?;
        }

        let [frozen, other] = self.team.world.stage.servers()?;
        let alert = self.pick(&CHANGING);
        let stale = self.pick(&[Firing, Resolved]);
        let is_whole = self.team.is_whole();
        let freeze = Freeze::begin(&mut self.team, frozen)?;
        let session = self.team.world.stage.connect(frozen);
        self.promise.on_report(&self.team, alert);
        self.team.abandon(session, alert, stale);

        self.team.world.run(UNLINKED_WITHIN)?;
        let is_repeated = has_succeeded(self.report(other, alert, stale))?;
        self.team.world.run(BETWEEN_REPORTS)?;
        has_succeeded(self.report(other, alert, stale.opposite()))?;
        freeze.wait_for_end(&mut self.team)?;

        // A server that can't learn of the alert must accept the stale report, in case it is new.
        if !is_whole || !is_repeated {
            self.latest.remove(&alert);
        }
        Ok(())
    }

    fn flap(&mut self, alert: AlertId) -> ScenarioResult {
        let [server] = self.team.world.stage.servers()?;
        self.report(server, alert, Firing)?;

        // An acknowledged alert is neither open nor resolved.
        self.latest.remove(&alert);
        self.team.acknowledge(server, alert)?;
        self.report(server, alert, Resolved)?;
        self.report(server, alert, Firing)
    }

    /// Requires the right messages on all servers, once the faults have ended.
    fn check_messages(&mut self) -> ScenarioResult {
        let latest: Vec<_> = self.latest.clone().into_iter().collect();
        self.team.world.stage.require("some report is confirmed", !latest.is_empty())?;
        self.team.expect_latest(&latest, "after the faults")?;
        self.storm.expect_stored(&mut self.team)?;
        for cause in &self.losses {
            let when = format!("after a loss by {cause:?}");
            self.team.expect_states(LossCause::fingerprint(*cause), &[State::Firing], &when)?;
        }

        for server in 0..3 {
            let alerts = self.team.alerts(server);
            let mut timed = self.latest.keys().filter(|alert| matches!(alert, Timed(_)));
            let is_each_once =
                timed.all(|alert| states_of(&alerts, alert.fingerprint()).len() == 1);
            self.team.world.stage.require("each confirmed alert is one message", is_each_once)?;
        }
        Ok(())
    }
}
