//! The main loop of an IRC connection. It handles the client's lines, the *deliveries* (the items
//! that the client's session receives from the server), and timeouts.
//!
//! Commands run one at a time. Messages are *pipelined*: they wait in the connection's outbox until
//! the server has stored them, while the next line is handled. Every other command first waits
//! until the linked servers have delivered the effects of earlier ones, and is only answered once
//! they have delivered its own. So what a client sent before a `PING` has reached everyone by its
//! `PONG`, whichever servers they are on.
//!
//! The server also sends `PING`s, for two reasons: to detect a dead connection, and to learn which
//! messages the client has received. Those are not replayed when it reconnects.
//!
//! A client can put a *label* on a command, and the replies to that command then carry the label.
//!
//! All points in time here are durations since the connection began, as in [`Host::elapsed`].

use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::features::account::gateway::Quit;
use chatty_protocol::session::{Plain, Request};

use crate::capabilities::Cap;
use crate::client::Client;
use crate::commands::{DeferredParts, Registration};
use crate::error::{Error, Outcome};
use crate::host::{Host, Input, Settings};
use crate::line::{BadLine, Line, LineReader, Message, Problem};
use crate::messages::Messages;
use crate::numeric::ERR_INPUTTOOLONG;
use crate::session::SessionState;

/// How long a new client has to introduce itself and be welcomed.
const REGISTRATION_LIMIT: Duration = Duration::from_secs(60);
/// How long a client can be silent before it is sent a `PING`.
const PING_AFTER: Duration = Duration::from_secs(60);
/// How long a silent client has after that `PING` to send anything, before it is disconnected.
const PONG_LIMIT: Duration = Duration::from_secs(90);
/// How long a client that was sent to another server has to notice that, and stop sending.
const LAST_MESSAGES_LIMIT: Duration = Duration::from_secs(1);
/// Pending output is written once it has this many bytes, even if there is more input to handle.
const WRITE_BYTES: usize = 32 * 1024;

/// Makes [`Connection::wait`] read from the client, and not only from the session.
const READ_FROM_CLIENT: bool = true;

/// A client, its session and its I/O. Other modules add the command handlers as further methods.
pub(crate) struct Connection<H> {
    /// The server's side of the connection, which does all I/O.
    pub(crate) host: H,
    pub(crate) client: Client,
    pub(crate) session: SessionState,
    /// What the client has sent about itself, until it is welcomed.
    pub(crate) registration: Registration,
    /// The `PART` commands that have not taken effect yet.
    pub(crate) parts: DeferredParts,
    /// The state of sending, receiving and replaying messages.
    pub(crate) messages: Messages,
    /// The bytes from the client that have not been handled yet.
    reader: LineReader,
    /// When the client last sent anything.
    received_at: Duration,
    /// Whether the client was sent a `PING` because of its silence since `received_at`.
    is_pinged: bool,
}

/// Serves one client until either side ends the connection.
pub async fn serve<H: Host>(host: H, settings: Arc<Settings>) {
    let mut connection = Connection {
        host,
        client: Client::new(settings),
        session: SessionState::default(),
        registration: Registration::default(),
        parts: DeferredParts::default(),
        messages: Messages::default(),
        reader: LineReader::default(),
        received_at: Duration::ZERO,
        is_pinged: false,
    };

    // Errors that don't close the connection are ignored here.
    let reason = loop {
        if let Err(Error::Closing(reason)) = connection.step().await {
            break reason;
        }
    };

    // If the server is sending its clients away, let this one confirm what it has received. Should
    // that fail, its next server just repeats some messages.
    let _ = Box::pin(connection.confirm_before_leaving()).await;
    connection.client.out.send(&Message::new("", "ERROR").text(reason));
    // The client may be gone already.
    let _ = connection.flush().await;

    // The client goes on sending until it sees the end, and it won't send those messages again.
    if connection.messages.replay.is_sent_away {
        Box::pin(connection.host.end_output()).await;
        let _ = Box::pin(connection.forward_messages_until(None, LAST_MESSAGES_LIMIT)).await;
    }
}

impl<H: Host> Connection<H> {
    /// Runs one iteration of the main loop. After any pending deliveries, it handles one buffered
    /// line, or else waits for an input or a deadline.
    ///
    /// The futures of larger calls are boxed, so that an idle connection's future stays small.
    async fn step(&mut self) -> Outcome {
        self.handle_deliveries()?;

        // Recovery resends the messages that the server was too busy for, and fetches what the
        // client has missed.
        if self.must_recover_messages() {
            Box::pin(self.recover_messages()).await?;
            self.handle_deliveries()?;
        }

        if let Some(line) = self.reader.next_line() {
            match line {
                Ok(line) => Box::pin(self.on_line(line)).await?,
                Err(bad) => self.on_bad_line(bad)?,
            }
            return self.flush_if_long().await;
        }

        self.flush().await?;
        let deadline = self.next_deadline();
        match self.wait(READ_FROM_CLIENT, deadline).await? {
            Some(Input::Bytes(bytes)) => {
                self.received_at = self.host.elapsed();
                self.is_pinged = false;
                self.reader.push(&bytes);
            }
            Some(Input::Disconnected) => return Box::pin(self.close("Connection closed")).await,
            // Deliveries are handled at the start of the next step.
            _ => {}
        }

        // Check the deadline after every input, because in a busy room the wait never times out.
        if deadline <= self.host.elapsed() { Box::pin(self.on_deadline()).await } else { Ok(()) }
    }

