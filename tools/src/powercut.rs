//! Crash-consistency testing: cuts the power of a recorded server at any moment and restarts it on
//! what the disk may hold.
//!
//! A real program runs under `strace`, which records its file operations (`trace.rs`). From these,
//! the folder is rebuilt as a power cut could have left it (`disk.rs`). The program is started on
//! that folder and must have everything that it had acknowledged by then (`scenarios.rs`). The
//! method is that of ALICE (Pillai et al., OSDI 2014).

mod disk;
mod fixture;
mod scenarios;
mod trace;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::mpsc::{Receiver, sync_channel};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use chatty_core::rng::Rng;
use chatty_tests::Ports;

use disk::DirectoryDurability;

pub use scenarios::Scenario;
use scenarios::{Recording, SentMessages, record, recover};

/// The number of servers started in parallel.
const WORKERS: u16 = 2;
/// How many failures are reported in full.
const DETAILED_FAILURES_MAX: usize = 20;

/// The parameters of an exploration.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The scenario to record.
    pub scenario: Scenario,
    /// How many disk states to check.
    pub states: u64,
    /// The same seed cuts at the same points of a recording, although no two recordings are
    /// identical.
    pub seed: u64,
    /// Omits syncs of paths that contain this text, as if the program had forgotten them. This
    /// verifies that the explorer can detect a bug.
    pub forget: Option<String>,
}

/// The result of exploring a scenario.
#[derive(Debug, Default)]
pub struct Outcome {
    /// How many disks were rebuilt.
    pub states: u64,
    /// How many of them had something that was not synced.
    pub torn: u64,
    /// The states in which something acknowledged was lost or duplicated, or the server did not
    /// start.
    pub failures: Vec<String>,
    /// The longest start.
    pub slowest: Duration,
}

/// One disk state to check.
struct CrashState {
    name: String,
    nth: u64,
    /// When the power was cut.
    at: f64,
    torn: bool,
}

/// Records a scenario once and checks some of the disk states that it can leave.
///
/// # Errors
/// The scenario cannot be recorded here.
pub fn explore(plan: &Plan, folder: &Path) -> Result<Outcome, String> {
    let scenario = plan.scenario;
    let ports = Ports::take();
    let folder = folder.join(scenario.name());
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).map_err(|error| error.to_string())?;

    let recording = record(scenario, &folder, ports.base(), plan.seed)?;
    let outcome = Mutex::new(Outcome::default());
    let (tell, hear) = sync_channel(usize::from(WORKERS));
    let hear = Mutex::new(hear);
    let cut = thread::scope(|scope| {
        for worker in 1..=WORKERS {
            let hear = &hear;
            let outcome = &outcome;
            let recording = &recording;
            let folder = &folder;
            let port = ports.base() + worker;
            scope.spawn(move || work(scenario, recording, folder, port, hear, outcome));
        }

        let cut = cut(&recording, &folder, plan, |left| tell.send(left).is_ok());
        drop(tell);
        cut
    });
    cut?;

    let outcome = outcome.into_inner().unwrap_or_else(PoisonError::into_inner);
    if outcome.failures.is_empty() {
        let _ = fs::remove_dir_all(&folder);
    }
    Ok(outcome)
}

/// Chooses the cut points: half uniformly, and half near directory changes, which are rare and the
/// most error-prone.
fn cut_points(recording: &Recording, states: u64, rng: &mut Rng) -> Vec<usize> {
    use trace::FileOp;
    let plain = |op: &FileOp| matches!(op, FileOp::Write { .. } | FileOp::Sync(_));
    let steps = recording.steps.iter().enumerate();
    let rare: Vec<usize> = steps.filter(|(_, s)| !plain(&s.op)).map(|(nth, _)| nth).collect();
    let all = recording.steps.len() as u64 + 1;
    let mut moments: Vec<usize> = (0..states)
        .map(|nth| match rare.get(rng.below(rare.len() as u64 + 1) as usize) {
            Some(near) if nth % 2 == 0 => (near + rng.below(6) as usize).min(all as usize - 1),
            _ => rng.below(all) as usize,
        })
        .collect();
    moments.sort_unstable();
    moments
}

