//! The inbox of the task that owns the replica. Other tasks depend on this module rather than on
//! the driver.
//!
//! Results of the replica's own work (writes, reads, sent bytes) use unbounded channels, since the
//! work bounds their number. Network input uses a channel that is bounded in count and bytes. That
//! applies backpressure: a reader that waits there stops reading, and QUIC's flow control stops the
//! sender.

use std::net::SocketAddr;
use std::sync::Arc;

use chatty_core::id::{LinkId, ServerId, SessionId};
use chatty_core::io::{ClientSource, Input, Peer};
use chatty_core::node::membership::Greeting;
use chatty_core::node::settings::Settings;
use chatty_core::replica::Replica;
use chatty_core::store::NameHolder;
use chatty_core::time::Now;
use chatty_core::vector::Vector;
use chatty_core::wire::frame::Class;
use chatty_net::link::LinkStreams;
use chatty_net::{Connection, FrameReader, RecvStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use crate::transport::close::CloseReason;
use crate::transport::session_queue::SessionQueue;

/// The most frames and requests that wait here.
const WAITING: usize = 1024;
/// The most bytes they take together. A single frame is always shorter.
const WAITING_BYTES: u32 = 8 * 1024 * 1024;
/// A write of fewer bytes has emptied a short queue, so no backpressure depends on its report.
const SMALL_WRITE_BYTES: usize = 2048;

/// An event for the driver.
pub enum InboxEvent {
    /// For the replica.
    Input(Input),
    /// A connection to another server has completed the handshake.
    LinkReady(Box<PendingLink>),
    /// A link's connection ended, and everything that came on it is in the inbox.
    LinkLost(LinkId, CloseReason),
    /// A client opened a session. Its output goes into this queue.
    SessionUp(SessionId, SessionQueue, ClientSource),
    /// The kernel reported this address as unreachable.
    Hint(SocketAddr),
    /// A query or an operator's command.
    Request(ReplicaRequest),
    /// The operator wants the server to stop.
    Stop,
    /// Part of the database is unreadable, for this reason.
    Damaged(String),
    /// The writer thread found damage and has closed the database.
    WriterEnded(String),
    /// The server cannot go on.
    Fatal(String),
}

/// A connection on which both sides have exchanged hellos.
pub struct PendingLink {
    pub(crate) peer: Peer,
    pub(crate) greeting: Greeting,
    pub(crate) settings: Settings,
    pub(crate) dialled_by: ServerId,
    pub(crate) connection: Connection,
    /// The outgoing streams.
    pub(crate) outgoing: LinkStreams,
    /// The incoming streams.
    pub(crate) incoming: Streams,
}

/// The other side's streams, each with its class.
pub(crate) type Streams = Vec<(Class, FrameReader<RecvStream>)>;

/// A request to the replica from the operator or from an HTTP route.
pub enum ReplicaRequest {
    /// Stop accepting clients, and redirect the connected ones.
    Drain,
    /// Accept clients again.
    Resume,
    /// Run this on the replica. See [`InboxSender::request`].
    Call(ReplicaCall),
}

type ReplicaCall = Box<dyn FnOnce(&mut Replica, Now) + Send>;

/// What a server has on disk at one moment.
#[derive(Clone, Debug)]
pub struct DiskSnapshot {
    /// The length of each log.
    pub vector: Arc<Vector>,
    /// The identity that holds each server name.
    pub holders: Vec<NameHolder>,
}

impl DiskSnapshot {
    pub fn of(replica: &Replica) -> Self {
        Self {
            vector: replica.durable().clone(),
            holders: replica.broadcast().holders().cloned().collect(),
        }
    }
}

/// An event from the network, which holds part of the byte budget until it is handled.
pub(crate) struct ExternalEvent {
    pub(crate) event: InboxEvent,
    pub(crate) bytes: usize,
    _budget: Option<OwnedSemaphorePermit>,
}

/// The sending side of the inbox. Clones send to the same task.
#[derive(Clone)]
pub struct InboxSender {
    internal: mpsc::UnboundedSender<InboxEvent>,
    reports: mpsc::UnboundedSender<Input>,
    external: mpsc::Sender<ExternalEvent>,
    budget: Arc<Semaphore>,
}

/// The replica's task has exited because the server is stopping.
#[derive(Debug)]
pub struct InboxClosed;

impl InboxSender {
    /// Sends without waiting. Use it for results of the replica's own work.
    pub fn send(&self, event: InboxEvent) {
        // If the task is gone, nobody needs the result.
        let _ = self.internal.send(event);
    }

    /// Reports that this many bytes of a queue were written. A small write does not wake the
    /// replica, which would cost a tick for each delivery. It is handled first in the next tick.
    pub(crate) fn report_written(&self, report: Input, bytes: usize) {
        if bytes < SMALL_WRITE_BYTES {
            let _ = self.reports.send(report);
        } else {
            self.send(InboxEvent::Input(report));
        }
    }

    /// Runs a short function in the replica's task, with the host's clocks. Returns `None` if the
    /// server is stopping.
    pub async fn request<T: Send + 'static>(
        &self,
        call: impl FnOnce(&mut Replica, Now) -> T + Send + 'static,
    ) -> Option<T> {
        let (answer, answered) = oneshot::channel();
        // The requester may be gone.
        self.submit(move |replica, now| drop(answer.send(call(replica, now))));
        answered.await.ok()
    }

    /// Like [`Self::request`], without waiting. Calls run in the order in which they were made.
    pub fn submit(&self, call: impl FnOnce(&mut Replica, Now) + Send + 'static) {
        self.send(InboxEvent::Request(ReplicaRequest::Call(Box::new(call))));
    }

    /// Sends network input, waiting while the inbox is full. Preserves each sender's order.
    pub(crate) async fn send_bounded(
        &self,
        event: InboxEvent,
        bytes: usize,
    ) -> Result<(), InboxClosed> {
        let wanted = u32::try_from(bytes).unwrap_or(u32::MAX).min(WAITING_BYTES);
        let budget = self.budget.clone().acquire_many_owned(wanted).await.ok();
        self.external
            .send(ExternalEvent { event, bytes, _budget: budget })
            .await
            .map_err(|_| InboxClosed)
    }
}

