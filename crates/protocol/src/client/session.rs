//! The client's session with one server, once that server has answered the attach.
//!
//! The client pings a quiet server, and fails over if it stays silent. This module also passes each
//! *item*, which is a response or an update from the server, to its handler.

use std::time::Duration;

use super::server_clock::SKEW_MAX_MS;
use crate::features::FeatureUpdate as _;
use crate::features::admin::sites::SitesUpdate;
use crate::features::durability::{
    ChangeLost, ChangeStatus, RestrictedRoomNames, UnreplicatedRestriction,
};
use crate::features::majority::MajorityStatus;
use crate::features::refusal_detail::RefusalDetail;
use crate::types::event::Msg;
use crate::types::id::{RequestId, ServerName};
use crate::types::round_trip::RoundTrip;
use crate::types::time::Time;
use crate::wire::session::{
    ClosedWhy, Item, Moving, Plain, Pong, RawUpdate, Request, RoomClosed, TokenBytes,
};

use super::config::Timing;
use super::io::{ClientEvent, Conn, LostWhy, MessageState, Output};
use super::outbox::MessageProgress;
use super::request::Answer;
use super::{Client, Phase};

/// How long to wait for a server whose process is alive but does not respond. Under full load
/// responses take many seconds, and failing over adds load to the other servers. By this time the
/// watchdog has ended a stuck server.
const UNRESPONSIVE_MAX: Duration = Duration::from_secs(30);
/// Delays up to this are normal timer jitter.
const TIMER_TOLERANCE: Duration = Duration::from_millis(20);
/// Input passes through two more tasks before it arrives here, each as late as this one.
const TASKS: u32 = 3;
/// The maximum grace that a server gets because this host is slow. Together with the two seconds of
/// silence, this equals QUIC's idle timeout.
const GRACE_MAX: Duration = Duration::from_secs(8);

/// How often an idle client in the background pings. The pings keep a NAT's mapping alive.
const RESTING_PING: Duration = Duration::from_secs(25);
/// How long such a ping may take, at least. A radio may have to wake up.
const RESTING_RESPONSE: Duration = Duration::from_secs(10);

/// Which part of the item stream the session is in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StreamPhase {
    /// Missed entries may still be replayed room by room, so one entry does not imply those before
    /// it.
    Replay,
    /// A token has arrived. From now on entries arrive in log order.
    Live,
}

/// A connection whose attach was answered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Session {
    pub(super) conn: Conn,
    pub(super) addr: String,
    pub(super) server: ServerName,
    /// The server's minor version of the protocol.
    pub(super) minor: u16,
    pub(super) since: Time,
    /// When the last item arrived.
    heard_at: Time,
    /// When the server's process last acknowledged a packet.
    acked_at: Time,
    /// Extra time before the server counts as silent, because this side was late itself.
    grace: Duration,
    pub(super) stream: StreamPhase,
    /// The request that ends the session, and until when its response is awaited.
    pub(super) detach: Option<(RequestId, Time)>,
    /// The last ping and when it was sent, until it is answered.
    pinged: Option<(RequestId, Time)>,
    /// When the last ping was sent, even if it has been answered.
    pinged_at: Time,
    /// The deadline of the ping sent after a hint that the server is dead: see [`Client::on_hint`].
    probe_until: Option<Time>,
    /// The oldest unanswered ping, which measures a round trip that is longer than the ping period.
    timed: Option<(RequestId, Time)>,
    pub(super) round_trip: RoundTrip,
    /// How long the attach took, which stands in for the round trip until that is measured.
    pub(super) attach_time: Duration,
    /// Whether the client is in the background and waits for nothing.
    pub(super) is_resting: bool,
    /// Until when nothing is sent, because the server is cut off and a better one may answer at
    /// once.
    pub(super) looks_until: Option<Time>,
}

impl Session {
    pub(super) fn new(now: Time, conn: Conn, addr: String, server: ServerName, minor: u16) -> Self {
        Self {
            conn,
            addr,
            server,
            minor,
            since: now,
            heard_at: now,
            acked_at: now,
            grace: Duration::ZERO,
            stream: StreamPhase::Replay,
            detach: None,
            pinged: None,
            pinged_at: now,
            probe_until: None,
            timed: None,
            round_trip: RoundTrip::default(),
            attach_time: Duration::ZERO,
            is_resting: false,
            looks_until: None,
        }
    }

