//! The part of a client session that all transports share: admission, request decoding and closing.
//!
//! A transport serves a client in these steps:
//!
//! 1. It reserves capacity with [`Sessions::acquire`].
//! 2. It registers the client with the replica through [`Sessions::open`].
//! 3. It runs [`Session::read`], which passes the client's requests to the replica. Meanwhile it
//!    writes the session's queue of items to the client, and reports that with
//!    [`Session::on_sent`].
//! 4. When the connection has ended, it calls [`Session::end`].
//!
//! The request that starts a session is the *attach*. It has the client's cursor, which can be
//! long, so only that request may be larger than [`REQUEST_BYTES_MAX`]. To bound memory, only a
//! limited number of clients may send such a *large attach* at once.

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

/// The maximum size of an attach. Its cursor has an entry for each of up to 24,000 logs.
const ATTACH_BYTES_MAX: usize = 512 << 10;
/// The maximum number of clients that send a large attach at once, which is 128 MiB in total.
const LARGE_ATTACHES_MAX: usize = 256;
/// How long a session that is ending has to deliver its last items.
pub const CLOSE_LIMIT: Duration = Duration::from_secs(2);
/// The retry delay for clients that were refused because the server is full.
const FULL_RETRY_MS: u32 = 1000;
/// The retry delay that tells a client that a retry would not help.
const NO_RETRY: u32 = 0;
/// How many clients are admitted beyond the configured limit. The replica enforces that limit
/// itself, and can then tell them why they are refused.
const SPARE_SESSIONS: usize = 64;

/// Admits clients across all transports. Clones share their state.
#[derive(Clone)]
pub struct Sessions {
    /// The way to the event loop, and so to the replica.
    pub inbox: InboxSender,
    /// The ID of the next session.
    next_id: Arc<AtomicU64>,
    /// Has one permit for each further client that may be admitted, including the spare ones.
    capacity: Arc<Semaphore>,
    /// Permits for sending a large attach.
    large_attaches: Arc<Semaphore>,
    addresses: AddressLimiter,
    /// What `server.toml` says about guests on each listener.
    guests: GuestRules,
    /// Has the cluster's settings, which can override `guests`.
    cluster: ClusterWatch,
}

/// A client's share of the server's capacity, released on drop.
pub struct SessionPermit {
    /// Counts the client against the limit for its address.
    pub(super) address: AddressPermit,
    /// Counts the client against the limit for the whole server.
    _permit: OwnedSemaphorePermit,
}

/// Why a session has ended, or could not begin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SessionEnd {
    /// The code with which to close the connection, one of those in `transport::close`.
    pub code: u32,
    /// The explanation for the client.
    pub reason: String,
}

impl SessionEnd {
    pub fn new(code: u32, reason: impl Into<String>) -> Self {
        Self { code, reason: reason.into() }
    }

    /// Encodes the reason as an item, for transports that cannot carry a close reason. Returns
    /// `None` for a normal close, which needs no item.
    pub fn as_item(&self) -> Option<EncodedFrame> {
        match self.code {
            DONE => None,
            FULL => refusal(Code::Busy, &self.reason, FULL_RETRY_MS),
            _ => refusal(Code::Protocol, &self.reason, NO_RETRY),
        }
    }
}

/// Encodes an item that refuses the whole session. Returns `None` if it is too long for a frame.
fn refusal(code: Code, reason: &str, retry_ms: u32) -> Option<EncodedFrame> {
    // Request 0 stands for the session as a whole.
    let request = RequestId(0);
    let item = Item::Refused(Refused { request, code, reason: reason.to_owned(), retry_ms });
    // The item doesn't come from the replica, so it has no cost to report there.
    encode(&item).ok().map(|bytes| EncodedFrame { bytes, cost: 0 })
}

/// The transport's settings for a new session.
#[derive(Clone, Copy, Debug, Default)]
pub struct SessionOptions {
    /// The deadline for the first request. Without one, only the replica's timeout applies.
    pub deadline: Option<Instant>,
    /// How the client connected. The replica uses this to decide who may join.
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
        let capacity = sessions.saturating_add(SPARE_SESSIONS).min(Semaphore::MAX_PERMITS);
        Self {
            inbox,
            next_id: Arc::new(AtomicU64::new(1)),
            capacity: Arc::new(Semaphore::new(capacity)),
            large_attaches: Arc::new(Semaphore::new(LARGE_ATTACHES_MAX)),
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
        let too_many = |scope: &str| {
            SessionEnd::new(FULL, format!("too many clients{scope}; try another server"))
        };
        let permit = self.capacity.clone().try_acquire_owned().map_err(|_| too_many(""))?;
        let address_permit =
            self.addresses.acquire(address).ok_or_else(|| too_many(" at your address"))?;
        Ok(SessionPermit { address: address_permit, _permit: permit })
    }

    /// Whether the number of clients is below the configured limit.
    pub fn has_capacity(&self) -> bool {
        self.capacity.available_permits() > SPARE_SESSIONS
    }

    /// Describes to the replica how a native client has connected: its address, if known, and
    /// whether its listener admits guests.
    pub fn native_source(&self, from: Option<IpAddr>) -> ClientSource {
        ClientSource { guests: self.guest_policy(|rules| rules.native), from }
    }

    /// Whether a listener admits guests now. `listener` picks its rule, as in `|rules| rules.web`.
    pub fn guest_policy(&self, listener: fn(GuestRules) -> GuestRule) -> GuestPolicy {
        listener(self.guests).policy(&self.cluster.borrow().settings)
    }

