//! One round on a testbed: clients connect and send messages, faults are injected, and the cluster
//! converges.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use chatty_core::id::RoomId;
use chatty_core::session::Level;
use chatty_core::time::Time;
use chatty_simulations::history::{ClientOp, History, OpKind, SeenMessage, Server, Session, Stall};

use super::CheckedRound;
use super::clients::pool::{ClientMix, ClientPool, LONG_LIVED_PREFIXES, actors_for, clients_for};
use super::clients::sender::Phase;
use super::fault::{FaultInjection, RoundContext};
use super::recorder::Recorder;
use super::report::table::Row;
use super::testbed::Testbed;
use super::timeline::Timeline;

/// Clients must receive acknowledgements during a fault that lasts longer than this.
const ANSWERED_FROM: Duration = Duration::from_secs(2);
/// The clock error that a server may have without being detected.
const STAMP_SLACK_MS: u64 = 2000;
/// After this time, a client that asked for `replicated` is acknowledged with `stored`.
const STORED_AFTER: Duration = Duration::from_secs(2);

/// The plan of a round.
pub struct RoundPlan {
    /// The new rooms in which messages are sent.
    pub rooms: Vec<String>,
    /// The new room in which all other actions are performed.
    pub activity_room: String,
    /// The server at which that room's founder starts.
    pub founder: Server,
    /// The total message rate of the plain senders, per second.
    pub rate: u32,
    /// The kinds of clients.
    pub mix: ClientMix,
    /// How long clients send before each act.
    pub lead: Duration,
    /// How long clients send after the last act.
    pub afterwards: Duration,
    /// Whether clients are sending when a fault is healed.
    pub ends: HealMode,
    /// The faults. Those of one act are concurrent, and the acts run in sequence.
    pub acts: Vec<Vec<Box<dyn FaultInjection>>>,
}

/// What clients do when a fault is healed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HealMode {
    /// They keep sending.
    UnderLoad,
    /// They stop sending and wait for acknowledgements.
    Idle,
}

/// The result of a round.
pub struct RoundResult {
    /// What the checker found.
    pub judged: CheckedRound,
    /// What was done, with times.
    pub notes: Vec<String>,
    /// The evidence that the faults happened.
    pub evidence: Vec<String>,
    /// The timelines of its rooms.
    pub timelines: Vec<(Timeline, Vec<SeenMessage>)>,
    /// The time from the end of all faults and sending until all servers agreed.
    pub convergence_time: Duration,
    /// The faults' table cells.
    pub cells: Row,
}

/// Runs a round.
pub fn run_round(testbed: &mut Testbed, mut plan: RoundPlan) -> Result<RoundResult, String> {
    let began_ms = unix_ms();
    let rooms: Vec<_> = plan.rooms.iter().chain([&plan.activity_room]).cloned().collect();
    let recorder = Arc::new(Recorder::new(testbed.names(), &rooms));
    let clients = connect_clients(testbed, &plan, recorder.clone())?;
    clients.set_phase(Phase::Sending);

    let mut context = RoundContext { stage: testbed, recorder: &recorder, notes: Vec::new() };
    let mut proofs = Vec::new();
    let mut spans = Vec::new();
    let mut errors = Vec::new();
    for act in &mut plan.acts {
        // The timing is part of the fault, so it is random rather than awaited.
        std::thread::sleep(plan.lead);
        match inject_faults(act, &mut context, plan.ends, &clients, &mut proofs) {
            Ok(span) => spans.push(span),
            Err(reason) => {
                context.note(&reason);
                errors.push(reason);
                // Heal the act's other faults, so that the rest of the round can be checked.
                for injection in act.iter_mut().filter(|injection| !injection.ends_last()) {
                    let _ = injection.heal(&mut context);
                }
                act.clear();
                break;
            }
        }
    }

    std::thread::sleep(plan.afterwards);
    if plan.ends == HealMode::UnderLoad {
        errors.extend(clients.wait_turns().err());
    }

    clients.set_phase(Phase::Quiet);
    let quiet = Instant::now();
    let mut same = context.stage.converge();
    let rest = quiet.elapsed();
    errors.extend(recorder.all_ended());
    errors.extend(clients.settle().err());

    // Messages that were in flight to an unreachable server have now arrived.
    same = same.and_then(|()| context.stage.converge());
    errors.extend(same.err());
    context.note(format!("at rest after {} ms", rest.as_millis()));
    let testbed = context.stage;
    let notes = context.notes;
    let public = rooms.iter().map(|room| Timeline::public(room, testbed.accounts()));
    let all: Vec<_> = public.chain(clients.conversations()).collect();
    let timelines = read_all(testbed, &all, &recorder, &clients, &mut errors);
    read_states(testbed, &plan.activity_room, &recorder, &mut errors);
    errors.extend(clients.end(testbed.watcher()).err());

    let history = recorder.history();
    for (act, (from, until)) in plan.acts.iter().zip(spans) {
        errors.extend(unanswered(act, &history, from, until));
        errors.extend(act.iter().flat_map(|injection| injection.check_history(&history)));
    }

    errors.extend(wrong_timestamps(&timelines, began_ms));
    errors.extend(rejected_messages(&history));
    let cells = plan.acts.iter().flatten().flat_map(|injection| injection.cells()).collect();
    let mut judged = CheckedRound::new(history, errors);
    if plan.acts.iter().all(|act| leaves_servers(act)) {
        let overrun = plan.acts.iter().flatten().map(|fault| fault.slowdown_overrun()).sum();
        let too_long = stalled(&judged, testbed.servers.len(), overrun);
        judged.errors.extend(too_long);
    }
    Ok(RoundResult { judged, notes, evidence: proofs, timelines, convergence_time: rest, cells })
}

