//! What reaches the one task that owns the replica, through two doors. Whoever has something for it
//! needs this file and not the task.
//!
//! Results of its own work (writes, reads, bytes that left) come through a door without a bound:
//! their number is bounded by the work. What others send comes through a door that is bounded in
//! number and bytes: a reader that waits there stops reading, and QUIC's flow control stops the
//! sender.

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

/// What happened.
pub(crate) enum Event {
    /// For the replica.
    Input(Input),
    /// A connection to another server has said hello.
    LinkReady(Box<Ready>),
    /// A link's connection ended, and everything that came on it is in the inbox.
    LinkLost(LinkId, Lost),
    /// A client opened its stream by that door; what it is told goes into this queue.
    SessionUp(SessionId, Arc<Queue>, Came),
    /// Nobody listens there any more, says the kernel.
    Hint(SocketAddr),
    /// A question, or the operator's command.
    Ask(Ask),
    /// The operator wants the server to stop.
    Stop,
    /// A part of the database cannot be read, told in words.
    Damaged(String),
    /// The same, found by the thread that writes; it has closed the database.
    WriterEnded(String),
    /// The server cannot go on.
    Fatal(String),
}

/// A connection on which both sides have said hello.
pub(crate) struct Ready {
    pub(crate) peer: Peer,
    pub(crate) dialled_by: ServerId,
    pub(crate) connection: Connection,
    /// The streams to write to.
    pub(crate) ours: LinkStreams,
    /// Those to read from.
    pub(crate) theirs: Streams,
}

/// The other side's streams, each with its class.
pub(crate) type Streams = Vec<(Class, FrameReader<RecvStream>)>;

/// What the operator, or somebody who looks for a server, asks of the replica.
pub(crate) enum Ask {
    /// Take no more clients, and send those there are to other servers.
    Drain,
    /// How far that is.
    Drained(oneshot::Sender<Drain>),
    /// Take clients again.
    Resume,
    /// What is on the disk now.
    Held(oneshot::Sender<Held>),
    /// What the server can do now.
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
    /// How far each log goes.
    pub(crate) vector: Arc<Vector>,
    /// Who holds each slot.
    pub(crate) holders: Vec<SlotHolder>,
    /// Whether features have changed anything, which servers of the first release cannot read.
    pub(crate) uses_changes: bool,
}

/// An event from outside, and the bytes it holds of the budget until it is handled.
pub(crate) struct Outside {
    pub(crate) event: Event,
    pub(crate) bytes: usize,
    _budget: Option<OwnedSemaphorePermit>,
}

/// The way in. Clones lead to the same task.
#[derive(Clone)]
pub(crate) struct Doors {
    inner: mpsc::UnboundedSender<Event>,
    outer: mpsc::Sender<Outside>,
    budget: Arc<Semaphore>,
}

/// The replica's task is gone: the server stops.
#[derive(Debug)]
pub(crate) struct Gone;

impl Doors {
    /// For results of the replica's own work.
    pub(crate) fn tell(&self, event: Event) {
        // If the task is gone, nobody needs the result.
        let _ = self.inner.send(event);
    }

    /// For what others send: waits while too much is waiting. Keeps the order of one sender.
    pub(crate) async fn pass(&self, event: Event, bytes: usize) -> Result<(), Gone> {
        let wanted = u32::try_from(bytes).unwrap_or(u32::MAX).min(WAITING_BYTES);
        let budget = self.budget.clone().acquire_many_owned(wanted).await.ok();
        self.outer.send(Outside { event, bytes, _budget: budget }).await.map_err(|_| Gone)
    }
}

/// The end that the replica's task has.
pub(crate) struct Inbox {
    inner: mpsc::UnboundedReceiver<Event>,
    outer: mpsc::Receiver<Outside>,
}

/// A pair.
pub(crate) fn inbox() -> (Doors, Inbox) {
    let (inner, inner_end) = mpsc::unbounded_channel();
    let (outer, outer_end) = mpsc::channel(WAITING);
    let budget = Arc::new(Semaphore::new(WAITING_BYTES as usize));
    (Doors { inner, outer, budget }, Inbox { inner: inner_end, outer: outer_end })
}

impl Inbox {
    /// The next event and its bytes; waits for one. Cancelling loses nothing.
    pub(crate) async fn next(&mut self) -> (Event, usize) {
        tokio::select! { biased;
            Some(event) = self.inner.recv() => (event, 0),
            Some(outside) = self.outer.recv() => (outside.event, outside.bytes),
            // The task holds a sender itself, so the doors never close under it.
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
