//! The clients of Maelstrom's broadcast workload, and the analysis of their answers.
//!
//! There is one client per node. Each operation is a `broadcast` of the next number or a `read`,
//! with equal probability. The time between operations is uniform up to twice the mean. As in
//! Jepsen's `set-full` checker, a value is *known* from its acknowledgement or the end of the first
//! read that contains it, *lost* if the final reads lack it, and *stable* when no later read lacks
//! it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_core::rng::Rng;
use chatty_core::time::Time;
use serde_json::json;

use super::message::Message;

/// How long a client waits for an answer.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The kind of a client's request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RequestKind {
    Init,
    Topology,
    Broadcast(u64),
    Read,
    FinalRead,
}

/// What was observed about a broadcast value.
#[derive(Clone, Copy, Debug, Default)]
pub struct ValueStatus {
    /// When a client first knew of it.
    pub known: Option<Time>,
    /// When the last read without it started.
    pub absent: Option<Time>,
    /// How many of the final reads contain it.
    pub finals: usize,
}

/// All clients.
pub struct Clients {
    nodes: Vec<String>,
    rng: Rng,
    /// The mean time between operations.
    every: Duration,
    last_id: u64,
    next_value: u64,
    /// Unanswered requests by ID, with their node and start time.
    open: BTreeMap<u64, (RequestKind, usize, Time)>,
    statuses: BTreeMap<u64, ValueStatus>,
    broadcasts: u64,
    reads: u64,
    timed_out: u64,
    /// The problems found in the answers.
    errors: Vec<String>,
}

impl Clients {
    /// Creates the clients of these nodes, with `rate` operations per second in total.
    pub fn new(nodes: Vec<String>, rate: u32, rng: Rng) -> Self {
        Self {
            nodes,
            rng,
            every: Duration::from_secs(1) / rate.max(1),
            last_id: 0,
            next_value: 0,
            open: BTreeMap::new(),
            statuses: BTreeMap::new(),
            broadcasts: 0,
            reads: 0,
            timed_out: 0,
            errors: Vec::new(),
        }
    }

    fn send_request(&mut self, now: Time, to: usize, kind: RequestKind) -> (usize, String) {
        self.last_id += 1;
        let mut body = match kind {
            RequestKind::Init => json!({
                "type": "init", "node_id": self.nodes[to], "node_ids": self.nodes,
            }),
            // Maelstrom offers a grid. A line is enough for a node that ignores the topology.
            RequestKind::Topology => json!({"type": "topology", "topology": {
                &self.nodes[to]: [self.nodes[(to + 1) % self.nodes.len()]],
            }}),
            RequestKind::Broadcast(value) => json!({"type": "broadcast", "message": value}),
            RequestKind::Read | RequestKind::FinalRead => json!({"type": "read"}),
        };
        body["msg_id"] = self.last_id.into();

        let body = body.as_object().cloned().unwrap_or_default();
        let src = format!("c{to}");
        let dest = self.nodes[to].clone();
        self.open.insert(self.last_id, (kind, to, now));
        (to, Message { src, dest, body }.line())
    }

    /// Sends every node its identity and its topology.
    pub fn begin(&mut self, now: Time) -> Vec<(usize, String)> {
        let all = 0..self.nodes.len();
        let inits: Vec<_> =
            all.clone().map(|n| self.send_request(now, n, RequestKind::Init)).collect();
        inits
            .into_iter()
            .chain(all.map(|n| self.send_request(now, n, RequestKind::Topology)))
            .collect()
    }

