//! Rounds of random faults, alone or in pairs, on three and on five servers.
//!
//! The seed shuffles the faults so that each occurs before any repeats. A cluster is reused for
//! several rounds and then replaced. It is also replaced after a failed round, which is saved
//! together with the servers' disks.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use chatty_core::rng::Rng;
use chatty_simulations::history::{History, SeenMessage, Stall};
use chatty_tests::system::with_path;

use super::clients::pool::ClientMix;
use super::fault::{Fault, FaultRng, shuffle};
use super::modes::reread;
use super::network;
use super::report::artifacts::save_artifacts;
use super::report::coverage::RuleCoverage;
use super::report::table::{Cell, Row, Table};
use super::round::{HealMode, RoundPlan, RoundResult, run_round};
use super::testbed::{Membership, NetworkMode, Testbed};
use super::timeline::Timeline;
use super::{CheckedRound, Verdict};

/// How many rounds run on one cluster.
const ROUNDS_PER_CLUSTER: u32 = 10;
/// One round in this many has a second fault.
const TWO_AT_ONCE: u64 = 3;
const ROOMS: usize = 2;
/// How many rounds it takes until every fault has occurred and every rule was exercised.
const FULL_COVERAGE_ROUNDS: usize = 2 * Fault::ALL.len();
const AFTERWARDS: Duration = Duration::from_millis(800);

/// The options of a torture run.
#[derive(Clone, Debug)]
pub struct Torture {
    /// How many rounds.
    pub rounds: u32,
    /// The seed for faults, victims and parameters.
    pub seed: u64,
    /// Inject only this fault.
    pub only: Option<Fault>,
    /// Run only this round.
    pub round: Option<u32>,
    /// The number of servers. The default alternates between three and five.
    pub servers: Option<usize>,
    /// The longest that a fault may last.
    pub longest: Duration,
    /// Messages a second, of all clients together.
    pub rate: u32,
}

/// One round of the schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
struct ScheduledRound {
    number: u32,
    servers: usize,
    faults: Vec<Fault>,
}

impl ScheduledRound {
    /// A roster, unless a disk is replaced while no majority may be able to agree to that.
    fn membership(&self) -> Membership {
        let replaces_disk =
            self.faults.iter().any(|it| matches!(it, Fault::Wipe | Fault::Rollback));
        if replaces_disk && self.faults.iter().any(|fault| fault.can_block_roster_changes()) {
            Membership::FixedList
        } else {
            Membership::Roster
        }
    }

    fn names(&self) -> String {
        self.faults.iter().map(|fault| fault.name()).collect::<Vec<_>>().join(" + ")
    }
}

impl Torture {
    /// All rounds, in order.
    fn schedule(&self) -> Vec<ScheduledRound> {
        let mut rng = Rng::new(self.seed);
        let mut cards = Vec::new();
        let mut scheduled = Vec::new();
        for number in 1..=self.rounds {
            if cards.is_empty() {
                cards = self.only.map_or_else(|| Fault::ALL.to_vec(), |only| vec![only]);
                shuffle(&mut cards, &mut rng);
            }

            let mut faults: Vec<_> = cards.pop().into_iter().collect();
            if self.only.is_none() && rng.one_in(TWO_AT_ONCE) {
                let goes =
                    |fault: &Fault| faults.iter().all(|first| first.is_compatible_with(*fault));
                let others: Vec<_> = Fault::ALL.into_iter().filter(goes).collect();
                let second = others.get(rng.below(others.len() as u64) as usize);
                faults.extend(second);
            }

            let turn = if ((number - 1) / ROUNDS_PER_CLUSTER).is_multiple_of(2) { 3 } else { 5 };
            scheduled.push(ScheduledRound {
                number,
                servers: self.servers.unwrap_or(turn),
                faults,
            });
        }
        scheduled.retain(|scheduled| self.round.is_none_or(|wanted| scheduled.number == wanted));
        scheduled
    }

