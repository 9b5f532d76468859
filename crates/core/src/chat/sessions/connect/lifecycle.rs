//! The start and end of a session: its client disconnects, stays idle too long, or is rejected.

use std::time::Duration;

use crate::chat::Chat;
use crate::chat::presence::NOTIFIED;
use crate::chat::sessions::request::rate_limit::TokenBucket;
use crate::chat::sessions::request::refuse::{RequestRejection, SESSION, refusal};
use crate::chat::sessions::{OpenRoom, Phase, Session};
use crate::io::Output;
use crate::node::Node;
use crate::types::id::{RoomId, SessionId};
use crate::types::time::{Now, Time};
use crate::wire::session::ErrorReason;

/// A session without an account ends after being idle for this long.
const UNATTACHED_IDLE_LIMIT: Duration = Duration::from_secs(10);

impl Chat {
    pub(crate) fn on_session_up(&mut self, node: &mut Node, now: Now, id: SessionId) {
        let rate = TokenBucket::new(node.config.limits.session_rate);
        self.sessions.all.insert(id, Session::new(rate, now.time));
        self.sessions.schedule.schedule_idle_check(id, now.time + UNATTACHED_IDLE_LIMIT);
    }

    /// Ends idle sessions that have not attached, because they use up capacity.
    fn end_idle_unattached(&mut self, node: &mut Node, now: Now) {
        while let Some(id) = self.sessions.schedule.take_idle_check(now.time) {
            let Some(session) = self.sessions.all.get(&id) else { continue };
            if session.phase != Phase::New {
                continue;
            }

            let until = session.requests.last + UNATTACHED_IDLE_LIMIT;
            let is_looked_at = session.requests.reading.is_some();
            if is_looked_at || self.sessions.reads.is_verifying(id) {
                self.sessions.schedule.schedule_idle_check(id, now.time + UNATTACHED_IDLE_LIMIT);
            } else if until > now.time {
                self.sessions.schedule.schedule_idle_check(id, until);
            } else if !session.pending.answers.is_empty() || self.sessions.acks.has(id) {
                // The silence is this server's, as when a webhook's message waits for a disk that hangs.
                let reason =
                    "the server did not respond in time, and a change may still take effect";
                self.reject_session(node, id, refusal(SESSION, ErrorReason::NotReady, reason));
            } else {
                let reason = "a client must attach or send a request within 10 seconds";
                self.reject_session(node, id, refusal(SESSION, ErrorReason::Protocol, reason));
            }
        }
    }

    /// Sends a session the reason for its rejection, and ends it.
    pub(crate) fn reject_session(
        &mut self,
        node: &mut Node,
        id: SessionId,
        rejection: RequestRejection,
    ) {
        self.refuse_at_once(node, id, rejection);
        self.end_session(id, None);
        node.emit(Output::CloseSession(id));
    }

    /// Handles a lost connection. Unless the client detached, it stays present for the grace
    /// period.
    pub(crate) fn on_session_down(&mut self, node: &mut Node, now: Now, id: SessionId) {
        let linger = now.time + node.config.timing.grace;
        let session = self.sessions.all.get(&id).filter(|session| session.phase != Phase::New);
        if let Some(account) = session.map(|session| session.account) {
            self.record_visit(node, now, account);
        }
        self.end_session(id, Some(linger));
        self.sessions.all.remove(&id);
    }

    /// Closes a room in a session, and returns its state if it was open. The user stays present there
    /// until `linger`.
    pub(crate) fn leave_room(
        &mut self,
        id: SessionId,
        room: RoomId,
        linger: Option<Time>,
    ) -> Option<OpenRoom> {
        let open = self.sessions.close(id, room)?;
        if !self.sessions.is_api(id) {
            self.presence.leave(self.sessions.account(id), Some(room), linger);
        }
        Some(open)
    }

    /// Closes a session's rooms, and detaches it from its user, who stays present until `linger`.
    pub(crate) fn withdraw_presence(&mut self, id: SessionId, linger: Option<Time>) {
        let Some(session) = self.sessions.all.get(&id) else { return };
        self.gateways.forget(id, session);
        let linger = linger.filter(|_| !session.is_visitor());
        let account = session.account;
        let rooms: Vec<RoomId> = session.rooms.keys().copied().collect();
        for room in rooms {
            self.leave_room(id, room, linger);
        }
        if self.sessions.index.detach(account, id) && !self.sessions.is_api(id) {
            self.presence.leave(account, None, linger);
        }
    }

    /// Removes a session from all indexes. Its send queue remains until the connection closes.
    pub(crate) fn end_session(&mut self, id: SessionId, linger: Option<Time>) {
        self.withdraw_presence(id, linger);
        self.sessions.unfollow(id);
        self.calls.forget(id);
        self.sessions.subscriptions.people.forget(id);
        let account = self.sessions.account(id);
        if self.activity.is_watching(account, id) && !self.sessions.is_api(id) {
            self.presence.leave(account, NOTIFIED, linger);
        }

        self.activity.forget(account, id);
        self.sessions.schedule.blocked.remove(&id);
        self.sessions.forget_read(id);
        self.sessions.acks.forget(id);
        self.sessions.change_acks.forget(id);
        self.sessions.missing_changes.forget(id);
        self.restrictions.forget(id);
        self.sessions.forget_all(id);
    }

    pub(crate) fn sessions_timeout(&mut self, node: &mut Node, now: Now) {
        let blocked: Vec<SessionId> = self.sessions.schedule.blocked.iter().copied().collect();
        for id in blocked {
            self.advance(node, now, id);
        }
        self.end_idle_unattached(node, now);
        self.send_due_tokens(node, now);
        self.check_acks(node, now);
    }
}
