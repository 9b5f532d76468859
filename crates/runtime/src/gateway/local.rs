//! A client session inside the server's process. HTTP routes act through one, so that they have the
//! same access rules and limits as every other client.

use std::collections::VecDeque;
use std::net::IpAddr;
use std::time::Duration;

use chatty_core::chat::features::refusal_detail::RefusalDetail;
use chatty_core::chat::features::{Feature, FeatureUpdate as _};
use chatty_core::id::{Mid, RequestId};
use chatty_core::io::{ClientSource, GuestPolicy};
use chatty_core::session::{
    Attach, Code, ErrorReason, Item, Plain, RawRequest, Refused, Request, Welcome,
};
use chatty_core::wire::Wire;
use chatty_core::wire::framing::{self, LENGTH_BYTES};
use tokio::runtime::Handle;
use tokio::time::{sleep, timeout};

use super::sessions::{Session, SessionOptions, SessionPermit, Sessions};
use crate::inbox::InboxSender;

/// When to retry after this server was unavailable.
const RETRY_MS: u32 = 1000;
/// How long a new session waits for changes that other servers have acknowledged, and how often it checks.
const APPLY_LIMIT: Duration = Duration::from_secs(1);
const APPLY_POLL: Duration = Duration::from_millis(2);

/// Why a request failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    pub cause: ErrorReason,
    /// The message for the user.
    pub reason: String,
    /// When to try again, or 0 if that would not help.
    pub retry_ms: u32,
}

impl From<Rejection> for chatty_irc::Rejection {
    fn from(Rejection { cause, reason, retry_ms }: Rejection) -> Self {
        Self { why: cause, reason, retry_ms }
    }
}

impl Rejection {
    /// This server can't serve the request now, but another may.
    pub fn unavailable(reason: impl Into<String>) -> Self {
        Self { cause: Code::NotReady.into(), reason: reason.into(), retry_ms: RETRY_MS }
    }

    pub fn stopping() -> Self {
        Self::unavailable("the server is stopping; try another one")
    }
}

/// Waits until this server has applied the changes that other servers have acknowledged, such as a
/// new or revoked token. They wait for it to receive a change, but not for its disk. Unlike other
/// clients, an HTTP client can't say which events it has seen. Returns `None` if the server stops.
async fn await_acknowledged_changes(inbox: &InboxSender) -> Option<()> {
    let changes = inbox.request(|replica, _| replica.unapplied_changes()).await?;
    let mut are_applied = changes.is_empty();
    while !are_applied {
        sleep(APPLY_POLL).await;
        let changes = changes.clone();
        are_applied =
            inbox.request(move |replica, _| replica.durable().covers_all(&changes)).await?;
    }
    Some(())
}

/// A session that ends when it is dropped. No method has a timeout.
pub struct LocalSession {
    session: Session,
    /// Items that were taken from the send queue but not returned yet.
    items: VecDeque<Item>,
    /// Their cost. The core counts it against the session until all of them have been returned.
    cost: usize,
    detail: Option<RefusalDetail>,
    last_request: u64,
    runtime: Handle,
    _permit: SessionPermit,
}

impl LocalSession {
    /// Opens an unattended session for a client at this address. It never creates a guest.
    pub async fn open(sessions: &Sessions, from: IpAddr) -> Result<Self, Rejection> {
        let permit = sessions.acquire(from).map_err(|full| Rejection::unavailable(full.reason))?;
        // A server with a stalled disk still answers from what it has.
        let _ = timeout(APPLY_LIMIT, await_acknowledged_changes(&sessions.inbox)).await;
        let source = ClientSource { guests: GuestPolicy::Refused, from: Some(from) };
        let session = sessions.open(SessionOptions { deadline: None, source }).await;
        let session = Self {
            session: session.ok_or_else(Rejection::stopping)?,
            items: VecDeque::new(),
            cost: 0,
            detail: None,
            last_request: 0,
            runtime: Handle::current(),
            _permit: permit,
        };
        session.send(Request::Unattended(Plain { request: RequestId(0) })).await?;
        Ok(session)
    }

