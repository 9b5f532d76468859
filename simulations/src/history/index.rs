//! A history's operations, indexed for the rules.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_core::event::Identity;
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::Level;
use chatty_core::time::{Hlc, Key, Time};

use super::{ClientOp, History, Op, OpKind, SeenMessage, Server, Session};

/// A message as its sender knows it.
#[derive(Clone, Debug)]
pub(super) struct Sent {
    pub(super) room: RoomId,
    /// The index and time at which it was sent.
    pub(super) index: usize,
    pub(super) at: Time,
    pub(super) answers: Vec<Answer>,
    pub(super) fate: SendOutcome,
}

/// What a sender knows about an unacknowledged message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SendOutcome {
    /// It may have been posted.
    Unknown,
    /// It was definitely not posted.
    Refused,
}

#[derive(Clone, Debug)]
pub(super) struct Answer {
    pub(super) index: usize,
    /// The earliest index at which the server may have sent this answer, which was in flight before
    /// it was received.
    pub(super) since: usize,
    pub(super) at: Time,
    pub(super) identity: Identity,
    pub(super) key: Option<Key>,
    pub(super) level: Level,
    pub(super) server: Server,
}

impl Sent {
    /// The timeline positions that its answers gave.
    pub(super) fn keys(&self) -> impl Iterator<Item = Key> {
        self.answers.iter().filter_map(|answer| answer.key)
    }

    /// Its identity, once a server has acknowledged it.
    pub(super) fn identity(&self) -> Option<Identity> {
        self.answers.first().map(|answer| answer.identity)
    }
}

/// A network partition between servers.
#[derive(Clone, Debug)]
pub(super) struct Cut {
    pub(super) from: Time,
    /// `None` if it was never healed.
    pub(super) until: Option<Time>,
    pub(super) sides: Vec<BTreeSet<Server>>,
}

/// A message that a session received, live or on a page.
#[derive(Clone, Copy, Debug)]
pub(super) struct Observation {
    pub(super) index: usize,
    pub(super) at: Time,
    pub(super) session: Session,
    /// The server that delivered it, if known.
    pub(super) server: Option<Server>,
    pub(super) room: RoomId,
    pub(super) line: SeenMessage,
    pub(super) kind: ObservationKind,
    /// Whether it was marked as late.
    pub(super) late: bool,
}

/// How a message was received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ObservationKind {
    Live,
    OnPage,
}

/// A timestamp more than this many milliseconds ahead comes from a wrong clock. A server that
/// reaches a majority issues none.
const AHEAD_MS: u64 = 1000;
/// The longest that a server's response can be in flight. After that, the client has left the
/// server.
const IN_FLIGHT_MAX: Duration = Duration::from_secs(2);

/// The lookups that the rules need.
pub(super) struct HistoryIndex<'a> {
    pub(super) history: &'a History,
    pub(super) sent: BTreeMap<(Session, u64), Sent>,
    pub(super) observations: Vec<Observation>,
    /// For each room, the final timeline of each server.
    pub(super) finals: BTreeMap<RoomId, BTreeMap<Server, &'a [SeenMessage]>>,
    /// Each message's position in the final timelines, or the smallest if they differ.
    pub(super) positions: BTreeMap<Identity, SeenMessage>,
    /// Which messages are in the final timeline of which server.
    held: BTreeSet<(Identity, Server)>,
    pub(super) cuts: Vec<Cut>,
    /// The index at which each server last lost its disk.
    pub(super) disks_lost: BTreeMap<Server, usize>,
    pub(super) accounts: BTreeMap<Session, AccountId>,
    /// The servers that each session was attached to, with the index of each attach.
    attached: BTreeMap<Session, Vec<(usize, Server)>>,
}