    fn plan(&self, scheduled: &ScheduledRound) -> RoundPlan {
        let seed = Rng::new(self.seed ^ (u64::from(scheduled.number) << 32)).bits();
        let mut rng = FaultRng::new(seed, scheduled.servers, self.longest);
        let mut strikes: Vec<_> =
            scheduled.faults.iter().map(|fault| (fault.rank(), fault.draw(&mut rng))).collect();
        strikes.sort_by_key(|(rank, _)| *rank);

        let number = scheduled.number;
        RoundPlan {
            rooms: (1..=ROOMS).map(|n| format!("round-{number}-{n}")).collect(),
            activity_room: format!("round-{number}"),
            founder: number as usize % scheduled.servers,
            rate: self.rate,
            mix: ClientMix::Varied,
            lead: rng.millis(300, 1000),
            afterwards: AFTERWARDS,
            ends: HealMode::UnderLoad,
            acts: vec![strikes.into_iter().map(|(_, injection)| injection).collect()],
        }
    }

    /// The command that replays a round.
    fn replay_command(&self, scheduled: &ScheduledRound) -> String {
        let Self { rounds, seed, rate, .. } = self;
        let mut command =
            format!("scripts/dev torture --rounds {rounds} --seed {seed} --rate {rate}");
        if let Some(only) = self.only {
            let _ = write!(command, " --only {}", only.name());
        }

        let _ = write!(command, " --servers {} --round {}", scheduled.servers, scheduled.number);
        let _ = write!(command, " --longest {}", self.longest.as_secs());
        command
    }

    /// Runs all rounds. The cluster uses the temporary folder `work`, and failed rounds are saved
    /// in `broken`.
    ///
    /// # Errors
    /// Why no round can be run.
    pub(super) fn run(&self, work: &Path, broken: &Path) -> Result<Verdict, String> {
        let all = self.schedule();
        let most =
            all.iter().map(|scheduled| scheduled.servers).max().ok_or("no round is to be lived")?;
        network::create_hosts(most)?;
        let mut run = Run { torture: self, work, broken, stage: None, summary: Summary::default() };
        for scheduled in &all {
            run.round(scheduled)?;
        }

        run.retire_cluster()?;
        let Summary { cases, broken, .. } = &run.summary;
        println!("{}\n{cases}", run.summary.table());
        let judges_all = self.only.is_none() && all.len() >= FULL_COVERAGE_ROUNDS;
        Ok(match (broken, cases.unexercised().is_empty()) {
            (0, false) if judges_all => Verdict::Inconclusive,
            (0, _) => Verdict::Passed,
            _ => Verdict::Failed,
        })
    }
}

/// A cluster and the messages of its rounds so far.
struct ReusedCluster {
    stage: Testbed,
    first: u32,
    servers: usize,
    earlier: Vec<(Timeline, Vec<SeenMessage>)>,
}

struct Run<'a> {
    torture: &'a Torture,
    work: &'a Path,
    broken: &'a Path,
    stage: Option<ReusedCluster>,
    summary: Summary,
}