    /// Records that an item arrived.
    pub(super) fn record_traffic(&mut self, now: Time) {
        self.heard_at = now;
        self.grace = Duration::ZERO;
    }

    /// Records that the server's process acknowledged a packet. It is alive, although its responses
    /// may be slow.
    pub(super) fn on_packet_acked(&mut self, now: Time) {
        self.acked_at = now;
    }

    /// Extends the silence deadline if this call is late, because items received meanwhile may not
    /// have been handled yet.
    pub(super) fn add_grace(&mut self, now: Time, timing: &Timing, ran_at: Time) {
        let late = now.since(self.next_deadline(timing).max(ran_at));
        if late > TIMER_TOLERANCE {
            self.grace = (self.grace + late * TASKS).min(GRACE_MAX);
        }
    }

    /// How long a response may take if no packet is lost.
    pub(super) fn response_time(&self) -> Duration {
        if self.round_trip.smoothed.is_zero() {
            self.attach_time
        } else {
            self.round_trip.response_time()
        }
    }

    pub(super) fn ping_period(&self, timing: &Timing) -> Duration {
        if self.is_resting {
            RESTING_PING.max(timing.ping)
        } else {
            self.round_trip.ping_period(timing.ping)
        }
    }

    /// How long the server may be silent. A packet may be lost twice.
    fn silence(&self, timing: &Timing) -> Duration {
        let silence = timing.silence.max(self.response_time() * 8);
        if self.is_resting {
            self.ping_period(timing) + silence.max(RESTING_RESPONSE)
        } else {
            silence
        }
    }

    /// When to leave the server if nothing arrives.
    fn silent_at(&self, timing: &Timing) -> Time {
        let silence = self.silence(timing);
        let silent_at = self.heard_at.max(self.acked_at) + silence;
        // Acknowledgements without any item keep the client here only for a limited time.
        let unresponsive_at = self.heard_at + UNRESPONSIVE_MAX.max(silence);
        silent_at.min(unresponsive_at) + self.grace
    }

    fn ping_at(&self, timing: &Timing) -> Time {
        self.heard_at.max(self.pinged_at) + self.ping_period(timing)
    }

    pub(super) fn next_deadline(&self, timing: &Timing) -> Time {
        let mut deadline = self.silent_at(timing).min(self.ping_at(timing));
        if let Some(until) = self.probe_until {
            deadline = deadline.min(until);
        }
        if let Some((_, until)) = self.detach {
            deadline = deadline.min(until);
        }
        deadline
    }
}

impl Client {
    pub(super) fn on_session_timeout(&mut self, now: Time) {
        let Phase::Attached(session) = &self.phase else { return };
        let timing = &self.config.timing;
        if session.detach.is_some_and(|(_, until)| until <= now) {
            return self.finish_detach();
        }
        if session.probe_until.is_some_and(|until| until <= now) {
            return self.fail_over(now, LostWhy::Dead);
        }
        if session.silent_at(timing) <= now {
            return self.fail_over(now, LostWhy::Silent);
        }

        if session.ping_at(timing) <= now {
            self.ping(now);
        }
    }

    pub(super) fn ping(&mut self, now: Time) {
        let request = self.request_id();
        let Phase::Attached(session) = &mut self.phase else { return };
        session.pinged = Some((request, now));
        session.pinged_at = now;
        session.timed.get_or_insert((request, now));
        let conn = session.conn;
        self.send(conn, Request::Ping(Plain { request }));
    }

    /// Handles the kernel's hint that nothing listens at the server's port. Anyone can forge that
    /// packet, so an attached or attaching server gets a ping with a short timeout, and a handshake
    /// gets a short time to complete.
    pub(super) fn on_hint(&mut self, now: Time, conn: Conn) {
        match &mut self.phase {
            Phase::Attached(session) if session.conn == conn && session.probe_until.is_none() => {
                let probe = self.config.timing.probe.max(session.round_trip.smoothed * 2);
                session.probe_until = Some(now + probe);
                self.ping(now);
            }
            Phase::Dialing { conn: dialed, probe_until, .. }
                if *dialed == conn && probe_until.is_none() =>
            {
                *probe_until = Some(now + self.config.timing.hinted);
            }
            Phase::Attaching { conn: attaching, probe_until, .. }
                if *attaching == conn && probe_until.is_none() =>
            {
                *probe_until = Some(now + self.config.timing.hinted);
                let request = self.request_id();
                self.send(conn, Request::Ping(Plain { request }));
            }
            _ => {}
        }
    }

