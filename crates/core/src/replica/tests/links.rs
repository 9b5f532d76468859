//! Links: the frames sent on them, and when one is suspected, closed or rejected.

use super::*;

#[test]
fn pong_echoes_ping_and_carries_clock() {
    let mut replica = linked();
    let ping = Ping { sent_micros: 77, clock_ms: at(0).wall_ms };
    replica.handle(at(10), Input::Frame(LINK, Frame::Ping(ping)));
    let pong = Frame::Pong(Ping { sent_micros: 77, clock_ms: at(10).wall_ms });
    assert!(frames(&outputs(&mut replica)).contains(&(LINK, pong)));
}

#[test]
fn round_trip_is_known_after_first_pong() {
    let mut replica = linked();
    let pong = Ping { sent_micros: 4000, clock_ms: at(0).wall_ms };
    let before = replica.round_trip(LINK);
    replica.handle(at(10), Input::Frame(LINK, Frame::Pong(pong)));
    let took = [before, replica.round_trip(LINK)];
    assert_eq!(took, [0, 6].map(std::time::Duration::from_millis));
}

#[test]
fn a_link_that_falls_silent_is_suspected_pinged_and_closed() {
    let mut replica = linked();
    let mut emitted = Vec::new();
    for ms in (100..=5100).step_by(100) {
        replica.handle_timeout(at(ms));
        let outputs = outputs(&mut replica);
        let pings = frames(&outputs).iter().filter(|(_, f)| matches!(f, Frame::Ping(_))).count();
        emitted.extend(std::iter::repeat_n((ms, "ping"), pings));
        if outputs.iter().any(|output| matches!(output, Output::Close(..))) {
            emitted.push((ms, "close"));
        }
        let suspect = replica.node.broadcast.rank(LINK, Log::of(Origin::at(0, 7))).0;
        let expected = (2001..5001).contains(&ms);
        assert_eq!(suspect, expected || ms >= 5001, "at {ms} ms");
    }
    let first: Vec<u64> = emitted.iter().map(|(ms, _)| *ms).take(3).collect();
    assert_eq!(first, [100, 600, 1100]);
    assert_eq!(emitted.last(), Some(&(5100, "close")));
    assert_eq!(replica.node.unreachable(), [nth_name(2)]);
}

#[test]
fn traffic_clears_suspicion() {
    let mut replica = linked();
    for ms in (100..=2100).step_by(100) {
        replica.handle_timeout(at(ms));
    }
    let suspect =
        |replica: &Replica| replica.node.broadcast.rank(LINK, Log::of(Origin::at(0, 7))).0;
    assert!(suspect(&replica));
    let leaving = Frame::Leaving(Leaving {});
    replica.handle(at(2200), Input::Frame(LINK, leaving));
    assert!(!suspect(&replica));
    let emitted = outputs(&mut replica);
    assert!(logged(&emitted).contains(&(Severity::Info, "s2 is about to stop")), "{emitted:?}");
}

#[test]
fn protocol_violation_closes_link() {
    let cut = |frame: Frame| {
        let mut replica = linked();
        outputs(&mut replica);
        replica.handle(at(5), Input::Frame(LINK, frame));
        let emitted = outputs(&mut replica);
        let closed = |output: &Output| matches!(output, Output::Close(link, _) if *link == LINK);
        assert!(emitted.iter().any(closed), "{emitted:?}");
        let [(Severity::Warn, reason)] = logged(&emitted)[..] else { panic!("{emitted:?}") };
        assert_eq!(replica.node.unreachable(), [nth_name(2)]);
        reason.to_string()
    };
    let hello = crate::wire::frame::Hello {
        minor: 0,
        origin: Origin::at(0, 1),
        wall_ms: 0,
        addr: String::new(),
        standing: DiskHealth::Sound,
        common: None,
        roster: None,
        admits_guests: None,
        roster_holders: Vec::new(),
    };
    assert_eq!(cut(Frame::Hello(hello)), "closed the link to s2: it sent a second Hello");
    let want = crate::wire::frame::Want {
        log: Log::of(Origin::at(0, 1)),
        from: 0,
        to: 0,
        push: crate::wire::frame::Push::Start,
    };
    let reason = "closed the link to s2: it sent a request for event 0; events are numbered from 1";
    assert_eq!(cut(Frame::Want(want)), reason);
}

