//! The start and end of a session: its client disconnects, stays idle too long, or is rejected.

use std::time::Duration;

use super::rate::Bucket;
use super::refuse::{No, SESSION, refusal};
use super::{Phase, Session};
use crate::chat::Chat;
use crate::io::Output;
use crate::node::Node;
use crate::types::id::{RoomId, SessionId};
use crate::types::time::{Now, Time};
use crate::wire::session::Why;

/// A session without an account ends after being idle for this long.
const STRANGER_LIMIT: Duration = Duration::from_secs(10);

impl Chat {
    pub(crate) fn on_session_up(&mut self, node: &mut Node, now: Now, id: SessionId) {
        let rate = Bucket::new(node.config.limits.session_rate);
        self.sessions.all.insert(id, Session::new(rate, now.time));
        self.sessions.due.stranger_later(id, now.time + STRANGER_LIMIT);
    }

    /// Ends idle sessions that have not attached, because they use up capacity.
    fn end_strangers(&mut self, node: &mut Node, now: Now) {
        while let Some(id) = self.sessions.due.take_stranger(now.time) {
            let Some(session) = self.sessions.all.get(&id) else { continue };
            if session.phase != Phase::New {
                continue;
            }
            let until = session.asks.last + STRANGER_LIMIT;
            let is_looked_at = session.asks.reading.is_some();
            if is_looked_at || self.sessions.reads.is_verifying(id) {
                self.sessions.due.stranger_later(id, now.time + STRANGER_LIMIT);
            } else if until > now.time {
                self.sessions.due.stranger_later(id, until);
            } else {
                let why = "a client must attach or send a request within 10 seconds";
                self.turn_away(node, id, refusal(SESSION, Why::Protocol, why));
            }
        }
    }

    /// Sends a session the reason for its rejection, and ends it.
    pub(super) fn turn_away(&mut self, node: &mut Node, id: SessionId, no: No) {
        self.refuse_at_once(node, id, no);
        self.end_session(id, None);
        node.say(Output::CloseSession(id));
    }

    /// Handles a lost connection. Unless the client detached, it stays present for the grace
    /// period.
    pub(crate) fn on_session_down(&mut self, node: &mut Node, now: Now, id: SessionId) {
        let linger = now.time + node.config.timing.grace;
        let session = self.sessions.all.get(&id).filter(|session| session.phase != Phase::New);
        if let Some(account) = session.map(|session| session.account) {
            self.was_here(node, now, account);
        }
        self.end_session(id, Some(linger));
        self.sessions.all.remove(&id);
    }

    /// Removes a session from all indexes. Its send queue remains until the connection closes.
    pub(super) fn end_session(&mut self, id: SessionId, linger: Option<Time>) {
        let Some(session) = self.sessions.all.get(&id) else { return };
        let account = session.account;
        let rooms: Vec<RoomId> = session.rooms.keys().copied().collect();
        for room in rooms {
            self.sessions.close(id, room);
            self.presence.leave(account, Some(room), linger);
        }
        if self.sessions.here.detach(account, id) {
            self.presence.leave(account, None, linger);
        }
        self.sessions.unfollow(id);
        self.sessions.due.blocked.remove(&id);
        self.sessions.forget_read(id);
        self.sessions.acks.forget(id);
        self.sessions.forget_all(id);
    }

    pub(crate) fn sessions_timeout(&mut self, node: &mut Node, now: Now) {
        let blocked: Vec<SessionId> = self.sessions.due.blocked.iter().copied().collect();
        for id in blocked {
            self.advance(node, now, id);
        }
        self.end_strangers(node, now);
        self.give_tokens(node, now);
        self.check_acks(node, now);
    }
}