    pub(super) fn on_leaving(&mut self, now: Time, moving: &Moving) {
        self.dialer.prefer(now, &moving.servers);
        self.fail_over(now, LostWhy::Leaving);
    }

    pub(super) fn on_session_item(&mut self, now: Time, item: Item) {
        match item {
            // A second response to one attach is a harmless server bug.
            Item::Welcome(_) => {}
            Item::Refused(refused) => self.on_refused(now, refused),
            Item::Done(done) => self.on_done(done),
            Item::Sent(sent) => {
                self.hold_reported = false;
                self.advance_cursor(now, sent.key);
                if let Some(to) = sent.to {
                    self.outbox.resolve(sent.mid, to);
                }
                let settled = self.outbox.sent(&sent);
                self.emit_progress(now, settled);
            }
            Item::Replicated(replicated) => {
                for (mid, replicas) in replicated.mids {
                    let settled = self.outbox.replicated(mid, replicas);
                    self.emit_progress(now, settled);
                }
            }
            Item::RoomOpened(mut opened) => {
                opened.lines.retain(|entry| !self.updates.is_deleted(entry));
                self.on_room_opened(opened);
            }
            Item::RoomClosed(closed) => self.on_room_closed(closed),
            // This is by far the most common item. No request waits for a room's message, so `pump`
            // is skipped.
            Item::Event(shown) if shown.line.event.kind == Msg::KIND => {
                return self.on_shown(now, shown);
            }
            Item::Event(shown) => self.on_shown(now, shown),
            Item::Moved(moved) => self.on_moved(now, moved),
            Item::Page(mut page) => {
                if self.rereads.expects(page.request) {
                    self.on_refetch_page(now, page);
                } else {
                    page.lines.retain(|entry| !self.updates.is_deleted(entry));
                    self.answer(page.request, Answer::Page(page));
                }
            }
            Item::Rooms(list) => {
                self.answer_part(list.request, list.more, Answer::Rooms(list));
            }
            Item::Participants(users) => {
                self.answer_part(users.request, users.more, Answer::Who(users));
            }
            Item::Named(named) => self.on_named(named),
            Item::TopicIs(topic) => self.answer(topic.request, Answer::Topic(topic)),
            Item::Status(status) => {
                let request = status.request;
                let more = status.more;
                self.answer_part(request, more, Answer::Status(Box::new(status)));
            }
            Item::Token(token) => self.on_token(token),
            Item::Gap(gap) => self.on_gap(now, gap),
            Item::Leaving(moving) => return self.on_leaving(now, &moving),
            Item::Pong(pong) => self.on_pong(now, pong),
            Item::Fact(update) => self.on_session_update(now, update),
            // Only requested without an account.
            Item::Verified(_) => {}
        }
        self.pump(now);
    }

    /// Handles an update, and passes it on to the application unless it is only for the client
    /// itself.
    fn on_session_update(&mut self, now: Time, update: RawUpdate) {
        if self.texts.on_update(&update) {
            return;
        }
        if let Some(detail) = RefusalDetail::read(&update) {
            self.refused_for = Some(detail);
            return;
        }

        if let Some(sites) = SitesUpdate::read(&update) {
            self.on_sites(now, sites);
        }
        self.rooms.on_update(&update);
        if !self.on_own_update(now, &update) {
            self.emit_update(update);
        }
    }

    /// Handles an update if it is for this state machine and not for the application, and returns
    /// whether it was.
    fn on_own_update(&mut self, now: Time, update: &RawUpdate) -> bool {
        if let Some(status) = MajorityStatus::read(update) {
            self.on_majority_status(now, status);
        } else if let Some(restriction) = UnreplicatedRestriction::read(update) {
            self.restrictions.insert(restriction);
        } else if let Some(names) = RestrictedRoomNames::read(update) {
            self.restrictions.set_names(&names);
        } else if let Some(status) = ChangeStatus::read(update) {
            self.on_restriction_status(status.key, status.level);
            self.on_change_status(status);
        } else if let Some(lost) = ChangeLost::read(update) {
            self.on_change_lost(lost);
            self.on_restriction_lost(lost.key);
        } else {
            return false;
        }
        true
    }

