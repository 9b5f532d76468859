//! Pending requests, tracked across failovers.
//!
//! An unanswered request is repeated at the next server until its deadline. This is safe: reads are
//! idempotent, and every change carries an id by which a server recognizes that it was applied.
//! Servers of the first release do not support these ids, so there a repeated topic change
//! overwrites later ones. Some later releases lack ids for joining and leaving.
//!
//! Requests are sent before messages, except that leaving a room waits for the messages submitted
//! to it earlier, and a request about a message waits for all earlier messages.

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

#[derive(Clone, Debug, PartialEq, Eq)]
enum RequestStage {
    /// Waiting for earlier messages to be sent.
    AfterMessages,
    Unsent,
    InFlight,
    /// Postponed, and to be sent again at this time.
    Later(Time),
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct PendingRequest {
    /// `None` for the client's internal requests.
    ticket: Option<Ticket>,
    outgoing: OutgoingRequest,
    /// The room that the request refers to, if it was open under the name in the request.
    room: Option<RoomId>,
    /// Internal requests have no deadline: a room that is open for the application must be opened
    /// on the server, however long that takes.
    deadline: Option<Time>,
    stage: RequestStage,
    /// The number of the last message to its room that must be sent first.
    behind: Option<u64>,
    /// Whether it was ever sent.
    was_sent: bool,
    /// Whether a server may have applied it without responding.
    maybe_applied: bool,
    /// The parts of the response received so far.
    parts: Option<Answer>,
}

impl PendingRequest {
    /// The stage of a request that was not sent to this server yet.
    const fn first_stage(&self) -> RequestStage {
        if self.behind.is_some() { RequestStage::AfterMessages } else { RequestStage::Unsent }
    }

    const fn room_ref<'a>(&self, name: &'a str) -> RoomRef<'a> {
        RoomRef { name, room: self.room }
    }

    const fn retry_at(&self) -> Option<Time> {
        match self.stage {
            RequestStage::Later(at) => Some(at),
            RequestStage::AfterMessages | RequestStage::Unsent | RequestStage::InFlight => None,
        }
    }
}

/// The pending requests, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct PendingRequests {
    open: BTreeMap<RequestId, PendingRequest>,
    /// How many are not [`RequestStage::InFlight`]. Usually none, which avoids a scan.
    waiting: usize,
}

impl PendingRequests {
    /// Queues a request, bound to a room if that is known.
    pub(super) fn submit(
        &mut self,
        request: RequestId,
        ticket: Ticket,
        outgoing: OutgoingRequest,
        room: Option<RoomId>,
        deadline: Time,
    ) -> Result<(), Failure> {
        if self.open.len() >= PENDING_MAX {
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
            behind: None,
            was_sent: false,
            maybe_applied: false,
            parts: None,
        };
        self.open.insert(request, pending);
    }

    /// Sets the timestamp of changes that were never sent, once a server has reported the time.
    /// With an earlier timestamp a change would look like a retry, which does not override later
    /// changes by others. Without one, it could not be looked up on disk.
    pub(super) fn set_timestamps(&mut self, clock_ms: u64) {
        for pending in self.open.values_mut().filter(|pending| !pending.was_sent) {
            pending.outgoing.set_timestamp(clock_ms);
        }
    }

    /// Exempts a request from [`Self::set_timestamps`], because an earlier client may have sent it.
    pub(super) fn keep_id(&mut self, request: RequestId) {
        if let Some(pending) = self.open.get_mut(&request) {
            pending.was_sent = true;
        }
    }

    /// If the request leaves a room, makes it wait for that room's messages up to number
    /// `last_submitted`. A rejoin made meanwhile is ordered after the leave. A feature request
    /// waits for all rooms.
    pub(super) fn order_after_messages(&mut self, request: RequestId, last_submitted: u64) {
        let Some(pending) = self.open.get(&request) else { return };
        let behind = match pending.outgoing.as_legacy() {
            None | Some(ClientRequest::Close { mode: CloseMode::Leave, .. }) => {
                Some(last_submitted)
            }
            Some(ClientRequest::Open { room, .. }) => {
                self.pending_leave_barrier(pending.room_ref(room))
            }
            _ => None,
        };

        if let Some(pending) = self.open.get_mut(&request) {
            pending.behind = behind;
            pending.stage = pending.first_stage();
        }
    }

    /// The last message that a pending leave of `room` waits for.
    fn pending_leave_barrier(&self, room: RoomRef<'_>) -> Option<u64> {
        self.open.values().rev().find_map(|pending| match pending.outgoing.as_legacy()? {
            ClientRequest::Close { room: left, .. }
                if pending.room_ref(left).is_same_room(room) =>
            {
                pending.behind
            }
            _ => None,
        })
    }

