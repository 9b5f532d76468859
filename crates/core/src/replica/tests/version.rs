//! Mixed-version clusters: which servers may link, and when feature changes are written.

use super::*;
use crate::chat::features::FUTURE_FEATURE;
use crate::kit::Disk;
use crate::store::register::{Register, RegisterKey};
use crate::types::event::{Change, Merge};
use crate::types::time::Key;
use crate::wire::frame::{CHANGES_FROM, Events, PresenceUpdate, SERVER_MINOR};

const NEW: u16 = CHANGES_FROM;
const OLD: u16 = CHANGES_FROM - 1;
/// The next release, which has the feature [`FUTURE_FEATURE`].
const NEXT: u16 = SERVER_MINOR + 1;
/// A feature of some release after that.
const UNKNOWN: u16 = 999;
const ABOUT: (RoomId, AccountId, Mid) = (RoomId::new(7), AccountId::new(8), Mid::new(9));

fn change() -> Change {
    Change { nick: "ann".into(), feature: 1, about: 2, merge: Merge::Last, value: vec![3] }
}

fn peer(n: u8, minor: u16) -> Peer {
    Peer {
        slot: nth_name(n),
        generation: 0,
        server: ServerId::new(n.into()),
        origin: Origin::at(0, n.into()),
        standing: DiskHealth::Sound,
        minor,
    }
}

/// `s1` of three, linked with these servers, each of that minor version.
fn linked_with(servers: &[(u8, u16)]) -> Replica {
    let mut replica = of_three(DiskHealth::Sound, &[]);
    for (n, minor) in servers {
        replica.handle(at(1), Input::LinkUp(LinkId((*n).into()), peer(*n, *minor)));
    }
    save(&mut replica);
    replica
}

fn write(replica: &mut Replica) -> Result<(), String> {
    write_of(replica, 1)
}

fn write_of(replica: &mut Replica, feature: u16) -> Result<(), String> {
    let change = Change { feature, ..change() };
    replica.append_change(at(2), Hlc::default(), ABOUT, &change).map(|_| ())
}

fn changed() -> Event {
    let (room, actor, mid) = ABOUT;
    let hlc = Hlc::at_ms(at(2).wall_ms);
    let wall_ms = at(2).wall_ms;
    let kind = Change::KIND;
    let body = change().encode();
    Event { seq: 1, hlc, wall_ms, room, actor, mid, kind, body }
}

/// A change that was written at `s2`.
fn pushed_change(feature: u16) -> Frame {
    let event = Event { body: Change { feature, ..change() }.encode(), ..changed() };
    let log = Log::of(Origin::at(0, 2));
    let chain = event.chain(CHAIN_START);
    Frame::Events(Events { log, base: 1, hops: 0, events: vec![Arc::new(event)], chain })
}

fn too_old(n: u8) -> String {
    format!("s{n} runs an older version of chatty-server than this cluster needs; upgrade it")
}

#[test]
fn change_rejection_names_blocking_servers() {
    let refused = |servers: &[(u8, u16)]| write(&mut linked_with(servers)).err();
    let old = "s2 runs an older version of chatty-server; upgrade it";
    let unseen = "s3 has not been seen yet; start it";
    assert_eq!(refused(&[(2, OLD), (3, NEW)]).as_deref(), Some(old));
    assert_eq!(refused(&[(2, NEW)]).as_deref(), Some(unseen));
    assert_eq!(refused(&[(2, OLD)]), Some(format!("{old}. {unseen}")));
    assert_eq!(refused(&[(2, NEW), (3, NEW + 1)]), None);
}

#[test]
fn changes_wait_until_all_servers_support_them() {
    let allowed = |minor| {
        linked_with(&[(2, minor), (3, NEW)]).node.check_changes_supported().map_err(String::from)
    };
    let reason = "s2 runs an older version of chatty-server; upgrade it";
    assert_eq!([OLD, NEW].map(allowed), [Err(reason.into()), Ok(())]);
}

#[test]
fn last_known_version_counts_while_unlinked() {
    let mut replica = linked_with(&[(2, NEW), (3, NEW)]);
    replica.handle(at(2), Input::LinkDown(LinkId(3)));
    assert_eq!(write(&mut replica.clone()), Ok(()));
    replica.handle(at(2), Input::LinkUp(LinkId(4), peer(3, OLD)));
    replica.handle(at(2), Input::LinkDown(LinkId(4)));
    let reason = "s3 runs an older version of chatty-server; upgrade it";
    assert_eq!(write(&mut replica), Err(reason.into()));
}