    /// Reports a message's new state to the application.
    fn emit_progress(&mut self, now: Time, settled: Option<MessageProgress>) {
        let Phase::Attached(session) = &self.phase else { return };
        let Some(settled) = settled else { return };
        let state = MessageState {
            ticket: settled.ticket,
            mid: settled.mid,
            room: settled.room,
            key: settled.key,
            level: settled.level,
            replicas: settled.replicas,
            server: session.server.clone(),
            elapsed: now.since(settled.at),
        };
        self.emit(ClientEvent::Message(state));
    }

    pub(super) fn answer(&mut self, request: RequestId, answer: Answer) {
        if let Some((ticket, _)) = self.requests.answered(request) {
            self.emit(ClientEvent::Answered { ticket, answer });
        }
    }

    /// Collects the parts of a long response.
    fn answer_part(&mut self, request: RequestId, more: bool, part: Answer) {
        if more {
            self.requests.part(request, part);
        } else {
            let whole = self.requests.whole(request, part);
            self.answer(request, whole);
        }
    }

    fn on_done(&mut self, done: Plain) {
        if let Phase::Attached(session) = &self.phase
            && session.detach.is_some_and(|(request, _)| request == done.request)
        {
            return self.finish_detach();
        }

        self.on_restriction_done(done.request);
        let room = self.requests.room_of(done.request);
        if let Some((ticket, outgoing)) = self.requests.answered(done.request) {
            if let Some(legacy_request) = outgoing.as_legacy() {
                self.rooms.done(legacy_request, room);
            }
            self.emit(ClientEvent::Answered { ticket, answer: Answer::Done });
        }
    }

    fn finish_detach(&mut self) {
        if let Phase::Attached(session) = &self.phase {
            self.outputs.push_back(Output::Hangup(session.conn));
            self.end(None);
        }
    }

    /// Measures the round trip. The response to the newest ping also ends a probe, and updates the
    /// estimate of the server's clock.
    fn on_pong(&mut self, now: Time, pong: Pong) {
        let Phase::Attached(session) = &mut self.phase else { return };
        let Some((newest_ping, newest_sent_at)) = session.pinged else { return };

        // Pings are answered in order, so the response to an older one says nothing about a probe.
        let is_newest = pong.request >= newest_ping;
        let timed = session.timed.take_if(|(timed, _)| *timed <= pong.request);
        let sent_at = if is_newest {
            newest_sent_at
        } else {
            let Some((_, timed_sent_at)) = timed else { return };
            timed_sent_at
        };

        let sample = now.since(sent_at);
        session.round_trip.add(sample);
        session.attach_time = Duration::ZERO;
        if !is_newest {
            return;
        }

        session.pinged = None;
        session.probe_until = None;
        // A delay on the way there must not put message IDs into the server's future.
        let rtt = sample.min(session.round_trip.shortest).min(Duration::from_millis(SKEW_MAX_MS));
        self.tip.learn(now, pong.clock_ms, rtt, sample);
    }

    /// Saves a token and advances the cursor by it. During a refetch the cursor has to wait.
    fn on_token(&mut self, token: TokenBytes) {
        self.token = token.token;
        let Phase::Attached(session) = &mut self.phase else { return };
        if self.rereads.is_empty() {
            session.stream = StreamPhase::Live;
            self.base.join(&token.vector);
            self.cursor.join(&token.vector);
            self.rooms.covered();
        } else {
            self.rereads.hold(token.vector);
        }
    }

    pub(super) fn on_room_closed(&mut self, closed: RoomClosed) {
        self.rereads.drop_room(closed.room);
        self.resume_cursor();

        // The application may have requested this at a server that died before answering. Then only
        // the request is answered and no event is emitted.
        let id_of = |name: &str| self.rooms.id_of(name);
        let is_requested =
            closed.why == ClosedWhy::Left && self.requests.closes(closed.room, id_of);
        if self.rooms.close(closed.room) && !is_requested {
            self.emit(ClientEvent::RoomClosed(closed));
        }
    }
}
