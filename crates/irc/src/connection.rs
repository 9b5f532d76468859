//! The main loop of a connection.
//!
//! Commands run one at a time. Messages don't wait for each other, but every other command first
//! waits until the linked servers have delivered the effects of earlier ones, and is only answered
//! once they have delivered its own. So what a client sent before a `PING` has reached everyone by
//! its `PONG`, whichever servers they are on.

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

/// The time that a client has to register.
const REGISTRATION_LIMIT: Duration = Duration::from_secs(60);
/// How long a client can be silent before it is sent a `PING`.
const PING_AFTER: Duration = Duration::from_secs(60);
/// How long it then has to send anything.
const PONG_LIMIT: Duration = Duration::from_secs(90);
/// Output is written once it has this many bytes, even if there is more input.
const WRITE_BYTES: usize = 32 * 1024;

/// A client, its session and its I/O.
pub(crate) struct Connection<H> {
    pub(crate) host: H,
    pub(crate) client: Client,
    pub(crate) session: SessionState,
    /// What the client has said about itself, until it is welcomed.
    pub(crate) registration: Registration,
    pub(crate) parts: DeferredParts,
    pub(crate) messages: Messages,
    reader: LineReader,
    /// When the client last sent anything.
    received_at: Duration,
    /// Whether it was sent a `PING` since.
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

    let reason = loop {
        if let Err(Error::Closing(reason)) = connection.step().await {
            break reason;
        }
    };

    // At worst, some messages repeat.
    let _ = Box::pin(connection.confirm_before_leaving()).await;
    connection.client.out.send(&Message::new("", "ERROR").text(reason));
    // The client may be gone already.
    let _ = connection.flush().await;
}

impl<H: Host> Connection<H> {
    /// Handles one line or one input. Rare paths are boxed, so that an idle connection's future is small.
    async fn step(&mut self) -> Outcome {
        self.handle_deliveries()?;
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
        let recovery = self.must_recover_messages().then_some(Duration::ZERO);
        let deadlines = [recovery, self.parts.deadline(), self.messages.replay.deadline()];
        let deadline = deadlines.into_iter().flatten().fold(self.keep_alive_deadline(), Ord::min);
        match self.wait(true, deadline).await? {
            Some(Input::Bytes(bytes)) => {
                self.received_at = self.host.elapsed();
                self.is_pinged = false;
                self.reader.push(&bytes);
            }
            Some(Input::Disconnected) => return Box::pin(self.close("Connection closed")).await,
            _ => {}
        }

        // Not only after a timeout: a busy room would keep that from ever happening.
        if deadline <= self.host.elapsed() { Box::pin(self.on_deadline()).await } else { Ok(()) }
    }

    /// Waits for the answer to a `PING`, and returns whether it came. The client's messages before it are still sent, because
    /// it won't send them again.
    pub(crate) async fn send_until_pong(&mut self, token: &str, limit: Duration) -> Outcome<bool> {
        let deadline = self.host.elapsed() + limit;
        while self.host.elapsed() < deadline {
            while let Some(line) = self.reader.next_line() {
                let Ok(line) = line else { continue };
                match line.command.as_str() {
                    "PONG" if line.params.iter().any(|param| param == token) => return Ok(true),
                    "PRIVMSG" | "NOTICE" => self.on_line(line).await?,
                    _ => {}
                }
            }
            match self.wait(true, deadline).await? {
                Some(Input::Bytes(bytes)) => self.reader.push(&bytes),
                Some(Input::Disconnected | Input::Timeout) => break,
                _ => {}
            }
        }
        Ok(false)
    }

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
        let outcome = client.report("*", Err(error));
        client.out.end_label(&client.settings.server_name);
        outcome
    }

    async fn on_line(&mut self, line: Line) -> Outcome {
        self.prepare_for(&line).await?;
        // A labeled message is not pipelined, so that its response has all of its replies and no others.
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

    fn keep_alive_deadline(&self) -> Duration {
        match (self.client.is_welcomed(), self.is_pinged) {
            (false, _) => REGISTRATION_LIMIT,
            (true, false) => self.received_at + PING_AFTER,
            (true, true) => self.received_at + PING_AFTER + PONG_LIMIT,
        }
    }

    async fn on_deadline(&mut self) -> Outcome {
        let now = self.host.elapsed();
        if self.parts.deadline().is_some_and(|deadline| deadline <= now) {
            self.apply_parts().await?;
        }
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
        // The response corrects the connection's clock.
        self.call(|request| Request::Ping(Plain { request })).await.map(drop)
    }

    /// Ends the user's presence, with a reason that others see if it is a visitor.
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

    pub(crate) async fn flush_if_long(&mut self) -> Outcome {
        if self.client.out.len() < WRITE_BYTES { Ok(()) } else { self.flush().await }
    }

    pub(crate) async fn flush(&mut self) -> Outcome {
        let lines = self.client.out.take();
        if lines.is_empty() {
            return Ok(());
        }
        self.host.write(lines).await.map_err(|_| Error::Closing("Write error".into()))
    }
}
