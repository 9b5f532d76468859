//! Sends requests in a connection's session, and routes the items that it receives.

use std::collections::VecDeque;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::features::account::gateway::Synchronize;
use chatty_protocol::features::refusal_detail::RefusalDetail;
use chatty_protocol::features::{Feature, FeatureUpdate, Query, Response as _};
use chatty_protocol::id::{Mid, RequestId};
use chatty_protocol::session::{ErrorReason, Item, RawRequest, RawUpdate, Refused, Request};
use chatty_protocol::types::to_bytes;

use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::{Delivery, Host, Input, Rejection};
use crate::messages::Messages;

/// How long a request can take, including its retries after rate limiting.
pub(crate) const REQUEST_LIMIT: Duration = Duration::from_secs(60);

/// The number of low bits that all IDs of a connection share.
const MID_SUFFIX_BITS: u32 = 32;

/// The requests and items of a session.
#[derive(Debug, Default)]
pub(crate) struct SessionState {
    /// The items that have not been handled: a batch, and the position in it.
    batch: Option<(Arc<[Delivery]>, usize)>,
    /// While the client is being welcomed, the items that must follow the welcome. The server bounds
    /// them: they are the user's rooms and the replay.
    pub(crate) held: Option<VecDeque<Received>>,
    detail: Option<RefusalDetail>,
    last_request: u64,
    last_mid: Mid,
    /// The server's clock when the connection began, in Unix milliseconds.
    start_ms: u64,
    /// Whether a request may have effects that other servers have not delivered yet.
    pub(crate) is_unsynchronized: bool,
}

/// One item of a shared batch.
#[derive(Clone, Debug)]
pub(crate) struct Received(Arc<[Delivery]>, usize);

impl Deref for Received {
    type Target = Delivery;

    fn deref(&self) -> &Delivery {
        &self.0[self.1]
    }
}

/// The items that answer a request, in order.
#[derive(Debug)]
pub(crate) struct Response(pub(crate) Vec<Received>);

impl Response {
    pub(crate) fn items(&self) -> impl Iterator<Item = &Item> {
        self.0.iter().map(|received| &received.item)
    }
}

impl SessionState {
    fn next_item(&mut self) -> Option<Received> {
        let (batch, next) = self.batch.as_mut().filter(|(batch, next)| *next < batch.len())?;
        *next += 1;
        Some(Received(batch.clone(), *next - 1))
    }

    /// Whether an ID of the client's user is from this connection, and not from another device.
    pub(crate) const fn has_issued(&self, mid: Mid) -> bool {
        (mid.bits() ^ self.last_mid.bits()).trailing_zeros() >= MID_SUFFIX_BITS
    }

    /// Converts a refusal, using the more specific reason that preceded it.
    pub(crate) fn rejection(&mut self, refused: &Refused) -> Rejection {
        let detail = self.detail.take().filter(|detail| detail.request == refused.request);
        let code = detail.map_or_else(|| refused.code.into(), |detail| detail.why);
        Rejection { why: code, reason: refused.reason.clone(), retry_ms: refused.retry_ms }
    }

    /// Remembers an update if it is the reason for the next refusal.
    fn note_detail(&mut self, update: &RawUpdate) {
        self.detail = RefusalDetail::read(update).or(self.detail);
    }
}

impl<H: Host> Connection<H> {
    /// Replaces the session by a new one, dropping the old one's remaining items.
    pub(crate) async fn open_session(&mut self) -> Outcome {
        self.close_session();
        self.host.open_session().await.map_err(Error::Rejected)
    }

    pub(crate) fn close_session(&mut self) {
        self.host.close_session();
        self.messages = Messages::default();
        self.session.batch = None;
        self.session.held = None;
        self.session.is_unsynchronized = false;
    }

    pub(crate) const fn next_request(&mut self) -> RequestId {
        self.session.last_request += 1;
        RequestId(self.session.last_request)
    }

    /// An ID for a message or a change. Each is greater than the one before.
    pub(crate) fn next_mid(&mut self) -> Mid {
        let last = self.session.last_mid.bits();
        let step = 1 << MID_SUFFIX_BITS;
        let fresh = Mid::at(self.client.now_ms, self.host.random()).bits();
        let suffix = if last == 0 { fresh } else { last } % step;
        self.session.last_mid = Mid::new((fresh - fresh % step + suffix).max(last + step));
        self.session.last_mid
    }

    /// Sets the connection's clock to the server's.
    pub(crate) fn set_clock(&mut self, clock_ms: u64) {
        self.session.start_ms = clock_ms.saturating_sub(self.elapsed_ms());
        self.client.now_ms = clock_ms;
    }

