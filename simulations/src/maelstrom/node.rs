//! A Maelstrom node: the real [broadcast](chatty_core::node::broadcast), with lines as input and
//! output.
//!
//! Call [`Node::handle_line`] for each input line, then [`Node::flush`], which also fires due
//! timers, then [`Node::poll`] until it is empty. Flush again at [`Node::next_deadline`].
//! Everything that one flush sends to a peer is one message.
//!
//! The cluster consists of the nodes that `init` names, fully connected. Maelstrom's network
//! carries messages between any two nodes, drops them silently, and reports no link state. The
//! offered topology is validated and ignored. A client's broadcast becomes an event in the node's
//! own log. It is acknowledged and readable once it is on the node's disk. The disk is in memory,
//! so a killed node is not restarted with it, as in Maelstrom.

mod member;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::num::NonZeroU8;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::config::Timing;
use chatty_core::event::TEXT_BYTES_MAX;
use chatty_core::id::LinkId;
use chatty_core::io::Output;
use chatty_core::node::broadcast::BroadcastStats;
use chatty_core::time::{Now, Time};
use chatty_core::wire::frame::Frame;
use serde_json::{Map, Value, json};

use super::message::{Code, Message, decode_frames, encode_frames};
use member::Member;

/// The maximum number of nodes in a cluster.
pub const NODES_MAX: usize = 1000;
/// The maximum number of values that a node accepts from clients. Beyond it, the node reports a
/// full disk.
pub const VALUES_MAX: u64 = 1_000_000;

/// A node's startup options.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// How many nodes push each other node's values to this one.
    pub feeds: NonZeroU8,
    /// The typical latency of a message. Repair waits for what is probably in flight.
    pub hop: Duration,
}

impl Default for Options {
    fn default() -> Self {
        Self { feeds: NonZeroU8::MIN, hop: Duration::from_millis(100) }
    }
}

impl Options {
    /// A `Have` waits up to 2 seconds for other frames to travel with. With 25 nodes and two
    /// broadcasts per second from each, 2% of them are sent alone.
    fn timing(self) -> Timing {
        let ms = Duration::from_millis;
        let defaults = Timing::default();
        Timing {
            have_tick: ms(2000),
            ack_tick: ms(2000), // clients are answered by this node's own disk
            // An announcement overtakes its event by at most one hop.
            ihave_timeout: self.hop,
            gap_delay: self.hop,
            want_retry_min: self.hop * 3, // a round trip plus a 50% margin
            want_retry_max: self.hop * 4,
            // A `Have` may wait for 2 seconds and travels both ways.
            suspect_after: ms(2500) + self.hop * 5,
            ping_period: ms(500),
            ..defaults
        }
    }
}

/// A node's output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeOutput {
    /// A message for standard output, without a line terminator.
    Line(String),
    /// A warning for standard error about something that was ignored.
    Diagnostic(String),
}

/// A node.
pub struct Node {
    options: Options,
    seed: u64,
    member: Option<Member>,
    out: VecDeque<NodeOutput>,
}

impl Node {
    /// Creates a node that waits for `init`. `seed` seeds its randomness.
    pub const fn new(options: Options, seed: u64) -> Self {
        Self { options, seed, member: None, out: VecDeque::new() }
    }

    /// Handles an input line.
    pub fn handle_line(&mut self, now: Now, line: &str) {
        match Message::parse(line) {
            Ok(message) => self.message(now, &message),
            Err(error) => self.warn(format!("ignored {error}")),
        }
    }

    fn message(&mut self, now: Now, message: &Message) {
        if message.kind() == "frames" {
            if let Err(error) = self.frames(now, message) {
                self.warn(format!("ignored frames of {:?}: {error}", message.src));
            }
            return;
        }

        let done = match message.kind() {
            "init" => self.init(now, message).map(|()| Some(body("init_ok"))),
            "topology" => self.topology(message).map(|()| Some(body("topology_ok"))),
            "broadcast" => self.broadcast(now, message).map(|()| None),
            "read" => self.read(),
            "error" => {
                // This node sends no request that could fail.
                self.warn(format!("ignored an error: {}", message.line()));
                return;
            }
            "" => Err((Code::Malformed, "the body has no \"type\"".into())),
            other => {
                let known = "init, topology, broadcast and read";
                Err((Code::NotSupported, format!("{other:?} is not among {known}")))
            }
        };

        match done {
            Ok(Some(answer)) => self.answer(message, answer),
            Ok(None) => {} // answered when the disk has it
            Err((code, text)) => self.refuse(message, code, &text),
        }
    }

