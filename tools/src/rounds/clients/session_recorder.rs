//! Records everything that one client of a round does and receives.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use chatty_client::events::What as Happened;
use chatty_client::{Event, Failure, Happening, Level, Message, MessageState, Ticket};
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::Page;
use chatty_core::time::{Key, Time};
use chatty_simulations::history::{ClientOp, OpKind, SeenMessage, Session, Subject};

use crate::rounds::recorder::Recorder;

/// Records the operations and events of one session.
pub struct SessionRecorder {
    recorder: Arc<Recorder>,
    session: Session,
    /// Messages without any answer, and those not known to be replicated.
    unanswered: BTreeSet<Ticket>,
    unsettled: BTreeSet<Ticket>,
}

/// An event that a client must react to.
#[derive(Debug, PartialEq, Eq)]
pub enum Observation {
    /// It was removed from a room.
    RemovedFrom(RoomId),
    /// One of its messages was acknowledged or failed.
    Settled(Ticket),
    /// Its session is over.
    Ended(String),
    /// No reaction is needed.
    Nothing,
}

impl SessionRecorder {
    /// Creates the recorder for a new session.
    pub fn new(recorder: Arc<Recorder>, name: &str) -> Self {
        let session = recorder.session(name);
        let (unanswered, unsettled) = Default::default();
        Self { recorder, session, unanswered, unsettled }
    }

    /// The session that it records.
    pub const fn session(&self) -> Session {
        self.session
    }

    /// The time since the round started.
    pub fn now(&self) -> Time {
        self.recorder.now()
    }

    /// How many messages have no answer at all.
    pub fn unanswered(&self) -> usize {
        self.unanswered.len()
    }

    /// Whether every message is known to be replicated, or refused.
    pub fn is_settled(&self) -> bool {
        self.unsettled.is_empty()
    }

    /// Records an operation.
    pub fn did(&self, client_op: ClientOp) {
        self.recorder.did(self.session, client_op);
    }

    /// Records that the session ended prematurely.
    pub fn ended(&self, reason: String) {
        self.recorder.ended(self.session, reason);
    }

    /// Records that the session left cleanly before the end of the round.
    pub fn left(&self) {
        self.recorder.left(self.session);
    }

    /// Records a message sent at `at`.
    pub fn on_sent(&mut self, at: Time, ticket: Ticket, room: RoomId) {
        let sent = ClientOp::Sent { ticket: ticket.0, room };
        self.recorder.note_at(at, OpKind::Client(self.session, sent));
        self.unanswered.insert(ticket);
        self.unsettled.insert(ticket);
        self.report_unsettled();
    }

    /// Records a page that was read.
    pub fn read(&self, room: RoomId, started: Time, before: Option<Key>, page: &Page) {
        let lines = shown_on(page);
        let more = page.more;
        let complete = page.complete;
        self.did(ClientOp::Read { room, asked: started, before, lines, more, complete });
    }

    /// Records an event.
    pub fn on_event(&mut self, event: Event) -> Observation {
        match event {
            Event::Attached(attached) => {
                let server = self.recorder.server(&attached.server);
                let stale = attached.stale.iter().map(|(origin, _)| *origin).collect();
                self.did(ClientOp::Attached { account: attached.account, server, stale });
            }
            Event::Lost { .. } => self.did(ClientOp::Lost),
            Event::Message(message) | Event::Direct(message) => {
                let room = message.room_id;
                let late = message.late;
                self.did(ClientOp::Saw { room, line: shown(&message), late });
            }
            Event::State(state) => return self.on_state(&state),
            Event::Failed { ticket, failure } => return self.on_failed(ticket, &failure),
            Event::RoomClosed(closed) => {
                self.did(ClientOp::Closed(closed.room));
                return Observation::RemovedFrom(closed.room);
            }
            Event::Happened(happening) => self.on_happening(happening),
            Event::Ended(reason) => {
                return Observation::Ended(
                    reason.map_or_else(|| "ended".into(), |reason| reason.to_string()),
                );
            }
            Event::Unreachable { .. }
            | Event::Kept(_)
            | Event::Unkept(_)
            | Event::Named { .. }
            | Event::Held { .. }
            | Event::Notice(_) => {}
        }
        Observation::Nothing
    }

    fn on_state(&mut self, state: &MessageState) -> Observation {
        self.unanswered.remove(&state.ticket);
        if state.level == Level::Replicated {
            self.unsettled.remove(&state.ticket);
        }

        let server = self.recorder.server(&state.server);
        let ticket = state.ticket.0;
        let mid = state.mid;
        let key = state.key;
        let level = state.level;
        self.did(ClientOp::Answered { ticket, mid, key, level, server });
        self.report_unsettled();
        Observation::Settled(state.ticket)
    }

    fn on_failed(&mut self, ticket: Ticket, failure: &Failure) -> Observation {
        self.unanswered.remove(&ticket);
        self.unsettled.remove(&ticket);
        let number = ticket.0;
        let reason = failure.to_string();
        self.did(if failure.is_certain() {
            ClientOp::Refused { ticket: number, reason }
        } else {
            ClientOp::Indeterminate { ticket: number, reason }
        });
        self.report_unsettled();
        Observation::Settled(ticket)
    }

    fn report_unsettled(&self) {
        self.recorder.unsettled(self.session, self.unsettled.len());
    }

    fn on_happening(&self, happening: Happening) {
        let Happening { room, key, account, nick, what, .. } = happening;
        let room = room.map(|name| RoomId::public(&name));
        match (what, room) {
            (Happened::Joined, Some(room)) => self.did(ClientOp::Joined { room, account, key }),
            (Happened::Kicked { account, .. }, Some(room)) => {
                self.did(ClientOp::Kicked { room, account, key });
            }
            (Happened::Topic(value), Some(room)) => {
                self.did(ClientOp::Changed { subject: Subject::Topic(room), value, key });
            }
            (Happened::Renamed { .. }, _) => {
                self.did(ClientOp::Changed { subject: Subject::Nick(account), value: nick, key });
            }
            _ => {}
        }
    }
}

fn shown(message: &Message) -> SeenMessage {
    // Hashed with fixed keys: the same in every process.
    let mut hash = DefaultHasher::new();
    (&message.nick, &message.text, message.time_ms).hash(&mut hash);
    SeenMessage {
        account: message.account,
        mid: message.mid,
        key: message.key,
        body: hash.finish(),
    }
}

/// The messages of a page.
pub fn shown_on(page: &Page) -> Vec<SeenMessage> {
    let nobody = AccountId::default();
    let messages = page.lines.iter().filter_map(|line| Message::of(line, false, None, nobody));
    messages.map(|message| shown(&message)).collect()
}