/// Replays the recording and rebuilds the disk at each cut point.
fn cut(
    recording: &Recording,
    folder: &Path,
    plan: &Plan,
    mut give: impl FnMut(CrashState) -> bool,
) -> Result<(), String> {
    let mut rng = Rng::new(plan.seed);
    let is_forgotten = |op: &trace::FileOp| match (op, &plan.forget) {
        (trace::FileOp::Sync(path), Some(what)) => path.to_string_lossy().contains(what),
        _ => false,
    };
    let mut disk = recording.before.clone();
    let mut done = 0;
    for (nth, moment) in cut_points(recording, plan.states, &mut rng).into_iter().enumerate() {
        let ops = recording.steps[done..moment].iter().map(|step| &step.op);
        ops.filter(|op| !is_forgotten(op)).try_for_each(|op| disk.apply(op))?;
        done = moment;
        let names = if rng.below(4) == 0 {
            DirectoryDurability::Synced
        } else {
            DirectoryDurability::InOrder
        };
        let torn = disk.has_unsynced();
        let to = folder.join(format!("cut-{nth}"));
        disk.cut(&mut rng, names, &to).map_err(|error| error.to_string())?;

        let at = recording.steps.get(moment).map_or(f64::MAX, |step| step.begun);
        let name = format!("before step {moment} of {}, names: {names:?}", recording.steps.len());
        if !give(CrashState { name, nth: nth as u64, at, torn }) {
            break;
        }
    }
    Ok(())
}

fn work(
    scenario: Scenario,
    recording: &Recording,
    folder: &Path,
    port: u16,
    hear: &Mutex<Receiver<CrashState>>,
    outcome: &Mutex<Outcome>,
) {
    loop {
        let next = hear.lock().unwrap_or_else(PoisonError::into_inner).recv();
        let Ok(left) = next else { return };
        let root = folder.join(format!("cut-{}", left.nth));
        let looked = recording.fixture.moved(&root, port).and_then(|fixture| {
            let reported = recording.done.is_some_and(|done| done < left.at);
            let (lines, took) = recover(scenario, &fixture, reported)?;
            compare(&recording.lines, left.at, &lines).map(|()| took)
        });
        let mut outcome = outcome.lock().unwrap_or_else(PoisonError::into_inner);
        outcome.states += 1;
        outcome.torn += u64::from(left.torn);

        match looked {
            Ok(took) => {
                outcome.slowest = outcome.slowest.max(took);
                for rest in [root.clone(), root.with_extension("state")] {
                    let _ = fs::remove_dir_all(rest);
                }
                let _ = fs::remove_file(root.with_extension("log"));
            }
            Err(reason) if outcome.failures.len() < DETAILED_FAILURES_MAX => {
                outcome.failures.push(format!("{} ({}): {reason}", left.name, root.display()));
            }
            Err(_) => outcome.failures.push(left.name),
        }
    }
}

/// Checks that everything acknowledged before `at` exists exactly once, and that nothing exists
/// that was not sent.
fn compare(sent: &SentMessages, at: f64, found: &[String]) -> Result<(), String> {
    let short = |text: &str| text.chars().take(30).collect::<String>();
    let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
    for text in found {
        if !sent.contains_key(text) {
            return Err(format!("nobody said {:?}", short(text)));
        }
        let count = counts.entry(text).or_default();
        *count += 1;
        if *count > 1 {
            return Err(format!("{:?} stands there twice", short(text)));
        }
    }

    let due = sent.iter().filter(|(_, when)| when.is_some_and(|when| when < at));
    let due: Vec<&String> = due.map(|(text, _)| text).collect();
    let lost: Vec<String> = due
        .iter()
        .filter(|text| !counts.contains_key(text.as_str()))
        .map(|text| short(text))
        .collect();

    match lost.first() {
        None => Ok(()),
        Some(first) => Err(format!(
            "{} of {} acknowledged lines are lost, {first:?} among them",
            lost.len(),
            due.len()
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_duplicated_and_invented_messages_are_distinguished() {
        let sent = BTreeMap::from([("a".to_owned(), Some(1.0)), ("b".to_owned(), Some(3.0))]);
        let found =
            |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>();
        assert_eq!(compare(&sent, 2.0, &found(&["a"])), Ok(()));
        assert_eq!(compare(&sent, 2.0, &found(&["b", "a"])), Ok(()));
        assert!(compare(&sent, 2.0, &found(&["b"])).unwrap_err().contains("1 of 1 acknowledged"));
        assert!(compare(&sent, 2.0, &found(&["a", "a"])).unwrap_err().contains("twice"));
        assert!(compare(&sent, 2.0, &found(&["c"])).unwrap_err().contains("nobody said"));
    }
}