    fn init(&mut self, now: Now, message: &Message) -> Result<(), (Code, String)> {
        let wrong = |text: &str| (Code::Malformed, text.to_string());
        let name = message.text("node_id").ok_or_else(|| wrong("\"node_id\" is no text"))?;
        let Some(Value::Array(ids)) = message.body.get("node_ids") else {
            return Err(wrong("\"node_ids\" is no list"));
        };

        let names: Option<Vec<String>> =
            ids.iter().map(|id| id.as_str().map(ToString::to_string)).collect();
        let names = names.ok_or_else(|| wrong("\"node_ids\" has something that is no text"))?;
        if names.iter().collect::<BTreeSet<_>>().len() < names.len() {
            return Err(wrong("\"node_ids\" names a node twice"));
        }
        if names.len() > NODES_MAX {
            return Err((Code::Malformed, format!("more than {NODES_MAX} nodes")));
        }
        if !names.iter().any(|other| other == name) {
            return Err(wrong("\"node_id\" is not among \"node_ids\""));
        }

        match &self.member {
            Some(member) if member.name == name && member.names == names => Ok(()),
            Some(member) => {
                let text =
                    format!("this is {} already, of other nodes or another name", member.name);
                Err((Code::Precondition, text))
            }
            None => {
                self.member = Some(Member::new(self.options, self.seed, now, name, names));
                Ok(())
            }
        }
    }

    /// Validates and ignores the topology. A node may choose its own neighbours, and ours are
    /// better than a grid's.
    fn topology(&self, message: &Message) -> Result<(), (Code, String)> {
        self.member()?;
        match message.body.get("topology") {
            Some(Value::Object(_)) => Ok(()),
            _ => Err((Code::Malformed, "\"topology\" is no object".into())),
        }
    }

    fn broadcast(&mut self, now: Now, message: &Message) -> Result<(), (Code, String)> {
        let member = self.member.as_mut().ok_or_else(uninitialised)?;
        let Some(value) = message.body.get("message") else {
            return Err((Code::Malformed, "\"message\" is missing".into()));
        };

        let text = value.to_string();
        if text.len() > TEXT_BYTES_MAX {
            let text = format!("\"message\" has {} bytes, over {TEXT_BYTES_MAX}", text.len());
            return Err((Code::Malformed, text));
        }
        if member.broadcast.is_full() || member.broadcast.next_seq() > VALUES_MAX {
            return Err((Code::Unavailable, "the disk takes no more".into()));
        }

        let seq = member.append(now, &message.src, text);
        if let Some(id) = message.id() {
            member.waiting.insert(seq, (message.src.clone(), id));
        }
        Ok(())
    }

    fn read(&self) -> Result<Option<Map<String, Value>>, (Code, String)> {
        let mut answer = body("read_ok");
        answer.insert("messages".into(), Value::Array(self.member()?.values.clone()));
        Ok(Some(answer))
    }

    fn frames(&mut self, now: Now, message: &Message) -> Result<(), String> {
        let member = self.member.as_mut().ok_or_else(|| "not initialised yet".to_string())?;
        let link = member.link(&message.src).ok_or("it is no node of this cluster")?;
        let frames = decode_frames(&message.body).map_err(|error| error.to_string())?;
        for frame in frames {
            member.broadcast.frame(now, link, frame)?;
        }
        for stamp in member.broadcast.take_received() {
            member.clock.observe(now, stamp);
        }
        Ok(())
    }

    fn member(&self) -> Result<&Member, (Code, String)> {
        self.member.as_ref().ok_or_else(uninitialised)
    }