    /// For tests: admits up to `sessions` clients to the server `me`, which has no peers.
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
        // The event counts as 0 bytes towards the inbox's limit.
        self.inbox.send_bounded(event, 0).await.ok()?;
        Some(Session {
            id,
            queue,
            inbox: self.inbox.clone(),
            large_attaches: self.large_attaches.clone(),
        })
    }
}

/// A client session that the replica knows of. Clones refer to the same session.
///
/// `F` is the form in which items are queued. They are encoded frames, except for IRC sessions.
#[derive(Clone)]
pub struct Session<F = EncodedFrame> {
    id: SessionId,
    /// The items that the replica has queued for the client.
    pub queue: Arc<SendQueue<F>>,
    inbox: InboxSender,
    /// Permits for sending a large attach, shared by all sessions.
    large_attaches: Arc<Semaphore>,
}

impl Session {
    /// Tells the replica which of this machine's IP addresses the client has connected to, so that
    /// the client's calls can use the same address.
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
            let read_deadline = deadline.take();
            let Some(next) = next_frame_before(&mut reader, read_deadline).await else {
                return SessionEnd::new(PROTOCOL, "timed out waiting for the first request");
            };

            let raw = match next {
                Ok(Some(raw)) => raw,
                Ok(None) => return SessionEnd::new(DONE, "goodbye"),
                Err(FrameError::TooLong { length, .. }) if attach.may_raise_limit_for(length) => {
                    // This may be a large attach, so read the same frame again with a higher limit.
                    let Ok(permit) = self.large_attaches.clone().try_acquire_owned() else {
                        return SessionEnd::new(
                            FULL,
                            "too many large attach requests at once; try again",
                        );
                    };
                    attach = AttachState::Large(permit);
                    reader.set_max_length(ATTACH_BYTES_MAX);
                    continue;
                }
                // For an I/O error, give the transport's own message rather than the wrapper's.
                Err(FrameError::Io(error)) => return SessionEnd::new(PROTOCOL, error.to_string()),
                Err(error) => return SessionEnd::new(PROTOCOL, error.to_string()),
            };

            let decoded = Request::decode(raw.kind, &raw.body).and_then(features::validate_body);
            let request = match decoded {
                Ok(request) => request,
                // Skip a kind of request that this version doesn't know.
                Err(DecodeError::Unknown(_)) => continue,
                Err(error) => return SessionEnd::new(PROTOCOL, error.to_string()),
            };
            if matches!(request, Request::Attach(_)) {
                // This releases the permit of a large attach, which has now been read.
                attach = AttachState::Received;
                reader.set_max_length(REQUEST_BYTES_MAX);
            }

            let bytes = raw.body.len();
            let submitted = self.submit(request, bytes).await;
            if submitted.is_err() {
                return SessionEnd::new(DONE, "the server is stopping");
            }
        }
    }

    /// Ends the output after the items that are queued, followed by `last` if there is one.
    pub fn finish(&self, last: Option<EncodedFrame>) {
        if let Some(last) = last {
            self.queue.push(last);
        }
        self.queue.finish();
    }
}

impl<F: Queued> Session<F> {
    /// Passes a request that was made in this process to the replica, and waits while the inbox is
    /// full. The request is encoded only to measure its size.
    pub async fn submit_unencoded(&self, request: Request) -> Result<(), InboxClosed> {
        let bytes = encode(&request).map_or(usize::MAX, |frame| frame.len());
        self.submit(request, bytes).await
    }

    /// Passes a request to the replica, and waits while the inbox is full. `bytes` is the request's
    /// encoded size, which counts towards the inbox's limit.
    pub(super) async fn submit(&self, request: Request, bytes: usize) -> Result<(), InboxClosed> {
        self.inbox.send_bounded(InboxEvent::Input(Input::Request(self.id, request)), bytes).await
    }

    /// Tells the replica that output with this total `cost` was sent. The replica gives each queued
    /// item a cost, roughly its size, and limits the unsent cost of each session.
    pub fn on_sent(&self, cost: usize) {
        if cost > 0 {
            self.inbox.report_written(Input::Drained(self.id, cost), cost);
        }
    }

    /// Waits until the session must close, whether or not all output was sent. That is when its
    /// queue is aborted, or [`CLOSE_LIMIT`] after the queue is finished. Only one task may wait.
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

/// Reads the next frame, and returns the result of [`FrameReader::next`], in which `Ok(None)` is
/// the end of the stream. Returns `None` if there is a deadline and it passes first.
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
    /// No attach has arrived yet. The normal size limit applies.
    Awaited,
    /// The size limit is raised for a large attach. The permit is held until the attach has come.
    Large(#[expect(dead_code, reason = "held only to be dropped")] OwnedSemaphorePermit),
    /// The attach has arrived. The normal size limit applies from now on.
    Received,
}

impl AttachState {
    /// Whether a frame of `length` bytes, which is over the normal limit, may be a large attach.
    fn may_raise_limit_for(&self, length: u32) -> bool {
        matches!(self, Self::Awaited)
            && usize::try_from(length).is_ok_and(|bytes| bytes <= ATTACH_BYTES_MAX)
    }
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

        // One client more than the limit announces a large attach, and sends only its beginning.
        for _ in 0..=LARGE_ATTACHES_MAX {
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
