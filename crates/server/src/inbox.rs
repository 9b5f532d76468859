//! The inbox of the task that owns the replica. Other tasks depend on this module rather than on
//! the driver.
//!
//! It has two channels. Results of the replica's own work (writes, reads, sent bytes) use an
//! unbounded channel, since the work bounds their number. Network input uses a channel that is
//! bounded in count and bytes. That applies backpressure: a reader that waits there stops reading,
//! and QUIC's flow control stops the sender.

use std::net::SocketAddr;
use std::sync::Arc;

use chatty_core::chat::features::invite::LinkPreview;
use chatty_core::chat::features::reset::ResetLink;
use chatty_core::id::{LinkId, ServerId, SessionId};
use chatty_core::io::{Came, Input, Peer};
use chatty_core::replica::Drain;
use chatty_core::session::ServerState;
use chatty_core::store::SlotHolder;
use chatty_core::types::secret::Secret;
use chatty_core::vector::Vector;
use chatty_core::wire::frame::Class;
use chatty_net::link::LinkStreams;
use chatty_net::{Connection, FrameReader, RecvStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use crate::close::Lost;
use crate::queue::Queue;

/// The most frames and requests that wait here.
const WAITING: usize = 1024;
/// The most bytes they take together. A single frame is always shorter.
const WAITING_BYTES: u32 = 8 * 1024 * 1024;

/// An event for the driver.
pub(crate) enum Event {
    /// For the replica.
    Input(Input),
    /// A connection to another server has said hello.
    LinkReady(Box<Ready>),
    /// A link's connection ended, and everything that came on it is in the inbox.
    LinkLost(LinkId, Lost),
    /// A client opened a session. Its output goes into this queue.
    SessionUp(SessionId, Arc<Queue>, Came),
    /// The kernel reported this address as unreachable.
    Hint(SocketAddr),
    /// A query or an operator's command.
    Ask(Ask),
    /// The operator wants the server to stop.
    Stop,
    /// Part of the database is unreadable, for this reason.
    Damaged(String),
    /// The writer thread found damage and has closed the database.
    WriterEnded(String),
    /// The server cannot go on.
    Fatal(String),
}

/// A connection on which both sides have said hello.
pub(crate) struct Ready {
    pub(crate) peer: Peer,
    pub(crate) dialled_by: ServerId,
    pub(crate) connection: Connection,
    /// The outgoing streams.
    pub(crate) ours: LinkStreams,
    /// The incoming streams.
    pub(crate) theirs: Streams,
}

/// The other side's streams, each with its class.
pub(crate) type Streams = Vec<(Class, FrameReader<RecvStream>)>;

/// A request to the replica from the operator or from an HTTP route.
pub(crate) enum Ask {
    /// Stop accepting clients, and redirect the connected ones.
    Drain,
    /// The progress of the drain.
    Drained(oneshot::Sender<Drain>),
    /// Accept clients again.
    Resume,
    /// What is on the disk now.
    Held(oneshot::Sender<Held>),
    /// The server's current state.
    State(oneshot::Sender<ServerState>),
    /// The cluster time, in unix milliseconds.
    Time(oneshot::Sender<u64>),
    /// Who owns the cluster.
    Owner(oneshot::Sender<Option<String>>),
    /// The address that links for browsers use.
    WebAddress(oneshot::Sender<Option<String>>),
    /// Make a password reset link for the account of this name.
    ResetLink(String, oneshot::Sender<Result<ResetLink, String>>),
    /// The state of the link with this secret.
    PreviewLink(Secret, oneshot::Sender<LinkPreview>),
}

/// What a server has on disk at one moment.
#[derive(Clone, Debug)]
pub(crate) struct Held {
    /// The length of each log.
    pub(crate) vector: Arc<Vector>,
    /// The identity that holds each server name.
    pub(crate) holders: Vec<SlotHolder>,
    /// Whether features have changed anything, which servers of the first release cannot read.
    pub(crate) uses_changes: bool,
}

/// An event from the network, which holds part of the byte budget until it is handled.
pub(crate) struct Outside {
    pub(crate) event: Event,
    pub(crate) bytes: usize,
    _budget: Option<OwnedSemaphorePermit>,
}

/// The sending side of the inbox. Clones send to the same task.
#[derive(Clone)]
pub(crate) struct Doors {
    inner: mpsc::UnboundedSender<Event>,
    outer: mpsc::Sender<Outside>,
    budget: Arc<Semaphore>,
}

/// The replica's task has exited because the server is stopping.
#[derive(Debug)]
pub(crate) struct Gone;

impl Doors {
    /// Sends without waiting. Use it for results of the replica's own work.
    pub(crate) fn tell(&self, event: Event) {
        // If the task is gone, nobody needs the result.
        let _ = self.inner.send(event);
    }

    /// Sends network input, waiting while the inbox is full. Preserves each sender's order.
    pub(crate) async fn pass(&self, event: Event, bytes: usize) -> Result<(), Gone> {
        let wanted = u32::try_from(bytes).unwrap_or(u32::MAX).min(WAITING_BYTES);
        let budget = self.budget.clone().acquire_many_owned(wanted).await.ok();
        self.outer.send(Outside { event, bytes, _budget: budget }).await.map_err(|_| Gone)
    }
}

/// The receiving side, owned by the replica's task.
pub(crate) struct Inbox {
    inner: mpsc::UnboundedReceiver<Event>,
    outer: mpsc::Receiver<Outside>,
}

/// Creates an inbox.
pub(crate) fn inbox() -> (Doors, Inbox) {
    let (inner, inner_end) = mpsc::unbounded_channel();
    let (outer, outer_end) = mpsc::channel(WAITING);
    let budget = Arc::new(Semaphore::new(WAITING_BYTES as usize));
    (Doors { inner, outer, budget }, Inbox { inner: inner_end, outer: outer_end })
}

impl Inbox {
    /// Waits for the next event and returns it with its size. Cancel safe.
    pub(crate) async fn next(&mut self) -> (Event, usize) {
        tokio::select! { biased;
            Some(event) = self.inner.recv() => (event, 0),
            Some(outside) = self.outer.recv() => (outside.event, outside.bytes),
            // The task holds a sender itself, so the channels never close.
            else => std::future::pending().await,
        }
    }

    /// The next event if there is one already.
    pub(crate) fn next_ready(&mut self) -> Option<(Event, usize)> {
        match self.inner.try_recv() {
            Ok(event) => Some((event, 0)),
            Err(_) => self.outer.try_recv().ok().map(|outside| (outside.event, outside.bytes)),
        }
    }
}
