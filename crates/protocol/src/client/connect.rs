//! The connection lifecycle: dialling, attaching, failing over and ending.
//!
//! The dialer chooses the server. This module decides which connection to use, what to send on it
//! first, and what happens to pending work when it is lost.

use std::time::Duration;

use super::dial::PROGRESS_LIMIT;
use super::io::{Attached, ClientEvent, Conn, Failure, LostWhy, Output};
use super::journal::Journal;
use super::request::{Answer, ClientRequest};
use super::session::Session;
use super::{Client, Phase};
use crate::features::account::delete::DeleteAccount;
use crate::features::invite::UseInvitation;
use crate::features::room::naming::DELETED_REASON;
use crate::text;
use crate::types::id::AccountId;
use crate::types::time::Time;
use crate::wire::session::{
    Attach, CLIENT_MINOR, ClosedWhy, Code, ErrorReason, IDS_SINCE, Plain, Request, RoomClosed,
    Welcome,
};

/// The most that a slow dial adds to the wait for an answer. It may have been slow only because its server was starting.
const SLOW_ATTACH_MAX: Duration = Duration::from_secs(8);

impl Client {
    pub(super) fn dial(&mut self, now: Time) {
        self.cancel_background_dials(now);
        if let Some(conn) = self.dialer.connected() {
            return self.on_connected(now, conn);
        }
        if let Some(addr) = self.dialer.next(now) {
            self.dial_addr(now, addr);
        }
    }

    pub(super) fn dial_addr(&mut self, now: Time, addr: String) {
        self.last_conn += 1;
        let conn = Conn(self.last_conn);
        self.outputs.push_back(Output::Dial(conn, addr.clone()));
        self.dialer.started(now, &addr);
        self.phase = Phase::Dialing { conn, addr, since: now, probe_until: None };
    }

    /// Leaves a working session for a connection to a better server. The application is not told of an outage.
    pub(super) fn switch_to(&mut self, now: Time, conn: Conn, addr: String) {
        if let Phase::Attached(session) = &self.phase {
            self.outputs.push_back(Output::Hangup(session.conn));
        }
        self.cancel_probes();
        self.outbox.lost();
        self.requests.lost();
        self.rereads.lost();
        self.phase = Phase::Dialing { conn, addr, since: now, probe_until: None };
    }

    /// Cancels the background dials that have timed out by `at`.
    fn cancel_background_dials(&mut self, at: Time) {
        let over = self.dialer.expire_background_dials(at).into_iter();
        self.outputs.extend(over.map(Output::Hangup));
    }

    /// Gives a dial or an attach more time, because its server has sent something.
    pub(super) fn on_progress(&mut self, now: Time, conn: Conn) {
        self.dialer.extend(conn, now + PROGRESS_LIMIT);
        if let Phase::Attaching { conn: attaching, until, .. } = &mut self.phase
            && *attaching == conn
        {
            *until = (*until).max(now + self.dialled.0);
        }
    }

    /// Attaches to the first server that answers. The other dials continue until a server has
    /// accepted this client.
    pub(super) fn on_connected(&mut self, now: Time, conn: Conn) {
        self.move_if_nearer(now, conn);
        let addr = match &self.phase {
            Phase::Dialing { conn: dialed, addr, .. } if *dialed == conn => addr.clone(),
            // Attach to one server at a time: two attaches by a new user would create two accounts.
            Phase::Attaching { .. } => return self.dialer.has_connected(now, conn),
            phase => {
                // `None` means that the dial was cancelled. The driver may have connected before it
                // saw that.
                let Some(addr) = self.dialer.take(conn) else { return };
                if let Phase::Dialing { conn, addr, since, .. } = phase {
                    self.dialer.move_to_background(addr, *conn, *since + self.config.timing.dial);
                }
                addr
            }
        };
        self.dialled = (self.dialer.dial_time(now, &addr), now);

        let until =
            now + self.dialer.attach_timeout(&addr).max((self.dialled.0 * 5).min(SLOW_ATTACH_MAX));
        self.phase = Phase::Attaching { conn, addr, until, probe_until: None };
        self.refused_for = None;
        self.attached_with.clone_from(&self.base);
        if self.unattended {
            let request = self.request_id();
            self.send(conn, Request::Unattended(Plain { request }));
        }

        if self.send_login(conn) {
            return;
        }

        if let Some(secret) = self.invitation.clone().filter(|_| self.token.is_empty()) {
            let shown = UseInvitation { secret }.before_attach(self.request_id());
            self.send(conn, shown);
        }
        if self.send_name_check(conn) {
            return;
        }

        let attach = self.attach();
        self.send(conn, Request::Attach(attach));
    }

