//! The I/O of one IRC connection: its transport, and its session with the replica.
//!
//! The translator in `chatty_irc` converts between IRC lines and the replica's requests and items
//! (responses and updates). It does its I/O through the [`Host`] trait, which this module
//! implements.
//!
//! The lines for all items that were queued together go out in one write. Only then is the replica
//! told that they were sent, so its limits for slow clients apply.

use std::collections::VecDeque;
use std::future::{pending, poll_fn};
use std::pin::Pin;
use std::time::Duration;

use chatty_core::chat::features::FeatureUpdate as _;
use chatty_core::chat::features::account::certificate::Fingerprint;
use chatty_core::chat::features::account::login::{LoggedIn, Login};
use chatty_core::io::ClientSource;
use chatty_core::session::{Item, Request};
use chatty_irc::{Disconnected, Host, Input, Rejection};
use chatty_runtime::gateway::local::{self, LocalSession};
use chatty_runtime::gateway::sessions::{CLOSE_LIMIT, Session, SessionOptions, Sessions};
use chatty_runtime::transport::session_queue::Deliveries;
use tokio::time::{Instant, Sleep, sleep_until, timeout};

use super::{Peer, Transport};

/// Output is written once it has this many bytes, even if more items are waiting.
const WRITE_BYTES: usize = 64 << 10;
/// A client that does not take one write in this time is disconnected.
const WRITE_LIMIT: Duration = Duration::from_secs(90);
/// The time for checking a password.
const LOGIN_LIMIT: Duration = Duration::from_secs(60);
/// Stands in for a deadline that is further away.
const DEADLINE_MAX: Duration = Duration::from_hours(24);

/// One connection. While it is idle, it has no buffers.
pub(super) struct IrcHost<'a> {
    transport: Transport,
    peer: Peer,
    sessions: &'a Sessions,
    source: ClientSource,
    session: Option<Session<Deliveries>>,
    /// A closed session whose end has not been reported to the replica.
    closed: Option<Session<Deliveries>>,
    /// Items that were taken from the send queue, and that the translator has not seen.
    deliveries: VecDeque<Deliveries>,
    /// The queue cost of the items that the translator has seen since the last write.
    cost: usize,
    /// The result of a read, which the translator gets after `deliveries`.
    unread: Option<Input>,
    /// The lines for the next write.
    unwritten: Vec<u8>,
    /// Whether a write was abandoned, so that nothing more can be written.
    is_stalled: bool,
    began: Instant,
    timer: Pin<Box<Sleep>>,
    /// Random bits are the keyed hash of a counter, which saves a system call for each message.
    random_key: [u8; 32],
    random_calls: u64,
}

impl<'a> IrcHost<'a> {
    pub(super) fn new(
        transport: Transport,
        peer: Peer,
        sessions: &'a Sessions,
        source: ClientSource,
        random_key: [u8; 32],
    ) -> Self {
        tracing::debug!(from = %peer.address, certificate = ?peer.certificate, "IRC client connected");
        let began = Instant::now();
        Self {
            transport,
            peer,
            sessions,
            source,
            session: None,
            closed: None,
            deliveries: VecDeque::new(),
            cost: 0,
            unread: None,
            unwritten: Vec::new(),
            is_stalled: false,
            began,
            timer: Box::pin(sleep_until(began)),
            random_key,
            random_calls: 0,
        }
    }

    /// Writes the last lines, and ends the session and the connection.
    pub(super) async fn close(&mut self) {
        // A stopping server exits once its sessions have ended, so the write comes first.
        let _ = timeout(CLOSE_LIMIT, self.flush()).await;
        self.drop_session();
        self.end_closed_session().await;
        self.transport.close().await;
    }

    /// Stops using the session. [`Self::end_closed_session`] tells the replica later.
    fn drop_session(&mut self) {
        if let Some(session) = self.session.take() {
            self.closed = Some(session);
            self.deliveries = VecDeque::new();
            self.cost = 0;
        }
    }

    async fn end_closed_session(&mut self) {
        if let Some(session) = self.closed.take() {
            Box::pin(session.end()).await;
        }
    }

    /// Writes the pending lines, and tells the session that their items were sent. The write is
    /// abandoned after [`WRITE_LIMIT`], or when the session is closed.
    async fn flush(&mut self) -> Result<(), Disconnected> {
        let lines = std::mem::take(&mut self.unwritten);
        if !lines.is_empty() && !self.is_stalled {
            let session = self.session.as_ref();
            let abandoned = async move {
                match session {
                    Some(session) => drop(timeout(WRITE_LIMIT, session.wait_closed()).await),
                    None => tokio::time::sleep(WRITE_LIMIT).await,
                }
            };
            self.is_stalled = tokio::select! { biased;
                // After an error, the lines that the client sent before it left are still read.
                _ = self.transport.write(&lines) => false,
                () = abandoned => true,
            };
        }

        if let Some(session) = &self.session {
            session.on_sent(std::mem::take(&mut self.cost));
        }
        if self.is_stalled { Err(Disconnected) } else { Ok(()) }
    }