fn connect_clients(
    testbed: &Testbed,
    plan: &RoundPlan,
    recorder: Arc<Recorder>,
) -> Result<ClientPool, String> {
    let names = testbed.names();
    // Each server has one sender.
    let talkers = u32::try_from(names.len()).unwrap_or(u32::MAX);
    let says_every = Duration::from_secs(1) * talkers / plan.rate.max(1);
    let guests = names.iter().enumerate().flat_map(|(server, name)| {
        let runtime = testbed.client_runtime(server);
        clients_for(runtime, name, &plan.rooms, says_every, plan.mix, testbed.accounts())
    });

    // The activity room's founder connects first.
    let order = (0..names.len()).map(|n| (n + plan.founder) % names.len());
    let actors = order.flat_map(|server| {
        let name = &names[server];
        let is_founder = server == plan.founder;
        let all =
            actors_for(name, &plan.activity_room, &plan.rooms, is_founder, testbed.accounts());
        all.into_iter().map(move |actor| (testbed.client_runtime(server), actor))
    });
    ClientPool::connect(testbed.cluster(), recorder, guests.collect(), actors.collect())
}

/// Injects concurrent faults and heals them. Returns when all had taken effect and when the first
/// was healed.
fn inject_faults(
    act: &mut [Box<dyn FaultInjection>],
    context: &mut RoundContext<'_>,
    ends: HealMode,
    clients: &ClientPool,
    proofs: &mut Vec<String>,
) -> Result<(Time, Time), String> {
    act.iter_mut().try_for_each(|fault| fault.prepare(context))?;
    for injection in &mut *act {
        context.note(injection.describe());
        injection.inject(context)?;
        injection.wait_for_effect(context)?;
    }

    let from = context.recorder.now();
    std::thread::sleep(act.iter().map(|injection| injection.duration()).max().unwrap_or_default());
    let until = context.recorder.now();
    if ends == HealMode::Idle {
        clients.set_phase(Phase::Quiet);
    }

    let (last, first): (Vec<_>, Vec<_>) =
        act.iter_mut().partition(|injection| injection.ends_last());
    for injection in first.into_iter().chain(last) {
        let proof = injection.heal(context)?;
        context.note(&proof);
        proofs.push(proof);
    }
    Ok((from, until))
}

/// Reads all timelines from all servers.
fn read_all(
    testbed: &Testbed,
    all: &[Timeline],
    recorder: &Recorder,
    clients: &ClientPool,
    errors: &mut Vec<String>,
) -> Vec<(Timeline, Vec<SeenMessage>)> {
    let mut timelines = Vec::new();
    for server in 0..testbed.servers.len() {
        match testbed.read(server, all) {
            Ok(read) => {
                let read: Vec<_> = all.iter().cloned().zip(read).collect();
                for (timeline, lines) in &read {
                    recorder.note(OpKind::Final(server, timeline.room, lines.clone()));
                }
                if timelines.is_empty() {
                    clients.wait_shown(&read);
                    timelines = read;
                }
            }
            Err(reason) => errors.push(reason),
        }
    }
    timelines
}