    pub(super) fn attach(&self) -> Attach {
        Attach {
            minor: CLIENT_MINOR,
            token: self.token.clone(),
            nick: self.nick.clone(),
            cursor: self.cursor.clone(),
            rooms: self.rooms.opened(),
            direct: self.config.direct,
        }
    }

    pub(super) fn on_disconnected(&mut self, now: Time, conn: Conn, reason: String) {
        let current = match &self.phase {
            Phase::Dialing { conn, .. } | Phase::Attaching { conn, .. } => Some(*conn),
            Phase::Attached(session) => Some(session.conn),
            Phase::Disconnected | Phase::Ended => None,
        };
        if current == Some(conn) {
            self.fail_over(now, LostWhy::Closed(reason));
        } else {
            self.dialer.take(conn);
        }
    }

    /// Handles a server that cannot prove that it belongs to this cluster. A client that was
    /// attached before keeps trying, because impostors will not replace all servers forever. A
    /// client that was never attached has the wrong fingerprint or addresses.
    pub(super) fn on_untrusted_server(&mut self, now: Time, conn: Conn, reason: String) {
        let (addr, has_turn) = match &self.phase {
            Phase::Dialing { conn: dialed, addr, .. } if *dialed == conn => (addr.clone(), true),
            _ => match self.dialer.take(conn) {
                Some(addr) => (addr, false),
                None => return,
            },
        };
        self.dialer.mark_untrusted(&addr);

        if self.account.is_some() || !self.dialer.all_untrusted() {
            if has_turn {
                self.fail_over(now, LostWhy::Closed(reason));
                self.dialer.mark_untrusted(&addr);
            }
            return;
        }

        self.outputs.push_back(Output::Hangup(conn));
        let reason = format!(
            "none of the given servers belongs to this cluster ({reason}); the URL or folder is for \
             another cluster: use the one that this cluster's `up` printed"
        );
        self.end(Some(Failure::Refused(Code::Invalid, reason)));
    }

    /// Abandons this server and dials the next one, immediately if one is available.
    pub(super) fn fail_over(&mut self, now: Time, reason: LostWhy) {
        self.cancel_probes();
        match std::mem::replace(&mut self.phase, Phase::Disconnected) {
            Phase::Dialing { conn, addr, since, .. } => {
                if matches!(reason, LostWhy::Silent) {
                    self.dialer.move_to_background(&addr, conn, since + self.config.timing.dial);
                } else {
                    self.outputs.push_back(Output::Hangup(conn));
                }
                self.dialer.failed(now, &addr, &mut self.rng);
                self.emit(ClientEvent::Unreachable { addr, why: reason });
            }
            Phase::Attaching { conn, addr, .. } => {
                self.outputs.push_back(Output::Hangup(conn));
                if matches!(reason, LostWhy::Silent) {
                    self.dialer.on_attach_timeout(&addr);
                }
                self.dialer.failed(now, &addr, &mut self.rng);
                if !matches!(reason, LostWhy::Leaving) {
                    self.emit(ClientEvent::Unreachable { addr, why: reason });
                }
            }
            Phase::Attached(session) => {
                self.outputs.push_back(Output::Hangup(session.conn));
                if session.detach.is_some() {
                    return self.end(None);
                }
                let short = now.since(session.since) < self.config.timing.backoff_max;
                self.dialer.left(now, &session.addr, short, &mut self.rng);

                // The application already knows that no server accepts messages, so don't report
                // each one.
                let looks = self.hold_reported
                    && self.outbox.len() > 0
                    && matches!(reason, LostWhy::Unable(..));
                let reason = if looks { LostWhy::Looking } else { reason };
                self.lost_at = (!looks).then_some(now);
                if !matches!(reason, LostWhy::Leaving) {
                    self.emit(ClientEvent::Lost { server: session.server, why: reason });
                }

                self.outbox.lost();
                self.requests.lost();
                self.rereads.lost();
            }
            Phase::Disconnected => {}
            Phase::Ended => {
                self.phase = Phase::Ended;
                return;
            }
        }
        self.dial(now);
    }