    /// Forwards the client's messages to the server just before the connection closes, because the
    /// client won't send them again. Its other commands are ignored.
    ///
    /// This ends when the client disconnects, after `limit`, or at a `PONG` with `pong_token`.
    /// Returns whether that `PONG` came.
    pub(crate) async fn forward_messages_until(
        &mut self,
        pong_token: Option<&str>,
        limit: Duration,
    ) -> Outcome<bool> {
        let deadline = self.host.elapsed() + limit;
        while self.host.elapsed() < deadline {
            while let Some(line) = self.reader.next_line() {
                let Ok(line) = line else { continue };
                match line.command.as_str() {
                    "PONG"
                        if line.params.iter().any(|param| Some(param.as_str()) == pong_token) =>
                    {
                        return Ok(true);
                    }
                    "PRIVMSG" | "NOTICE" => self.on_line(line).await?,
                    _ => {}
                }
            }

            match self.wait(READ_FROM_CLIENT, deadline).await? {
                Some(Input::Bytes(bytes)) => self.reader.push(&bytes),
                Some(Input::Disconnected | Input::Timeout) => break,
                _ => {}
            }
        }
        Ok(false)
    }

    /// Tells the client why a line could not be parsed, with the line's label if it had one.
    fn on_bad_line(&mut self, BadLine { problem, label }: BadLine) -> Outcome {
        let client = &mut self.client;
        if let Some(label) = label.filter(|_| client.has(Cap::LabeledResponse)) {
            client.out.begin_label(&label);
        }

        let error = match problem {
            Problem::TooLong => Error::numeric(ERR_INPUTTOOLONG, &[], "The line is too long"),
            Problem::NotText => Error::fail(
                &["INVALID_UTF8"],
                "The line was ignored. Set your client's encoding to UTF-8.",
            ),
        };
        // `*` stands in for the name of the command, which is unknown.
        let outcome = client.report("*", Err(error));
        client.out.end_label(&client.settings.server_name);
        outcome
    }

    /// Executes a line, and reports any error to the client. Fails only if the connection must
    /// close, or waiting for the outbox fails.
    async fn on_line(&mut self, line: Line) -> Outcome {
        self.prepare_for(&line).await?;

        // A labeled message is not pipelined: the outbox is drained before and after it. That puts
        // the label on all replies to this line, and on no others.
        let label = self.label_of(&line);
        if let Some(label) = &label {
            self.drain_outbox().await?;
            self.client.out.begin_label(label);
        }

        let outcome = self.execute(&line).await;
        let mut outcome = self.client.report(&line.command, outcome);
        if label.is_some() && outcome.is_ok() {
            outcome = self.drain_outbox().await;
        }
        self.client.out.end_label(&self.client.settings.server_name);
        outcome
    }

    /// When the main loop must stop waiting for input, because it has something else to do.
    fn next_deadline(&self) -> Duration {
        // Recovery is due at once.
        let recovery = self.must_recover_messages().then_some(Duration::ZERO);
        let deferred_parts = self.parts.deadline();
        let confirmation_ping = self.messages.replay.deadline();

        let deadlines = [recovery, deferred_parts, confirmation_ping];
        deadlines.into_iter().flatten().fold(self.keep_alive_deadline(), Ord::min)
    }

    /// When a silent client must be pinged, or disconnected if it was pinged already or has not
    /// been welcomed.
    fn keep_alive_deadline(&self) -> Duration {
        match (self.client.is_welcomed(), self.is_pinged) {
            (false, _) => REGISTRATION_LIMIT,
            (true, false) => self.received_at + PING_AFTER,
            (true, true) => self.received_at + PING_AFTER + PONG_LIMIT,
        }
    }

    /// Does what is due: applies the deferred `PART`s, sends a `PING`, or closes the connection.
    async fn on_deadline(&mut self) -> Outcome {
        let now = self.host.elapsed();
        if self.parts.deadline().is_some_and(|deadline| deadline <= now) {
            self.apply_parts().await?;
        }

        // The answer to this `PING` confirms the messages that the client has been sent.
        if self.messages.replay.deadline().is_some_and(|deadline| deadline <= now) {
            return self.send_ping().await;
        }

        if now < self.keep_alive_deadline() {
            return Ok(());
        }
        if !self.client.is_welcomed() {
            return self.close("Registration timed out").await;
        }
        if self.is_pinged {
            return self.close("Ping timeout").await;
        }

        self.is_pinged = true;
        self.send_ping().await?;
        // Also ping the server. Its response has its time, which corrects `client.now_ms`.
        self.call(|request| Request::Ping(Plain { request })).await.map(drop)
    }

    /// Tells the server that the user is leaving, and makes the main loop end. If the user is a
    /// visitor, who has no account, other users see `reason`.
    ///
    /// # Errors
    /// Always [`Error::Closing`].
    pub(crate) async fn close(&mut self, reason: &str) -> Outcome {
        if self.client.is_welcomed() {
            // The session ends either way.
            let _ = self.synchronize().await;
            let _ = self.request(&Quit(reason.to_owned())).await;
        }
        Err(Error::Closing(reason.to_owned()))
    }

    /// Writes the pending output if it has reached [`WRITE_BYTES`].
    pub(crate) async fn flush_if_long(&mut self) -> Outcome {
        if self.client.out.len() < WRITE_BYTES { Ok(()) } else { self.flush().await }
    }

    /// Writes the pending output to the client. While a labeled command runs, nothing is written.
    pub(crate) async fn flush(&mut self) -> Outcome {
        let lines = self.client.out.take();
        if lines.is_empty() {
            return Ok(());
        }
        self.host.write(lines).await.map_err(|_| Error::Closing("Write error".into()))
    }
}
