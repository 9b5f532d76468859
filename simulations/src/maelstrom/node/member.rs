//! An initialized node: its broadcast, its disk, and the clients that wait for that disk.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::config::{Config, Feeds, InitialPush, LinkReliability, Mesh, ServerIdentity};
use chatty_core::event::{Body, Event, Msg};
use chatty_core::id::{AccountId, LinkId, Log, Mid, Origin, RoomId, ServerId, ServerName};
use chatty_core::io::Peer;
use chatty_core::kit::{self, Disk};
use chatty_core::node::broadcast::Broadcast;
use chatty_core::node::clock::Clock;
use chatty_core::session::ServerAddr;
use chatty_core::store::Batch;
use chatty_core::time::{Hlc, Now};
use serde_json::Value;

use super::Options;

/// A node after `init`.
pub(super) struct Member {
    pub(super) name: String,
    pub(super) names: Vec<String>,
    pub(super) broadcast: Broadcast,
    pub(super) clock: Clock,
    pub(super) disk: Disk,
    /// The clients that wait for the fsync of a local event, by sequence number.
    pub(super) waiting: BTreeMap<u64, (String, u64)>,
    /// The values on the disk, in arrival order.
    pub(super) values: Vec<Value>,
    /// The same values as text, for deduplication.
    texts: BTreeSet<String>,
}

/// The server name of the `n`th node. Node IDs are arbitrary, but all nodes receive them in the
/// same order.
fn name_of_server(n: usize) -> ServerName {
    ServerName::new(format!("n{n}")).unwrap_or_else(|name| unreachable!("{name} is a slot"))
}

/// Node IDs cannot distinguish two runs of a node, and Maelstrom never restarts one.
fn origin_of(n: usize) -> Origin {
    Origin::new(n as u128 + 1)
}

impl Member {
    pub(super) fn new(
        options: Options,
        seed: u64,
        now: Now,
        name: &str,
        names: Vec<String>,
    ) -> Self {
        let me = names.iter().position(|other| other == name).unwrap_or(0);
        let servers = (0..names.len())
            .map(|n| ServerAddr { name: name_of_server(n), addr: String::new() })
            .collect();
        let timing = options.timing();
        let clock = Clock::new(Hlc::default(), timing.max_skew_ms);

        let usual = kit::config(1, 1);
        let server = ServerId::new(me as u128 + 1);
        let config = Config {
            me: ServerIdentity {
                slot: name_of_server(me),
                server,
                origin: origin_of(me),
                ..usual.me
            },
            servers,
            feeds: Feeds::Some(options.feeds),
            mesh: Mesh { start: InitialPush::Pruned, links: LinkReliability::Lossy },
            timing,
            ..usual
        };

        let disk = Disk::default();
        let mut broadcast = Broadcast::new(&config, &disk.load(), seed, now);
        for n in (0..names.len()).filter(|n| *n != me) {
            let server = ServerId::new(n as u128 + 1);
            let peer =
                Peer { slot: name_of_server(n), server, origin: origin_of(n), ..kit::peer(1) };
            broadcast.link_up(peer, LinkId(n as u64));
        }

        Self {
            name: name.into(),
            names,
            broadcast,
            clock,
            disk,
            waiting: BTreeMap::new(),
            values: Vec::new(),
            texts: BTreeSet::new(),
        }
    }

    /// The link to another node.
    pub(super) fn link(&self, name: &str) -> Option<LinkId> {
        let other = |known: &String| known == name && *known != self.name;
        self.names.iter().position(other).map(|n| LinkId(n as u64))
    }

    pub(super) fn name_of(&self, LinkId(n): LinkId) -> Option<String> {
        self.names.get(usize::try_from(n).ok()?).cloned()
    }

    /// Appends a client's value to the local log and returns its sequence number.
    pub(super) fn append(&mut self, now: Now, client: &str, text: String) -> u64 {
        let hlc = self.clock.stamp(now, Hlc::default());
        let seq = self.broadcast.next_seq();
        let body = Body::from(Msg { nick: client.into(), text });
        self.broadcast.append(Event {
            seq,
            hlc,
            wall_ms: now.wall_ms,
            room: RoomId::public("broadcast"),
            actor: AccountId::new(0),
            // The ID is unique per timestamp and node, so no two values count as one message.
            mid: Mid::new((u128::from(hlc.bits()) << 64) | self.broadcast.server().bits()),
            kind: body.kind(),
            body: body.encode(),
        });
        seq
    }

    /// Makes a persisted batch's values readable. Returns the clients and request IDs to
    /// acknowledge.
    pub(super) fn publish(&mut self, batch: &Batch) -> Vec<(String, u64)> {
        let own = Log::of(Origin::new(self.broadcast.server().bits()));
        let mut answers = Vec::new();
        for entry in &batch.entries {
            if let Some(Body::Msg(msg)) = entry.event.body()
                && let Ok(value) = serde_json::from_str(&msg.text)
                && self.texts.insert(msg.text)
            {
                self.values.push(value);
            }
            if entry.log == own {
                answers.extend(self.waiting.remove(&entry.event.seq));
            }
        }
        answers
    }
}
