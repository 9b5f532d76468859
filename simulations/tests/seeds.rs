//! Seeds and schedules as tests: determinism, and regressions for every history that once violated
//! an invariant.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use chatty_core::config::Feeds;
use chatty_simulations::faults::{Counts, Fault};
use chatty_simulations::history::OpKind;
use chatty_simulations::schedule::text::ScheduleFile;
use chatty_simulations::schedule::{Entry, Injection, Planned, Redraws, Schedule};
use chatty_simulations::world::World;
use chatty_simulations::{experiments::feed_costs, run, run_world};

/// Seeds that once violated an invariant, with what was wrong. They belong to the first edition:
/// see `Swarm::draw_first`. Later regressions are in `simulations/schedules`.
const REGRESSION_SEEDS: &[(u64, &str)] = &[
    (1266, "equal digests did not count what a disk holds: never replicated"),
    (1167, "the same, after a blip of all links"),
    (2118, "a late line dropped in a gap sorts below lines that were shown"),
    (1176, "a cursor rose above a line that was dropped in another room"),
    (2201, "the same, with late lines after a partition"),
    (114, "an answer overtook lines that waited for a slow disk"),
    (1537, "the same, with five servers"),
    (863, "a message id from a fast clock was refused permanently"),
    (1140, "ids made after one from a clock ahead stayed ahead"),
    (101_352, "ids made from a stale idea of the server's clock, again and again"),
    (401_312, "ids that followed one just beyond what the servers allow"),
    (2515, "the same, in another mesh"),
    (1465, "a disk was accused of being rolled back by a digest of before it said more"),
    (1987, "the same, by the echo of a digest"),
];

/// Runs through the program, which shrinks and renders a failing seed. `scripts/release-check` runs
/// more seeds.
#[test]
fn two_hundred_seeds_pass_under_every_kind_of_fault() {
    let folder = concat!(env!("CARGO_TARGET_TMPDIR"), "/seeds");
    let swept = Command::new(env!("CARGO_BIN_EXE_chatty-simulations"))
        .args(["run", "--seeds", "200", "--each-fault", "8", "--out", folder])
        .status();
    assert!(swept.is_ok_and(|status| status.success()), "the lines above name the seeds");
}

#[test]
fn regression_seeds_pass() {
    for (seed, reason) in REGRESSION_SEEDS {
        if let Err(failure) = run_world(&mut World::first_edition(*seed)) {
            panic!("seed {seed} ({reason}): {} at {:?}", failure.what, failure.at);
        }
    }
}

#[test]
fn seeds_that_the_checks_once_misjudged_pass() {
    for (seed, case) in [
        (10_902_200, "error notes fill the viewport"),
        (10_904_080, "a server dies while a client still takes its link for slow"),
    ] {
        if let Err(failure) = chatty_simulations::run(seed) {
            panic!("seed {seed} ({case}): {} at {:?}", failure.what, failure.at);
        }
    }
}

#[test]
fn aged_seed_gives_the_servers_old_logs_and_its_file_keeps_them() {
    let seed = (1..).find(|seed| Schedule::is_aged(*seed)).expect("some seeds are aged");
    let written =
        ScheduleFile { schedule: Schedule::draw(seed), reason: String::new(), fails: None };
    let read = ScheduleFile::parse(&written.write()).expect("a file of our own").schedule;
    assert_eq!(read.swarm.old_logs, 300);
    assert_eq!(World::of(&read).logs(), 300);
}

/// Each schedule must end as it declares. The saved ones once violated an invariant and no longer
/// do.
#[test]
fn regression_schedules_pass() {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("schedules");
    let files = std::fs::read_dir(folder).expect("the folder of schedules");
    let mut replayed = 0;
    for file in files {
        let path = file.expect("an entry").path();
        let text = std::fs::read_to_string(&path).expect("a schedule");
        let written =
            ScheduleFile::parse(&text).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
        assert_eq!(written.fails, None, "{}: a saved schedule must pass", path.display());
        if let Err(failure) = run_world(&mut World::of(&written.schedule)) {
            panic!("{} ({}): {} at {:?}", path.display(), written.reason, failure.what, failure.at);
        }
        replayed += 1;
    }
    assert!(replayed > 0, "there are schedules");
}