/// A run of `s1` on this disk that links to these servers.
fn run(disk: &mut Disk, met: &[(u8, u16)]) -> Replica {
    let mut replica = Replica::new(config(1, 3), &disk.load(), 1, at(0));
    for (n, minor) in met {
        replica.handle(at(1), Input::LinkUp(LinkId((*n).into()), peer(*n, *minor)));
    }
    persist_to(&mut replica, disk);
    replica
}

/// Commits the pending writes to the disk.
fn persist_to(replica: &mut Replica, disk: &mut Disk) {
    while let Some((token, batch)) = persist(&outputs(replica)) {
        replica.handle(at(2), Input::Persisted(token, disk.commit(&batch)));
    }
}

#[test]
fn last_known_version_survives_restart() {
    let mut disk = Disk::default();
    run(&mut disk, &[(2, NEW), (3, NEW)]);
    assert_eq!(write(&mut run(&mut disk, &[(2, NEW)])), Ok(()), "s3 is away");
    run(&mut disk, &[(3, OLD)]);
    let reason = "s3 runs an older version of chatty-server; upgrade it";
    assert_eq!(write(&mut run(&mut disk, &[])), Err(reason.into()));
}

#[test]
fn older_server_is_disconnected_before_change_is_forwarded() {
    let mut replica = linked_with(&[(2, NEW), (3, OLD)]);
    replica.handle(at(3), Input::Frame(LinkId(2), pushed_change(1)));
    let emitted = outputs(&mut replica);
    assert!(emitted.contains(&Output::Close(LinkId(3), too_old(3))), "{emitted:?}");
    let reaches_it = |output: &Output| match output {
        Output::Send { links, frame, .. } => {
            links.contains(&LinkId(3)) && matches!(**frame, Frame::Events(_) | Frame::Range(_))
        }
        _ => false,
    };
    assert!(!emitted.iter().any(reaches_it), "{emitted:?}");
    assert_eq!(replica.node.unreachable(), [nth_name(3)]);
    // It may come back as soon as it is upgraded, and this server writes changes too.
    let admitted = [OLD, NEW].map(|minor| replica.admits(&peer(3, minor)));
    assert_eq!(admitted, [Err(too_old(3)), Ok(())]);
    assert_eq!(write(&mut replica), Ok(()));
}

#[test]
fn users_of_disconnected_server_expire_after_grace() {
    let mut replica = linked_with(&[(2, NEW), (3, OLD)]);
    let here = PresenceUpdate { full: true, here: vec![(ABOUT.1, None)], gone: Vec::new() };
    replica.handle(at(2), Input::Frame(LinkId(3), Frame::Presence(here)));
    replica.handle(at(2), Input::Frame(LinkId(2), pushed_change(1)));
    outputs(&mut replica);
    let is_here = [30_001, 30_002].map(|ms| {
        replica.handle_timeout(at(ms));
        replica.chat.presence.is_attached(ABOUT.1)
    });
    assert_eq!(is_here, [true, false]);
}

/// The state of a disk with a change of this feature.
fn changed_disk(feature: u16) -> LoadedState {
    let key = Key { hlc: Hlc::default(), origin: Origin::new(1), seq: 1 };
    let by = ABOUT.1;
    let value = Register::Feature { key, merge: Merge::Last, value: vec![3], by };
    let registers = vec![(RegisterKey::Feature(feature, ABOUT.0, 2), value)];
    LoadedState { registers, ..LoadedState::default() }
}

#[test]
fn an_older_server_is_refused_once_a_disk_has_changes() {
    let admits = |loaded: &LoadedState, minor| {
        Replica::new(config(1, 3), loaded, 1, at(0)).admits(&peer(2, minor))
    };
    assert_eq!(admits(&LoadedState::default(), OLD), Ok(()));
    assert_eq!([OLD, NEW].map(|minor| admits(&changed_disk(1), minor)), [Err(too_old(2)), Ok(())]);
    let later = changed_disk(FUTURE_FEATURE);
    assert_eq!([NEW, NEXT].map(|minor| admits(&later, minor)), [Err(too_old(2)), Ok(())]);
}

