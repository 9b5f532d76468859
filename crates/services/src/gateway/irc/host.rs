//! The I/O of one IRC connection: its transport to the client, and its session with the replica,
//! which is the server's state machine.
//!
//! The translator in `chatty_irc` converts between IRC lines and the replica's requests and items
//! (responses and updates). It does its I/O through the [`Host`] trait, which [`IrcHost`]
//! implements. The translator calls [`Host::next`] in a loop to get each [`Input`]: bytes from the
//! client, a batch of items ([`Deliveries`]) from the session's queue, a timeout or the end.
//!
//! The lines for all items that were queued together go out in one write. Only then is the replica
//! told that the items were sent, so its limits for slow clients apply.
//!
//! A server has many idle connections, so these are kept small. They have no buffers, and large
//! futures that are seldom needed are boxed.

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
/// A client is disconnected if one write to it takes longer than this.
const WRITE_LIMIT: Duration = Duration::from_secs(90);
/// How long the replica may take to answer a login.
const LOGIN_LIMIT: Duration = Duration::from_secs(60);
/// How long to wait if a deadline is too far away for an [`Instant`] to represent.
const DEADLINE_MAX: Duration = Duration::from_hours(24);

/// The state of one IRC connection.
pub(super) struct IrcHost<'a> {
    transport: Transport,
    peer: Peer,
    sessions: &'a Sessions,
    /// How the client has connected. The replica gets this with each session that is opened.
    source: ClientSource,
    /// The current session. The translator opens and closes sessions as it needs them.
    session: Option<Session<Deliveries>>,
    /// A session that is no longer used, but whose end has not been reported to the replica.
    /// [`Host::close_session`] is not async, so it has to leave the report for later.
    closed_session: Option<Session<Deliveries>>,
    /// Items that were taken from the session's queue, and that the translator has not seen.
    deliveries: VecDeque<Deliveries>,
    /// The cost, roughly the size, of the items that the translator has seen since the last write.
    /// The replica counts it as unsent output until [`Self::flush`] reports it.
    unreported_cost: usize,
    /// The result of the last read from the client. The translator gets it after `deliveries`.
    pending_read: Option<Input>,
    /// The lines for the next write.
    unwritten: Vec<u8>,
    /// Whether a write was abandoned, so that nothing more can be written.
    is_stalled: bool,
    /// When the connection began. The translator's deadlines count from here.
    began: Instant,
    /// Fires at the translator's deadline. It is reset only when that deadline changes.
    timer: Pin<Box<Sleep>>,
    /// The secret key with which [`Host::random`] hashes `random_calls`. That saves a system call
    /// for each message.
    random_key: [u8; 32],
    /// How often [`Host::random`] has been called.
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
            closed_session: None,
            deliveries: VecDeque::new(),
            unreported_cost: 0,
            pending_read: None,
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
        self.retire_session();
        self.end_closed_session().await;
        self.transport.close().await;
    }

    /// Stops using the session. [`Self::end_closed_session`] notifies the replica later.
    fn retire_session(&mut self) {
        if let Some(session) = self.session.take() {
            self.closed_session = Some(session);
            self.deliveries = VecDeque::new();
            self.unreported_cost = 0;
        }
    }

    /// Tells the replica that `closed_session` has ended, if there is such a session.
    async fn end_closed_session(&mut self) {
        if let Some(session) = self.closed_session.take() {
            Box::pin(session.end()).await;
        }
    }

    /// Writes the pending lines, and tells the replica that their items were sent. The write is
    /// abandoned after [`WRITE_LIMIT`], or when the server closes the session.
    ///
    /// # Errors
    /// This write or an earlier one was abandoned.
    async fn flush(&mut self) -> Result<(), Disconnected> {
        let lines = std::mem::take(&mut self.unwritten);
        if !lines.is_empty() && !self.is_stalled {
            let session = self.session.as_ref();
            let abandoned = async move {
                match session {
                    Some(session) => {
                        let _ = timeout(WRITE_LIMIT, session.wait_closed()).await;
                    }
                    None => tokio::time::sleep(WRITE_LIMIT).await,
                }
            };
            self.is_stalled = tokio::select! { biased;
                // A failed write is ignored, so that the lines that the client sent before it left
                // are still read.
                _ = self.transport.write(&lines) => false,
                () = abandoned => true,
            };
        }

        if let Some(session) = &self.session {
            session.on_sent(std::mem::take(&mut self.unreported_cost));
        }
        if self.is_stalled { Err(Disconnected) } else { Ok(()) }
    }

    /// Takes the next input that [`Self::wait`] has stored, if any. Deliveries come first. The
    /// result of a read is only taken if the translator `may_read`.
    fn take_ready_input(&mut self, may_read: bool) -> Option<Input> {
        if let Some(Deliveries { items, cost }) = self.deliveries.pop_front() {
            self.unreported_cost += cost;
            return Some(Input::Deliveries(items));
        }

        // Free the buffer, so that an idle connection has none.
        self.deliveries = VecDeque::new();
        if may_read { self.pending_read.take() } else { None }
    }

    /// Waits for the client if the translator `may_read`, for the session's queue, and for
    /// `deadline`, which counts from the start of the connection.
    ///
    /// Returns the input if the deadline has passed or the session has ended. Otherwise it stores
    /// what has arrived for [`Self::take_ready_input`], and returns `None`.
    async fn wait(&mut self, may_read: bool, deadline: Duration) -> Option<Input> {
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
            bytes = poll_fn(|context| self.transport.poll_read(context)), if may_read => {
                self.pending_read = Some(bytes.map_or(Input::Disconnected, Input::Bytes));
                // The bytes may have a `PING`. Its `PONG` must follow all items that were queued
                // before it, so take even those that the queue is holding back for batching.
                self.deliveries = queue.map(|queue| queue.take_all()).unwrap_or_default();
            }
            () = &mut self.timer => return Some(Input::Timeout),
            deliveries = queued => {
                // An empty batch means that the queue has ended.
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
    async fn next(&mut self, may_read: bool, deadline: Duration) -> Input {
        self.end_closed_session().await;
        loop {
            // Write only once the translator has seen all deliveries, so that they share a write.
            if self.deliveries.is_empty() {
                let Ok(()) = self.flush().await else { return Input::Disconnected };
            }

            if let Some(input) = self.take_ready_input(may_read) {
                return input;
            }
            if let Some(input) = self.wait(may_read, deadline).await {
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

    async fn end_output(&mut self) {
        // The client may be gone.
        let _ = timeout(CLOSE_LIMIT, self.flush()).await;
        let _ = timeout(CLOSE_LIMIT, self.transport.end_output()).await;
    }

    async fn open_session(&mut self) -> Result<(), Rejection> {
        self.retire_session();
        self.end_closed_session().await;
        let options = SessionOptions { deadline: None, source: self.source };
        let session = self.sessions.open(options).await.ok_or_else(local::Rejection::stopping)?;
        self.session = Some(session);
        Ok(())
    }

    fn close_session(&mut self) {
        self.retire_session();
    }

    async fn submit(&mut self, request: Request) {
        let Some(session) = &self.session else { return };
        if session.submit_unencoded(request).await.is_err() {
            // The server is stopping. Ending the queue makes `next` report the session's end.
            session.queue.finish();
        }
    }

    async fn log_in(&mut self, login: Login) -> Result<LoggedIn, Rejection> {
        // A login runs in a temporary session. A rejection arrives as an error of `next`.
        let logged_in = async {
            let mut session = LocalSession::open(self.sessions, self.peer.address).await?;
            session.send_feature(&login).await?;
            loop {
                if let Some(outcome) = login_outcome(&session.next().await?) {
                    return outcome;
                }
            }
        };
        let timed_out = |_| Err(local::Rejection::unavailable("the login timed out; try again"));
        Ok(timeout(LOGIN_LIMIT, logged_in).await.unwrap_or_else(timed_out)?)
    }

    fn certificate(&self) -> Option<Fingerprint> {
        // `Peer` has the fingerprint type of `chatty_net`. Convert it to the core's through text.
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
        // Use the first 16 of the hash's 32 bytes.
        u128::from_le_bytes(std::array::from_fn(|index| hash.as_bytes()[index]))
    }
}

/// How an item of a login's session ends the login, or `None` if it doesn't.
fn login_outcome(item: &Item) -> Option<Result<LoggedIn, local::Rejection>> {
    match item {
        Item::Fact(update) => LoggedIn::read(update).map(Ok),
        // The response may be waiting for a disk that hangs, so the client should not wait for it.
        Item::Leaving(_) => Some(Err(local::Rejection::unavailable(
            "this server is handing over its clients; connect to another one",
        ))),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::id::{AccountId, RequestId};
    use chatty_core::session::{ErrorReason, Moving, Plain};

    use super::*;

    #[test]
    fn login_ends_with_its_token_or_when_the_server_sends_its_clients_away() {
        let logged_in = LoggedIn { account: AccountId::new(1), token: vec![2] };
        let token = login_outcome(&logged_in.to_item()).unwrap().unwrap().token;
        assert_eq!(token, logged_in.token);

        let leaving = Item::Leaving(Moving { servers: Vec::new() });
        let rejection = login_outcome(&leaving).unwrap().err().unwrap();
        assert_eq!(rejection.cause, ErrorReason::NotReady);

        assert!(login_outcome(&Item::Done(Plain { request: RequestId(1) })).is_none());
    }
}
