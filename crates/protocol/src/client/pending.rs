//! The requests that have not been answered yet, tracked across failovers. Messages are not among
//! them: those are in the outbox.
//!
//! Most requests come from the application, and have a ticket and a deadline. *Internal* requests
//! are the client's own, such as reopening a room after a failover, and have neither. On the wire,
//! a request is either a feature request or a *legacy* one, which is a [`ClientRequest`] from the
//! first release. A parameter `minor` is the server's protocol version.
//!
//! The application's unanswered requests are repeated at the next server. This is safe: reads are
//! idempotent, and every change carries an ID by which a server recognises that it was applied.
//! Old servers are the exception. The first release does not support these IDs, so there a repeated
//! topic change overwrites later ones. Some later releases lack IDs for joining and leaving.
//!
//! Requests are normally sent before messages. But leaving a room waits for the messages that were
//! submitted to it earlier, and a request about a message waits for all earlier messages.

use std::collections::BTreeMap;

use super::io::{Failure, Ticket};
use super::request::{Answer, ClientRequest, OutgoingRequest};
use super::room_ref::RoomRef;
use crate::features::Feature;
use crate::types::id::{Mid, RequestId, RoomId};
use crate::types::time::Time;
use crate::wire::session::{CloseMode, Code, FEATURES_SINCE, Request};

/// The maximum number of pending requests. Further requests are rejected as busy.
const PENDING_MAX: usize = 1024;

/// How far a request has got with the current server.
#[derive(Clone, Debug, PartialEq, Eq)]
enum RequestStage {
    /// Waiting for the server to accept earlier messages.
    AfterMessages,
    /// Ready to be sent.
    Unsent,
    /// Sent, and waiting for the response.
    InFlight,
    /// Rejected for now, and to be sent again at this time.
    RetryAt(Time),
}

/// A request that has not been answered yet.
#[derive(Clone, Debug, PartialEq, Eq)]
struct PendingRequest {
    /// `None` for the client's internal requests.
    ticket: Option<Ticket>,
    outgoing: OutgoingRequest,
    /// The room that the request refers to, if it was open under the name in the request.
    room: Option<RoomId>,
    /// When the request times out. Internal requests never do: a room that is open for the
    /// application must be opened on the server, however long that takes.
    deadline: Option<Time>,
    stage: RequestStage,
    /// The outbox's number of the last message that the server must accept before this request is
    /// sent, or `None` if the request waits for no message.
    after_message: Option<u64>,
    /// Whether any server may have seen the request. If so, its change ID must stay as it is.
    was_sent: bool,
    /// Whether a server may have applied it without responding.
    maybe_applied: bool,
    /// The parts of a long response that have arrived so far, merged into one.
    parts: Option<Answer>,
}

impl PendingRequest {
    /// The stage of a request that was not sent to this server yet.
    const fn first_stage(&self) -> RequestStage {
        if self.after_message.is_some() {
            RequestStage::AfterMessages
        } else {
            RequestStage::Unsent
        }
    }

    /// Pairs the room `name` in this request with the room's ID, if that is known.
    const fn room_ref<'a>(&self, name: &'a str) -> RoomRef<'a> {
        RoomRef { name, room: self.room }
    }

    const fn retry_at(&self) -> Option<Time> {
        match self.stage {
            RequestStage::RetryAt(at) => Some(at),
            RequestStage::AfterMessages | RequestStage::Unsent | RequestStage::InFlight => None,
        }
    }
}

/// All requests that have not been answered yet.
#[derive(Clone, Debug, Default)]
pub(super) struct PendingRequests {
    /// The requests. IDs increase, so the oldest comes first.
    by_id: BTreeMap<RequestId, PendingRequest>,
    /// How many requests are not [`RequestStage::InFlight`]. Usually none are waiting, and the
    /// methods that look for them then skip their scan.
    waiting: usize,
}