    pub(super) fn on_welcome(&mut self, now: Time, conn: Conn, welcome: Welcome) {
        let Phase::Attaching { conn: attaching, addr, .. } = &self.phase else { return };
        if *attaching != conn {
            return;
        }

        let addr = addr.clone();
        if self.end_if_journal_is_foreign(conn, welcome.account) {
            return;
        }

        if let Some(journal) = self.config.journal.take()
            && journal.account() != Some(welcome.account)
        {
            self.outbox.note_account(welcome.account);
        }

        self.account = Some(welcome.account);
        self.token = welcome.token;
        let ahead_ms = self.tip.clock_ms(now).saturating_sub(welcome.clock_ms);
        self.tip.learn(now, welcome.clock_ms, Duration::ZERO, now.since(self.dialled.1));
        self.requests.set_timestamps(welcome.clock_ms);
        self.dialer.welcome(&addr, &welcome.server, &welcome.servers, welcome.account);
        self.cancel_background_dials(Time::from_micros(u64::MAX));
        let server = welcome.server.clone();
        let mut session = Session::new(now, conn, addr.clone(), server, welcome.minor);
        session.attach_time = self.dialled.0.min(now.since(self.dialled.1));
        self.requests.extend_deadlines(now + (session.attach_time * 30).min(PROGRESS_LIMIT));

        // A command that sends one message and ends would otherwise leave it at a cut-off server.
        let is_server_cut_off = self.cut_off_conn == Some(conn);
        session.looks_until = is_server_cut_off.then(|| now + self.config.timing.beside);
        self.phase = Phase::Attached(session);
        self.cancel_probes();
        self.sites = super::sites::Sites::default();

        let outage = self.lost_at.take().map(|at| now.since(at));
        let is_behind = !welcome.stale.is_empty();
        self.emit(ClientEvent::Attached(Attached {
            server: welcome.server,
            addr,
            account: welcome.account,
            nick: welcome.nick.clone(),
            stale: welcome.stale.clone(),
            outage,
        }));

        self.set_cut_off(self.is_cut_off && is_server_cut_off);
        self.on_welcome_nick(welcome.nick);
        for closed in welcome.closed {
            self.on_room_not_reopened(closed, is_behind);
        }

        let repairs = self.rooms.welcome(&welcome.rooms, welcome.clock_ms, ahead_ms);
        if welcome.minor >= crate::wire::session::ANNOTATIONS_SINCE {
            self.check_for_missed_updates(is_behind, !repairs.is_empty());
        }

        for (room, legacy_request) in repairs {
            // This server may not know a room yet and may have opened another room with the same
            // name. Close that one, except on an older server, which identifies rooms only by name
            // and would confuse the two.
            if matches!(legacy_request, ClientRequest::Close { .. }) && welcome.minor < IDS_SINCE {
                continue;
            }
            let request = self.request_id();
            self.requests.submit_internal(request, legacy_request, room);
        }
        self.resume_restrictions(welcome.minor, welcome.origin, &welcome.stale);

        // Measure the round trip before a hint needs it.
        self.ping(now);
        self.pump(now);
    }