    /// Returns an input that needs no waiting.
    fn ready_input(&mut self, reads: bool) -> Option<Input> {
        if let Some(Deliveries { items, cost }) = self.deliveries.pop_front() {
            self.cost += cost;
            return Some(Input::Deliveries(items));
        }

        // Free the buffer, so that an idle connection has none.
        self.deliveries = VecDeque::new();
        self.unread.take_if(|_| reads)
    }

    /// Waits for an input, until `deadline` after the start of the connection. Returns `None` if it
    /// has stored the input for [`Self::ready_input`].
    async fn wait(&mut self, reads: bool, deadline: Duration) -> Option<Input> {
        let deadline = self.began.checked_add(deadline);
        let deadline = deadline.unwrap_or_else(|| Instant::now() + DEADLINE_MAX);
        if self.timer.deadline() != deadline {
            self.timer.as_mut().reset(deadline);
        }

        let queue = self.session.as_ref().map(|session| &session.queue);
        let queued = async move {
            match queue {
                Some(queue) => queue.next().await,
                None => pending().await,
            }
        };

        tokio::select! { biased;
            bytes = poll_fn(|context| self.transport.poll_read(context)), if reads => {
                self.unread = Some(bytes.map_or(Input::Disconnected, Input::Bytes));
                // A `PONG` must follow all that was queued before its `PING`, even items that are
                // being held for batching.
                self.deliveries = queue.map(|queue| queue.take_all()).unwrap_or_default();
            }
            () = &mut self.timer => return Some(Input::Timeout),
            deliveries = queued => {
                if deliveries.is_empty() {
                    let reason = "The server closed the session. Connect again.";
                    return Some(Input::Ended(reason.into()));
                }
                self.deliveries = deliveries.into();
            }
        }
        None
    }
}

impl Host for &mut IrcHost<'_> {
    async fn next(&mut self, reads: bool, deadline: Duration) -> Input {
        self.end_closed_session().await;
        loop {
            if self.deliveries.is_empty() && self.flush().await.is_err() {
                return Input::Disconnected;
            }
            if let Some(input) = self.ready_input(reads) {
                return input;
            }
            if let Some(input) = self.wait(reads, deadline).await {
                return input;
            }
        }
    }

    async fn write(&mut self, lines: Vec<u8>) -> Result<(), Disconnected> {
        if self.unwritten.is_empty() {
            self.unwritten = lines;
        } else {
            self.unwritten.extend_from_slice(&lines);
        }
        if self.unwritten.len() < WRITE_BYTES { Ok(()) } else { Box::pin(self.flush()).await }
    }

    async fn open_session(&mut self) -> Result<(), Rejection> {
        self.drop_session();
        self.end_closed_session().await;
        let options = SessionOptions { deadline: None, source: self.source };
        let session = self.sessions.open(options).await.ok_or_else(local::Rejection::stopping)?;
        self.session = Some(session);
        Ok(())
    }

    fn close_session(&mut self) {
        self.drop_session();
    }

    async fn submit(&mut self, request: Request) {
        let Some(session) = &self.session else { return };
        if session.submit_unencoded(request).await.is_err() {
            session.queue.finish();
        }
    }

    async fn log_in(&mut self, login: Login) -> Result<LoggedIn, Rejection> {
        let logged_in = async {
            let mut session = LocalSession::open(self.sessions, self.peer.address).await?;
            session.send_feature(&login).await?;
            loop {
                if let Item::Fact(update) = session.next().await?
                    && let Some(logged_in) = LoggedIn::read(&update)
                {
                    return Ok(logged_in);
                }
            }
        };
        let timed_out = |_| Err(local::Rejection::unavailable("the login timed out; try again"));
        Ok(timeout(LOGIN_LIMIT, logged_in).await.unwrap_or_else(timed_out)?)
    }

    fn certificate(&self) -> Option<Fingerprint> {
        Fingerprint::parse(&self.peer.certificate?.to_string())
    }

    async fn log_in_with_certificate(&mut self, name: String) -> Option<LoggedIn> {
        let certificate = self.certificate()?;
        self.sessions
            .inbox
            .request(move |replica, _| replica.certificate_login(&name, certificate))
            .await?
    }

    fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    fn random(&mut self) -> u128 {
        self.random_calls += 1;
        let hash = blake3::keyed_hash(&self.random_key, &self.random_calls.to_le_bytes());
        u128::from_le_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
    }
}
