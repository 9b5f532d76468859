//! The log messages and state of a server that is catching up.

use super::*;
use crate::types::event::CHAIN_START;
use crate::wire::frame::Range;

/// The log of `s2`, and how much of it was sent.
struct Source {
    log: Log,
    sent: u64,
    chain: u64,
}

impl Source {
    const fn new() -> Self {
        Self { log: Log::of(Origin::at(0, 9)), sent: 0, chain: CHAIN_START }
    }

    fn holds(&self, upto: u64) -> Frame {
        let have = Have { log: self.log, upto, chain: 0 };
        Frame::Have(Haves { haves: vec![have] })
    }

    /// The next `count` events.
    fn next(&mut self, count: u64) -> Frame {
        let base = self.sent + 1;
        self.sent += count;
        let body = Body::from(Topic { nick: "ann".into(), text: "x".repeat(914) });
        let event = |seq| {
            Arc::new(Event {
                seq,
                hlc: Hlc::default(),
                wall_ms: 0,
                room: RoomId::new(7),
                actor: AccountId::new(8),
                mid: Mid::new(9),
                kind: body.kind(),
                body: body.encode(),
            })
        };
        let events: Vec<Arc<Event>> = (base..=self.sent).map(event).collect();
        self.chain = events.iter().fold(self.chain, |chain, event| event.chain(chain));
        Frame::Range(Range { log: self.log, base, events, chain: self.chain, done: true })
    }
}

fn about(outputs: &[Output]) -> Vec<String> {
    let all = logged(outputs).into_iter().map(|(_, message)| message.to_string());
    all.filter(|message| message.contains("caught up") || message.contains("catch")).collect()
}

/// The catch-up messages logged at this time.
fn progress_logs(replica: &mut Replica, ms: u64) -> Vec<String> {
    replica.handle_timeout(at(ms));
    about(&outputs(replica))
}

/// Applies events, makes them durable and returns the catch-up messages logged.
fn take(replica: &mut Replica, frame: Frame, ms: u64) -> Vec<String> {
    replica.handle(at(ms), Input::Frame(LINK, frame));
    let all = outputs(replica);
    let mut emitted = about(&all);
    emitted.extend(written(replica, persist(&all), ms));
    emitted
}

/// Completes a write and all writes queued behind it.
fn written(
    replica: &mut Replica,
    mut write: Option<(PersistToken, Arc<Batch>)>,
    ms: u64,
) -> Vec<String> {
    assert!(write.is_some(), "it is written");
    let mut emitted = Vec::new();
    while let Some((token, batch)) = write {
        let outcomes = vec![Outcome::NoMessage; batch.entries.len()];
        let done = Committed { outcomes, ..Committed::default() };
        replica.handle(at(ms), Input::Persisted(token, done));
        let all = outputs(replica);
        emitted.extend(about(&all));
        write = persist(&all);
    }
    emitted.extend(progress_logs(replica, ms));
    emitted
}

const BEGUN: &str = "catching up: 20000 events behind; clients are sent to other servers meanwhile";

#[test]
fn progress_counts_only_durable_events() {
    let mut replica = linked();
    let mut source = Source::new();
    outputs(&mut replica);
    replica.handle(at(1000), Input::Frame(LINK, source.holds(20_000)));
    assert_eq!(progress_logs(&mut replica, 1000), [BEGUN]);

    // Events that are not on disk yet count neither for the progress nor for the state.
    replica.handle(at(2000), Input::Frame(LINK, source.next(19_000)));
    assert_eq!((replica.node.broadcast.lag(), replica.node.broadcast.missing()), (20_000, 1000));
    assert_eq!(replica.state(), ServerState::CatchingUp);
    let write = persist(&outputs(&mut replica));
    assert_eq!(progress_logs(&mut replica, 5999), [""; 0]);
    // The lag is checked five times a second.
    let line = "catching up: 0 of 20000 events, 0.0 MB, 0.0 MB/s";
    assert_eq!(progress_logs(&mut replica, 6199), [line]);

    // 19,000 events of 1,000 bytes in 10.2 s, after which it has nearly caught up.
    assert_eq!(written(&mut replica, write, 11_000), [""; 0]);
    let ended = "caught up: 19000 of 20000 events, 19.0 MB, 1.8 MB/s";
    assert_eq!(progress_logs(&mut replica, 11_200), [ended]);
    assert_eq!(replica.state(), ServerState::Ready);
    assert_eq!(take(&mut replica, source.next(1000), 12_000), [""; 0], "told once");
}