#[test]
fn one_seed_has_one_trace() {
    for seed in 1..=25 {
        let traces = [run(seed), run(seed)].map(|result| result.map(|report| report.trace_hash));
        let [Ok(first), Ok(second)] = traces else { panic!("seed {seed} fails: {traces:?}") };
        assert_eq!(first, second, "seed {seed} went two ways");
    }
}

#[test]
fn two_seeds_have_two_traces() {
    let trace = |seed| run(seed).map(|report| report.trace_hash).ok();
    assert_ne!(trace(1), trace(2));
}

/// What happened in a run forms a schedule without randomness that reproduces it.
#[test]
fn realized_schedule_reproduces_the_run() {
    let mut redrawn = 0;
    for seed in 1..=20 {
        let mut world = World::new(seed);
        let report = run_world(&mut world).expect("a good seed");
        let schedule = world.realized_schedule();
        assert_eq!(schedule.redraws, Redraws::Never);
        let written = ScheduleFile { schedule, reason: String::new(), fails: None };
        let read = ScheduleFile::parse(&written.write()).expect("a file of our own").schedule;
        let again = run_world(&mut World::of(&read)).expect("the same run");
        assert_eq!(again.faults, report.faults, "seed {seed}");
        assert_eq!(again.messages, report.messages, "seed {seed}");
        redrawn += usize::from(read.entries != Schedule::draw(seed).entries);
    }
    assert!(redrawn > 0, "some strike was drawn again");
}

/// A front end that nobody looks at or types into has tested nothing.
#[test]
fn users_view_and_type_into_front_ends() {
    let mut looks = 0;
    let mut typed = 0;
    for seed in 1..=10 {
        let report = run(seed).expect("a good seed");
        looks += report.looks;
        typed += report.typed;
    }
    assert!(looks > 100 && typed > 20, "{looks} looks, and {typed} things said");
}

/// Every scheduled fault either happened or is counted as impossible.
#[test]
fn every_injection_is_accounted_for() {
    for seed in 1..=40 {
        let drawn = Schedule::draw(seed).injections() as u64;
        let report = run(seed).expect("a good seed");
        let happened: u64 = report.faults.values().sum();
        let [idle, missed] = [report.ineffective, report.missed].map(|c| c.values().sum::<u64>());
        assert_eq!(happened + idle + missed, drawn, "seed {seed}");
        assert!(happened > 0, "seed {seed} struck nobody");
    }
}

/// Users chat for 4 seconds, with no fault but this one.
fn with_single_fault(fault: Fault, strength: u8, duration: Duration) -> Schedule {
    let mut schedule = Schedule::draw(1);
    schedule.redraws = Redraws::Never;
    schedule.swarm.fault_period = Duration::from_secs(4);
    schedule.entries.retain(|entry| matches!(entry.what, Planned::Act(_)));
    let server = 0;
    let other = 1;
    let client = 0;
    let seed = 1;
    let injection = Injection { fault, server, other, client, duration, strength, seed };
    let at = Duration::from_millis(500);
    schedule.entries.push(Entry { at, what: Planned::Injection(injection) });
    schedule
}

/// A fault that had no effect, because nothing happened while it lasted, has tested nothing.
#[test]
fn ineffective_fault_is_counted_separately() {
    let faults = [
        Fault::Cut,
        Fault::OneWay,
        Fault::Isolate,
        Fault::Partition,
        Fault::Loss,
        Fault::SlowLink,
        Fault::NarrowLink,
        Fault::Pause,
        Fault::SlowServer,
        Fault::SlowDisk,
        Fault::DiskFull,
        Fault::Skew,
        Fault::ClientCut,
        Fault::SlowClient,
        Fault::Expired,
    ];
    let counts = |fault, long| {
        let schedule = with_single_fault(fault, 100, long);
        let report = run_world(&mut World::of(&schedule)).expect("a run that keeps all rules");
        [report.faults, report.ineffective, report.missed]
    };
    let once = |fault| Counts::from([(fault, 1)]);
    let none = Counts::new;
    for fault in faults {
        assert_eq!(counts(fault, Duration::ZERO), [none(), once(fault), none()], "{fault:?}");
        assert_eq!(
            counts(fault, Duration::from_secs(3)),
            [once(fault), none(), none()],
            "{fault:?}"
        );
    }
}