impl PendingRequests {
    /// Queues a request of the application. `room` is the ID of the room that the request names, if
    /// the client knows it. Fails if too many requests are pending.
    pub(super) fn submit(
        &mut self,
        request: RequestId,
        ticket: Ticket,
        outgoing: OutgoingRequest,
        room: Option<RoomId>,
        deadline: Time,
    ) -> Result<(), Failure> {
        if self.by_id.len() >= PENDING_MAX {
            let reason = "too many pending requests".into();
            return Err(Failure::Refused(Code::Busy, reason));
        }
        self.insert(request, Some(ticket), outgoing, room, Some(deadline));
        Ok(())
    }

    /// Queues an internal request, whose response is not reported.
    pub(super) fn submit_internal(
        &mut self,
        request: RequestId,
        legacy_request: ClientRequest,
        room: RoomId,
    ) {
        self.insert(request, None, OutgoingRequest::Query(legacy_request), Some(room), None);
    }

    /// Queues any request, without checking [`PENDING_MAX`].
    pub(super) fn insert(
        &mut self,
        request: RequestId,
        ticket: Option<Ticket>,
        outgoing: OutgoingRequest,
        room: Option<RoomId>,
        deadline: Option<Time>,
    ) {
        self.waiting += 1;
        let pending = PendingRequest {
            ticket,
            outgoing,
            room,
            deadline,
            stage: RequestStage::Unsent,
            after_message: None,
            was_sent: false,
            maybe_applied: false,
            parts: None,
        };
        self.by_id.insert(request, pending);
    }

    /// Puts the server's time into the ID of each change that was never sent.
    ///
    /// A change that was made while the client had no server has an old time in its ID, or none.
    /// With an old time it would look like a retry, which does not override later changes by
    /// others. Without a time, a server could not look it up on disk.
    pub(super) fn set_timestamps(&mut self, clock_ms: u64) {
        for pending in self.by_id.values_mut().filter(|pending| !pending.was_sent) {
            pending.outgoing.set_timestamp(clock_ms);
        }
    }

    /// Exempts a request from [`Self::set_timestamps`], because an earlier client may have sent it.
    pub(super) fn keep_id(&mut self, request: RequestId) {
        if let Some(pending) = self.by_id.get_mut(&request) {
            pending.was_sent = true;
        }
    }

    /// Makes a new request wait for earlier messages, if it must not overtake them.
    /// `last_submitted` is the outbox's number of the newest message.
    ///
    /// - A feature request waits for all messages. Only call this for one that may refer to them.
    /// - Leaving a room waits for the messages to that room.
    /// - Opening a room waits for the same messages as a pending leave of it, and so follows that.
    pub(super) fn order_after_messages(&mut self, request: RequestId, last_submitted: u64) {
        let Some(pending) = self.by_id.get(&request) else { return };
        let after_message = match pending.outgoing.as_legacy() {
            // `None` is a feature request.
            None | Some(ClientRequest::Close { mode: CloseMode::Leave, .. }) => {
                Some(last_submitted)
            }
            Some(ClientRequest::Open { room, .. }) => {
                self.message_awaited_by_leave(pending.room_ref(room))
            }
            _ => None,
        };

        if let Some(pending) = self.by_id.get_mut(&request) {
            pending.after_message = after_message;
            pending.stage = pending.first_stage();
        }
    }

    /// The number of the last message that a pending leave of `room` waits for, if there is one.
    fn message_awaited_by_leave(&self, room: RoomRef<'_>) -> Option<u64> {
        self.by_id.values().rev().find_map(|pending| match pending.outgoing.as_legacy()? {
            ClientRequest::Close { room: name, .. }
                if pending.room_ref(name).is_same_room(room) =>
            {
                pending.after_message
            }
            _ => None,
        })
    }

