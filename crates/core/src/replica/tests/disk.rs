//! A server's behaviour while its disk fails, is full or has been repaired.

use super::*;

#[test]
fn write_failure_and_recovery_are_logged() {
    let mut replica = linked();
    let about = (RoomId::new(7), AccountId::new(8), Mid::new(9));
    let topic = Body::from(Topic { nick: "ann".into(), text: "tea".into() });
    replica.node.append(at(2), Hlc::default(), about, &topic).unwrap();
    let emitted = outputs(&mut replica);
    let token = emitted.iter().find_map(|output| match output {
        Output::Persist(token, _) => Some(*token),
        _ => None,
    });
    let token = token.unwrap();
    replica.handle(at(3), Input::PersistFailed(token, "full".into()));
    assert_eq!(replica.state(), ServerState::ReadOnly);
    let message = "the disk refused a write: full; writes are rejected until it recovers";
    assert_eq!(logged(&outputs(&mut replica)), [(Severity::Error, message)]);
    let outcomes = vec![Outcome::NoMessage; 2];
    replica.handle(at(4), Input::Persisted(token, Committed { outcomes, ..Committed::default() }));
    assert_eq!(replica.state(), ServerState::Ready);
    let message = "the disk accepts writes again";
    assert_eq!(logged(&outputs(&mut replica)), [(Severity::Info, message)]);
}

#[test]
fn full_disk_is_logged_and_still_replicates() {
    let mut replica = linked();
    let full = || Input::DiskSpace(Err("full".into()));
    replica.handle(at(3), full());
    replica.handle(at(3), full());
    assert_eq!(replica.state(), ServerState::ReadOnly);
    let message = "full; client writes are rejected until there is free space (reads and replication continue)";
    assert_eq!(logged(&outputs(&mut replica)), [(Severity::Error, message)], "once");

    replica.handle(at(4), Input::Frame(LINK, pushed(1)));
    assert!(save(&mut replica).is_some_and(|batch| batch.entries.len() == 1));
    assert_eq!(replica.state(), ServerState::ReadOnly, "a write that is done proves no room");

    replica.handle(at(5), Input::DiskSpace(Ok(())));
    assert_eq!(replica.state(), ServerState::Ready);
    let message = "the disk has free space again: accepting writes";
    assert_eq!(logged(&outputs(&mut replica)), [(Severity::Info, message)]);
}

#[test]
fn full_disk_redirects_clients_once_if_peers_exist() {
    let full = || Input::DiskSpace(Err("full".into()));
    let mut replica = linked();
    replica.handle(at(2), Input::SessionUp(SessionId(1)));
    // Repeated reports of the same state have no effect.
    let cases = [(Input::DiskSpace(Ok(())), (0, 0)), (full(), (1, 1)), (full(), (0, 0))];
    for (input, (sent, emitted)) in cases {
        let events = format!("{input:?}");
        replica.handle(at(3), input);
        let mut other = replica.clone();
        assert_eq!(leaving(&mut replica), sent, "{events}");
        assert_eq!(logged(&outputs(&mut other)).len(), emitted, "{events}");
    }
    replica.handle(at(4), Input::DiskSpace(Ok(())));
    replica.handle(at(4), Input::LinkDown(LINK));
    replica.handle(at(4), full());
    assert_eq!(leaving(&mut replica), 0, "nobody is linked");
}

#[test]
fn repaired_disk_counts_once_all_peers_announced() {
    let disk_health = |links: &[u8]| {
        let mut replica = of_three(DiskHealth::Lossy, links);
        replica.handle_timeout(at(100));
        replica.node.broadcast.disk_health()
    };
    assert_eq!(disk_health(&[3]), DiskHealth::Lossy);
    assert_eq!(disk_health(&[2, 3]), DiskHealth::Sound);
}