    fn elapsed_ms(&self) -> u64 {
        u64::try_from(self.host.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// Waits for an input. Returns `None` if it was a batch of items, which is then pending.
    pub(crate) async fn wait(&mut self, reads: bool, deadline: Duration) -> Outcome<Option<Input>> {
        let input = self.host.next(reads, deadline).await;
        self.client.now_ms = self.session.start_ms + self.elapsed_ms();
        match input {
            Input::Deliveries(batch) => self.session.batch = Some((batch, 0)),
            Input::Ended(reason) => return Err(Error::Closing(reason)),
            input => return Ok(Some(input)),
        }
        Ok(None)
    }

    /// Handles the pending items, while no request is waiting for its response.
    pub(crate) fn handle_deliveries(&mut self) -> Outcome {
        let Some((batch, next)) = self.session.batch.take() else { return Ok(()) };
        batch[next..].iter().try_for_each(|delivery| self.on_delivery(delivery).map(drop))
    }

    /// Handles the items that were held back.
    pub(crate) fn release_deliveries(&mut self) -> Outcome {
        let held = self.session.held.take().unwrap_or_default();
        held.iter().try_for_each(|delivery| self.on_delivery(delivery).map(drop))
    }

    /// Handles an item that is not the end of a response. Returns whether it had a meaning of its own.
    fn on_delivery(&mut self, delivery: &Delivery) -> Outcome<bool> {
        match &delivery.item {
            Item::Refused(refused) if refused.request == RequestId(0) => {
                return Err(Error::Closing(refused.reason.clone()));
            }
            Item::Leaving(_) => {
                self.messages.replay.is_sent_away = true;
                return Err(Error::Closing(
                    "This server is handing over its clients. Connect to another one.".into(),
                ));
            }
            Item::Fact(update) => self.session.note_detail(update),
            _ => {}
        }
        Ok(self.on_message_item(delivery) || self.client.on_delivery(delivery))
    }

    /// Waits for the next item, until the deadline.
    pub(crate) async fn receive(&mut self, deadline: Duration) -> Outcome<Option<Received>> {
        loop {
            if let Some(received) = self.session.next_item() {
                return Ok(Some(received));
            }

            self.flush_if_long().await?;
            match self.wait(false, deadline).await? {
                Some(Input::Disconnected) => {
                    return Err(Error::Closing("Connection closed".into()));
                }
                Some(_) => return Ok(None),
                None => {}
            }
        }
    }

    /// Handles the next item, if one arrives before the deadline.
    pub(crate) async fn handle_next_item(&mut self, deadline: Duration) -> Outcome {
        let Some(received) = self.receive(deadline).await? else { return Ok(()) };
        self.route(received).map(drop)
    }

    /// Handles or holds an item that arrived while a request was waiting. Returns it if it may be a
    /// part of the response.
    fn route(&mut self, received: Received) -> Outcome<Option<Received>> {
        if let Item::Fact(update) = &received.item {
            self.session.note_detail(update);
        }
        if let Some(held) = &mut self.session.held {
            held.push_back(received.clone());
            return Ok(Some(received));
        }
        Ok((!self.on_delivery(&received)?).then_some(received))
    }

    /// Sends a request and waits for its response, retrying while it is rate limited. An attach has
    /// the ID 0, and is not retried.
    pub(crate) async fn exchange(&mut self, id: RequestId, request: Request) -> Outcome<Response> {
        let deadline = self.host.elapsed() + REQUEST_LIMIT;
        let mut parts = Vec::new();
        let mut retry_at = None;
        self.host.submit(request.clone()).await;

        loop {
            let Some(received) = self.receive(retry_at.unwrap_or(deadline)).await? else {
                if retry_at.take().is_none() {
                    return Err(Error::Closing("The server is not responding".into()));
                }
                self.host.submit(request.clone()).await;
                continue;
            };

            let is_last = match &received.item {
                Item::Refused(refused) if refused.request == id => {
                    let rejection = self.session.rejection(refused);
                    let at = self.host.elapsed() + Duration::from_millis(rejection.retry_ms.into());
                    if rejection.why != ErrorReason::Busy || id == RequestId(0) || at >= deadline {
                        return Err(Error::Rejected(rejection));
                    }
                    retry_at = Some(at);
                    continue;
                }
                Item::Welcome(_) => true,
                Item::Rooms(list) if list.more => false,
                item => id != RequestId(0) && item.request() == id,
            };

            if !is_last {
                parts.extend(self.route(received)?);
                continue;
            }

            if let Item::Pong(pong) = &received.item {
                self.set_clock(pong.clock_ms);
            }
            parts.push(received);
            return Ok(Response(parts));
        }
    }

    /// Sends a request that has its ID in its body.
    pub(crate) async fn call(
        &mut self,
        request: impl FnOnce(RequestId) -> Request,
    ) -> Outcome<Response> {
        let id = self.next_request();
        self.exchange(id, request(id)).await
    }

    /// Sends a feature's request.
    pub(crate) async fn request<F: Feature + Sync>(&mut self, feature: &F) -> Outcome<Response> {
        let mid = self.next_mid();
        let what = to_bytes(feature);
        self.call(|request| Request::Feature(RawRequest { request, mid, number: F::NUMBER, what }))
            .await
    }

    /// Sends a request, and returns the response that it declares.
    pub(crate) async fn query<R: Query + Sync>(&mut self, request: &R) -> Outcome<R::Response> {
        let response = R::response_among(self.request(request).await?.items());
        response.ok_or_else(|| Error::Closing("The server's response is incomplete".into()))
    }

    /// Like [`Self::query`], for a response that may come in several parts, or not at all.
    pub(crate) async fn query_all<R: Query + Sync>(
        &mut self,
        request: &R,
    ) -> Outcome<Vec<R::Response>> {
        Ok(self.request(request).await?.items().filter_map(R::Response::from_item).collect())
    }

    /// Like [`Self::request`], for a request whose effects other users see.
    pub(crate) async fn change<F: Feature + Sync>(&mut self, feature: &F) -> Outcome<Response> {
        self.session.is_unsynchronized = true;
        self.request(feature).await
    }

    /// Like [`Self::call`], for a request whose effects other users see.
    pub(crate) async fn call_change<R: Into<Request>>(
        &mut self,
        request: impl FnOnce(RequestId) -> R,
    ) -> Outcome<Response> {
        self.session.is_unsynchronized = true;
        self.call(|id| request(id).into()).await
    }

    /// Waits until the linked servers have delivered the effects of everything that the client sent.
    pub(crate) async fn synchronize(&mut self) -> Outcome {
        self.drain_outbox().await?;
        if std::mem::take(&mut self.session.is_unsynchronized) {
            self.request(&Synchronize).await?;
        }
        Ok(())
    }
}