#[test]
fn disk_and_replica_report_use_of_changes() {
    for (disk, changed) in [(LoadedState::default(), false), (changed_disk(1), true)] {
        let replica = Replica::new(config(1, 3), &disk, 1, at(0));
        assert_eq!([disk.uses_changes(), replica.uses_changes()], [changed; 2]);
    }
}

#[test]
fn new_feature_waits_for_all_servers_but_old_ones_do_not() {
    let mut replica = linked_with(&[(2, NEW), (3, NEXT)]);
    let reason = "s2 runs an older version of chatty-server; upgrade it";
    let written = [1, FUTURE_FEATURE].map(|feature| write_of(&mut replica, feature));
    assert_eq!(written, [Ok(()), Err(reason.into())]);
    assert_eq!(write_of(&mut linked_with(&[(2, NEXT), (3, NEXT)]), FUTURE_FEATURE), Ok(()));
}

#[test]
fn first_use_disconnects_only_servers_lacking_the_feature() {
    let after = |feature| {
        let mut replica = linked_with(&[(2, NEXT), (3, NEW)]);
        replica.handle(at(3), Input::Frame(LinkId(2), pushed_change(feature)));
        let emitted = outputs(&mut replica).into_iter();
        let closed =
            emitted.filter(|output| matches!(output, Output::Close(..))).collect::<Vec<_>>();
        assert_eq!(write(&mut replica), Ok(()), "an older feature changes nothing of that");
        (closed, replica.admits(&peer(3, NEW)))
    };
    assert_eq!(after(1), (vec![], Ok(())));
    assert_eq!(
        after(FUTURE_FEATURE),
        (vec![Output::Close(LinkId(3), too_old(3))], Err(too_old(3)))
    );
}

/// How often a server logs that it is too old.
fn advice(replica: &mut Replica) -> usize {
    let is_advice = |output: &&Output| match output {
        Output::Log(_, message) => message.starts_with("this server runs an older version"),
        _ => false,
    };
    outputs(replica).iter().filter(is_advice).count()
}

#[test]
fn outdated_server_warns_once_per_run_and_keeps_links() {
    let reported = |feature| {
        let mut replica = linked_with(&[(2, NEXT), (3, NEW)]);
        let reported = [1, 2].map(|_time| {
            replica.handle(at(3), Input::Frame(LinkId(2), pushed_change(feature)));
            advice(&mut replica)
        });
        (reported, replica.node.links.len())
    };
    assert_eq!([reported(1), reported(UNKNOWN)], [([0, 0], 2), ([1, 0], 2)]);
    let starts = |disk: LoadedState| advice(&mut Replica::new(config(1, 3), &disk, 1, at(0)));
    assert_eq!([1, UNKNOWN].map(|feature| starts(changed_disk(feature))), [0, 1]);
}

#[test]
fn unknown_features_changes_are_kept_for_upgrade() {
    let mut disk = Disk::default();
    let mut replica = run(&mut disk, &[(2, NEXT), (3, NEXT)]);
    replica.handle(at(3), Input::Frame(LinkId(2), pushed_change(UNKNOWN)));
    persist_to(&mut replica, &mut disk);
    assert_eq!(disk.load().features().collect::<Vec<_>>(), [UNKNOWN]);
}

#[test]
fn recovered_change_disconnects_no_older_server() {
    let mut replica = linked_with(&[(2, OLD), (3, NEW)]);
    let other = Event { kind: 60_000, body: Vec::new(), ..changed() };
    let log = crate::types::id::Log::of(peer(3, NEW).origin);
    let entry = |event| crate::store::Entry { log, event: Arc::new(event), chain: 0 };
    let set_aside = vec![entry(changed()), entry(other)];
    replica.handle(at(3), Input::Recovered(set_aside));
    // The log's boot event and the event that is not a change.
    assert_eq!(replica.node.broadcast.next_seq() - 1, 2);
    assert_eq!((replica.uses_changes(), replica.node.links.len()), (false, 2));

    replica.handle(at(3), Input::LinkDown(LinkId(2)));
    replica.handle(at(3), Input::LinkUp(LinkId(4), peer(2, NEW)));
    replica.handle(at(3), Input::Recovered(vec![entry(changed())]));
    assert_eq!((replica.uses_changes(), replica.node.broadcast.next_seq() - 1), (true, 3));
}