impl Run<'_> {
    fn round(&mut self, scheduled: &ScheduledRound) -> Result<(), String> {
        let began = Instant::now();
        let over = |stretch: &ReusedCluster| {
            stretch.servers != scheduled.servers
                || stretch.stage.membership() != scheduled.membership()
                || scheduled.number >= stretch.first + ROUNDS_PER_CLUSTER
        };
        if self.stage.as_ref().is_some_and(over) {
            self.retire_cluster()?;
        }

        let stretch = match &mut self.stage {
            Some(stretch) => stretch,
            none => none.insert(self.torture.start_cluster(self.work, scheduled)?),
        };
        let plan = self.torture.plan(scheduled);
        let drawn: Vec<_> =
            plan.acts.iter().flatten().map(|injection| injection.describe()).collect();

        // Clients that cannot even connect are a finding like any other.
        let result = run_round(&mut stretch.stage, plan).unwrap_or_else(RoundResult::failed);
        let took = began.elapsed();

        let RoundResult { judged, evidence: proofs, convergence_time: rest, .. } = &result;
        let verdict = if judged.passed() { "kept" } else { "BROKEN" };
        eprintln!(
            "{:>3}/{} {} servers, {}: {}; {}; {} said, {} replicated; at rest after {} ms; longest stall {}; {verdict}, {:.1} s",
            scheduled.number,
            self.torture.rounds,
            scheduled.servers,
            scheduled.names(),
            drawn.join("; "),
            proofs.join("; "),
            judged.figures.sent,
            judged.figures.replicated,
            rest.as_millis(),
            judged.longest_stall(),
            took.as_secs_f64(),
        );
        self.summary.add(scheduled, &result, took);

        if judged.passed() {
            stretch.earlier.extend(result.timelines);
            return Ok(());
        }
        self.save_failed_round(scheduled, &result)
    }

    /// Saves a failed round with the servers' disks. The next round gets a new cluster.
    fn save_failed_round(
        &mut self,
        scheduled: &ScheduledRound,
        result: &RoundResult,
    ) -> Result<(), String> {
        let Some(ReusedCluster { stage: testbed, .. }) = self.stage.take() else { return Ok(()) };
        let name = format!("seed-{}-round-{}", self.torture.seed, scheduled.number);
        let folder = self.broken.join(name);
        if folder.exists() {
            fs::remove_dir_all(&folder).map_err(with_path(&folder))?;
        }

        save_artifacts(&folder, result, &testbed.servers)?;
        let again = folder.join("again.txt");
        fs::write(&again, self.torture.replay_command(scheduled) + "\n")
            .map_err(with_path(&again))?;

        let dir = testbed.dir().to_owned();
        drop(testbed);
        fs::rename(&dir, folder.join("cluster")).map_err(with_path(&dir))?;
        eprintln!(
            "  kept in {}; again: {}",
            folder.display(),
            self.torture.replay_command(scheduled)
        );
        Ok(())
    }

    /// Checks that the messages of all rounds on this cluster are unchanged, then discards it.
    fn retire_cluster(&mut self) -> Result<(), String> {
        let Some(stretch) = &self.stage else { return Ok(()) };
        let lost = reread(&stretch.stage, &stretch.earlier).unwrap_or_else(|reason| vec![reason]);
        let messages: usize = stretch.earlier.iter().map(|(_, lines)| lines.len()).sum();
        self.summary.read_again += messages;
        if lost.is_empty() {
            self.stage = None;
            return Ok(());
        }

        self.summary.broken += 1;
        let result = RoundResult::failed(lost.join("\n"));
        let scheduled =
            ScheduledRound { number: stretch.first, servers: stretch.servers, faults: Vec::new() };
        eprintln!("what was said in the rounds from {} on is not as it was", stretch.first);
        self.save_failed_round(&scheduled, &result)
    }
}

impl Torture {
    fn start_cluster(
        &self,
        work: &Path,
        scheduled: &ScheduledRound,
    ) -> Result<ReusedCluster, String> {
        let folder = work.join(format!("from-{}", scheduled.number));
        let testbed = Testbed::build(
            &folder,
            scheduled.servers,
            NetworkMode::VirtualHosts,
            scheduled.membership(),
        )?;
        let first = scheduled.number;
        let servers = scheduled.servers;
        Ok(ReusedCluster { stage: testbed, first, servers, earlier: Vec::new() })
    }
}

impl RoundResult {
    /// The result of a round that could not be run.
    fn failed(reason: String) -> Self {
        Self {
            judged: CheckedRound::new(History::default(), vec![reason.clone()]),
            notes: vec![reason],
            evidence: Vec::new(),
            timelines: Vec::new(),
            convergence_time: Duration::ZERO,
            cells: Row::new(),
        }
    }
}

