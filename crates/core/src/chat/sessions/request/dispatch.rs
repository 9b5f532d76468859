//! Dispatches client requests. Session requests are handled here, messages in `send.rs`, and the
//! rest in [`crate::chat::features`].
//!
//! A request is checked once, against this server's durable state. Other servers do not check it
//! again.

use chatty_protocol::features::account::gateway::{Quit, Synchronize};
use chatty_protocol::features::account::login::{Login, LoginWithCode};
use chatty_protocol::features::account::positions::SaveCursor;
use chatty_protocol::features::apps::SendAsApp;
use chatty_protocol::features::timeline::files::SendFile;
use chatty_protocol::features::timeline::replies::SendReply;
use chatty_protocol::features::timeline::tagged::SendTagged;
use chatty_protocol::features::timeline::urgent::SendMessage;
use chatty_protocol::features::{Effect, Feature as _};

use super::disk_reads::ReadPurpose;
use super::inbox::Queued;
use super::refuse::{BUSY_MS, busy, refusal};
use crate::bugs::bug;
use crate::chat::access::Scope;
use crate::chat::features::admin::audit::AuditFilter;
use crate::chat::features::feature;
use crate::chat::gate::{Handler, scopes_of};
use crate::chat::message_lookup::MessageLookup;
use crate::chat::servers::availability;
use crate::chat::sessions::connect::admission::is_invitation;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::messages::recent::MidLookup;
use crate::chat::sessions::{Phase, Sessions, request::rate_limit, request::size};
use crate::chat::{Chat, features};
use crate::io::Output;
use crate::node::Node;
use crate::store::Query;
use crate::text;
use crate::types::event::Identity;
use crate::types::id::{Mid, RequestId, SessionId};
use crate::types::message::Extras;
use crate::types::time::{Key, Now};
use crate::wire::session::{ErrorReason, Item, Plain, Pong, RawRequest, Request};

impl Sessions {
    /// The event of a change that was already applied without its client being told. It is not
    /// applied again, because someone may have changed the same thing since.
    pub(crate) fn applied_change(&self, id: SessionId, change: &Identity) -> Option<Key> {
        match self.recent.mids.lookup(change) {
            MidLookup::KnownMessage(known) => Some(known.key),
            MidLookup::New => None,
            MidLookup::TooOld => {
                let (looked_up, found) = self.all.get(&id)?.requests.looked_up?;
                found.filter(|_| looked_up == change.mid)
            }
        }
    }

    /// Whether a change must be looked up on disk first, because it may predate this run or have
    /// been evicted from the cache.
    fn needs_disk_lookup(&self, id: SessionId, change: &Identity) -> bool {
        let looked_up = self.all.get(&id).and_then(|session| session.requests.looked_up);
        looked_up.is_none_or(|(last, _)| last != change.mid)
            && self.recent.mids.lookup(change) == MidLookup::TooOld
    }
}

impl Chat {
    /// Handles a client's request.
    pub(crate) fn on_request(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        request: Request,
    ) {
        let left = node.config.limits.requests_bytes.saturating_sub(self.sessions.inbox_bytes);
        let Some(session) = self.sessions.all.get_mut(&id) else { return };

        // Its version is unknown before the attach, but a client that knows features skips unknown updates.
        session.client.text_codes |=
            session.phase == Phase::New && matches!(request, Request::Feature(_));

        match (&session.phase, request) {
            (Phase::Closing, _) => {}
            (Phase::New, Request::Attach(attach)) => self.attach(node, now, id, attach),
            (Phase::New, Request::Unattended(_)) => session.client.unattended = true,
            (Phase::New, request) if is_login(&request) => self.log_in(node, now, id, &request),
            // A server's status needs no account.
            (Phase::New, requested @ (Request::Status(_) | Request::Verify(_)))
            // A client that was told this server is dead wants to check, even while it is
            // attaching.
            | (Phase::New | Phase::Attaching(_), requested @ Request::Ping(_)) => {
                session.requests.last = now.time;
                let cost = rate_limit::cost(&requested);
                self.dispatch(node, now, id, requested, cost);
            }
            (Phase::New, Request::Feature(requested)) if is_invitation(&requested) => {
                self.present_invitation(node, id, &requested);
            }
            (Phase::New, request) if !scopes_of(&request).contains(Scope::Anonymous) => {
                self.protocol_error(node, id, "the first request must be an attach");
            }
            (_, Request::Attach(_)) => self.protocol_error(node, id, "this session is already attached"),
            (_, Request::Unattended(_)) => {
                self.protocol_error(node, id, "unattended mode must be requested before attaching");
            }
            (_, Request::Detach(_)) => {
                self.send_current_token(node, id);
                self.end_session(id, None);
                node.emit(Output::CloseSession(id));
            }
            (_, request) => {
                let request = match features::validate_body(request) {
                    Ok(request) => request,
                    Err(error) => return self.protocol_error(node, id, &error.to_string()),
                };
                if matches!(request, Request::Feature(_)) && feature(&request).is_none() {
                    let reason = text!("request-unsupported", "this server does not support that request: it runs a different \
                               version than your client; upgrade the older one");
                    let rejection = refusal(request_id(&request), ErrorReason::UnknownRequest, reason);
                    return self.refuse_at_once(node, id, rejection);
                }

                if let Some(reason) = size::too_long(&request) {
                    let rejection = refusal(request_id(&request), ErrorReason::Invalid, reason);
                    return self.refuse_at_once(node, id, rejection);
                }

                let bytes = size::bytes(&request);
                let cost = rate_limit::cost(&request);
                if !session.requests.fits(&node.config.limits, bytes, left) {
                    let rejection = busy(request_id(&request), "too many pending requests", BUSY_MS);
                    if let Some(mid) = message_id(&request) {
                        session.requests.await_retry(now.time, mid, &rejection);
                    }
                    return self.refuse_at_once(node, id, rejection);
                }

                let is_ping = matches!(request, Request::Ping(_));
                if !is_ping {
                    session.requests.last = now.time;
                }

                self.sessions.enqueue_request(id, request, bytes, cost);
                self.pump(node, now, id);
                if is_ping {
                    availability::on_ping(self, node, id);
                }
            }
        }
    }