    /// Attaches and waits for the welcome.
    pub async fn attach(&mut self, attach: Attach) -> Result<Welcome, Rejection> {
        self.send(Request::Attach(attach)).await?;
        loop {
            if let Item::Welcome(welcome) = self.next().await? {
                return Ok(welcome);
            }
        }
    }

    /// Sends a request without waiting for its response.
    pub(super) async fn send(&self, request: Request) -> Result<(), Rejection> {
        self.session.submit_unencoded(request).await.map_err(|_| Rejection::stopping())
    }

    /// Like [`Self::send`], for a feature's request that writes nothing under its own ID.
    pub async fn send_feature<F: Feature>(&mut self, feature: &F) -> Result<(), Rejection> {
        self.last_request += 1;
        let request = RequestId(self.last_request);
        let what = chatty_core::types::to_bytes(feature);
        let payload = RawRequest { request, mid: Mid::default(), number: F::NUMBER, what };
        self.send(Request::Feature(payload)).await
    }

    /// Sends a request and returns all items up to its response, which is the last.
    pub async fn call(
        &mut self,
        request: impl FnOnce(RequestId) -> Request,
    ) -> Result<Vec<Item>, Rejection> {
        self.last_request += 1;
        let id = RequestId(self.last_request);
        self.send(request(id)).await?;

        let mut items = Vec::new();
        loop {
            let item = self.next().await?;
            let is_last = match &item {
                Item::Rooms(list) if list.more => false,
                Item::Participants(list) if list.more => false,
                item => item.request() == id,
            };
            items.push(item);
            if is_last {
                return Ok(items);
            }
        }
    }

    /// Like [`Self::call`], for a feature's request. `mid` identifies its change or its message.
    pub async fn call_feature<F: Feature>(
        &mut self,
        mid: Mid,
        feature: &F,
    ) -> Result<Vec<Item>, Rejection> {
        let what = chatty_core::types::to_bytes(feature);
        self.call(|request| Request::Feature(RawRequest { request, mid, number: F::NUMBER, what }))
            .await
    }

    /// The next item. Cancel safe.
    ///
    /// # Errors
    /// A request was rejected, or the session has ended.
    pub async fn next(&mut self) -> Result<Item, Rejection> {
        loop {
            match self.items.pop_front() {
                Some(Item::Refused(Refused { request, code, reason, retry_ms })) => {
                    let detail = self.detail.take().filter(|detail| detail.request == request);
                    let cause = detail.map_or_else(|| code.into(), |detail| detail.why);
                    return Err(Rejection { cause, reason, retry_ms });
                }
                Some(Item::Fact(update)) if update.number == RefusalDetail::NUMBER => {
                    self.detail = RefusalDetail::read(&update);
                }
                Some(item) => return Ok(item),
                None => self.receive().await?,
            }
        }
    }

    async fn receive(&mut self) -> Result<(), Rejection> {
        self.session.on_sent(std::mem::take(&mut self.cost));
        let frames = self.session.queue.next().await;
        if frames.is_empty() {
            return Err(Rejection::unavailable("the server closed the session; try again"));
        }

        for frame in frames {
            self.cost += frame.cost;
            let mut bytes = &frame.bytes[..];
            while let Ok(Some(length)) = framing::complete_frame_len(bytes, usize::MAX) {
                let (encoded, rest) = bytes[LENGTH_BYTES..].split_at(length);
                self.items.extend(Item::decode(encoded[0], &encoded[1..]).ok());
                bytes = rest;
            }
        }
        Ok(())
    }
}

impl Drop for LocalSession {
    fn drop(&mut self) {
        let session = self.session.clone();
        self.runtime.spawn(async move {
            // This avoids the grace period of a lost connection. It fails only if the server stops.
            let _ = session.submit(Request::Detach(Plain { request: RequestId(0) }), 0).await;
            session.end().await;
        });
    }
}
