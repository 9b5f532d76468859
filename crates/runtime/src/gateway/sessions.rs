//! The transport-independent part of a client session: admission, request decoding and closing.
//!
//! A transport reserves capacity with [`Sessions::acquire`], and registers the client with [`Sessions::open`]. It then
//! passes the client's requests to the replica, and writes the session's queue to the client. The request that starts a
//! session is the *attach*, and only that one may be larger than [`REQUEST_BYTES_MAX`].

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use chatty_core::chat::features;
use chatty_core::config::Members;
use chatty_core::id::{RequestId, ServerName, SessionId};
use chatty_core::io::{ClientSource, GuestPolicy, Input};
use chatty_core::session::{Code, Item, REQUEST_BYTES_MAX, Refused, Request};
use chatty_core::wire::{DecodeError, Wire};
use chatty_net::frame::FrameError;
use chatty_net::{FrameReader, RawFrame};
use tokio::io::AsyncRead;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::Instant;

use super::address_limit::{AddressLimiter, AddressPermit};
use super::guests::{GuestRule, GuestRules};
use crate::cluster_state::{ClusterState, ClusterWatch};
use crate::inbox::{InboxClosed, InboxEvent, InboxSender};
use crate::transport::close::{DONE, FULL, PROTOCOL};
use crate::transport::encode::encode;
use crate::transport::send_queue::{EncodedFrame, Queued, SendQueue};
use crate::transport::session_queue::SessionQueue;

/// The largest first request, in bytes. Its cursor lists the runs of all servers, up to 20,000.
const ATTACH_BYTES_MAX: usize = 512 << 10;
/// The maximum number of clients sending such a large attach at once: 128 MiB in total.
const LONG_ATTACHES_MAX: usize = 256;
/// Time to deliver the last items before a session is closed.
pub const CLOSE_LIMIT: Duration = Duration::from_secs(2);
/// The retry delay for clients that were refused because the server is full.
const FULL_RETRY_MS: u32 = 1000;
/// How many sessions may start beyond the limit, so that the core can tell them why they are
/// refused.
const SPARE: usize = 64;

/// Admits clients across all transports. Clones share their state.
#[derive(Clone)]
pub struct Sessions {
    pub inbox: InboxSender,
    next_id: Arc<AtomicU64>,
    capacity: Arc<Semaphore>,
    /// Permits for sending a large attach.
    long_attaches: Arc<Semaphore>,
    addresses: AddressLimiter,
    guests: GuestRules,
    cluster: ClusterWatch,
}

/// A client's share of the server's capacity, released on drop.
pub struct SessionPermit {
    /// Its share of its address's limit.
    pub(super) address: AddressPermit,
    _permit: OwnedSemaphorePermit,
}

/// How a session ended: a close code and a reason for the client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SessionEnd {
    pub code: u32,
    pub reason: String,
}

impl SessionEnd {
    pub fn new(code: u32, reason: impl Into<String>) -> Self {
        Self { code, reason: reason.into() }
    }

    /// Encodes the reason as an item, for transports that cannot carry a close reason. A normal
    /// close needs none.
    pub fn as_item(&self) -> Option<EncodedFrame> {
        match self.code {
            DONE => None,
            FULL => refusal(Code::Busy, &self.reason, FULL_RETRY_MS),
            _ => refusal(Code::Protocol, &self.reason, 0),
        }
    }
}

/// An item that ends a session, or keeps it from beginning.
fn refusal(code: Code, cause: &str, retry_ms: u32) -> Option<EncodedFrame> {
    let request = RequestId(0);
    let reason = cause.to_owned();
    let item = Item::Refused(Refused { request, code, reason, retry_ms });
    encode(&item).ok().map(|bytes| EncodedFrame { bytes, cost: 0 })
}

/// The transport's settings for a new session.
#[derive(Clone, Copy, Debug, Default)]
pub struct SessionOptions {
    /// The deadline for the first request. Without one, only the core's timeout applies.
    pub deadline: Option<Instant>,
    /// How the client connected. The core uses this to decide who may join.
    pub source: ClientSource,
}

impl Sessions {
    /// Admits up to `sessions` clients in total, and up to `address_sessions` from one address.
    pub fn new(
        inbox: InboxSender,
        sessions: usize,
        address_sessions: usize,
        guests: GuestRules,
        cluster: ClusterWatch,
    ) -> Self {
        let capacity = sessions.saturating_add(SPARE).min(Semaphore::MAX_PERMITS);
        Self {
            inbox,
            next_id: Arc::new(AtomicU64::new(1)),
            capacity: Arc::new(Semaphore::new(capacity)),
            long_attaches: Arc::new(Semaphore::new(LONG_ATTACHES_MAX)),
            addresses: AddressLimiter::new(address_sessions),
            guests,
            cluster,
        }
    }