    /// Marks the requests that no longer have to wait for messages as ready to be sent.
    ///
    /// `is_flushed(room, nth)` says whether the server has accepted all messages up to number
    /// `nth`. It considers only the messages to `room`, or all if that is `None`.
    pub(super) fn release_flushed(
        &mut self,
        is_flushed: impl Fn(Option<RoomRef<'_>>, u64) -> bool,
    ) {
        if self.waiting == 0 {
            return;
        }

        for pending in self.by_id.values_mut() {
            if pending.stage != RequestStage::AfterMessages {
                continue;
            }

            let room = match pending.outgoing.as_legacy() {
                Some(ClientRequest::Close { room, .. } | ClientRequest::Open { room, .. }) => {
                    Some(pending.room_ref(room))
                }
                _ => None,
            };
            if pending.after_message.is_some_and(|nth| is_flushed(room, nth)) {
                pending.stage = RequestStage::Unsent;
            }
        }
    }

    /// Removes the unsent feature requests if the server is too old for features. For each that
    /// came from the application, returns its ticket and whether an earlier server may have applied
    /// it.
    pub(super) fn take_unsupported(&mut self, minor: u16) -> Vec<(Ticket, bool)> {
        if minor >= FEATURES_SINCE || self.waiting == 0 {
            return Vec::new();
        }

        let mut unsupported = Vec::new();
        for (request, pending) in &self.by_id {
            let is_feature = matches!(pending.outgoing, OutgoingRequest::Feature { .. });
            if is_feature && pending.stage != RequestStage::InFlight {
                unsupported.push(*request);
            }
        }

        let removed = unsupported.into_iter().filter_map(|request| self.remove(request));
        removed.filter_map(|pending| Some((pending.ticket?, pending.maybe_applied))).collect()
    }

    /// Returns the requests that can be sent now, oldest first, and marks them as in flight. Those
    /// for which `is_allowed` returns `false` stay queued.
    pub(super) fn due(
        &mut self,
        now: Time,
        minor: u16,
        is_allowed: impl Fn(RequestId) -> bool,
    ) -> Vec<Request> {
        let mut due = Vec::new();
        if self.waiting == 0 {
            return due;
        }

        for (request, pending) in &mut self.by_id {
            let is_ready = match pending.stage {
                RequestStage::Unsent => true,
                RequestStage::RetryAt(at) => at <= now,
                RequestStage::AfterMessages | RequestStage::InFlight => false,
            };
            if !is_ready {
                continue;
            }
            if !is_allowed(*request) {
                // Drop a retry time that has passed, or `retry_at` would keep waking the client.
                pending.stage = RequestStage::Unsent;
                continue;
            }

            pending.stage = RequestStage::InFlight;
            pending.was_sent = true;
            self.waiting -= 1;
            due.push(pending.outgoing.request(*request, pending.room, minor));
        }
        due
    }

    /// The pending requests of the feature `F`, decoded.
    pub(super) fn of_feature<F: Feature>(&self) -> Vec<(RequestId, F)> {
        let mut found = Vec::new();
        for (request, pending) in &self.by_id {
            if let OutgoingRequest::Feature { number, payload, .. } = &pending.outgoing
                && *number == F::NUMBER
                && let Ok(feature) = postcard::from_bytes::<F>(payload)
            {
                found.push((*request, feature));
            }
        }
        found
    }

    /// The pending requests that set a topic, each with its room's name and, if known, the room's
    /// ID.
    pub(super) fn topic_changes(&self) -> Vec<(RequestId, String, Option<RoomId>)> {
        let mut changes = Vec::new();
        for (request, pending) in &self.by_id {
            if let Some(ClientRequest::Topic { room, text: Some(_) }) = pending.outgoing.as_legacy()
            {
                changes.push((*request, room.clone(), pending.room));
            }
        }
        changes
    }

    /// The legacy requests that name a room whose ID the client doesn't know, each with that name.
    pub(super) fn unresolved_names(&self) -> Vec<(RequestId, String)> {
        let mut names = Vec::new();
        for (request, pending) in &self.by_id {
            if pending.room.is_none()
                && let Some(mut legacy_request) = pending.outgoing.as_legacy().cloned()
                && let Some(name) = legacy_request.room_mut()
            {
                names.push((*request, std::mem::take(name)));
            }
        }
        names
    }

    /// The application's pending change with this ID.
    pub(super) fn change(&self, id: Mid) -> Option<&OutgoingRequest> {
        let from_application = self.by_id.values().filter(|pending| pending.ticket.is_some());
        from_application.map(|pending| &pending.outgoing).find(|request| match request {
            OutgoingRequest::Change(_, mid) | OutgoingRequest::Feature { mid, .. } => *mid == id,
            OutgoingRequest::Query(_) => false,
        })
    }

    /// Whether no request is pending.
    pub(super) fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    /// The earliest time at which a request times out.
    pub(super) fn deadline(&self) -> Option<Time> {
        self.by_id.values().filter_map(|pending| pending.deadline).min()
    }

    /// Moves every deadline that is earlier than `until` to that time.
    pub(super) fn extend_deadlines(&mut self, until: Time) {
        for pending in self.by_id.values_mut() {
            if let Some(deadline) = &mut pending.deadline {
                *deadline = until.max(*deadline);
            }
        }
    }

    /// The earliest time at which a postponed request is to be sent again.
    pub(super) fn retry_at(&self) -> Option<Time> {
        if self.waiting == 0 {
            return None;
        }
        self.by_id.values().filter_map(PendingRequest::retry_at).min()
    }

    /// Stores a non-final part of a response.
    pub(super) fn part(&mut self, request: RequestId, part: Answer) {
        let Some(pending) = self.by_id.get_mut(&request) else { return };
        match &mut pending.parts {
            Some(parts) => parts.extend(part),
            None => pending.parts = Some(part),
        }
    }

    /// Returns the whole response: the stored parts, which are removed, followed by the `last` one.
    pub(super) fn whole(&mut self, request: RequestId, last: Answer) -> Answer {
        match self.by_id.get_mut(&request).and_then(|pending| pending.parts.take()) {
            Some(mut whole) => {
                whole.extend(last);
                whole
            }
            None => last,
        }
    }

    /// Whether an earlier server may have applied the request without responding.
    pub(super) fn may_be_applied(&self, request: RequestId) -> bool {
        self.by_id.get(&request).is_some_and(|pending| pending.maybe_applied)
    }

    /// The room that a request refers to, if it was open at the time.
    pub(super) fn room_of(&self, request: RequestId) -> Option<RoomId> {
        self.by_id.get(&request)?.room
    }

    /// Removes an answered request, and returns it with its ticket. An internal request is removed
    /// too, but the result is then `None`.
    pub(super) fn answered(&mut self, request: RequestId) -> Option<(Ticket, OutgoingRequest)> {
        let pending = self.remove(request)?;
        Some((pending.ticket?, pending.outgoing))
    }

    /// Whether a pending request closes `room`. For a request that has only a room's name, `id_of`
    /// finds the ID.
    pub(super) fn closes(&self, room: RoomId, id_of: impl Fn(&str) -> RoomId) -> bool {
        let closes = |pending: &PendingRequest| match pending.outgoing.as_legacy() {
            Some(ClientRequest::Close { room: name, .. }) => {
                pending.room.unwrap_or_else(|| id_of(name)) == room
            }
            _ => false,
        };
        self.by_id.values().any(closes)
    }

    /// Whether a pending request opens `room`. `id_of` is as in [`Self::closes`].
    pub(super) fn opens(&self, room: RoomId, id_of: impl Fn(&str) -> RoomId) -> bool {
        let opens = |pending: &PendingRequest| match pending.outgoing.as_legacy() {
            Some(ClientRequest::Open { room: name, .. }) => {
                pending.room.unwrap_or_else(|| id_of(name)) == room
            }
            _ => false,
        };
        self.by_id.values().any(opens)
    }

    /// Like [`Self::answered`], but also returns an internal request, which has no ticket.
    pub(super) fn take(&mut self, request: RequestId) -> Option<(Option<Ticket>, OutgoingRequest)> {
        self.remove(request).map(|pending| (pending.ticket, pending.outgoing))
    }

    fn remove(&mut self, request: RequestId) -> Option<PendingRequest> {
        let pending = self.by_id.remove(&request)?;
        if pending.stage != RequestStage::InFlight {
            self.waiting -= 1;
        }
        Some(pending)
    }

    /// Postpones a request until `retry_at`, after a temporary rejection.
    pub(super) fn busy(&mut self, request: RequestId, retry_at: Time) {
        if let Some(pending) = self.by_id.get_mut(&request) {
            if pending.stage == RequestStage::InFlight {
                self.waiting += 1;
            }
            pending.stage = RequestStage::RetryAt(retry_at);
        }
    }

    /// Requeues all requests after a lost connection. Internal ones are dropped, because the next
    /// server reports which rooms it has open.
    pub(super) fn lost(&mut self) {
        self.by_id.retain(|_, pending| pending.ticket.is_some());
        for pending in self.by_id.values_mut() {
            pending.maybe_applied |=
                pending.stage == RequestStage::InFlight && pending.outgoing.is_mutation();
            pending.stage = pending.first_stage();
            pending.parts = None;
        }
        self.waiting = self.by_id.len();
    }

    /// Removes the requests that have timed out, and returns their tickets.
    pub(super) fn expire(&mut self, now: Time) -> Vec<Ticket> {
        let expired: Vec<_> = self
            .by_id
            .iter()
            .filter(|(_, pending)| pending.deadline.is_some_and(|deadline| deadline <= now))
            .map(|(request, _)| *request)
            .collect();
        expired.into_iter().filter_map(|request| self.remove(request)?.ticket).collect()
    }

    /// Removes all requests. Returns each ticket and whether a server may have applied the request.
    pub(super) fn drain(&mut self) -> Vec<(Ticket, bool)> {
        // As after a lost connection, the changes that are in flight may have been applied.
        self.lost();
        self.waiting = 0;

        let removed = std::mem::take(&mut self.by_id).into_values();
        removed.filter_map(|pending| Some((pending.ticket?, pending.maybe_applied))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::features::{self, Close, Effect, LegacyRequest as _, ListRooms, Topic};
    use crate::kit::read;
    use crate::types::id::Mid;
    use crate::wire::session::{JOINS_SINCE, Mode};

    const fn at(ms: u64) -> Time {
        Time::from_micros(ms * 1000)
    }

    fn ids(requests: &[Request]) -> Vec<u64> {
        let id = |request: &Request| match request {
            Request::Rooms(rooms) => read::<ListRooms>(rooms).request.0,
            other => panic!("{other:?}"),
        };
        requests.iter().map(id).collect()
    }

    /// Queues `count` requests. The nth has `n` as its ID and ticket, and times out at `n` seconds.
    fn pending_requests(count: u64) -> PendingRequests {
        let mut requests = PendingRequests::default();
        for n in 1..=count {
            let outgoing = OutgoingRequest::Query(ClientRequest::Rooms);
            requests.submit(RequestId(n), Ticket(n), outgoing, None, at(1000 * n)).unwrap();
        }
        requests
    }

    #[test]
    fn request_is_sent_once_and_retried_when_busy() {
        let mut requests = pending_requests(3);
        assert_eq!(requests.waiting, 3);
        assert_eq!(ids(&requests.due(at(0), 0, |_| true)), [1, 2, 3]);
        assert_eq!(
            (requests.waiting, ids(&requests.due(at(0), 0, |_| true)), requests.retry_at()),
            (0, vec![], None)
        );
        requests.busy(RequestId(2), at(50));
        requests.busy(RequestId(3), at(70));
        requests.busy(RequestId(3), at(60));
        requests.busy(RequestId(9), at(10));
        assert_eq!((requests.waiting, requests.retry_at()), (2, Some(at(50))));
        assert_eq!(ids(&requests.due(at(49), 0, |_| true)), [] as [u64; 0]);
        assert_eq!(ids(&requests.due(at(50), 0, |_| true)), [2]);
        assert_eq!((requests.waiting, requests.retry_at()), (1, Some(at(60))));
        assert_eq!(requests.answered(RequestId(3)).map(|(ticket, _)| ticket), Some(Ticket(3)));
        assert_eq!((requests.waiting, requests.retry_at()), (0, None));
        requests.lost();
        assert_eq!((requests.waiting, ids(&requests.due(at(0), 0, |_| true))), (2, vec![1, 2]));
    }

    #[test]
    fn unanswered_request_times_out() {
        let mut requests = pending_requests(2);
        requests.submit_internal(RequestId(3), ClientRequest::Rooms, RoomId::new(1));
        assert_eq!(requests.deadline(), Some(at(1000)), "an internal request has no deadline");
        assert_eq!(requests.expire(at(999)), []);
        assert_eq!(requests.expire(at(1000)), [Ticket(1)]);
        assert_eq!(
            (requests.waiting, requests.drain(), requests.waiting),
            (2, vec![(Ticket(2), false)], 0)
        );
        assert_eq!((requests.deadline(), requests.waiting), (None, 0));
    }

    #[test]
    fn pending_requests_are_bounded() {
        let mut requests = pending_requests(PENDING_MAX as u64);
        let one_too_many = requests.submit(
            RequestId(0),
            Ticket(0),
            OutgoingRequest::Query(ClientRequest::Rooms),
            None,
            at(0),
        );
        assert!(matches!(one_too_many, Err(Failure::Refused(Code::Busy, _))));
    }

    #[test]
    fn feature_requests_fail_at_older_server() {
        let mut requests = pending_requests(1);
        for (n, effect) in [(2_u64, Effect::Changes), (3, Effect::Reads)] {
            let outgoing = OutgoingRequest::Feature {
                number: 1,
                mid: Mid::new(n.into()),
                payload: vec![],
                effect,
            };
            requests.submit(RequestId(n), Ticket(n), outgoing, None, at(1000)).unwrap();
        }
        let mut unsent = requests.clone();
        assert!(unsent.take_unsupported(FEATURES_SINCE).is_empty());
        assert_eq!(unsent.take_unsupported(0), [(Ticket(2), false), (Ticket(3), false)]);
        assert_eq!(ids(&unsent.due(at(0), 0, |_| true)), [1]);

        requests.due(at(0), 0, |_| true);
        requests.lost();
        assert_eq!(requests.take_unsupported(0), [(Ticket(2), true), (Ticket(3), false)]);
    }

    #[test]
    fn change_keeps_its_id_and_omits_it_for_older_server() {
        let room = "lobby".to_owned();
        let text = Some("tea".to_owned());
        let mid = Mid::new(5);
        let outgoing = OutgoingRequest::Change(
            ClientRequest::Topic { room: room.clone(), text: text.clone() },
            mid,
        );
        let mut requests = PendingRequests::default();
        requests.submit(RequestId(1), Ticket(1), outgoing, None, at(1000)).unwrap();
        let mut sent = |minor| {
            requests.lost();
            requests.due(at(0), minor, |_| true)
        };
        let topic = Topic { request: RequestId(1), room, text };
        let topic_with_id = topic.with_mid(RequestId(1), mid);
        assert_eq!(sent(FEATURES_SINCE), std::slice::from_ref(&topic_with_id));
        assert_eq!(sent(0), [Request::from(topic)]);
        assert_eq!(sent(FEATURES_SINCE), [topic_with_id]);
    }

    #[test]
    fn join_and_leave_carry_ids_where_supported() {
        let request = RequestId(1);
        let room = || "lobby".to_owned();
        let mid = Mid::new(5);
        let join = ClientRequest::Open { room: room(), last: 0, mode: Mode::Join };
        let leave = ClientRequest::Close { room: room(), mode: CloseMode::Leave };
        assert!(join.has_change_id() && leave.has_change_id());
        let sent = |minor| {
            let requests = [join.clone(), leave.clone()];
            requests.map(|legacy_request| {
                OutgoingRequest::Change(legacy_request, mid).request(request, None, minor)
            })
        };
        let open = features::Open { request, room: room(), last: 0, mode: Mode::Join };
        let close = Close { request, room: room(), mode: CloseMode::Leave };
        assert_eq!(sent(JOINS_SINCE), [open.with_mid(request, mid), close.with_mid(request, mid)]);
        assert_eq!(sent(JOINS_SINCE - 1), [Request::from(open), Request::from(close)]);
    }
}
