//! Repeats rounds of a single fault on the same servers.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use chatty_core::session::Level;
use chatty_simulations::history::{
    ClientOp, History, OpKind, Rule, SeenMessage, Server, Session, Stall,
};
use chatty_tests::Ports;

use super::clients::pool::ClientMix;
use super::fault::{Fault, FaultInjection, FaultRng};
use super::faults::links::Isolate;
use super::network;
use super::report::artifacts::save_artifacts;
use super::report::coverage::RuleCoverage;
use super::report::partition::partition_table;
use super::report::table::{Cell, Row, Table, merged};
use super::round::{HealMode, RoundPlan, RoundResult, run_round};
use super::testbed::{Membership, NetworkMode, Testbed};
use super::timeline::Timeline;
use super::{CheckedRound, Mode, Options, Verdict};

const SERVERS: usize = 3;
const ROOMS: usize = 2;
/// How long clients keep sending once all servers are up again.
const AFTERWARDS: Duration = Duration::from_millis(1200);
/// The longest that a fault may last here.
const LONGEST: Duration = Duration::from_secs(10);

impl Mode {
    pub(super) fn plan(self, round: u32, options: &Options) -> RoundPlan {
        let mut rng = FaultRng::new(options.seed ^ (u64::from(round) << 32), SERVERS, LONGEST);
        let mut one = |fault: Fault| -> Vec<Box<dyn FaultInjection>> { vec![fault.draw(&mut rng)] };
        let (acts, from, to) = match self {
            Self::Kill => (vec![one(Fault::Kill)], 300, 3300),
            Self::All => (vec![one(Fault::KillAll)], 1000, 3000),
            Self::Wipe => ((0..SERVERS).map(|_| one(Fault::Wipe)).collect(), 500, 1000),
        };

        RoundPlan {
            rooms: rooms(&format!("round-{round}")),
            activity_room: format!("round-{round}"),
            founder: round as usize % SERVERS,
            rate: options.rate,
            mix: ClientMix::Plain,
            lead: rng.millis(from, to),
            afterwards: AFTERWARDS,
            ends: HealMode::UnderLoad,
            acts,
        }
    }

    /// The additional table cells for this mode.
    fn cells(self, judged: &CheckedRound) -> Row {
        let longest = |of: &mut dyn Iterator<Item = &Stall>| {
            Cell::Longest(of.map(Stall::longest).max().unwrap_or_default())
        };
        let stalls = judged.stalls();
        match self {
            Self::Kill => {
                let victim = victim_of(&judged.history).unwrap_or_default();
                let clients = clients_of(&judged.history, victim);
                let stall = |killed: bool| {
                    let of = stalls.iter().filter(|(who, _)| clients.contains(who) == killed);
                    longest(&mut of.map(|(_, stall)| stall))
                };
                vec![("stall of survivors", stall(false)), ("of the killed one's", stall(true))]
            }
            Self::All => {
                let only_stored = Cell::Count(only_stored_when_killed(&judged.history));
                let stall = longest(&mut stalls.values());
                vec![("only stored at the kill", only_stored), ("stall", stall)]
            }
            Self::Wipe => vec![("stall", longest(&mut stalls.values()))],
        }
    }
}

fn rooms(name: &str) -> Vec<String> {
    (1..=ROOMS).map(|n| format!("{name}-{n}")).collect()
}

/// Starts the servers on loopback. Their ports stay reserved until the first value is dropped.
pub(super) fn local_testbed(options: &Options) -> Result<(Option<Ports>, Testbed), String> {
    let ports = options.port.is_none().then(Ports::take);
    let port = options.port.or(ports.as_ref().map(Ports::base)).unwrap_or_default();
    let network = NetworkMode::Loopback(port);
    Ok((ports, Testbed::build(&options.folder, SERVERS, network, Membership::Roster)?))
}