/// The receiving side, owned by the replica's task.
pub struct Inbox {
    internal: mpsc::UnboundedReceiver<InboxEvent>,
    reports: mpsc::UnboundedReceiver<Input>,
    external: mpsc::Receiver<ExternalEvent>,
}

/// Creates an inbox.
pub fn inbox() -> (InboxSender, Inbox) {
    let (internal, inner_end) = mpsc::unbounded_channel();
    let (reports, reports_end) = mpsc::unbounded_channel();
    let (external, outer_end) = mpsc::channel(WAITING);
    let budget = Arc::new(Semaphore::new(WAITING_BYTES as usize));
    (
        InboxSender { internal, reports, external, budget },
        Inbox { internal: inner_end, reports: reports_end, external: outer_end },
    )
}

impl Inbox {
    /// Waits for the next event and returns it with its size. Cancel safe.
    pub(crate) async fn next(&mut self) -> (InboxEvent, usize) {
        tokio::select! { biased;
            Some(event) = self.internal.recv() => (event, 0),
            Some(outside) = self.external.recv() => (outside.event, outside.bytes),
            // The task holds a sender itself, so the channels never close.
            else => std::future::pending().await,
        }
    }

    /// The next report of a small write, if there is one.
    pub(crate) fn next_report(&mut self) -> Option<Input> {
        self.reports.try_recv().ok()
    }

    /// The next event if there is one already.
    pub(crate) fn next_ready(&mut self) -> Option<(InboxEvent, usize)> {
        match self.internal.try_recv() {
            Ok(event) => Some((event, 0)),
            Err(_) => self.external.try_recv().ok().map(|outside| (outside.event, outside.bytes)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_large_write_is_an_event() {
        let (sender, mut inbox) = inbox();
        let small = SMALL_WRITE_BYTES - 1;
        let large = SMALL_WRITE_BYTES;
        for bytes in [small, large] {
            sender.report_written(Input::Drained(SessionId(1), bytes), bytes);
        }
        let event = inbox.next_ready().map(|(event, _)| event);
        assert!(matches!(event, Some(InboxEvent::Input(Input::Drained(_, n))) if n == large));
        assert!(inbox.next_ready().is_none());
        assert!(matches!(inbox.next_report(), Some(Input::Drained(_, n)) if n == small));
    }
}