#[test]
fn older_certificate_is_rejected() {
    let mut replica = linked();
    let peer = |generation, server| Peer {
        generation,
        server: ServerId::new(server),
        origin: Origin::at(0, 9),
        ..peer(2)
    };
    replica.handle(at(5), Input::LinkDown(LINK));
    replica.handle(at(5), Input::LinkUp(LinkId(2), peer(1, 3)));
    outputs(&mut replica);
    assert_eq!(replica.admits(&peer(1, 3)), Ok(()));
    let reason = "fenced: s2 is held by the certificate of generation 1, yours is 0. Wipe this \
               server, or restore it as a new one.";
    assert_eq!(replica.admits(&peer(0, 2)), Err(reason.to_string()));
    replica.handle(at(6), Input::LinkUp(LinkId(3), peer(0, 2)));
    let emitted = outputs(&mut replica);
    assert!(emitted.contains(&Output::Close(LinkId(3), reason.into())), "{emitted:?}");
    assert_eq!(logged(&emitted)[0].0, Severity::Error);
    assert_eq!(replica.node.unreachable(), [] as [ServerName; 0], "the other one stays");
}

#[test]
fn clock_skew_and_correction_are_logged_once() {
    let mut replica = linked();
    let report_clock = |replica: &mut Replica, ms, clock_ms| {
        let pong = Ping { sent_micros: at(ms).time.as_micros(), clock_ms };
        replica.handle(at(ms), Input::Frame(LINK, Frame::Pong(pong)));
        let emitted = outputs(replica);
        logged(&emitted).iter().map(|(severity, _)| *severity).collect::<Vec<_>>()
    };
    let wall = at(0).wall_ms;
    assert_eq!(report_clock(&mut replica, 10, wall - 9_000_000), [Severity::Error]);
    assert_eq!(replica.state(), ServerState::Fenced);
    assert_eq!(report_clock(&mut replica, 11, wall - 9_000_000), []);
    assert_eq!(report_clock(&mut replica, 12, wall), [Severity::Info]);
    assert_eq!(replica.state(), ServerState::Ready);
}

#[test]
fn only_clocks_of_voters_count() {
    let mut replica = linked();
    replica.handle(at(5), Input::LinkDown(LINK));
    replica.handle(at(5), Input::LinkUp(LinkId(9), peer(9)));
    let pong = Ping { sent_micros: at(6).time.as_micros(), clock_ms: 0 };
    replica.handle(at(6), Input::Frame(LinkId(9), Frame::Pong(pong)));
    assert_eq!(replica.state(), ServerState::Ready);
}

#[test]
fn presence_is_sent_to_existing_links() {
    let presence = |replica: &mut Replica| {
        replica.handle(at(2), Input::SessionUp(SessionId(1)));
        let attach = crate::wire::session::Attach {
            minor: 0,
            token: Vec::new(),
            nick: Some("ann".into()),
            cursor: Vector::new(),
            rooms: Vec::new(),
            direct: crate::wire::session::Direct::Take,
        };
        let attach = crate::wire::session::Request::Attach(attach);
        replica.handle(at(2), Input::Request(SessionId(1), attach));
        let emitted = outputs(replica);
        let sent = |output: &Output| match output {
            Output::Send { links, frame, .. } if matches!(**frame, Frame::Presence(_)) => {
                Some(links.clone())
            }
            _ => None,
        };
        emitted.iter().filter_map(sent).collect::<Vec<_>>()
    };
    assert_eq!(presence(&mut linked()), [[LINK]]);
    let mut alone = linked();
    alone.handle(at(1), Input::LinkDown(LINK));
    assert_eq!(presence(&mut alone), [[]; 0]);
}
