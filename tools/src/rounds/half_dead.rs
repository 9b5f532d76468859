//! Measures how long users wait when their server is only half dead.
//!
//! Each fault gets a new cluster of three servers, and all users start at s1. Each kind of user
//! comes as a reader and a writer, because a client that sends has more ways to notice a fault.
//! Every user has a room of their own, which they share with a *witness* on each healthy server.
//! The witness on s2 posts in all rooms. The `ledger` records when each client shows each message.

mod fault;
mod ledger;
mod traffic;
mod users;

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use chatty_tests::system::with_path;
use chatty_tests::{Faults, LONG, Release, TestCluster, programs, roster, text, until};

use super::Verdict;
use super::report::table::{Cell, Row, Table};
use ledger::Outcome;
use traffic::Traffic;

pub use fault::HalfDeadFault;
pub use users::UserKind;

/// The longest wait that the guarantees allow.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// How long messages are sent before the fault, and again after it.
const MARGIN: Duration = Duration::from_secs(2);
/// The time limit for all clients to start, which includes a browser on a busy machine.
const STARTUP_MAX: Duration = Duration::from_secs(180);

/// The server that fails.
const VICTIM: &str = "s1";
/// The servers that stay healthy. They are a majority.
const HEALTHY: [&str; 2] = ["s2", "s3"];

/// What to measure.
#[derive(Clone, Debug)]
pub struct HalfDead {
    /// The faults, one for each round.
    pub faults: Vec<HalfDeadFault>,
    /// The kinds of users.
    pub users: Vec<UserKind>,
    /// How long each fault lasts.
    pub duration: Duration,
    /// The servers that run the newest release instead of this version.
    pub released_servers: Vec<String>,
}

impl HalfDead {
    /// Runs a round for each fault and prints a table. The logs of failed rounds go to `folder`.
    ///
    /// # Errors
    /// A round could not be run.
    pub fn run(&self, folder: &Path) -> Result<Verdict, String> {
        let mut table = Table::default();
        let mut verdict = Verdict::Passed;

        for &fault in &self.faults {
            let cluster = self.create_cluster()?;
            let outcomes = self.run_round(&cluster, fault);

            let has_passed = outcomes.as_ref().is_ok_and(|outcomes| self.accepts(outcomes));
            if !has_passed {
                save_logs(&cluster, &folder.join(fault.to_string()))?;
                verdict = Verdict::Failed;
            }

            for outcome in outcomes? {
                table.add(row(fault, &outcome));
                eprintln!("{}", table.last_row());
                for problem in &outcome.problems {
                    eprintln!("  {problem}");
                }
            }
        }

        println!("{table}");
        Ok(verdict)
    }

    fn accepts(&self, outcomes: &[Outcome]) -> bool {
        // A cluster keeps the promise only once all its servers are upgraded.
        let wait_max = if self.released_servers.is_empty() { WAIT_MAX } else { Duration::MAX };
        outcomes.iter().all(|outcome| {
            outcome.lost == 0 && outcome.doubled == 0 && outcome.longest_wait() <= wait_max
        })
    }

    fn programs_of(&self, server: &str) -> PathBuf {
        let is_released = self.released_servers.iter().any(|name| name == server);
        if is_released { Release::LAST.programs() } else { programs().into() }
    }

    /// A mixed cluster is created by the release, as it is before an upgrade.
    fn create_cluster(&self) -> Result<TestCluster, String> {
        let creator =
            self.programs_of(self.released_servers.first().map_or(VICTIM, String::as_str));
        let cluster = TestCluster::down(3);
        let names = cluster.names();
        let servers: Vec<_> =
            names.iter().map(|name| cluster.server(name).with(&creator)).collect();
        let addresses: Vec<_> = names.iter().map(|name| cluster.address(name)).collect();
        roster::create(&cluster.dir(), &servers, &addresses)?;

        for server in &servers {
            let address = cluster.irc_address(server.name());
            let sections = format!("\n[irc]\nlisten = \"{address}\"\n\n[limits]\n");
            server.edit_config("\n[limits]\n", &sections)?;
        }
        Ok(cluster)
    }