    /// Returns the next operation, or `None` if every client is busy, and the delay until the one
    /// after it.
    pub fn operate(&mut self, now: Time) -> (Option<(usize, String)>, Duration) {
        let micros = u64::try_from(self.every.as_micros()).unwrap_or(u64::MAX);
        let pause = Duration::from_micros(self.rng.below(2 * micros + 1));
        let busy: BTreeSet<usize> = self.open.values().map(|(_, node, _)| *node).collect();
        let free: Vec<usize> = (0..self.nodes.len()).filter(|n| !busy.contains(n)).collect();
        let Some(to) = free.get(self.rng.below(free.len() as u64) as usize).copied() else {
            return (None, pause);
        };

        let kind = if self.rng.one_in(2) {
            self.reads += 1;
            RequestKind::Read
        } else {
            let value = self.next_value;
            self.next_value += 1;
            self.broadcasts += 1;
            self.statuses.insert(value, ValueStatus::default());
            RequestKind::Broadcast(value)
        };
        (Some(self.send_request(now, to, kind)), pause)
    }

    /// Sends the final reads.
    pub fn end(&mut self, now: Time) -> Vec<(usize, String)> {
        self.reads += self.nodes.len() as u64;
        (0..self.nodes.len()).map(|n| self.send_request(now, n, RequestKind::FinalRead)).collect()
    }

    /// Handles an answer.
    pub fn answer(&mut self, now: Time, message: &Message) {
        let open = message.in_reply_to().and_then(|id| self.open.remove(&id));
        let Some((kind, node, since)) = open else {
            self.errors.push(format!("an answer to nothing: {}", message.line()));
            return;
        };

        let expected = match kind {
            RequestKind::Init => "init_ok",
            RequestKind::Topology => "topology_ok",
            RequestKind::Broadcast(_) => "broadcast_ok",
            RequestKind::Read | RequestKind::FinalRead => "read_ok",
        };
        if message.kind() != expected || message.src != self.nodes[node] {
            self.errors.push(format!("no answer to {kind:?}: {}", message.line()));
            return;
        }

        match kind {
            RequestKind::Init | RequestKind::Topology => {}
            RequestKind::Broadcast(value) => {
                self.statuses.entry(value).or_default().known.get_or_insert(now);
            }
            RequestKind::Read | RequestKind::FinalRead => {
                let values = message.body.get("messages").and_then(|m| m.as_array());
                let values: Option<BTreeSet<u64>> =
                    values.and_then(|all| all.iter().map(|value| value.as_u64()).collect());
                match values {
                    Some(values) => self.read(now, since, &values, kind == RequestKind::FinalRead),
                    None => self.errors.push(format!("no list of numbers: {}", message.line())),
                }
            }
        }
    }

    fn read(&mut self, now: Time, since: Time, values: &BTreeSet<u64>, last: bool) {
        for (value, status) in &mut self.statuses {
            if values.contains(value) {
                status.known.get_or_insert(now);
                status.finals += usize::from(last);
            } else {
                status.absent = status.absent.max(Some(since));
            }
        }
        for value in values.iter().filter(|value| !self.statuses.contains_key(value)) {
            self.errors.push(format!("{value} was read and never sent"));
        }
    }

    /// Times out requests that have waited too long.
    pub fn expire(&mut self, now: Time) {
        let before = self.open.len();
        self.open.retain(|_, (_, _, since)| now.since(*since) < TIMEOUT);
        self.timed_out += (before - self.open.len()) as u64;
    }

    /// Whether no request is pending.
    pub fn is_idle(&self) -> bool {
        self.open.is_empty()
    }

    /// The numbers of broadcasts and of reads started, including the final reads.
    pub const fn operations(&self) -> (u64, u64) {
        (self.broadcasts, self.reads)
    }

    /// The status of every value.
    pub const fn statuses(&self) -> &BTreeMap<u64, ValueStatus> {
        &self.statuses
    }

    /// The number of operations that timed out.
    pub const fn timed_out(&self) -> u64 {
        self.timed_out
    }

    /// Descriptions of the invalid answers.
    pub fn errors(&self) -> &[String] {
        &self.errors
    }
}

/// How long a known value took to become stable, according to the reads.
pub fn stable_after(status: &ValueStatus) -> Option<Duration> {
    let known = status.known?;
    Some(status.absent.map_or(Duration::ZERO, |absent| absent.since(known)))
}
