//! Sample frames between servers.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_core::event::{CHAIN_START, Retention};
use chatty_core::id::{AccountId, EventId, ServerId, ServerName};
use chatty_core::session::ServerState;
use chatty_core::types::file::FileKey;
use chatty_core::types::roster::{
    Ballot, ClusterView, Member, Roster, RosterKey, SignedRoster, Stage,
};
use chatty_core::wire::Wire as _;
use chatty_core::wire::frame::{
    Digest, EphemeralBatch, Events, FileClaims, FileRange, Frame, Have, Haves, Hello, Lagging,
    Leaving, Load, Logs, OffsetPong, Ping, PresenceUpdate, Push, Range, RawEphemeral, RolledBack,
    SERVER_MINOR, Settle, Settled, SharedConfig, TimePong, Want,
};
use chatty_core::wire::membership::{Mark, VoteMessage, VoteStep};

use super::{
    Kind, LOG, STANDINGS, account, count, event, every, number_of, numbered, numbers, room, text,
};

every! {
    PUSHES: Push = Unchanged Start;
}

const FIRST: &str = "first-hello";

/// One of each kind, plus a connection's first frame, which is decoded separately.
pub(super) fn values() -> Vec<Kind> {
    let hellos: Vec<Hello> = STANDINGS.iter().map(|disk_health| hello(*disk_health)).collect();
    let first = hellos.iter().map(|hello| (text(FIRST), hello_body(hello)));
    let mut all = count(first.collect());
    let frames = hellos.into_iter().map(Frame::Hello).chain(others()).chain(wants());
    let frames = frames.chain(membership());
    all.extend(numbered(frames.collect()));
    all
}

pub(super) fn known() -> BTreeSet<String> {
    let mut known = numbers::<Frame>();
    known.insert(text(FIRST));
    known
}

/// An input is a frame, or the body of a connection's first frame.
pub(super) fn of(bytes: &[u8]) -> BTreeSet<String> {
    let mut kinds = number_of::<Frame>(bytes);
    let first = Hello::decode(bytes).ok().filter(|hello| hello_body(hello) == bytes);
    kinds.extend(first.map(|_| text(FIRST)));
    kinds
}

/// A connection's first frame as it is decoded: its body without its kind.
fn hello_body(hello: &Hello) -> Vec<u8> {
    let mut body = Vec::new();
    Frame::Hello(hello.clone()).encode_body(&mut body);
    body
}

fn hello(disk_health: chatty_core::io::DiskHealth) -> Hello {
    let voters = ["s1", "s2"].map(|name| ServerName::new(name).expect("a name")).into();
    let common = Some(SharedConfig { voters, retention: Retention { age_ms: 7, messages: 8 } });
    let origin = LOG.origin;
    let addr = "s1:7".into();
    Hello {
        minor: SERVER_MINOR,
        origin,
        wall_ms: 9,
        addr,
        standing: disk_health,
        common,
        roster: Some(signed_roster()),
        admits_guests: Some(true),
        roster_holders: Vec::new(),
    }
}

fn signed_roster() -> SignedRoster {
    let name = ServerName::new("s1").expect("a name");
    let disk = ServerId::new(1);
    let first_address = "s1:7".into();
    let member = Member { name, generation: 0, disk, stage: Stage::Full, first_address };
    let view = ClusterView::of(Roster::first(vec![member], Some("chat.example.org".into())));
    SignedRoster::new(&RosterKey::derive(b"key"), disk, view, true)
}

fn membership() -> Vec<Frame> {
    let signed = signed_roster();
    let roster = signed.view.roster.clone();
    let ballot = Ballot { round: 1, proposer: LOG.origin };
    let mark = Mark { roster: roster.id, is_healthy: true, forked: vec![LOG] };
    let steps = [
        VoteStep::Prepare,
        VoteStep::Promise(Some((ballot, roster.clone()))),
        VoteStep::Accept(roster.clone()),
        VoteStep::Accepted,
        VoteStep::Rejected(ballot),
    ];
    let votes = steps.map(|step| Frame::Vote(VoteMessage { after: roster.id, ballot, step }));
    [Frame::Roster(signed), Frame::Mark(mark)].into_iter().chain(votes).collect()
}

fn wants() -> impl Iterator<Item = Frame> {
    PUSHES.iter().map(|push| Frame::Want(Want { log: LOG, from: 1, to: 2, push: *push }))
}

fn others() -> Vec<Frame> {
    let ping = Ping { sent_micros: 5, clock_ms: 6 };
    let events = vec![Arc::new(event(1)), Arc::new(event(2))];
    let chain = events.iter().fold(CHAIN_START, |chain, event| event.chain(chain));
    let haves = Haves { haves: vec![Have { log: LOG, upto: 2, chain }] };
    let logs = Logs { logs: vec![LOG] };
    let in_room = (AccountId::new(1), Some(room()));
    let attached = (AccountId::new(2), None);
    let event = EventId { log: LOG, seq: 1 };
    let file = FileKey::of(&super::transfers::message());
    vec![
        Frame::Ping(ping),
        Frame::Pong(ping),
        Frame::Digest(Digest::of(haves.haves.clone())),
        Frame::Vector(haves.clone()),
        Frame::Have(haves),
        Frame::Prune(logs.clone()),
        Frame::Lagging(Lagging {}),
        Frame::Leaving(Leaving {}),
        Frame::Events(Events { log: LOG, base: 1, hops: 0, events: events.clone(), chain }),
        Frame::Range(Range { log: LOG, base: 1, events, chain, done: true }),
        Frame::Range(Range { log: LOG, base: 3, events: Vec::new(), chain: 0, done: false }),
        Frame::Presence(PresenceUpdate { full: true, here: vec![attached, in_room], gone: vec![] }),
        Frame::Presence(PresenceUpdate { full: false, here: vec![attached], gone: vec![in_room] }),
        Frame::RolledBack(RolledBack { log: LOG, announced: 3, held: 2 }),
        Frame::Forked(logs),
        Frame::Load(Load { clients: 7, state: ServerState::Ready }),
        Frame::Words(EphemeralBatch {
            words: vec![RawEphemeral {
                account: account(),
                room: room(),
                number: 1,
                what: vec![0],
            }],
        }),
        Frame::Settle(Settle { event }),
        Frame::Settled(Settled { event, own: 2 }),
        Frame::TimePong(TimePong { pong: ping, wall_ms: 4, agreed_ms: 6 }),
        Frame::Carrier(true),
        Frame::OffsetPong(OffsetPong { time: ping.into(), offset_ms: -7 }),
        Frame::FileRanges(vec![FileRange { first: file, last: file, hash: 8 }]),
        Frame::KnownFileRanges(vec![FileRange { first: file, last: file, hash: 8 }]),
        Frame::Files(FileClaims { whole: vec![file], has_more: true, ..FileClaims::default() }),
        Frame::Files(FileClaims {
            gone: vec![file],
            receiving: vec![file],
            fetched: vec![(file, 5)],
            wants_more: true,
            ..FileClaims::default()
        }),
    ]
}
