//! Records what a run's clients did and received as a history for the checker.
//!
//! Direct messages are omitted. Nobody else receives them, and `user.rs` checks them. So is the
//! private room, which `annotations` checks.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};

use chatty_core::client::{Attached, Failure, MessageState, Ticket};
use chatty_core::event::{Body, Event};
use chatty_core::id::{AccountId, RoomId};
use chatty_core::kit::WALL_MS;
use chatty_core::session::{Line, Page};
use chatty_core::time::{Key, Time};

use crate::history::{self, ClientOp, History, Op, OpKind, SeenMessage};
use crate::injection::clones::ForkOutcome;
use crate::server::name_of_server;
use crate::user::{BUSY_ROOM, PRIVATE_ROOM, room_name};
use crate::world::{self, World};

/// The hash omits what annotations change. Every text that a server sends is compared with its
/// request instead.
pub(crate) fn seen_message(event: &Event, key: Key) -> Option<SeenMessage> {
    let identity = event.identity()?;
    let mut body = event.body();
    let mut details = event.details();
    let trailing_fields = event.trailing_fields();
    if let Some(Body::Msg(message)) = &mut body {
        message.text.clear();
    }

    details.annotations = None;
    let mut hash = DefaultHasher::new();
    let body = body.map(|body| body.encode());
    (event.kind, body, trailing_fields.mentions, trailing_fields.access, details, event.wall_ms)
        .hash(&mut hash);
    let account: AccountId = identity.account;
    let mid = identity.mid;
    Some(SeenMessage { account, mid, key, body: hash.finish() })
}

/// The operation for a received timeline entry.
pub(crate) fn line(message: &Line, late: bool) -> Option<ClientOp> {
    let room = message.event.room;
    let key = message.key();
    match message.event.body() {
        Some(Body::Msg(_)) => {
            Some(ClientOp::Saw { room, line: seen_message(&message.event, key)?, late })
        }
        Some(Body::Join(_)) => Some(ClientOp::Joined { room, account: message.event.actor, key }),
        Some(Body::Kick(kick)) => Some(ClientOp::Kicked { room, account: kick.account, key }),
        _ => None,
    }
}

/// The operation for a page that was read.
pub(crate) fn page(room: RoomId, requested_at: Time, page: &Page) -> ClientOp {
    let messages = page
        .lines
        .iter()
        .filter_map(|message| seen_message(&message.event, message.key()))
        .collect();
    ClientOp::Read {
        room,
        asked: requested_at,
        before: None,
        lines: messages,
        more: page.more,
        complete: page.complete,
    }
}

/// The operation for an attach.
pub(crate) fn attached(attached: &Attached) -> ClientOp {
    let server =
        (0..).take(64).find(|n| name_of_server(*n) == attached.server).unwrap_or(usize::MAX);
    let stale = attached.stale.iter().map(|(origin, _)| *origin).collect();
    ClientOp::Attached { account: attached.account, server, stale }
}

/// The operation for a message that reached a durability level.
pub(crate) fn answered(state: &MessageState) -> ClientOp {
    let server = (0..).take(64).find(|n| name_of_server(*n) == state.server).unwrap_or(usize::MAX);
    let ticket = state.ticket.0;
    let mid = state.mid;
    let key = state.key;
    let level = state.level;
    ClientOp::Answered { ticket, mid, key, level, server }
}

/// The operation for a message that failed, definitely or not.
pub(crate) fn failed(ticket: Ticket, failure: &Failure) -> ClientOp {
    let ticket = ticket.0;
    let reason = failure.to_string();
    match failure {
        Failure::Refused(..) => ClientOp::Refused { ticket, reason },
        Failure::Unsure(..) | Failure::TimedOut | Failure::Ended => {
            ClientOp::Indeterminate { ticket, reason }
        }
    }
}

impl World {
    /// The public rooms.
    fn public_rooms(&self) -> impl Iterator<Item = (RoomId, String)> + use<> {
        let names = (0..self.swarm.rooms).map(room_name).chain([BUSY_ROOM.to_string()]);
        names.map(|name| (RoomId::public(&name), name))
    }

    /// The empty history of a new world.
    pub(crate) fn new_history(&self) -> History {
        History {
            servers: self.servers.iter().map(|server| server.server_name.to_string()).collect(),
            sessions: (0..self.users.len()).map(|n| format!("person{n}")).collect(),
            rooms: self.public_rooms().collect(),
            began_ms: WALL_MS,
            ..History::default()
        }
    }

    fn record_op(&mut self, what: OpKind) {
        self.history.ops.push(Op { at: self.time, what });
    }