    /// Fires due timers and produces output. Call it after each batch of input.
    pub fn flush(&mut self, now: Now) {
        let Some(member) = &mut self.member else { return };
        if member.broadcast.next_deadline().is_some_and(|at| at <= now.time) {
            member.broadcast.handle_timeout(now);
        }

        let mut frames: BTreeMap<LinkId, Vec<Arc<Frame>>> = BTreeMap::new();
        let mut answers = Vec::new();
        loop {
            member.broadcast.flush(now);
            let mut done = true;
            while let Some(output) = member.broadcast.poll_output() {
                done = false;
                match output {
                    Output::Send { links, class, frame, cost } => {
                        for link in links {
                            frames.entry(link).or_default().push(frame.clone());
                            member.broadcast.wrote(link, class, cost);
                        }
                    }
                    Output::Persist(token, batch) => {
                        member.disk.commit(&batch);
                        if let Some(batch) = member.broadcast.persisted(now, token) {
                            answers.extend(member.publish(&batch));
                        }
                    }
                    Output::Read(token, query) => {
                        let rows = member.disk.read(&query);
                        member.broadcast.read_done(token, rows);
                    }
                    Output::Log(severity, what) => {
                        self.out.push_back(NodeOutput::Diagnostic(format!("{severity:?}: {what}")));
                    }
                    Output::Damaged(what) => self.out.push_back(NodeOutput::Diagnostic(what)),
                    // There are no send queues, link failures or sessions here.
                    Output::DropQueue(..)
                    | Output::Close(..)
                    | Output::Password(..)
                    | Output::Deliver { .. }
                    | Output::CloseSession(_)
                    | Output::DropSession(_) => {}
                }
            }

            if done {
                break;
            }
        }

        for (link, frames) in frames {
            let Some(dest) = member.name_of(link) else { continue };
            let message = Message { src: member.name.clone(), dest, body: encode_frames(&frames) };
            self.out.push_back(NodeOutput::Line(message.line()));
        }

        let src = member.name.clone();
        for (client, id) in answers {
            self.reply(&src, &client, id, body("broadcast_ok"));
        }
    }

    /// When [`Self::flush`] must be called even without input.
    pub fn next_deadline(&self) -> Option<Time> {
        self.member.as_ref()?.broadcast.next_deadline()
    }

    /// Returns the next output.
    pub fn poll(&mut self) -> Option<NodeOutput> {
        self.out.pop_front()
    }

    /// The values that a `read` would return now.
    pub fn values(&self) -> &[Value] {
        self.member.as_ref().map_or(&[], |member| &member.values)
    }

    /// The broadcast's counters.
    pub fn counts(&self) -> BroadcastStats {
        self.member.as_ref().map(|member| member.broadcast.counts()).unwrap_or_default()
    }

    /// Panics if an invariant of the broadcast is violated.
    pub fn assert_invariants(&self) {
        if let Some(member) = &self.member {
            member.broadcast.assert_invariants();
        }
    }

    fn answer(&mut self, message: &Message, answer: Map<String, Value>) {
        if let Some(id) = message.id() {
            self.reply(&message.dest, &message.src, id, answer);
        }
    }

    fn refuse(&mut self, message: &Message, code: Code, text: &str) {
        match message.id() {
            Some(id) => {
                let mut answer = body("error");
                answer.insert("code".into(), json!(code as u64));
                answer.insert("text".into(), text.into());
                self.reply(&message.dest, &message.src, id, answer);
            }
            None => self.warn(format!("ignored {}: {text}", message.line())),
        }
    }

    fn reply(&mut self, src: &str, dest: &str, id: u64, mut answer: Map<String, Value>) {
        answer.insert("in_reply_to".into(), id.into());
        let message = Message { src: src.into(), dest: dest.into(), body: answer };
        self.out.push_back(NodeOutput::Line(message.line()));
    }

    fn warn(&mut self, what: String) {
        self.out.push_back(NodeOutput::Diagnostic(what));
    }
}

fn body(kind: &str) -> Map<String, Value> {
    let mut body = Map::new();
    body.insert("type".into(), kind.into());
    body
}

fn uninitialised() -> (Code, String) {
    (Code::Unavailable, "this node was not told by init who it is".into())
}