    /// Executes a session's queued requests in order, as far as possible.
    pub(crate) fn pump(&mut self, node: &mut Node, now: Now, id: SessionId) {
        loop {
            let durable = node.broadcast.durable().upto(node.own_log());
            let Some(session) = self.sessions.all.get_mut(&id) else { return };
            let has_settled = session.has_settled(node, durable);
            let ready = (session.is_live() || session.phase == Phase::New)
                && session.requests.reading.is_none()
                && session
                    .requests
                    .inbox
                    .front()
                    .is_some_and(|queued| is_pipelined(&queued.request) || has_settled);

            if !ready {
                let waits = !session.requests.inbox.is_empty()
                    || !session.pending.answers.is_empty()
                    || matches!(session.phase, Phase::Attaching(_));
                if waits {
                    self.sessions.schedule.blocked.insert(id);
                } else {
                    self.sessions.schedule.blocked.remove(&id);
                }
                return;
            }

            let next = session.requests.inbox.front();
            if next.is_some_and(|queued| message_id(&queued.request).is_some())
                && self.sessions.holds_message(node, id)
            {
                self.sessions.schedule.blocked.insert(id);
                return;
            }
            let Some(Queued { request, cost, .. }) = self.sessions.take_request(id) else { return };
            self.dispatch(node, now, id, request, cost);
        }
    }

    fn dispatch(&mut self, node: &mut Node, now: Now, id: SessionId, request: Request, cost: u64) {
        let requested = request_id(&request);
        if let Some(gateway) =
            self.sessions.all.get_mut(&id).and_then(|session| session.gateway.as_mut())
        {
            gateway.is_synchronized &= is_inert(&request);
        }
        if cost > 0 && has_long_response(&request) && self.is_backlogged(node, id) {
            let reason = "read the responses to your earlier requests first";
            return self.refuse(node, id, busy(requested, reason, BUSY_MS));
        }
        if cost > 0
            && let Err(rejection) = self.sessions.pay(now, id, requested, cost)
        {
            match message_id(&request) {
                Some(mid) => self.refuse_message(node, now, id, mid, rejection),
                None => self.refuse(node, id, rejection),
            }
            return;
        }

        if let Some(mid) = message_id(&request)
            && let Some(session) = self.sessions.all.get_mut(&id)
        {
            session.requests.end_wait_for(mid);
        }

        if let Some(handler) = feature(&request) {
            return self.run_feature(node, now, id, request, &*handler, MessageLookup::Unknown);
        }
        if let Err((code, reason)) = self.check_scope(id, scopes_of(&request)) {
            return self.refuse(node, id, refusal(requested, code, reason));
        }
        match request {
            Request::Send(send) => self.send_request(node, now, id, send, Extras::default()),
            Request::Ping(Plain { request }) => self.pong(node, now, id, request),
            Request::Verify(Plain { request }) => self.verify(node, now, id, request),
            Request::Status(Plain { request }) => self.status(node, now, id, request),
            // Features are handled above, and other requests are never queued: see `on_request`.
            _ => {}
        }
    }

    /// Resumes a request after its change was looked up on disk.
    pub(crate) fn change_looked_up(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        request: Request,
        found: Option<Key>,
    ) {
        if let (Some(session), Request::Feature(feature_request)) =
            (self.sessions.all.get_mut(&id), &request)
        {
            session.requests.looked_up = Some((feature_request.mid, found));
        }
        if let Some(handler) = feature(&request) {
            self.run_feature(node, now, id, request, &*handler, MessageLookup::Unknown);
        }
    }