/// All rounds, by their first fault.
#[derive(Default)]
struct Summary {
    rounds: Vec<(Fault, bool, Row)>,
    cases: RuleCoverage,
    broken: usize,
    read_again: usize,
}

impl Summary {
    fn add(&mut self, scheduled: &ScheduledRound, result: &RoundResult, took: Duration) {
        let judged = &result.judged;
        let is_broken = usize::from(!judged.passed());
        self.broken += is_broken;
        self.cases.add(&judged.judged);
        let stalls = judged.stalls();
        let stall = stalls.values().map(Stall::longest).max().unwrap_or_default();
        let mut row = vec![("broken", Cell::Count(is_broken))];
        row.extend(judged.cells());
        row.push(("longest stall", Cell::Longest(stall)));
        row.push(("to rest", Cell::Longest(result.convergence_time)));
        row.push(("longest round", Cell::Longest(took)));

        for (nth, fault) in scheduled.faults.iter().enumerate() {
            // A round's figures count once.
            let row = if nth == 0 { row.clone() } else { Row::new() };
            self.rounds.push((*fault, nth == 0, row));
        }
    }

    fn table(&self) -> Table {
        let mut table = Table::default();
        for fault in Fault::ALL {
            let of = || self.rounds.iter().filter(|(other, ..)| *other == fault);
            let first = of().filter(|(_, first, _)| *first).count();
            if first == 0 {
                continue;
            }

            let mut row = vec![
                ("fault", Cell::Text(fault.name().into())),
                ("rounds", Cell::Count(first)),
                ("as a second", Cell::Count(of().count() - first)),
            ];
            row.extend(super::report::table::merged(
                of().flat_map(|(_, _, row)| row.clone()).collect(),
            ));
            table.add(row);
        }
        table
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn torture(rounds: u32, seed: u64) -> Torture {
        let only = None;
        let round = None;
        let servers = None;
        Torture { rounds, seed, only, round, servers, longest: Duration::from_secs(20), rate: 100 }
    }

    #[test]
    fn hundred_rounds_cover_every_fault_and_both_cluster_sizes() {
        for seed in 0..20 {
            let scheduled = torture(100, seed).schedule();
            let mut times: BTreeMap<Fault, usize> = BTreeMap::new();
            for round in &scheduled {
                *times.entry(round.faults[0]).or_default() += 1;
            }
            assert!(Fault::ALL.iter().all(|fault| times[fault] >= 5), "{times:?}");
            let two = scheduled.iter().filter(|round| round.faults.len() == 2).count();
            assert!((15..=55).contains(&two), "{two} rounds have two faults");
            let five = scheduled.iter().filter(|round| round.servers == 5).count();
            assert_eq!(five, 50);
        }
    }

    #[test]
    fn single_round_replays_identically() {
        let all = torture(30, 7);
        let one = Torture { round: Some(23), ..all.clone() };
        let among = &all.schedule()[22];
        assert_eq!(one.schedule(), std::slice::from_ref(among));
        let says = |torture: &Torture| {
            let plan = torture.plan(among);
            plan.acts.iter().flatten().map(|injection| injection.describe()).collect::<Vec<_>>()
        };
        assert_eq!(says(&one), says(&all));
    }

    #[test]
    fn fault_compatibility_is_symmetric_and_excludes_two_lost_disks() {
        for (one, other) in Fault::ALL.iter().flat_map(|one| Fault::ALL.map(|other| (*one, other)))
        {
            assert_eq!(
                one.is_compatible_with(other),
                other.is_compatible_with(one),
                "{one:?} {other:?}"
            );
            assert!(one != other || !one.is_compatible_with(other), "{one:?}");
        }
        assert!(!Fault::Wipe.is_compatible_with(Fault::Rollback));
        assert!(
            Fault::Wipe.is_compatible_with(Fault::Loss)
                && Fault::Isolate.is_compatible_with(Fault::Kill)
        );
    }
}