    /// Moves a client's pending operations into the history.
    pub(crate) fn record_client_ops(&mut self, p: usize) {
        let session = self.users[p].session;
        for mut did in std::mem::take(&mut self.users[p].recorded_ops) {
            if let ClientOp::Opened { room, .. }
            | ClientOp::Closed(room)
            | ClientOp::Saw { room, .. }
            | ClientOp::Joined { room, .. }
            | ClientOp::Kicked { room, .. } = &did
                && *room == RoomId::public(PRIVATE_ROOM)
            {
                continue;
            }

            // A client that has seen one run of a cloned machine cannot know that it lacks the
            // other's events.
            if let ClientOp::Attached { server, stale, .. } = &mut did {
                stale.extend(self.unseen_forks(*server).iter().map(|log| log.origin));
            }
            self.trace_client_op(p, &did);
            self.record_op(OpKind::Client(session, did));
        }
    }

    /// Starts a new session for a restarted client.
    pub(crate) fn new_session(&mut self, p: usize) -> usize {
        let name = format!("person{p}, life {}", self.history.sessions.len());
        self.history.sessions.push(name);
        self.history.sessions.len() - 1
    }

    pub(crate) fn record_down(&mut self, n: usize) {
        self.trace_server(n, "dies");
        if n < self.swarm.servers {
            self.record_op(OpKind::Down(n));
        }
    }

    pub(crate) fn record_up(&mut self, n: usize) {
        self.trace_server(n, "starts");
        if n < self.swarm.servers {
            self.record_op(OpKind::Up(n));
        }
    }

    pub(crate) fn record_disk_lost(&mut self, n: usize) {
        self.trace_server(n, "has another disk");
        self.record_op(OpKind::DiskLost(n));
    }

    /// Records which servers can reach each other, directly or indirectly. One direction is enough.
    pub(crate) fn record_partition(&mut self) {
        let all = self.swarm.servers;
        let mut side: Vec<usize> = (0..all).collect();
        let there: Vec<usize> =
            (0..self.servers.len()).filter(|n| !self.servers[*n].is_retired()).collect();
        for a in &there {
            for b in &there {
                let a = *a;
                let b = *b;
                let from = side[self.servers[a].index];
                let to = side[self.servers[b].index];
                if from != to && !self.is_blocked(a, b) {
                    side.iter_mut().filter(|of| **of == from).for_each(|of| *of = to);
                }
            }
        }

        let sides: BTreeSet<usize> = side.iter().copied().collect();
        let members = |of: &usize| (0..all).filter(|n| side[*n] == *of).collect::<BTreeSet<_>>();
        if sides.len() > 1 {
            let cut = OpKind::Cut(sides.iter().map(members).collect());
            self.cut = true;
            self.record_op(cut);
        } else if std::mem::take(&mut self.cut) {
            self.record_op(OpKind::Healed);
        }
    }

    /// Checks the history against the guarantees. `Err` is the first violation.
    pub(crate) fn check_history(&mut self) -> Result<(), world::Failure> {
        let rooms: Vec<(RoomId, String)> = self.public_rooms().collect();
        for n in 0..self.swarm.servers {
            for (room, _) in &rooms {
                let messages = self.servers[n].disk.timeline(*room);
                let messages = messages
                    .iter()
                    .filter_map(|e| seen_message(&e.event, e.event.key(e.log.origin)));
                self.record_op(OpKind::Final(n, *room, messages.collect()));
            }
        }
        self.history.deleted = self.deleted_messages();

        // A resent message that is deleted is acknowledged with the position of its deletion.
        let deletions = self.deletion_keys();
        for op in &mut self.history.ops {
            if let OpKind::Client(_, ClientOp::Answered { key, .. }) = &mut op.what {
                key.take_if(|key| deletions.contains(key));
            }
        }

        // A retention cutoff hides older messages immediately. If its disk is lost before it
        // replicates, the next cutoff may be lower, and the hidden messages reappear.
        let highest = |room| self.servers.iter().map(|server| server.highest_cutoff_ms(room)).max();
        let cutoffs = rooms.iter().map(|(room, _)| (*room, highest(*room).unwrap_or_default()));
        let cutoffs = cutoffs.collect();
        self.history.forget_below(&cutoffs);

        let twins = self.forked_messages();
        if !twins.is_empty() {
            self.history.forget(|room, mid| twins.get(&(*room, mid)) != Some(&ForkOutcome::Wiped));
            // A client that heard one of the two runs believes that it has the other's messages
            // too.
            self.history.may_be_undelivered = twins.into_keys().collect();
        }

        self.history.forked_runs = self.cloned().collect();
        let history::Verdict { violations, exercised } = history::evaluate(&self.history);
        self.exercised = exercised;
        match violations.first() {
            Some(violation) => {
                let more = violations.len() - 1;
                let rest = if more > 0 { format!(" (and {more} more)") } else { String::new() };
                Err(world::Failure { what: format!("{violation}{rest}"), at: violation.at })
            }
            None => Ok(()),
        }
    }
}