    /// Reserves capacity for a client at this address.
    ///
    /// # Errors
    /// The server or the address is at its limit.
    pub fn acquire(&self, address: IpAddr) -> Result<SessionPermit, SessionEnd> {
        let full = |whose: &str| {
            SessionEnd::new(FULL, format!("too many clients{whose}; try another server"))
        };
        let permit = self.capacity.clone().try_acquire_owned().map_err(|_| full(""))?;
        let address_permit =
            self.addresses.acquire(address).ok_or_else(|| full(" at your address"))?;
        Ok(SessionPermit { address: address_permit, _permit: permit })
    }

    /// Whether there is capacity for another client.
    pub fn has_capacity(&self) -> bool {
        self.capacity.available_permits() > SPARE
    }

    /// Describes a native client connecting from this address.
    pub fn native_source(&self, from: Option<IpAddr>) -> ClientSource {
        ClientSource { guests: self.guest_policy(|rules| rules.native), from }
    }

    /// Whether a listener admits guests now.
    pub fn guest_policy(&self, listener: fn(GuestRules) -> GuestRule) -> GuestPolicy {
        listener(self.guests).policy(&self.cluster.borrow().settings)
    }

    /// Admits this many clients to a server that has no peers, for tests.
    pub fn alone(me: ServerName, inbox: InboxSender, sessions: usize) -> Self {
        let (_, cluster) = watch::channel(ClusterState::among(Members::fixed(me, Vec::new())));
        Self::new(inbox, sessions, sessions, GuestRules::default(), cluster)
    }

    /// Registers a new client with the replica. Returns `None` if the server is stopping.
    pub async fn open<F>(&self, options: SessionOptions) -> Option<Session<F>>
    where
        Arc<SendQueue<F>>: Into<SessionQueue>,
    {
        let id = SessionId(self.next_id.fetch_add(1, Ordering::Relaxed));
        let queue = Arc::new(SendQueue::<F>::default());
        let event = InboxEvent::SessionUp(id, queue.clone().into(), options.source);
        self.inbox.send_bounded(event, 0).await.ok()?;
        Some(Session {
            id,
            queue,
            inbox: self.inbox.clone(),
            long_attaches: self.long_attaches.clone(),
        })
    }
}

/// A client session that the replica knows of. Clones refer to the same session.
#[derive(Clone)]
pub struct Session<F = EncodedFrame> {
    id: SessionId,
    /// Its output queue.
    pub queue: Arc<SendQueue<F>>,
    inbox: InboxSender,
    /// Permits for sending a large attach, shared by all sessions.
    long_attaches: Arc<Semaphore>,
}

impl Session {
    /// Reports at which of this machine's addresses the client has arrived.
    pub fn report_arrival(&self, address: IpAddr) {
        let id = self.id;
        self.inbox.submit(move |replica, _| replica.on_session_arrival(id, address));
    }

    /// Reads requests until the stream ends, and returns how to close the connection.
    pub async fn read<R: AsyncRead + Unpin>(&self, from: R, options: SessionOptions) -> SessionEnd {
        let mut reader = FrameReader::new(from);
        reader.set_max_length(REQUEST_BYTES_MAX);
        let mut attach = AttachState::Awaited;
        let mut deadline = options.deadline;

        loop {
            // The deadline only applies to the first read.
            let Some(next) = next_frame_before(&mut reader, deadline.take()).await else {
                return SessionEnd::new(PROTOCOL, "timed out waiting for the first request");
            };

            let raw = match next {
                Ok(Some(raw)) => raw,
                Ok(None) => return SessionEnd::new(DONE, "goodbye"),
                Err(FrameError::TooLong { length, .. })
                    if matches!(attach, AttachState::Awaited)
                        && usize::try_from(length).is_ok_and(|bytes| bytes <= ATTACH_BYTES_MAX) =>
                {
                    // This may be a large attach, so read the same frame again with a higher limit.
                    let Ok(permit) = self.long_attaches.clone().try_acquire_owned() else {
                        return SessionEnd::new(
                            FULL,
                            "too many large attach requests at once; try again",
                        );
                    };
                    attach = AttachState::Long(permit);
                    reader.set_max_length(ATTACH_BYTES_MAX);
                    continue;
                }
                // Pass on the transport's own message.
                Err(FrameError::Io(error)) => return SessionEnd::new(PROTOCOL, error.to_string()),
                Err(error) => return SessionEnd::new(PROTOCOL, error.to_string()),
            };

            let request =
                match Request::decode(raw.kind, &raw.body).and_then(features::validate_body) {
                    Ok(request) => request,
                    Err(DecodeError::Unknown(_)) => continue,
                    Err(error) => return SessionEnd::new(PROTOCOL, error.to_string()),
                };
            if matches!(request, Request::Attach(_)) {
                // This releases the permit of a large attach, which has now been read.
                attach = AttachState::Received;
                reader.set_max_length(REQUEST_BYTES_MAX);
            }

            let bytes = raw.body.len();
            if self.submit(request, bytes).await.is_err() {
                return SessionEnd::new(DONE, "the server is stopping");
            }
        }
    }

