//! Shared helpers for testing one server through its inputs and outputs.

use super::*;
use crate::kit::{WALL_MS, commit_to_empty_disk, config, nth_name, peer, unknown_event};
use crate::store::{Batch, Outcome};
use crate::types::disk_health::DiskHealth;
use crate::types::event::{BODY_BYTES_MAX, Body, CHAIN_START, Event, Topic};
use crate::types::id::{AccountId, Log, Mid, Origin, RoomId, ServerId, SessionId};
use crate::types::time::Hlc;
use crate::wire::frame::{Have, Haves, Leaving, Ping};
use crate::wire::session::{Attach, CLIENT_MINOR, Code, Direct, Item, Request};

mod ageing;
mod availability;
mod catch_up;
mod disk;
mod drain;
mod drift;
mod files;
mod links;
mod membership;
mod settle;
mod version;

const LINK: LinkId = LinkId(1);

const fn at(ms: u64) -> Now {
    Now { time: Time::from_micros(ms * 1000), wall_ms: WALL_MS + ms }
}

/// `s1` of two, linked with `s2`, which has not announced what it holds.
fn starting() -> Replica {
    let mut replica = Replica::new(config(1, 2), &LoadedState::default(), 1, at(0));
    replica.handle(at(1), Input::LinkUp(LINK, peer(2)));
    replica
}

/// `s1` of two, linked with `s2` and accepting clients.
fn linked() -> Replica {
    let mut replica = starting();
    replica.handle(at(1), Input::Frame(LINK, Frame::Vector(Haves { haves: Vec::new() })));
    // The holders of the server names are written.
    save(&mut replica);
    assert_eq!(replica.state(), ServerState::Ready);
    replica
}

fn outputs(replica: &mut Replica) -> Vec<Output> {
    replica.flush(at(2));
    std::iter::from_fn(|| replica.poll_output()).collect()
}

/// The batch to be written.
fn persist(outputs: &[Output]) -> Option<(PersistToken, Arc<Batch>)> {
    outputs.iter().find_map(|output| match output {
        Output::Persist(token, batch) => Some((*token, batch.clone())),
        _ => None,
    })
}

/// Completes the pending writes and returns the newest batch.
fn save(replica: &mut Replica) -> Option<Arc<Batch>> {
    let mut last = None;
    while let Some((token, batch)) = persist(&outputs(replica)) {
        replica.handle(at(3), Input::Persisted(token, commit_to_empty_disk(&batch)));
        last = Some(batch);
    }
    last
}

/// An event of the other server, pushed.
fn pushed(seq: u64) -> Frame {
    let event = |seq| Arc::new(Event { seq, hlc: Hlc::at_ms(WALL_MS + seq), ..unknown_event() });
    let chain = (1..=seq).fold(CHAIN_START, |chain, seq| event(seq).chain(chain));
    let log = Log::of(Origin::at(WALL_MS, 2));
    let events = vec![event(seq)];
    Frame::Events(crate::wire::frame::Events { log, base: seq, hops: 0, events, chain })
}

/// How often the first client is redirected to other servers.
fn leaving(replica: &mut Replica) -> usize {
    let reported = |output: &Output| match output {
        Output::Deliver { sessions, item, .. } => {
            matches!(**item, Item::Leaving(_)) && *sessions == [SessionId(1)]
        }
        _ => false,
    };
    outputs(replica).iter().filter(|output| reported(output)).count()
}

fn frames(outputs: &[Output]) -> Vec<(LinkId, Frame)> {
    let sent = |output: &Output| match output {
        Output::Send { links, frame, .. } => Some((links[0], (**frame).clone())),
        _ => None,
    };
    outputs.iter().filter_map(sent).collect()
}

fn logged(outputs: &[Output]) -> Vec<(Severity, &str)> {
    let all = outputs.iter();
    all.filter_map(|output| match output {
        Output::Log(severity, message) => Some((*severity, message.as_str())),
        _ => None,
    })
    .collect()
}

/// `s1` of three, of which `s3` is linked, or both.
fn of_three(disk_health: DiskHealth, links: &[u8]) -> Replica {
    let loaded = LoadedState { disk_health, ..LoadedState::default() };
    let mut replica = Replica::new(config(1, 3), &loaded, 1, at(0));
    for n in links {
        let link = LinkId(u64::from(*n));
        replica.handle(at(1), Input::LinkUp(link, peer(*n)));
        replica.handle(at(1), Input::Frame(link, Frame::Vector(Haves { haves: Vec::new() })));
    }
    save(&mut replica);
    replica
}

#[test]
fn oversized_body_is_not_appended() {
    let mut replica = linked();
    let about = (RoomId::new(7), AccountId::new(8), Mid::new(9));
    let topic = |bytes: usize| Body::from(Topic { nick: String::new(), text: "x".repeat(bytes) });
    let mut fits = |bytes| replica.node.append(at(2), Hlc::default(), about, &topic(bytes)).is_ok();
    // Three bytes of length and one for the empty nick.
    assert!(fits(BODY_BYTES_MAX - 4));
    assert!(!fits(BODY_BYTES_MAX - 3));
    assert_eq!(replica.counts().payload_sends, 0, "nothing is sent before the tick ends");
    outputs(&mut replica);
    assert_eq!(replica.counts().payload_sends, 2, "the boot and one more");
}

#[test]
fn replica_exposes_its_rooms() {
    let mut replica = linked();
    let lobby = RoomId::public("lobby");
    let about = (lobby, AccountId::new(8), Mid::new(9));
    let create = Body::from(crate::types::event::RoomCreate { name: "lobby".into() });
    replica.node.append(at(2), Hlc::default(), about, &create).unwrap();
    save(&mut replica);
    assert_eq!(replica.replicated_state().name(lobby), Some("lobby"));
}

#[test]
#[should_panic(expected = "the driver drains the outputs")]
fn undrained_outputs_violate_invariant() {
    let mut replica = linked();
    outputs(&mut replica);
    replica.assert_invariants();
    replica.node.log(Severity::Info, "left".into());
    replica.assert_invariants();
}