impl<'a> HistoryIndex<'a> {
    pub(super) fn of(history: &'a History) -> Self {
        let mut history_index = Self {
            history,
            sent: BTreeMap::new(),
            observations: Vec::new(),
            finals: BTreeMap::new(),
            positions: BTreeMap::new(),
            held: BTreeSet::new(),
            cuts: Vec::new(),
            disks_lost: BTreeMap::new(),
            accounts: BTreeMap::new(),
            attached: BTreeMap::new(),
        };

        for (index, Op { at, what }) in history.ops.iter().enumerate() {
            match what {
                OpKind::Client(session, did) => {
                    if let ClientOp::Attached { account, server, .. } = did {
                        history_index.accounts.insert(*session, *account);
                        history_index.attached.entry(*session).or_default().push((index, *server));
                    }
                    let server = history_index.server_of(*session, index);
                    history_index.take(index, *at, *session, server, did);
                }
                OpKind::Cut(sides) => {
                    history_index.heal(*at);
                    history_index.cuts.push(Cut { from: *at, until: None, sides: sides.clone() });
                }
                OpKind::Healed => history_index.heal(*at),
                OpKind::DiskLost(server) => {
                    history_index.disks_lost.insert(*server, index);
                }
                OpKind::Final(server, room, messages) => {
                    history_index.finals.entry(*room).or_default().insert(*server, messages);
                }
                OpKind::Down(_) | OpKind::Up(_) | OpKind::RoomState(..) => {}
            }
        }

        for (room, timelines) in &history_index.finals {
            for (server, messages) in timelines {
                for message in *messages {
                    history_index.held.insert((message.identity(*room), *server));
                    let position =
                        history_index.positions.entry(message.identity(*room)).or_insert(*message);
                    if message.key < position.key {
                        *position = *message;
                    }
                }
            }
        }

        for (identity, deleted) in &history.deleted {
            history_index.positions.extend(deleted.was.map(|message| (*identity, message)));
        }
        history_index
    }

    /// Whether some server had deleted a message by this time.
    pub(super) fn is_deleted(&self, identity: &Identity, at: Time) -> bool {
        self.history.deleted.get(identity).is_some_and(|deleted| deleted.since <= at)
    }

    fn heal(&mut self, at: Time) {
        if let Some(cut) = self.cuts.last_mut() {
            cut.until.get_or_insert(at);
        }
    }

    fn take(
        &mut self,
        index: usize,
        at: Time,
        session: Session,
        server: Option<Server>,
        op: &ClientOp,
    ) {
        let mut observation = |room: RoomId, message: SeenMessage, kind, late| {
            self.observations.push(Observation {
                index,
                at,
                session,
                server,
                room,
                line: message,
                kind,
                late,
            });
        };
        match op {
            ClientOp::Saw { room, line: message, late } => {
                observation(*room, *message, ObservationKind::Live, *late)
            }
            ClientOp::Read { room, lines: messages, .. } => {
                for message in messages {
                    observation(*room, *message, ObservationKind::OnPage, false);
                }
            }
            ClientOp::Sent { ticket, room } => {
                let sent = Sent {
                    room: *room,
                    index,
                    at,
                    answers: Vec::new(),
                    fate: SendOutcome::Unknown,
                };
                self.sent.insert((session, *ticket), sent);
            }
            ClientOp::Answered { ticket, mid, key, level, server } => {
                let account = self.accounts.get(&session).copied().unwrap_or_default();
                let since = self.earliest_send_index(session, index);
                if let Some(sent) = self.sent.get_mut(&(session, *ticket)) {
                    let identity = Identity { room: sent.room, account, mid: *mid };
                    let key = *key;
                    let level = *level;
                    let server = *server;
                    let since = since.max(sent.index);
                    sent.answers.push(Answer { index, since, at, identity, key, level, server });
                }
            }
            ClientOp::Refused { ticket, .. } => {
                if let Some(sent) = self.sent.get_mut(&(session, *ticket)) {
                    sent.fate = SendOutcome::Refused;
                }
            }
            ClientOp::Attached { .. }
            | ClientOp::Lost
            | ClientOp::Opened { .. }
            | ClientOp::Closed(_)
            | ClientOp::Sets { .. }
            | ClientOp::Changed { .. }
            | ClientOp::Indeterminate { .. }
            | ClientOp::Joined { .. }
            | ClientOp::Kicked { .. }
            | ClientOp::Ended => {}
        }
    }

