//! Draining: what a server waits for before it stops, and where its clients go.

use super::*;

#[test]
fn drain_waits_for_peer_acknowledgement() {
    let mut replica = linked();
    let about = (RoomId::new(7), AccountId::new(8), Mid::new(9));
    let topic = Body::from(Topic { nick: "ann".into(), text: "tea".into() });
    replica.node.append(at(2), Hlc::default(), about, &topic).unwrap();
    replica.handle(at(2), Input::Drain);
    assert_eq!(replica.state(), ServerState::Stopping);

    // Being sent and on this disk is not enough. The log's boot event counts too.
    let batch = save(&mut replica).expect("the event is written");
    assert_eq!(replica.drain().missing, [(nth_name(2), 2)]);
    let last = batch.entries.last().expect("two events");
    let have = |upto| Have { log: Log::of(replica.node.config.me.origin), upto, chain: last.chain };
    let haves = vec![have(2)];
    replica.handle(at(4), Input::Frame(LINK, Frame::Have(Haves { haves })));
    assert_eq!(replica.drain(), DrainStatus::default());
    assert!(replica.drain().is_done());

    // An unlinked server is listed, but not waited for if it has everything.
    replica.handle(at(5), Input::LinkDown(LINK));
    assert_eq!(replica.drain().unreachable, [nth_name(2)]);
    assert!(replica.drain().is_done());
}

#[test]
fn drain_waits_for_majority_even_without_links() {
    let mut replica = linked();
    let about = (RoomId::new(7), AccountId::new(8), Mid::new(9));
    let topic = Body::from(Topic { nick: "ann".into(), text: "tea".into() });
    replica.node.append(at(2), Hlc::default(), about, &topic).unwrap();
    save(&mut replica);
    replica.handle(at(4), Input::LinkDown(LINK));
    replica.handle(at(4), Input::Drain);
    let drain = replica.drain();
    assert_eq!((drain.missing.len(), drain.not_replicated), (0, 2));
    assert!(!drain.is_done(), "its disk alone has it");
}

#[test]
fn drain_ignores_later_events_of_peers() {
    let mut replica = linked();
    replica.handle(at(2), Input::Frame(LINK, pushed(1)));
    replica.handle(at(2), Input::Drain);
    replica.handle(at(2), Input::Frame(LINK, pushed(2)));
    save(&mut replica);
    // The other server creates them and has not announced that they are on its disk.
    assert_eq!(replica.drain().missing, [(nth_name(2), 1)]);
    assert_eq!(replica.drain().not_replicated, 1);
}

#[test]
fn drain_completes_without_clients_or_missing_events() {
    let missing = vec![(nth_name(2), 1)];
    assert!(DrainStatus::default().is_done());
    assert!(!DrainStatus { sessions: 1, ..DrainStatus::default() }.is_done());
    assert!(!DrainStatus { missing, ..DrainStatus::default() }.is_done());
    let unreachable = vec![nth_name(2)];
    assert!(
        DrainStatus { unreachable, ..DrainStatus::default() }.is_done(),
        "nobody is waited for"
    );
}

#[test]
fn drain_redirects_clients_once_and_can_be_cancelled() {
    let mut replica = linked();
    replica.handle(at(2), Input::SessionUp(SessionId(1)));
    replica.handle(at(2), Input::Drain);
    replica.handle(at(2), Input::Drain);
    assert_eq!(leaving(&mut replica), 1);

    replica.handle(at(3), Input::Resume);
    assert_eq!(replica.state(), ServerState::Ready);
    replica.handle(at(4), Input::Stop);
    replica.handle(at(4), Input::Resume);
    assert_eq!(replica.state(), ServerState::Stopping, "a stop is not given up");
}

#[test]
fn clients_are_redirected_to_responsive_servers_or_all() {
    let named = |links: &[u8], stops_at: u64| {
        let mut replica = of_three(DiskHealth::Sound, links);
        replica.handle(at(2), Input::SessionUp(SessionId(1)));
        for ms in (3..stops_at).step_by(500) {
            replica.handle_timeout(at(ms));
            replica.handle(
                at(ms),
                Input::Frame(LinkId(3), Frame::Ping(Ping { sent_micros: 0, clock_ms: ms })),
            );
        }
        outputs(&mut replica);
        replica.handle(at(stops_at), Input::Stop);
        let emitted = outputs(&mut replica);
        let servers = emitted.iter().find_map(|output| match output {
            Output::Deliver { item, .. } => match &**item {
                Item::Leaving(moving) => Some(moving.servers.clone()),
                _ => None,
            },
            _ => None,
        });
        servers.unwrap().into_iter().map(|server| server.name).collect::<Vec<_>>()
    };
    assert_eq!(named(&[3], 3), [nth_name(3)], "the other is not linked");
    assert_eq!(named(&[2, 3], 3), [nth_name(2), nth_name(3)]);
    assert_eq!(named(&[2, 3], 2600), [nth_name(3)], "the other has been silent for long");
    assert_eq!(named(&[], 3), [nth_name(2), nth_name(3)]);
}

#[test]
fn stop_is_announced_to_peers_but_drain_is_not() {
    let mut replica = linked();
    let leaving = |replica: &mut Replica| {
        frames(&outputs(replica)).iter().any(|(_, frame)| matches!(frame, Frame::Leaving(_)))
    };
    replica.handle(at(5), Input::Drain);
    assert!(!leaving(&mut replica));
    replica.handle(at(5), Input::Stop);
    assert!(leaving(&mut replica));
}
