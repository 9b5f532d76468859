//! The runner of scripts. A script has a world of its own without random faults, and must run to its end. The
//! invariants are checked throughout.

use std::time::Duration;

use chatty_core::rng::Rng;

use super::context::ScenarioContext;
use super::push::PushScenario;
use super::{ScenarioResult, ScenarioStop};
use crate::faults::{Founding, Swarm};
use crate::schedule::{Redraws, Schedule};
use crate::world::{Failure, World};

/// The machines, as the scripts call them.
pub(super) const A: usize = 0;
pub(super) const B: usize = 1;
pub(super) const C: usize = 2;
pub(super) const D: usize = 3;
pub(super) const E: usize = 4;
pub(super) const F: usize = 5;

/// Long enough for a script to act between two steps of the protocol.
const STEP_MICROS: (u64, u64) = (2000, 1000);
/// The seeds of a script that is expensive.
const FEW_SEEDS: u64 = 2;

type Play = fn(&mut ScenarioContext<'_>) -> ScenarioResult;
type PlayPush = fn(&mut PushScenario<'_>) -> ScenarioResult;

/// A scripted case.
#[derive(Clone, Copy)]
pub struct Script {
    /// Its name on the command line.
    pub name: &'static str,
    /// The most seeds that it runs with when all scripts of its kind run.
    pub seeds_max: u64,
    setup: Setup,
    configure: fn(&mut Swarm),
}

/// The world in which a script plays, and its steps.
#[derive(Clone, Copy)]
enum Setup {
    Roster { founding: Founding, machines: usize, play: Play },
    Watched(Play),
    Push(PlayPush),
}

/// A script on some machines, of which the first have founded a cluster that has a few messages. Afterwards all
/// machines are started, and must converge.
pub(super) const fn roster_script(
    name: &'static str,
    founders: usize,
    machines: usize,
    play: Play,
) -> Script {
    let founding = Founding { founders, has_roster: true, has_site: false };
    Script {
        name,
        setup: Setup::Roster { founding, machines, play },
        configure: |_| {},
        seeds_max: u64::MAX,
    }
}

/// A script on three servers, in a room that two programs and two front ends watch. Afterwards all servers, programs
/// and screens must agree with the model.
pub(super) const fn watched_script(name: &'static str, play: Play) -> Script {
    Script { name, setup: Setup::Watched(play), configure: |_| {}, seeds_max: u64::MAX }
}

/// A script on three servers and a push service.
pub(super) const fn push_script(name: &'static str, play: PlayPush) -> Script {
    Script { name, setup: Setup::Push(play), configure: |_| {}, seeds_max: u64::MAX }
}

impl Script {
    pub(super) const fn with(self, configure: fn(&mut Swarm)) -> Self {
        Self { configure, ..self }
    }

    pub(super) const fn with_few_seeds(self) -> Self {
        Self { seeds_max: FEW_SEEDS, ..self }
    }

    pub(super) const fn with_fixed_list(mut self) -> Self {
        self.founding().has_roster = false;
        self
    }

    pub(super) const fn with_site(mut self) -> Self {
        self.founding().has_site = true;
        self
    }

    const fn founding(&mut self) -> &mut Founding {
        let Setup::Roster { founding, .. } = &mut self.setup else {
            panic!("only a roster script has founders")
        };
        founding
    }

    /// Runs the script, with delays that depend on the seed.
    ///
    /// # Errors
    /// What the script expected and did not happen, or a violated invariant.
    pub fn run(&self, seed: u64) -> Result<(), Failure> {
        let mut world = World::of(&Schedule {
            swarm: self.swarm(),
            seed,
            entries: Vec::new(),
            redraws: Redraws::Never,
            planted_fault: None,
            scenarios: Vec::new(),
        });
        world.wait_for_clients()?;

        match self.play(ScenarioContext { world: &mut world, rng: Rng::new(seed) }) {
            Ok(()) => Ok(()),
            Err(ScenarioStop::Violation(failure)) => Err(failure),
            Err(ScenarioStop::Inconclusive) => {
                Err(world.failure("a visitor's request was not served".into()))
            }
        }
    }

    fn swarm(&self) -> Swarm {
        let fsync_micros = STEP_MICROS;
        let mut swarm = match self.setup {
            Setup::Roster { founding, machines, .. } => {
                Swarm { founding: Some(founding), fsync_micros, ..Swarm::calm(machines, 2) }
            }
            Setup::Watched(_) => Swarm { programs: 2, fsync_micros, ..Swarm::calm(3, 4) },
            Setup::Push(_) => Swarm::calm(3, 1),
        };
        swarm.delay_micros = STEP_MICROS;
        (self.configure)(&mut swarm);
        swarm
    }

    fn play(&self, mut context: ScenarioContext<'_>) -> ScenarioResult {
        let checked = match self.setup {
            Setup::Roster { machines, play, .. } => {
                let sent = context.world.send_messages(6, Duration::from_millis(100));
                sent.map_err(ScenarioStop::Violation)?;
                play(&mut context)?;
                converge(&mut context, machines)
            }
            Setup::Watched(play) => {
                context.gather_users()?;
                play(&mut context)?;
                converge(&mut context, 0).and_then(|()| context.world.check_front_ends().map(drop))
            }
            Setup::Push(play) => return play(&mut PushScenario::new(context)?),
        };
        checked.map_err(ScenarioStop::Violation)
    }
}

/// Ends a script's faults, starts the first machines, and checks that the world converges.
fn converge(context: &mut ScenarioContext<'_>, machines_to_start: usize) -> Result<(), Failure> {
    context.heal();
    context.stall(&[]);
    (0..machines_to_start).for_each(|n| context.start(n));
    let world = &mut *context.world;
    world.files.held_back.clear();
    world.end_visits();
    world.settle()?;
    world.check_history()
}