pub(super) fn run(mode: Mode, rounds: u32, options: &Options) -> Result<Verdict, String> {
    let folder = &options.folder;
    let (_ports, mut testbed) = local_testbed(options)?;
    let mut earlier = Vec::new();
    let mut table = Table::default();
    let mut cases = RuleCoverage::default();
    let mut verdict = Verdict::Passed;
    for round in 1..=rounds {
        let began = Instant::now();
        let result = run_round(&mut testbed, mode.plan(round, options))?;
        let mut cells = vec![("round", Cell::Text(round.to_string()))];
        cells.extend(merged(result.cells.clone()));
        cells.extend(result.judged.cells());
        cells.extend(mode.cells(&result.judged));
        cells.push(("took", Cell::Longest(began.elapsed())));
        table.add(cells);
        cases.add(&result.judged.judged);
        eprintln!("{}", table.last_row());

        if !result.judged.passed() {
            verdict = Verdict::Failed;
            save_artifacts(&folder.join(format!("round-{round}")), &result, &testbed.servers)?;
        }

        if !result.judged.errors.is_empty() {
            eprintln!("the servers did not come to rest: no more rounds");
            break;
        }
        earlier.extend(result.timelines);
    }

    println!("{table}\n{cases}");
    let lost = reread(&testbed, &earlier)?;
    let messages: usize = earlier.iter().map(|(_, lines)| lines.len()).sum();
    println!(
        "after the last round, the {messages} messages of all rounds are {} on every server",
        if lost.is_empty() { "as they were" } else { "not as they were" }
    );

    for lost in lost {
        verdict = Verdict::Failed;
        eprintln!("{lost}");
    }
    Ok(verdict)
}

pub(super) fn partition(cut: Duration, options: &Options) -> Result<Verdict, String> {
    network::create_hosts(SERVERS)?;
    let mut testbed =
        Testbed::build(&options.folder, SERVERS, NetworkMode::VirtualHosts, Membership::Roster)?;
    let isolate = Isolate::of(vec![2], vec![0, 1], cut);
    eprintln!("all talk; {}", isolate.describe());

    let plan = RoundPlan {
        rooms: rooms("partition"),
        activity_room: "partition".into(),
        founder: 0,
        rate: options.rate,
        mix: ClientMix::Plain,
        lead: Duration::from_secs(2),
        afterwards: Duration::ZERO,
        ends: HealMode::Idle,
        acts: vec![vec![Box::new(isolate)]],
    };
    let result = run_round(&mut testbed, plan)?;
    let RoundResult { judged, convergence_time: rest, .. } = &result;
    println!("{}", partition_table(&judged.history));

    let mut cells = vec![("partition", Cell::Text(format!("{} s", cut.as_secs_f64())))];
    cells.extend(judged.cells());
    let in_minority = Cell::Count(judged.broken(&[Rule::MinorityReplicated]));
    cells.push(("replicated in the minority", in_minority));
    cells.push(("heal to equal digests", Cell::Longest(*rest)));
    let mut table = Table::default();
    table.add(cells);

    let mut cases = RuleCoverage::default();
    cases.add(&judged.judged);
    println!("{table}\n{cases}");
    if judged.passed() {
        return Ok(Verdict::Passed);
    }

    save_artifacts(&options.folder.join("round-1"), &result, &testbed.servers)?;
    Ok(Verdict::Failed)
}

/// Rereads the timelines of all rounds from every server and describes those that have changed.
pub(super) fn reread(
    testbed: &Testbed,
    earlier: &[(Timeline, Vec<SeenMessage>)],
) -> Result<Vec<String>, String> {
    let mut lost = Vec::new();
    let timelines: Vec<_> = earlier.iter().map(|(timeline, _)| timeline.clone()).collect();
    for server in 0..testbed.servers.len() {
        let read = testbed.read(server, &timelines)?;
        for ((timeline, before), now) in earlier.iter().zip(read) {
            if *before != now {
                let room = &timeline.name;
                let name = testbed.name(server);
                let before = before.len();
                let now = now.len();
                lost.push(format!("{room} on {name}: {before} messages then, {now} now"));
            }
        }
    }
    Ok(lost)
}

pub(super) fn victim_of(history: &History) -> Option<Server> {
    history.ops.iter().find_map(|op| match op.what {
        OpKind::Down(server) => Some(server),
        _ => None,
    })
}

/// How many messages had been acknowledged as stored and not yet as replicated when the servers were
/// killed.
fn only_stored_when_killed(history: &History) -> usize {
    let mut levels = BTreeMap::new();
    for op in &history.ops {
        match &op.what {
            OpKind::Client(session, ClientOp::Answered { ticket, level, .. }) => {
                levels.insert((*session, *ticket), *level);
            }
            OpKind::Down(_) => break,
            _ => {}
        }
    }
    levels.values().filter(|level| **level == Level::Stored).count()
}

/// The sessions that were attached to that server when it went down.
fn clients_of(history: &History, victim: Server) -> Vec<Session> {
    let mut at = BTreeMap::new();
    for op in &history.ops {
        match &op.what {
            OpKind::Client(session, ClientOp::Attached { server, .. }) => {
                at.insert(*session, *server);
            }
            OpKind::Down(server) if *server == victim => break,
            _ => {}
        }
    }
    at.into_iter().filter(|(_, server)| *server == victim).map(|(session, _)| session).collect()
}
