//! Records the history of a running round.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use chatty_core::id::{AccountId, RoomId, ServerName};
use chatty_core::time::Time;
use chatty_simulations::history::{ClientOp, History, Op, OpKind, Server, Session};

/// Records the operations and events of all sessions of a round, by one clock.
#[derive(Debug)]
pub struct Recorder {
    began: Instant,
    live: Mutex<RecorderState>,
}

#[derive(Debug, Default)]
struct RecorderState {
    history: History,
    /// How many messages each session was shown of each room.
    shown: BTreeMap<(Session, RoomId), usize>,
    /// The rooms that each session has had open continuously.
    opened: BTreeSet<(Session, RoomId)>,
    closed: BTreeSet<(Session, RoomId)>,
    ended: BTreeMap<Session, String>,
    /// Messages of each session that are not known to be replicated.
    unsettled: BTreeMap<Session, usize>,
}

impl Recorder {
    /// Starts recording a round.
    pub fn new(servers: Vec<String>, rooms: &[String]) -> Self {
        let rooms = rooms.iter().map(|room| (RoomId::public(room), room.clone())).collect();
        let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let began_ms = u64::try_from(since.as_millis()).unwrap_or(u64::MAX);
        let history = History { servers, rooms, began_ms, ..History::default() };
        Self {
            began: Instant::now(),
            live: Mutex::new(RecorderState { history, ..RecorderState::default() }),
        }
    }

    fn live(&self) -> MutexGuard<'_, RecorderState> {
        // Keep what a panicked session has recorded.
        self.live.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Time since the round began.
    pub fn now(&self) -> Time {
        let micros = self.began.elapsed().as_micros();
        Time::from_micros(u64::try_from(micros).unwrap_or(u64::MAX))
    }

    /// Registers a new session.
    pub fn session(&self, name: &str) -> Session {
        let mut live = self.live();
        live.history.sessions.push(name.to_owned());
        live.history.sessions.len() - 1
    }

    /// Registers a direct conversation.
    pub fn direct(&self, room: RoomId, pair: [AccountId; 2], name: String) {
        let mut live = self.live();
        live.history.rooms.insert(room, name);
        live.history.directs.insert(room, pair);
    }

    /// A server's index, or `usize::MAX` if it is not one of the history's servers.
    pub fn server(&self, name: &ServerName) -> Server {
        let live = self.live();
        let found = live.history.servers.iter().position(|server| server == name.as_str());
        found.unwrap_or(usize::MAX)
    }

    /// Records something that happened now.
    pub fn note(&self, what: OpKind) {
        self.note_at(self.now(), what);
    }

    /// Records a session's operation or event.
    pub fn did(&self, session: Session, client_op: ClientOp) {
        self.note(OpKind::Client(session, client_op));
    }

    /// Records something that happened at `at`.
    pub fn note_at(&self, at: Time, what: OpKind) {
        let mut live = self.live();
        match &what {
            OpKind::Client(session, ClientOp::Saw { room, .. }) => {
                *live.shown.entry((*session, *room)).or_default() += 1;
            }
            // A session that was out of the room for a while need not receive everything.
            OpKind::Client(session, ClientOp::Opened { room, .. })
                if !live.closed.contains(&(*session, *room)) =>
            {
                live.opened.insert((*session, *room));
            }
            OpKind::Client(session, ClientOp::Closed(room)) => {
                live.opened.remove(&(*session, *room));
                live.closed.insert((*session, *room));
            }
            _ => {}
        }
        live.history.ops.push(Op { at, what });
    }

    /// Sets how many of a session's messages are not known to be replicated.
    pub fn unsettled(&self, session: Session, count: usize) {
        self.live().unsettled.insert(session, count);
    }

    /// Records that a session left cleanly before the end of the round. It is no longer waited for.
    pub fn left(&self, session: Session) {
        self.did(session, ClientOp::Ended);
        let mut live = self.live();
        live.unsettled.remove(&session);
        live.opened.retain(|(other, _)| *other != session);
    }

    /// Records that a session ended prematurely.
    pub fn ended(&self, session: Session, reason: String) {
        self.did(session, ClientOp::Ended);
        self.live().ended.insert(session, reason);
    }

    /// How many acknowledgements have arrived so far.
    pub fn answers(&self) -> usize {
        let is_answer = |op: &&Op| matches!(op.what, OpKind::Client(_, ClientOp::Answered { .. }));
        self.live().history.ops.iter().filter(is_answer).count()
    }

    /// The sessions that ended prematurely, with the reasons.
    pub fn all_ended(&self) -> Vec<String> {
        let live = self.live();
        let reported = |(session, reason): (&Session, &String)| {
            format!("{}: {reason}", live.history.sessions.get(*session).map_or("?", String::as_str))
        };
        live.ended.iter().map(reported).collect()
    }

    /// How many messages are not known to be replicated, over all sessions that have not ended.
    pub fn all_unsettled(&self) -> usize {
        let live = self.live();
        let open = live.unsettled.iter().filter(|(session, _)| !live.ended.contains_key(session));
        open.map(|(_, count)| count).sum()
    }

    /// How many messages of a room its sessions still lack in total, given that it has `messages`.
    pub fn not_shown(&self, room: RoomId, messages: usize) -> usize {
        let live = self.live();
        let open = live
            .opened
            .iter()
            .filter(|(session, opened)| *opened == room && !live.ended.contains_key(session));
        let shown = |key| live.shown.get(key).copied().unwrap_or_default();
        open.map(|key| messages.saturating_sub(shown(key))).sum()
    }

    /// The history so far.
    pub fn history(&self) -> History {
        self.live().history.clone()
    }
}