#[test]
fn progress_is_logged_every_five_seconds() {
    let mut replica = linked();
    let mut source = Source::new();
    replica.handle(at(1000), Input::Frame(LINK, source.holds(20_000)));
    assert_eq!(progress_logs(&mut replica, 1000), [BEGUN]);
    let mut emitted = Vec::new();
    for second in 2..=16 {
        emitted.extend(take(&mut replica, source.next(1000), second * 1000));
    }
    let line = |mb: u64, speed: u64| {
        format!("catching up: {mb}000 of 20000 events, {mb}.0 MB, 0.{speed} MB/s")
    };
    assert_eq!(emitted, [line(4, 8), line(9, 9), line(14, 9)], "without what has just come");
    // During a catch-up, completion is checked even without inputs.
    let due = replica.node.catch_up.next_deadline().expect("a deadline");
    assert!(due <= at(16_200).time);
}

#[test]
fn losing_all_links_is_not_caught_up() {
    let mut replica = linked();
    let mut source = Source::new();
    replica.handle(at(1000), Input::Frame(LINK, source.holds(20_000)));
    assert_eq!(progress_logs(&mut replica, 1000), [BEGUN]);
    assert_eq!(take(&mut replica, source.next(1000), 2000), [""; 0]);
    replica.handle(at(3000), Input::LinkDown(LINK));
    let message = "no server is connected to catch up from; 1000 events so far";
    assert_eq!(progress_logs(&mut replica, 3000), [message]);
    assert_eq!(replica.node.catch_up.next_deadline(), None);
}

#[test]
fn small_gap_is_not_logged() {
    let mut replica = linked();
    let source = Source::new();
    let lag = replica.node.config.limits.attach_lag as u64;
    replica.handle(at(1000), Input::Frame(LINK, source.holds(lag)));
    assert_eq!(progress_logs(&mut replica, 1000), [""; 0]);
    replica.handle(at(1100), Input::Frame(LINK, source.holds(lag + 1)));
    assert_eq!(progress_logs(&mut replica, 1199), [""; 0], "it is looked five times a second");
    assert_eq!(progress_logs(&mut replica, 1200).len(), 1);
}

#[test]
fn large_or_slow_startup_is_logged() {
    for (missing, begun) in [(1000, 4), (999, 5004)] {
        let mut replica = starting();
        // The holders of the server names are written.
        save(&mut replica);
        let mut source = Source::new();
        let vector = match source.holds(missing) {
            Frame::Have(haves) => Frame::Vector(haves),
            _ => unreachable!(),
        };
        replica.handle(at(4), Input::Frame(LINK, vector));
        assert_eq!(replica.state(), ServerState::CatchingUp);
        if begun > 4 {
            assert_eq!(progress_logs(&mut replica, begun - 6), [""; 0], "{missing}");
        }
        let message = format!(
            "catching up: {missing} events behind; clients are sent to other servers meanwhile"
        );
        assert_eq!(progress_logs(&mut replica, begun + 200), [message]);
        take(&mut replica, source.next(missing), begun + 1000);
        let whole = progress_logs(&mut replica, begun + 1200);
        assert!(whole[0].starts_with(&format!("caught up: {missing} of {missing} events")));
        assert_eq!(replica.state(), ServerState::Ready);
    }
}

#[test]
fn startup_reports_loss_of_only_source() {
    let mut replica = starting();
    let source = Source::new();
    save(&mut replica);
    let Frame::Have(haves) = source.holds(500) else { unreachable!() };
    replica.handle(at(4), Input::Frame(LINK, Frame::Vector(haves)));
    replica.handle(at(4900), Input::LinkDown(LINK));
    assert_eq!(progress_logs(&mut replica, 5200), [""; 0]);
    assert_eq!(replica.state(), ServerState::CatchingUp, "it may come back");
}

#[test]
fn server_far_behind_rejects_clients() {
    let mut replica = linked();
    let lag = replica.node.config.limits.attach_lag as u64;
    let have = |upto| {
        let log = Log::of(Origin::at(0, 9));
        Frame::Have(Haves { haves: vec![Have { log, upto, chain: 0 }] })
    };
    replica.handle(at(5), Input::Frame(LINK, have(lag)));
    assert_eq!(replica.state(), ServerState::Ready);
    replica.handle(at(5), Input::Frame(LINK, have(lag + 1)));
    assert_eq!(replica.state(), ServerState::CatchingUp);
    replica.handle(at(6), Input::SessionUp(SessionId(1)));
    let attach = Attach {
        minor: CLIENT_MINOR,
        token: Vec::new(),
        nick: Some("ann".into()),
        cursor: Vector::new(),
        rooms: Vec::new(),
        direct: Direct::Ignore,
    };
    outputs(&mut replica);
    replica.handle(at(6), Input::Request(SessionId(1), Request::Attach(attach)));
    let emitted = outputs(&mut replica);
    let refused = emitted.iter().find_map(|output| match output {
        Output::Deliver { item, .. } => match &**item {
            Item::Refused(refused) => Some((refused.code, refused.reason.as_str())),
            _ => None,
        },
        _ => None,
    });
    let reason = "this server is still catching up; connect to another one";
    assert_eq!(refused, Some((Code::NotReady, reason)));
    assert!(emitted.contains(&Output::CloseSession(SessionId(1))));
}
