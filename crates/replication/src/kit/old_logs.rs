//! Makes up the logs that a cluster has collected over years, for tests of an *aged* cluster.
//!
//! Every run of a server that writes something leaves a log. Here the servers take turns, and each
//! run has its boot event and one message. The messages are in a public room of their own, so that
//! they don't disturb a test's other rooms.

use std::sync::Arc;

use chatty_protocol::types::event::{Body, Boot, Event, Join, Msg, Nick, RoomCreate};
use chatty_protocol::types::id::{AccountId, Log, Mid, Origin, RoomId, ServerName};
use chatty_protocol::types::rng::Rng;
use chatty_protocol::types::time::Hlc;

use crate::store::{Batch, ChainVerifier, Entry, NameHolder};

/// The usual time between two runs, as with three laptops that are each started once a day.
const INTERVAL_MS: u64 = 8 * 3_600_000;
/// The age of the oldest run is at most 20 years. More runs than fit follow each other faster.
const AGE_MAX_MS: u64 = 20 * 365 * 86_400_000;
/// The author of all messages. The ID is fixed, so that a cluster can be aged more than once.
const AUTHOR: AccountId = AccountId::at(1_000_000_000_000, 1);
/// The most events in one batch.
const BATCH_EVENTS_MAX: usize = 2000;

/// The old logs of one cluster.
#[derive(Clone, Debug)]
pub struct OldLogs {
    servers: Vec<NameHolder>,
    /// The events of all logs, oldest first.
    entries: Vec<Entry>,
}

impl OldLogs {
    /// The room that has their messages.
    pub const ROOM: &str = "logbook";
    /// The nickname of the user who has created that room, and sent the messages.
    pub const NICK: &str = "keeper";

    /// The text of the message in a log. The oldest log has the number 0.
    pub fn text(number: usize) -> String {
        format!("Entry {number}: the watch has begun, and all is well.")
    }

    /// Makes up `count` logs that have ended before `now_ms`. Each of the `servers` is given with
    /// its address. The same arguments give the same logs.
    pub fn new(servers: &[(NameHolder, String)], count: usize, now_ms: u64) -> Self {
        let mut rng = Rng::new(now_ms);
        let interval_ms = INTERVAL_MS.min(AGE_MAX_MS / count.max(1) as u64);
        let mut previous_runs = vec![None; servers.len()];
        let mut entries = Vec::new();

        for number in 0..count {
            let turn = number % servers.len();
            let (holder, addr) = &servers[turn];
            let started_ms = now_ms - (count - number) as u64 * interval_ms;
            let origin = Origin::at(started_ms, rng.bits128());
            let boot = Boot {
                server: holder.server,
                slot: holder.slot.clone(),
                generation: holder.generation,
                prev: previous_runs[turn],
                addr: addr.clone(),
            };

            let mut chain = ChainVerifier::START;
            for body in bodies_of_run(number, boot) {
                let event = event_of(&body, chain.next, started_ms, &mut rng);
                entries.extend(chain.follow(Log::of(origin), Arc::new(event)));
            }
            previous_runs[turn] = Some((origin, chain.next - 1));
        }

        Self { servers: servers.iter().map(|(holder, _)| holder.clone()).collect(), entries }
    }

    /// The writes that put the logs on one server's disk. They also record that all the other
    /// servers have them.
    pub fn batches_for(&self, name: &ServerName) -> Vec<Batch> {
        let batch_of = |entries: &[Entry]| {
            let mut disks = Vec::new();
            for peer in self.servers.iter().filter(|holder| holder.slot != *name) {
                // A log's message is its last event.
                let last_events = entries.iter().filter(|entry| entry.event.kind == Msg::KIND);
                disks.extend(last_events.map(|entry| (peer.server, entry.log, entry.event.seq)));
            }
            Batch { entries: entries.to_vec(), disks, ..Batch::default() }
        };
        self.entries.chunks(BATCH_EVENTS_MAX).map(batch_of).collect()
    }
}

/// What the run with this number has written. In the first, the author arrives and creates the room.
fn bodies_of_run(number: usize, boot: Boot) -> Vec<Body> {
    let nick = OldLogs::NICK.to_owned();
    let mut bodies = vec![Body::Boot(boot)];
    if number == 0 {
        bodies.push(Body::Nick(Nick { nick: nick.clone(), before: String::new() }));
        bodies.push(Body::RoomCreate(RoomCreate { name: OldLogs::ROOM.to_owned() }));
        bodies.push(Body::Join(Join { nick: nick.clone() }));
    }
    bodies.push(Body::Msg(Msg { nick, text: OldLogs::text(number) }));
    bodies
}

/// Wraps a body in the event `seq` of a run that started at `started_ms`.
fn event_of(body: &Body, seq: u64, started_ms: u64, rng: &mut Rng) -> Event {
    let wall_ms = started_ms + seq;
    let mid = Mid::at(wall_ms, rng.bits128());
    let (room, actor, mid) = match body {
        Body::Boot(_) => (RoomId::new(0), AccountId::new(0), Mid::new(0)),
        Body::Nick(_) => (RoomId::new(0), AUTHOR, mid),
        _ => (RoomId::public(OldLogs::ROOM), AUTHOR, mid),
    };

    let hlc = Hlc::at_ms(wall_ms);
    Event { seq, hlc, wall_ms, room, actor, mid, kind: body.kind(), body: body.encode() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kit::{Disk, WALL_MS, nth_name, peer};

    #[test]
    fn disk_gets_every_log_and_knows_that_its_peers_have_them() {
        const COUNT: usize = 1500;
        let servers = [1, 2, 3].map(|n| {
            let holder = NameHolder {
                slot: nth_name(n),
                server: peer(n).server,
                generation: 0,
                minor: None,
            };
            (holder, format!("s{n}:1"))
        });

        // The disk itself checks the sequence numbers and the chains.
        let mut disk = Disk::default();
        for batch in OldLogs::new(&servers, COUNT, WALL_MS).batches_for(&nth_name(1)) {
            disk.commit(&batch);
        }

        assert_eq!(disk.logs.len(), COUNT);
        assert_eq!(disk.sums[&RoomId::public(OldLogs::ROOM)].messages, COUNT as u64);
        assert_eq!(disk.disks.len(), 2 * COUNT);
        for ((server, log), upto) in &disk.disks {
            assert_ne!(*server, peer(1).server);
            assert_eq!(*upto, disk.upto(*log));
        }
    }
}