    /// Releases the requests whose preceding messages the server has accepted.
    pub(super) fn release_flushed(
        &mut self,
        is_flushed: impl Fn(Option<RoomRef<'_>>, u64) -> bool,
    ) {
        if self.waiting == 0 {
            return;
        }

        for pending in self.open.values_mut() {
            if pending.stage != RequestStage::AfterMessages {
                continue;
            }

            let room = match pending.outgoing.as_legacy() {
                Some(ClientRequest::Close { room, .. } | ClientRequest::Open { room, .. }) => {
                    Some(pending.room_ref(room))
                }
                _ => None,
            };
            if pending.behind.is_some_and(|behind| is_flushed(room, behind)) {
                pending.stage = RequestStage::Unsent;
            }
        }
    }

    /// Removes the unsent requests that a server of version `minor` does not support. Returns each
    /// ticket and whether an earlier server may have applied the request.
    pub(super) fn take_unsupported(&mut self, minor: u16) -> Vec<(Ticket, bool)> {
        if minor >= FEATURES_SINCE || self.waiting == 0 {
            return Vec::new();
        }

        let mut unsupported = Vec::new();
        for (request, pending) in &self.open {
            let is_feature = matches!(pending.outgoing, OutgoingRequest::Feature { .. });
            if is_feature && pending.stage != RequestStage::InFlight {
                unsupported.push(*request);
            }
        }

        let removed = unsupported.into_iter().filter_map(|request| self.remove(request));
        removed.filter_map(|pending| Some((pending.ticket?, pending.maybe_applied))).collect()
    }

    /// Returns the requests that can be sent now to a server of version `minor`, oldest first, and
    /// marks them as in flight.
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

        for (request, pending) in &mut self.open {
            let ready = match pending.stage {
                RequestStage::Unsent => true,
                RequestStage::Later(at) => at <= now,
                RequestStage::AfterMessages | RequestStage::InFlight => false,
            };
            if !ready {
                continue;
            }
            if !is_allowed(*request) {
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

    /// The pending requests of one feature.
    pub(super) fn of_feature<F: Feature>(&self) -> Vec<(RequestId, F)> {
        let mut found = Vec::new();
        for (request, pending) in &self.open {
            if let OutgoingRequest::Feature { number, payload, .. } = &pending.outgoing
                && *number == F::NUMBER
                && let Ok(feature) = postcard::from_bytes::<F>(payload)
            {
                found.push((*request, feature));
            }
        }
        found
    }

    /// The pending changes of a topic, each with its room's name and, if that was open, its ID.
    pub(super) fn topic_changes(&self) -> Vec<(RequestId, String, Option<RoomId>)> {
        let mut changes = Vec::new();
        for (request, pending) in &self.open {
            if let Some(ClientRequest::Topic { room, text: Some(_) }) = pending.outgoing.as_legacy()
            {
                changes.push((*request, room.clone(), pending.room));
            }
        }
        changes
    }

    /// The application's pending change with this ID.
    pub(super) fn change(&self, id: Mid) -> Option<&OutgoingRequest> {
        let from_application = self.open.values().filter(|pending| pending.ticket.is_some());
        from_application.map(|pending| &pending.outgoing).find(|request| match request {
            OutgoingRequest::Change(_, mid) | OutgoingRequest::Feature { mid, .. } => *mid == id,
            OutgoingRequest::Query(_) => false,
        })
    }

    /// Whether no request is pending.
    pub(super) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        self.open.values().filter_map(|pending| pending.deadline).min()
    }

    /// Moves every deadline that is earlier than `until` to that time.
    pub(super) fn extend_deadlines(&mut self, until: Time) {
        for pending in self.open.values_mut() {
            if let Some(deadline) = &mut pending.deadline {
                *deadline = until.max(*deadline);
            }
        }
    }

    pub(super) fn retry_at(&self) -> Option<Time> {
        if self.waiting == 0 {
            return None;
        }
        self.open.values().filter_map(PendingRequest::retry_at).min()
    }

    /// Stores a non-final part of a response.
    pub(super) fn part(&mut self, request: RequestId, part: Answer) {
        let Some(pending) = self.open.get_mut(&request) else { return };
        match &mut pending.parts {
            Some(parts) => parts.extend(part),
            None => pending.parts = Some(part),
        }
    }

    /// Combines the final part with the earlier ones.
    pub(super) fn whole(&mut self, request: RequestId, last: Answer) -> Answer {
        match self.open.get_mut(&request).and_then(|pending| pending.parts.take()) {
            Some(mut whole) => {
                whole.extend(last);
                whole
            }
            None => last,
        }
    }

    /// Whether an earlier server may have applied the request without responding.
    pub(super) fn may_be_applied(&self, request: RequestId) -> bool {
        self.open.get(&request).is_some_and(|pending| pending.maybe_applied)
    }

    /// The room that a request refers to, if it was open at the time.
    pub(super) fn room_of(&self, request: RequestId) -> Option<RoomId> {
        self.open.get(&request)?.room
    }

    /// Removes an answered request and returns it with its ticket, unless it is internal.
    pub(super) fn answered(&mut self, request: RequestId) -> Option<(Ticket, OutgoingRequest)> {
        let pending = self.remove(request)?;
        Some((pending.ticket?, pending.outgoing))
    }

    /// Whether a pending request closes the room.
    pub(super) fn closes(&self, room: RoomId, id_of: impl Fn(&str) -> RoomId) -> bool {
        let closes = |pending: &PendingRequest| match pending.outgoing.as_legacy() {
            Some(ClientRequest::Close { room: name, .. }) => {
                pending.room.unwrap_or_else(|| id_of(name)) == room
            }
            _ => false,
        };
        self.open.values().any(closes)
    }

    /// Whether a pending request opens the room.
    pub(super) fn opens(&self, room: RoomId, id_of: impl Fn(&str) -> RoomId) -> bool {
        let opens = |pending: &PendingRequest| match pending.outgoing.as_legacy() {
            Some(ClientRequest::Open { room: name, .. }) => {
                pending.room.unwrap_or_else(|| id_of(name)) == room
            }
            _ => false,
        };
        self.open.values().any(opens)
    }

    /// Like [`Self::answered`], but includes internal requests.
    pub(super) fn take(&mut self, request: RequestId) -> Option<(Option<Ticket>, OutgoingRequest)> {
        self.remove(request).map(|pending| (pending.ticket, pending.outgoing))
    }

    fn remove(&mut self, request: RequestId) -> Option<PendingRequest> {
        let pending = self.open.remove(&request)?;
        if pending.stage != RequestStage::InFlight {
            self.waiting -= 1;
        }
        Some(pending)
    }

    /// Postpones a request until `again`.
    pub(super) fn busy(&mut self, request: RequestId, again: Time) {
        if let Some(pending) = self.open.get_mut(&request) {
            if pending.stage == RequestStage::InFlight {
                self.waiting += 1;
            }
            pending.stage = RequestStage::Later(again);
        }
    }

    /// Requeues all requests after a lost connection. Internal ones are dropped, because the next
    /// server reports which rooms it has open.
    pub(super) fn lost(&mut self) {
        self.open.retain(|_, pending| pending.ticket.is_some());
        for pending in self.open.values_mut() {
            pending.maybe_applied |=
                pending.stage == RequestStage::InFlight && pending.outgoing.is_mutation();
            pending.stage = pending.first_stage();
            pending.parts = None;
        }
        self.waiting = self.open.len();
    }

    /// Removes the requests that have timed out.
    pub(super) fn expire(&mut self, now: Time) -> Vec<Ticket> {
        let late: Vec<_> = self
            .open
            .iter()
            .filter(|(_, pending)| pending.deadline.is_some_and(|deadline| deadline <= now))
            .map(|(request, _)| *request)
            .collect();
        late.into_iter().filter_map(|request| self.remove(request)?.ticket).collect()
    }

    /// Removes all requests. Returns each ticket and whether a server may have applied the request.
    pub(super) fn drain(&mut self) -> Vec<(Ticket, bool)> {
        self.lost();
        self.waiting = 0;
        let open = std::mem::take(&mut self.open).into_values();
        open.filter_map(|pending| Some((pending.ticket?, pending.maybe_applied))).collect()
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

    fn pending_requests(n: u64) -> PendingRequests {
        let mut requests = PendingRequests::default();
        for n in 1..=n {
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
        assert_eq!(requests.deadline(), Some(at(1000)), "the client's own has none");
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
        let more = requests.submit(
            RequestId(0),
            Ticket(0),
            OutgoingRequest::Query(ClientRequest::Rooms),
            None,
            at(0),
        );
        assert!(matches!(more, Err(Failure::Refused(Code::Busy, _))));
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
        let named = topic.with_mid(RequestId(1), mid);
        assert_eq!(sent(FEATURES_SINCE), std::slice::from_ref(&named));
        assert_eq!(sent(0), [Request::from(topic)]);
        assert_eq!(sent(FEATURES_SINCE), [named]);
    }

    #[test]
    fn join_and_leave_carry_ids_where_supported() {
        let request = RequestId(1);
        let room = || "lobby".to_owned();
        let mid = Mid::new(5);
        let joins = ClientRequest::Open { room: room(), last: 0, mode: Mode::Join };
        let leaves = ClientRequest::Close { room: room(), mode: CloseMode::Leave };
        assert!(joins.has_change_id() && leaves.has_change_id());
        let sent = |minor| {
            let requests = [joins.clone(), leaves.clone()];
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