    /// Closes a room that the new server has not opened. If it is behind, it may only have missed that the user was added.
    fn on_room_not_reopened(&mut self, closed: RoomClosed, is_behind: bool) {
        let is_refused = matches!(
            &closed.why,
            ClosedWhy::Kicked { by, reason } if by.is_empty() && reason != DELETED_REASON
        );
        let name = closed.name.clone();
        self.on_room_closed(closed);

        if is_refused && is_behind {
            self.notify(text!(
                "room-not-known-yet",
                "this server lacks some recent changes; if you have just been added to {name}, join it again \
                 when your last server is back",
                name
            ));
        }
    }

    /// Ends the client if the journal holds messages of another account, which would otherwise be
    /// sent as this one. Returns whether it ended.
    pub(super) fn end_if_journal_is_foreign(&mut self, conn: Conn, account: AccountId) -> bool {
        let left = self.config.journal.as_ref().filter(|journal| !journal.is_empty());
        let is_anothers = left.and_then(Journal::account).is_some_and(|of| of != account);
        if is_anothers {
            self.outputs.push_back(Output::Hangup(conn));
            let reason = text!(
                "outbox-of-another-account",
                "the unsent messages from last time belong to another account"
            );
            let reason = self.texts.note(reason);
            self.end(Some(Failure::Refused(Code::Conflict, reason)));
        }
        is_anothers
    }

    pub(super) fn on_detach(&mut self, now: Time) {
        let request = self.request_id();
        let mut until = now + self.config.timing.detach_wait;
        match &mut self.phase {
            Phase::Attached(session) => {
                until = until + session.round_trip.smoothed * 2;
                session.detach = Some((request, until));
                let conn = session.conn;
                let minor = session.minor;

                // Nothing is sent after this, so send pending requests to leave rooms now.
                self.requests.release_flushed(|_, _| true);
                for request in
                    self.requests.due(now, minor, |request| self.restrictions.allows(request))
                {
                    self.send(conn, request);
                }
                self.send(conn, Request::Detach(Plain { request }));
            }
            Phase::Dialing { conn, .. } | Phase::Attaching { conn, .. } => {
                let conn = *conn;
                self.outputs.push_back(Output::Hangup(conn));
                self.end(None);
            }
            Phase::Disconnected => self.end(None),
            Phase::Ended => {}
        }
    }

    /// Answers requests to delete this account, if that is the reason why its token was refused.
    fn confirm_account_deletion(&mut self, reason: &str) {
        let Some(cause) = self.cause_of(reason) else { return };
        for (request, deletion) in self.requests.of_feature::<DeleteAccount>() {
            if Some(deletion.account) == self.account && deletion.is_confirmed_by(cause) {
                self.answer(request, Answer::Done);
            }
        }
    }

    /// Ends the client permanently and fails everything that is pending.
    pub(super) fn end(&mut self, cause: Option<Failure>) {
        self.cancel_probes();
        self.phase = Phase::Ended;
        self.login = None;
        if let Some(Failure::Refused(code, _)) = &cause {
            self.end_reason.get_or_insert(ErrorReason::from(*code));
        }

        self.cancel_background_dials(Time::from_micros(u64::MAX));
        if let Some(Failure::Refused(Code::BadToken, reason)) = &cause {
            self.confirm_account_deletion(reason);
        }

        let paused = self.end_reason.filter(|reason| {
            matches!(reason, ErrorReason::LoginExpired | ErrorReason::SecondFactorRequired)
        });
        for (ticket, doubtful) in self.requests.drain().into_iter().chain(self.outbox.drain()) {
            let failure = match cause.clone().unwrap_or(Failure::Ended) {
                Failure::Refused(code, reason) => Failure::refused(code, reason, doubtful),
                other => other,
            };
            self.fail(ticket, failure, paused);
        }
        self.emit(ClientEvent::Ended(cause));
    }
}