/// Reads the activity room's state, other than its timeline, from all servers.
fn read_states(testbed: &Testbed, square: &str, recorder: &Recorder, errors: &mut Vec<String>) {
    for server in 0..testbed.servers.len() {
        match testbed.read_state(server, square) {
            Ok(state) => recorder.note(OpKind::RoomState(server, RoomId::public(square), state)),
            Err(reason) => errors.push(reason),
        }
    }
}

/// Reports if no message was acknowledged as `replicated` for a long time although a majority was
/// available.
fn unanswered(
    act: &[Box<dyn FaultInjection>],
    history: &History,
    from: Time,
    until: Time,
) -> Option<String> {
    let span = until.since(from);
    let majority = matches!(act, [injection] if injection.leaves_majority());
    if span < ANSWERED_FROM || !majority {
        return None;
    }

    let mut sent = std::collections::BTreeSet::new();
    for op in history.ops.iter().filter(|op| from < op.at && op.at < until) {
        match &op.what {
            OpKind::Client(session, ClientOp::Sent { ticket, .. }) => {
                sent.insert((*session, *ticket));
            }
            OpKind::Client(
                session,
                ClientOp::Answered { ticket, level: Level::Replicated, .. },
            ) if sent.contains(&(*session, *ticket)) => {
                return None;
            }
            _ => {}
        }
    }

    Some(format!(
        "for {} ms nobody was told replicated, and a majority was there",
        span.as_millis()
    ))
}

/// Whether every client can always reach some server.
fn leaves_servers(act: &[Box<dyn FaultInjection>]) -> bool {
    let one = matches!(act, [injection] if injection.leaves_majority());
    one || act.iter().all(|injection| injection.allows_failover())
}

/// Reports a client that waited longer than a failover and an acknowledgement should take. For
/// `overrun`, see [`FaultInjection::slowdown_overrun`].
fn stalled(judged: &CheckedRound, servers: usize, overrun: Duration) -> Option<String> {
    let outage = chatty_simulations::invariants::reachability::longest_outage(servers);
    let most = outage + STORED_AFTER + overrun;
    let longest = judged.stalls().values().map(Stall::longest).max()?;
    (longest > most).then(|| {
        format!(
            "somebody waited for {}, and finds another server within {} ms",
            judged.longest_stall(),
            most.as_millis()
        )
    })
}

/// Reports messages of the long-lived senders that were rejected or never acknowledged. Nothing
/// should forbid them to send.
fn rejected_messages(history: &History) -> Option<String> {
    let talks = |session: &Session| {
        history.sessions.get(*session).is_some_and(|name| name.starts_with(LONG_LIVED_PREFIXES[0]))
    };

    let mut all = history.ops.iter().filter_map(|op| match &op.what {
        OpKind::Client(
            session,
            ClientOp::Refused { ticket, reason } | ClientOp::Indeterminate { ticket, reason },
        ) if talks(session) => Some(format!(
            "message {ticket} of {} was not taken: {reason}",
            history.sessions[*session]
        )),
        _ => None,
    });
    let first = all.next()?;
    Some(format!("{first}, and {} more", all.count()))
}

fn unix_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// Reports messages with timestamps outside the round.
fn wrong_timestamps(timelines: &[(Timeline, Vec<SeenMessage>)], began_ms: u64) -> Option<String> {
    let may = began_ms.saturating_sub(STAMP_SLACK_MS)..=unix_ms() + STAMP_SLACK_MS;
    let stamps = timelines.iter().flat_map(|(_, lines)| lines).map(|line| line.key.hlc.ms());
    let wrong: Vec<_> = stamps.filter(|ms| !may.contains(ms)).collect();
    let first = wrong.first()?;
    Some(format!(
        "{} lines stand at times outside the round, one at {first} (ms since 1970), not in {} to {}",
        wrong.len(),
        may.start(),
        may.end()
    ))
}

#[cfg(test)]
mod tests {
    use chatty_core::id::{AccountId, Mid};
    use chatty_core::time::{Hlc, Key};
    use chatty_simulations::history::Op;

    use super::super::fault::{Fault, FaultRng};
    use super::super::faults::links::Isolate;
    use super::*;

    fn act(faults: &[Fault]) -> Vec<Box<dyn FaultInjection>> {
        let mut rng = FaultRng::new(1, 3, Duration::from_secs(5));
        faults.iter().map(|fault| fault.draw(&mut rng)).collect()
    }