    /// Executes a feature request. This runs again after any disk read that the request needs.
    pub(crate) fn run_feature(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        request: Request,
        handler: &dyn Handler,
        sought: MessageLookup,
    ) {
        let requested = request_id(&request);
        let mid = match &request {
            // A read-only request is executed every time, whatever its ID.
            Request::Feature(requested)
                if features::effect(requested.number) == Effect::Changes =>
            {
                Some(requested.mid)
            }
            _ => None,
        };

        let account = handler.written_for().unwrap_or_else(|| self.sessions.account(id));
        let change = mid.map(|mid| Identity::of_change(account, mid));
        if let Some(change) = change.filter(|change| self.sessions.needs_disk_lookup(id, change)) {
            let purpose = ReadPurpose::Change(Box::new(request));
            return self.sessions.read(node, id, purpose, Query::Message(change));
        }

        let made = change.and_then(|change| self.sessions.applied_change(id, &change));
        if let Some(seq) = made.and_then(|key| not_durable(node, key)) {
            // Another session just made this change. Respond once it is on disk.
            if let Some(session) = self.sessions.all.get_mut(&id) {
                session.causal.barrier = session.causal.barrier.max(seq);
            }
            return self.sessions.requeue_front(id, request);
        }

        let whole = &request;
        let mut context = RequestContext {
            chat: self,
            node,
            now,
            id,
            request: requested,
            mid,
            raw_request: whole,
            lookup: sought,
            audit_filter: AuditFilter::new(handler.audit()),
        };

        if let Some(key) = made {
            context.report_change(key);
        }

        let first_seq = context.node.broadcast.next_seq();
        let result = context.pass_gate(handler, made.is_some() && !bug!(MadeTwice));
        let next_seq = context.node.broadcast.next_seq();
        if next_seq > first_seq && result.is_ok() {
            let hlc = context.node.clock.last();
            let origin = context.node.config.me.origin;
            context.report_change(Key { hlc, origin, seq: next_seq - 1 });
        }

        // The disk's answer is outdated now. If the cache evicts the change before the request runs again, it would be written again.
        if next_seq > first_seq
            && let Some(session) = self.sessions.all.get_mut(&id)
        {
            session.requests.looked_up = None;
        }

        if let Err((code, reason)) = result {
            self.refuse(node, id, refusal(requested, code, reason));
        }
    }

    fn pong(&mut self, node: &mut Node, now: Now, id: SessionId, request: RequestId) {
        let clock_ms = node.clock.client_time_ms(now);
        self.answer(node, id, Item::Pong(Pong { request, clock_ms }));
    }
}

/// The sequence number of this server's event, if it is not on disk yet.
fn not_durable(node: &Node, key: Key) -> Option<u64> {
    let own = node.own_log();
    let event = key.event();
    let waits = event.log == own && !node.broadcast.durable().covers(event);
    waits.then_some(event.seq)
}

/// Requests that leave a gateway session nothing to synchronize.
const fn is_inert(request: &Request) -> bool {
    match request {
        Request::Feature(feature_request) => {
            matches!(feature_request.number, Synchronize::NUMBER | Quit::NUMBER)
        }
        request => matches!(request, Request::Ping(_)),
    }
}

fn is_login(request: &Request) -> bool {
    matches!(request, Request::Feature(feature_request) if [Login::NUMBER, LoginWithCode::NUMBER].contains(&feature_request.number))
}

/// Requests that need not wait for the session's own writes: they read no shared state.
const fn is_pipelined(request: &Request) -> bool {
    message_id(request).is_some()
        || matches!(
            request,
            Request::Ping(_) | Request::Feature(RawRequest { number: SaveCursor::NUMBER, .. })
        )
}

/// The ID of the message that a request sends.
const fn message_id(request: &Request) -> Option<Mid> {
    match request {
        Request::Send(send) => Some(send.mid),
        Request::Feature(feature_request)
            if matches!(
                feature_request.number,
                SendReply::NUMBER
                    | SendFile::NUMBER
                    | SendTagged::NUMBER
                    | SendMessage::NUMBER
                    | SendAsApp::NUMBER
            ) =>
        {
            Some(feature_request.mid)
        }
        _ => None,
    }
}

/// Requests whose responses may be long. They wait until the client has read earlier ones.
fn has_long_response(request: &Request) -> bool {
    match request {
        Request::Status(_) => true,
        request => feature(request).is_some_and(|handler| handler.has_long_response()),
    }
}

pub(crate) fn request_id(request: &Request) -> RequestId {
    match request {
        Request::Send(r) => r.request,
        Request::Status(r)
        | Request::Ping(r)
        | Request::Detach(r)
        | Request::Verify(r)
        | Request::Unattended(r) => r.request,
        request => features::request_id(request).unwrap_or(RequestId(0)),
    }
}