    /// Whether a message delivered at this time has a timestamp far in the future. Such a message
    /// keeps its position and no clock follows it, so later messages have smaller keys without
    /// being late.
    pub(super) fn is_ahead(&self, key: Key, at: Time) -> bool {
        let now_ms = self.history.began_ms + at.as_micros() / 1000;
        key.hlc.ms() > now_ms + AHEAD_MS
    }

    /// The index that the history had reached when a correct clock showed this time.
    pub(super) fn index_at(&self, hlc: Hlc) -> usize {
        let is_before = |op: &Op| self.history.began_ms + op.at.as_micros() / 1000 < hlc.ms();
        self.history.ops.partition_point(is_before)
    }

    /// The server to which a session was last attached at this index.
    pub(super) fn server_of(&self, session: Session, index: usize) -> Option<Server> {
        let all = self.attached.get(&session)?;
        all.iter().rev().find(|(since, _)| *since <= index).map(|(_, server)| *server)
    }

    /// The earliest index at which a server may have sent what a session received at `index`. It is
    /// no earlier than the attach, and within the time that a client waits for a silent server.
    fn earliest_send_index(&self, session: Session, index: usize) -> usize {
        let all = self.attached.get(&session).into_iter().flatten();
        let attached = all.map(|(since, _)| *since).take_while(|since| *since <= index).last();
        let heard_at = self.history.ops.get(index).map(|op| op.at).unwrap_or_default();
        let left = |op: &Op| op.at + IN_FLIGHT_MAX < heard_at;
        attached.unwrap_or(index).max(self.history.ops.partition_point(left))
    }

    /// Whether something that a session received may have been lost with its server's disk. Data in
    /// flight at the loss is received after it.
    pub(super) fn may_be_gone(&self, session: Session, index: usize) -> bool {
        let since = self.earliest_send_index(session, index);
        self.server_of(session, index).is_some_and(|of| self.is_disk_lost_after(of, since))
    }

    /// A session's account, once it has attached.
    pub(super) fn account(&self, session: Session) -> AccountId {
        self.accounts.get(&session).copied().unwrap_or_default()
    }

    /// Whether a server's disk was lost after this index.
    pub(super) fn is_disk_lost_after(&self, server: Server, index: usize) -> bool {
        self.disks_lost.get(&server).is_some_and(|lost| *lost > index)
    }

    /// The servers whose final timeline of the room lacks this message, unless it is deleted.
    pub(super) fn absent(&self, identity: &Identity) -> Vec<Server> {
        if self.history.deleted.get(identity).is_some_and(|deleted| deleted.is_final) {
            return Vec::new();
        }
        let readers = self.finals.get(&identity.room).into_iter().flat_map(BTreeMap::keys);
        readers.copied().filter(|server| !self.held.contains(&(*identity, *server))).collect()
    }

    /// Finds an acknowledgement of an event that no longer exists, and the position of its resent
    /// copy. A message stored at several positions appears at the smallest. An event that was only
    /// stored on a disk that was lost doesn't count.
    pub(super) fn lost_event<'s>(&self, sent: &'s Sent) -> Option<(&'s Answer, Key)> {
        let position = self.positions.get(&sent.identity()?)?.key;
        let is_gone = |answer: &&Answer| {
            let excused = answer.level == Level::Stored
                && self.is_disk_lost_after(answer.server, answer.since);
            answer.key.is_some_and(|key| key < position) && !excused
        };
        sent.answers.iter().find(is_gone).map(|answer| (answer, position))
    }

    /// The answer with the highest durability level.
    pub(super) fn best(sent: &Sent) -> Option<&Answer> {
        sent.answers.iter().max_by_key(|answer| answer.level)
    }

    pub(super) fn server(&self, server: Server) -> &str {
        self.history.servers.get(server).map_or("an unknown server", String::as_str)
    }

    pub(super) fn servers(&self, servers: impl IntoIterator<Item = Server>) -> String {
        servers.into_iter().map(|server| self.server(server)).collect::<Vec<_>>().join(", ")
    }

    pub(super) fn session(&self, session: Session) -> &str {
        self.history.sessions.get(session).map_or("an unknown session", String::as_str)
    }

    pub(super) fn room(&self, room: RoomId) -> String {
        self.history.rooms.get(&room).cloned().unwrap_or_else(|| room.to_string())
    }
}