    /// Ends the output after the queued items and this last one.
    pub fn finish(&self, last: Option<EncodedFrame>) {
        if let Some(last) = last {
            self.queue.push(last);
        }
        self.queue.finish();
    }
}

impl<F: Queued> Session<F> {
    /// Like [`Self::submit`], for a request that was made in this process.
    pub async fn submit_unencoded(&self, request: Request) -> Result<(), InboxClosed> {
        let bytes = encode(&request).map_or(usize::MAX, |frame| frame.len());
        self.submit(request, bytes).await
    }

    /// Passes a request of this size to the replica, waiting while its inbox is full.
    pub(super) async fn submit(&self, request: Request, bytes: usize) -> Result<(), InboxClosed> {
        self.inbox.send_bounded(InboxEvent::Input(Input::Request(self.id, request)), bytes).await
    }

    /// Tells the replica that this much of its queued output was sent.
    pub fn on_sent(&self, cost: usize) {
        if cost > 0 {
            self.inbox.report_written(Input::Drained(self.id, cost), cost);
        }
    }

    /// Waits until the session must close, whether or not all output was sent. Only one task may
    /// wait.
    pub async fn wait_closed(&self) {
        let timed_out = async {
            self.queue.finished().await;
            tokio::time::sleep(CLOSE_LIMIT).await;
        };
        tokio::select! {
            () = timed_out => {}
            () = self.queue.aborted() => {}
        }
    }

    /// Notifies the replica that the client has disconnected.
    pub async fn end(self) {
        // If the event loop is gone, nobody needs to know.
        let _ = self.inbox.send_bounded(InboxEvent::Input(Input::SessionDown(self.id)), 0).await;
    }
}

/// Reads the next frame. Returns `None` if there is a deadline and it passes first.
async fn next_frame_before<R: AsyncRead + Unpin>(
    reader: &mut FrameReader<R>,
    deadline: Option<Instant>,
) -> Option<Result<Option<RawFrame>, FrameError>> {
    match deadline {
        Some(deadline) => tokio::time::timeout_at(deadline, reader.next()).await.ok(),
        None => Some(reader.next().await),
    }
}

/// The state of a client's attach request, which may be large.
enum AttachState {
    Awaited,
    /// A large one is being received.
    Long(#[expect(dead_code, reason = "held until it came")] OwnedSemaphorePermit),
    Received,
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt as _;
    use tokio::task::JoinSet;

    use super::*;
    use crate::inbox::inbox;

    #[tokio::test]
    async fn large_attach_beyond_the_limit_is_refused() {
        let (sender, _inbox) = inbox();
        let sessions = Sessions::alone(ServerName::new("s1").unwrap(), sender, 1000);
        let options = SessionOptions::default();
        let length = u32::try_from(ATTACH_BYTES_MAX).unwrap().to_be_bytes();
        let mut clients = Vec::new();
        let mut reads = JoinSet::new();
        for _ in 0..=LONG_ATTACHES_MAX {
            let (mut client, stream) = tokio::io::duplex(1024);
            client.write_all(&[&length[..], &[1; 100]].concat()).await.unwrap();
            clients.push(client);
            let session: Session = sessions.open(options).await.unwrap();
            reads.spawn(async move { session.read(stream, options).await });
        }
        let refused = reads.join_next().await.unwrap().unwrap();
        assert!(refused.reason.contains("too many large attach requests"), "{refused:?}");
        drop(clients);
        assert!(!reads.join_all().await.contains(&refused), "only one is refused");
    }
}