    fn run_round(
        &self,
        cluster: &TestCluster,
        fault: HalfDeadFault,
    ) -> Result<Vec<Outcome>, String> {
        let kinds: Vec<_> =
            self.users.iter().copied().filter(|kind| kind.can_escape(fault)).collect();
        if kinds.is_empty() {
            return Err(format!("none of these users can escape the fault {fault}"));
        }

        let faults = Faults::prepare_with(cluster, |server| self.programs_of(server));
        let rooms: Vec<_> = kinds.iter().flat_map(|kind| kind.nicks()).collect();
        for room in &rooms {
            cluster.user("founder").ok(&["join", room]);
        }
        cluster.wait_converged();

        let traffic = Traffic::new(MARGIN + self.duration + MARGIN);
        thread::scope(|scope| {
            // Each kind has its own thread, so that a slow browser delays nobody else's readings.
            let mut threads = vec![scope.spawn(|| users::run_witnesses(cluster, &rooms, &traffic))];
            for kind in &kinds {
                threads.push(scope.spawn(|| kind.run(cluster, &traffic)));
            }

            let stop = traffic.stop_on_drop();
            let has_failed = || threads.iter().any(|thread| thread.is_finished());
            let injected = wait_for_clients(cluster, &traffic, rooms.len(), has_failed)
                .and_then(|()| self.inject(fault, &faults, &traffic));
            drop(stop);

            for thread in threads {
                thread.join().map_err(|_| "a client's thread has panicked")??;
            }
            injected
        })?;

        let ledger = traffic.into_ledger();
        let mut outcomes = Vec::new();
        for room in &rooms {
            let histories = final_histories(cluster, room, ledger.count_in(room));
            outcomes.push(ledger.outcome(room, &histories?));
        }
        Ok(outcomes)
    }

    /// Starts the traffic, injects the fault, and waits until everything has arrived.
    fn inject(
        &self,
        fault: HalfDeadFault,
        faults: &Faults,
        traffic: &Traffic,
    ) -> Result<(), String> {
        let began = traffic.start();
        sleep_until(began + MARGIN);
        fault.inject_for(self.duration, faults);
        if !faults.had_effect() {
            return Err(format!("the fault {fault} had no effect"));
        }

        // What hasn't arrived by the time limit is reported as lost.
        let _ = until("all messages have arrived", LONG, || {
            if traffic.is_settled() { Ok(()) } else { Err("some are missing".into()) }
        });

        // A second copy would come after the first.
        thread::sleep(MARGIN);
        Ok(())
    }
}

fn sleep_until(time: Instant) {
    thread::sleep(time.saturating_duration_since(Instant::now()));
}

/// Waits until all clients are in their rooms, and checks that the users are at the victim.
fn wait_for_clients(
    cluster: &TestCluster,
    traffic: &Traffic,
    users: usize,
    has_failed: impl Fn() -> bool,
) -> Result<(), String> {
    until("all clients have started", STARTUP_MAX, || {
        let ready = traffic.clients_ready();
        let is_decided = ready == users + HEALTHY.len() || has_failed();
        if is_decided { Ok(()) } else { Err(format!("{ready} have")) }
    })?;
    if has_failed() {
        return Err("a client could not start".into());
    }

    until("all users are at the server that will fail", LONG, || {
        let sessions = &cluster.status_of(VICTIM)["sessions"];
        if *sessions == users { Ok(()) } else { Err(format!("{sessions} of {users} are")) }
    })
}

/// The texts of a room on each server, once it has this many or the time is up.
fn final_histories(
    cluster: &TestCluster,
    room: &str,
    count: usize,
) -> Result<Vec<Vec<String>>, String> {
    let deadline = Instant::now() + LONG;
    let mut histories = Vec::new();
    for server in cluster.names() {
        let reader = cluster.user("founder").on(&server);
        histories.push(until(&format!("{server} shows {room}"), 2 * LONG, || {
            let result = reader.run(&["history", room, "--last", "1000"]);
            if !result.status.success() {
                return Err(result.errors);
            }

            // Its users have left, so nothing has waited for the victim to catch up.
            if result.objects.len() < count && server == VICTIM && Instant::now() < deadline {
                return Err(format!("{} of {count} messages", result.objects.len()));
            }
            Ok(result.objects.iter().map(|message| text(message).to_owned()).collect())
        })?);
    }
    Ok(histories)
}

fn save_logs(cluster: &TestCluster, folder: &Path) -> Result<(), String> {
    fs::create_dir_all(folder).map_err(with_path(folder))?;
    for server in cluster.names() {
        let file = folder.join(format!("{server}.log"));
        fs::write(&file, cluster.server(&server).log()).map_err(with_path(&file))?;
    }
    Ok(())
}

fn row(fault: HalfDeadFault, outcome: &Outcome) -> Row {
    let wait_to_replicate = outcome.wait_to_replicate.map_or(Cell::Text("-".into()), Cell::Longest);
    vec![
        ("fault", Cell::Text(fault.to_string())),
        ("user", Cell::Text(outcome.user.clone())),
        ("wait to see", Cell::Longest(outcome.wait_to_see)),
        ("wait to replicate", wait_to_replicate),
        ("messages", Cell::Count(outcome.messages)),
        ("lost", Cell::Count(outcome.lost)),
        ("doubled", Cell::Count(outcome.doubled)),
    ]
}