    /// A history with one message, sent and acknowledged at these seconds.
    fn answered(messages: u64, acknowledged_at: u64, level: Level) -> History {
        let op = |s: u64, client_op| Op {
            at: Time::from_micros(s * 1_000_000),
            what: OpKind::Client(0, client_op),
        };
        let sent = ClientOp::Sent { ticket: 1, room: RoomId::public("lobby") };
        let mid = Mid::default();
        let key = None;
        let answer = ClientOp::Answered { ticket: 1, mid, key, level, server: 0 };
        History { ops: vec![op(messages, sent), op(acknowledged_at, answer)], ..History::default() }
    }

    #[test]
    fn no_replication_despite_majority_is_a_finding() {
        let at = |s: u64| Time::from_micros(s * 1_000_000);
        let stop = act(&[Fault::Stop]);
        let found = |act: &[Box<dyn FaultInjection>], history: History| {
            unanswered(act, &history, at(10), at(15)).is_some()
        };
        assert!(!found(&stop, answered(11, 12, Level::Replicated)));
        assert!(found(&stop, answered(11, 12, Level::Stored)), "stored is not replicated");
        assert!(found(&stop, answered(9, 12, Level::Replicated)), "said before");
        assert!(found(&stop, answered(11, 16, Level::Replicated)), "answered after");
        let short = unanswered(&stop, &answered(9, 12, Level::Stored), at(10), at(11));
        assert_eq!(short, None, "no client finds another server so soon");
        for may in [vec![Fault::KillAll], vec![Fault::Stop, Fault::Kill]] {
            assert!(
                !found(&act(&may), answered(11, 12, Level::Stored)),
                "no majority may be there"
            );
        }
    }

    #[test]
    fn stall_longer_than_failover_is_a_finding() {
        let waits = |s: u64, overrun_s: u64| {
            let history =
                History { sessions: vec!["talker-s1".into()], ..answered(1, 1 + s, Level::Stored) };
            stalled(&CheckedRound::new(history, Vec::new()), 3, Duration::from_secs(overrun_s))
        };
        assert_eq!(waits(13, 0), None);
        let found = waits(14, 0).expect("a finding");
        assert!(found.contains("14000 ms (talker-s1)"), "{found}");
        assert_eq!(waits(23, 10), None, "the link was limited for ten more seconds");
        assert!(waits(24, 10).is_some());

        let mut rng = FaultRng::new(1, 5, Duration::from_secs(5));
        let isolate = |apart: Vec<Server>| -> Box<dyn FaultInjection> {
            Box::new(Isolate::of(apart, vec![2, 3, 4], Duration::from_secs(5)))
        };
        let mut stop = || Fault::Stop.draw(&mut rng);
        assert!(leaves_servers(&[isolate(vec![0])]), "every client keeps its server");
        assert!(leaves_servers(&[isolate(vec![0, 1]), stop()]));
        assert!(!leaves_servers(&[isolate(vec![0]), stop()]), "it may be the one that is apart");
        assert!(!leaves_servers(&act(&[Fault::KillAll])));
    }

    #[test]
    fn rejected_sender_is_a_finding() {
        let refused = |name: &str| {
            let reason = String::from("no");
            let what = OpKind::Client(0, ClientOp::Refused { ticket: 7, reason });
            let ops = vec![Op { at: Time::default(), what }];
            rejected_messages(&History { sessions: vec![name.into()], ops, ..History::default() })
        };
        let found = refused("talker-s1").expect("a finding");
        assert!(found.contains("message 7 of talker-s1 was not taken: no"), "{found}");
        assert_eq!(refused("regular-s1-round-1"), None, "the user may have been kicked");
    }

    #[test]
    fn timestamp_outside_round_is_a_finding() {
        let now = unix_ms();
        let line = |ms: u64| {
            let key = Key { hlc: Hlc::at_ms(ms), ..Key::MIN };
            let shown =
                SeenMessage { account: AccountId::default(), mid: Mid::default(), key, body: 0 };
            vec![(Timeline::public("lobby", std::path::Path::new("")), vec![shown])]
        };
        assert_eq!(wrong_timestamps(&line(now), now), None);
        assert!(wrong_timestamps(&line(now - 10_000), now).is_some());
        assert!(wrong_timestamps(&line(now + 10_000), now).is_some());
    }
}