/// Kinds of fault that were added later happen in the seeds that enable them, and leave the rest of
/// the schedule unchanged.
#[test]
fn later_fault_kinds_happen_without_changing_other_draws() {
    let later = |entry: &Entry| match &entry.what {
        Planned::Injection(injection) => {
            Fault::ALL[Fault::SECOND..Fault::THIRD].contains(&injection.fault)
        }
        Planned::Act(_) => false,
    };
    let draws = |seed: &u64| Schedule::draw(*seed).entries.iter().any(later);
    let with = (1..=100).filter(draws).count();
    assert!((20..60).contains(&with), "{with} of 100 seeds draw one");
    for fault in Fault::ALL[Fault::SECOND..Fault::THIRD].iter().copied() {
        let schedule = with_single_fault(fault, 60, Duration::from_secs(3));
        let written = ScheduleFile { schedule, reason: String::new(), fails: None };
        let read = ScheduleFile::parse(&written.write()).expect("a file of our own").schedule;
        let report = run_world(&mut World::of(&read)).expect("a run that keeps all rules");
        assert_eq!(report.faults, Counts::from([(fault, 1)]), "{fault:?}");
    }
}

/// Every second, two of five servers may lose their disks together, a different pair each time.
#[test]
fn two_of_five_disks_lost_at_once_lose_nothing_that_was_replicated() {
    let mut pairs = 0;
    for seed in 1..=20 {
        let mut schedule = Schedule::draw(seed);
        schedule.swarm.servers = 5;
        schedule.swarm.founding = None;
        schedule.swarm.fault_period = Duration::from_secs(8);
        schedule.entries.retain(|entry| matches!(entry.what, Planned::Act(_)));
        for nth in 1..=7 {
            let server = 2 * nth % 5;
            let other = (2 * nth + 1) % 5;
            let client = 0;
            let strength = 100;
            let random_seed = seed * 100 + nth as u64;
            let duration = Duration::from_millis(200);
            let injection = Injection {
                fault: Fault::Wipe,
                server,
                other,
                client,
                duration,
                strength,
                seed: random_seed,
            };
            let at = Duration::from_secs(nth as u64);
            schedule.entries.push(Entry { at, what: Planned::Injection(injection) });
        }
        schedule.entries.sort_by_key(|entry| entry.at);
        let mut world = World::of(&schedule);
        if let Err(failure) = run_world(&mut world) {
            panic!("seed {seed}: {} at {:?}", failure.what, failure.at);
        }
        let lost = world.history().ops.iter().filter(|op| matches!(op.what, OpKind::DiskLost(_)));
        let at: Vec<_> = lost.map(|op| op.at).collect();
        pairs += at.windows(2).filter(|pair| pair[0] == pair[1]).count();
    }
    assert!(pairs > 20, "only {pairs} times two were lost at once");
}

/// Checks the broadcast's formulas: at most (N-1)² copies before pruning, between N-1 and
/// `feeds`·(N-1) once pruning has stopped, and no repair without a fault.
fn assert_cost_formulas(mesh: impl Fn(usize, Feeds) -> bool) {
    for (servers, setting) in
        feed_costs::settings().into_iter().filter(|(n, feeds)| mesh(*n, *feeds))
    {
        let cost = feed_costs::cost(servers, setting, 1)
            .unwrap_or_else(|failure| panic!("{servers} {setting:?}: {}", failure.what));
        let others = (servers - 1) as f64;
        let most = others * others.min(setting.max() as f64);
        assert!(cost.first <= others * others, "{cost:?} floods at first at most");
        assert!(cost.settled <= most, "{cost:?} sends at most {most} copies");
        assert!(cost.settled >= others, "{cost:?} reaches everybody");
        assert_eq!(cost.repairs, 0, "{cost:?} repairs nothing");
    }
}

#[test]
fn a_small_calm_mesh_sends_as_many_copies_as_its_feeds_allow_and_repairs_nothing() {
    assert_cost_formulas(|servers, _| servers < 25);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn a_calm_mesh_of_25_that_prunes_sends_as_many_copies_as_its_feeds_allow_and_repairs_nothing() {
        assert_cost_formulas(|servers, feeds| servers == 25 && feeds != Feeds::All);
    }

    #[test]
    #[ignore = "long"]
    fn a_calm_mesh_of_25_that_never_prunes_floods_and_repairs_nothing() {
        assert_cost_formulas(|servers, feeds| servers == 25 && feeds == Feeds::All);
    }
}
