//! Socket Mode, in which an app receives its events and interactions over a WebSocket. The newest socket of an app gets
//! them, and any others stand by until that one is gone.
//!
//! Bots don't acknowledge the events that they ignore, so a pong counts as the receipt for everything before its ping.
//! The position is then saved on the servers, and the next socket continues there, at any server.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_core::chat::features::FeatureUpdate as _;
use chatty_core::chat::features::apps::{
    AppSocket, INTERACTION_MS, Interaction, InteractionInput, SaveAppSocket,
};
use chatty_core::id::AccountId;
use chatty_core::session::{ErrorReason, Item, Line, Moved, Shown};
use chatty_runtime::gateway::local::{LocalSession, Rejection};
use futures_util::{SinkExt as _, StreamExt as _};
use hyper::http::request::Parts;
use hyper::upgrade::{OnUpgrade, Upgraded};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep_until, timeout};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;

use super::super::call::{attach, inspect};
use super::super::cursor::{Cursor, LastEventId};
use super::ids::{self, encode};
use super::{Client, SlackError, events, interactions, responses};
use crate::gateway::web::files::{StreamedResponse, streamed};
use crate::gateway::web::{upgrade, websocket};

/// Older events are counted, and not delivered.
const AGE_MAX_MS: u64 = 3_600_000;
/// The longest time between two pings. JavaScript's client reconnects without them.
const PING_PERIOD: Duration = Duration::from_secs(10);
/// The shortest time between two pings, which limits how often the position is saved.
const PING_PAUSE: Duration = Duration::from_millis(250);
/// How long a pong or a write may take.
const SILENCE_LIMIT: Duration = Duration::from_secs(30);
/// How often a position that has had no events is saved, so that a replay stays short.
const IDLE_SAVE_PERIOD: Duration = Duration::from_mins(10);
/// How often a socket that stands by checks whether the newer one is gone.
const STANDBY_PERIOD: Duration = Duration::from_secs(1);
/// How long each step of closing a socket may take.
const CLOSE_LIMIT: Duration = Duration::from_secs(1);

fn closed(error: impl ToString) -> SlackError {
    SlackError::new("closed", error.to_string())
}

/// Accepts a WebSocket handshake, and serves the socket in a new task.
pub(super) fn upgrade(client: Client, head: &mut Parts) -> Result<StreamedResponse, SlackError> {
    let response = upgrade::accept_plain(&head.headers)
        .map_err(|reason| SlackError::invalid(reason).with_status())?;
    let upgraded = head
        .extensions
        .remove::<OnUpgrade>()
        .ok_or_else(|| closed("the connection can't be upgraded"))?;

    client.gateway.clone().0.runtime.spawn(async move {
        let mut stream = websocket::open(TokioIo::new(upgraded.await.map_err(closed)?)).await;
        let ended = serve(&client, &mut stream).await;
        _ = timeout(CLOSE_LIMIT, disconnect(&mut stream)).await;
        ended
    });
    Ok(streamed(response))
}

type Stream = WebSocketStream<TokioIo<Upgraded>>;

/// Asks the app to open a new socket, and closes this one.
async fn disconnect(stream: &mut Stream) -> Result<(), SlackError> {
    let request = json!({ "type": "disconnect", "reason": "refresh_requested" });
    stream.send(Message::text(request.to_string())).await.map_err(closed)?;
    stream.close(None).await.map_err(closed)
}

async fn write(stream: &mut Stream, message: Message) -> Result<(), SlackError> {
    timeout(SILENCE_LIMIT, stream.send(message)).await.map_err(closed)?.map_err(closed)
}

/// Serves a socket until it closes. It alternates between delivering events and standing by for a newer socket.
async fn serve(client: &Client, stream: &mut Stream) -> Result<(), SlackError> {
    let call = client.open().await?;
    let app = call.account();
    let team = ids::team_id(&call);
    let id = call.new_mid()?.bits() as u64;
    drop(call);

    let mut hello = Some(
        json!({ "type": "hello", "num_connections": 1, "connection_info": { "app_id": encode('A', app.bits()) } }),
    );

    loop {
        let mut socket = Socket::take_over(client, stream, app, &team, id).await?;
        if let Some(hello) = hello.take() {
            write(socket.stream, Message::text(hello.to_string())).await?;
        }

        if let Err(error) = socket.run().await {
            _ = timeout(2 * CLOSE_LIMIT, socket.release()).await;
            return Err(error);
        }
        drop(socket);

        // A newer socket has taken over. The session makes this one count towards the server's limits while it stands by.
        let _session = client.open().await?;
        while inspect(&client.gateway, move |replica| replica.app_socket(app)).await?.is_open {
            write(stream, Message::Ping(Default::default())).await?;
            let until_closed = async { while let Some(Ok(_)) = stream.next().await {} };
            if timeout(STANDBY_PERIOD, until_closed).await.is_ok() {
                return Ok(());
            }
        }
    }
}

/// The socket that gets the events.
struct Socket<'a> {
    client: &'a Client,
    stream: &'a mut Stream,
    app: AccountId,
    team: &'a str,
    session: LocalSession,
    /// The position up to which events have been sent to the app.
    cursor: Cursor,
    /// The state that is saved on the servers. Its cursor covers only the events that the app has confirmed.
    state: AppSocket,
    saved_at: Instant,
    /// Whether this socket has been seen to be the app's newest. Until then, every save asks to take over.
    has_taken_over: bool,
    /// Whether the next pong should save the state, because it has changed or its last save was refused.
    needs_save: bool,
    /// How many pings have been sent. Each carries its number, which its pong repeats.
    pings: u64,
    pinged_at: Instant,
    pending_ping: Option<PendingPing>,
    /// The cluster's time at `attached_at`, in Unix milliseconds.
    attached_ms: u64,
    attached_at: Instant,
    /// How many envelopes have been sent. An envelope is Slack's wrapper for one event or interaction.
    envelopes: u64,
    /// The commands and clicks that the app has yet to acknowledge, by the ID of their envelope.
    unacknowledged: BTreeMap<String, Interaction>,
}

/// A ping whose pong has not arrived yet.
struct PendingPing {
    /// The position that the pong confirms, or `None` if no save is due.
    cursor_to_save: Option<String>,
}

impl<'a> Socket<'a> {
    /// Starts a session at the app's saved position, and asks the servers to record this socket as the newest.
    async fn take_over(
        client: &'a Client,
        stream: &'a mut Stream,
        app: AccountId,
        team: &'a str,
        id: u64,
    ) -> Result<Self, SlackError> {
        let read = inspect(&client.gateway, move |replica| {
            (replica.app_socket(app), replica.durable().clone(), replica.running_logs())
        });
        let (mut state, durable, running) = read.await?;
        let vector = match LastEventId::parse(&state.cursor) {
            Some(saved) => saved.expand(&durable).0,
            // Without a saved position, the app only gets new events.
            None => (*durable).clone(),
        };

        let (session, welcome) =
            attach(&client.gateway, &client.head()?, client.from, Some(vector.clone())).await?;
        let cursor = Cursor::new(vector, &durable, running);
        let now = Instant::now();

        state.id = id;
        state.is_open = true;
        state.cursor = cursor.to_string();

        let mut socket = Self {
            client,
            stream,
            app,
            team,
            session,
            cursor,
            state,
            saved_at: now,
            has_taken_over: false,
            needs_save: false,
            pings: 0,
            pinged_at: now,
            pending_ping: None,
            attached_ms: welcome.clock_ms,
            attached_at: now,
            envelopes: 0,
            unacknowledged: BTreeMap::new(),
        };
        socket.save().await?;
        Ok(socket)
    }

    fn now_ms(&self) -> u64 {
        self.attached_ms + self.attached_at.elapsed().as_millis() as u64
    }

    async fn save(&mut self) -> Result<(), SlackError> {
        self.saved_at = Instant::now();
        let request = SaveAppSocket::new(self.state.clone(), !self.has_taken_over);
        self.session.send_feature(&request).await?;
        Ok(())
    }

    /// Whether a newer socket has taken over.
    async fn is_replaced(&mut self) -> Result<bool, SlackError> {
        let app = self.app;
        let newest = inspect(&self.client.gateway, move |replica| replica.app_socket(app)).await?;
        let is_newest = newest.id == self.state.id;

        // Until this socket's own save has taken effect, another ID may be that of an older socket.
        self.has_taken_over |= is_newest;
        Ok(self.has_taken_over && !is_newest)
    }

    /// Delivers events and interactions. Returns `Ok` once a newer socket has taken over.
    async fn run(&mut self) -> Result<(), SlackError> {
        loop {
            let pause = match self.pending_ping {
                Some(_) => SILENCE_LIMIT,
                None if self.needs_save => PING_PAUSE,
                None => PING_PERIOD,
            };
            tokio::select! {
                message = self.stream.next() => self.on_message(message).await?,
                item = self.session.next() => {
                    if self.is_replaced().await? {
                        return Ok(());
                    }
                    self.on_item(item).await?;
                }
                () = sleep_until(self.pinged_at + pause) => match self.pending_ping {
                    Some(_) => return Err(closed("the app is silent")),
                    None => self.ping().await?,
                },
            }
        }
    }

    async fn ping(&mut self) -> Result<(), SlackError> {
        let is_save_due = self.needs_save || self.saved_at.elapsed() > IDLE_SAVE_PERIOD;
        let cursor_to_save = is_save_due.then(|| self.cursor.to_string());
        self.needs_save = false;

        self.pings += 1;
        self.pinged_at = Instant::now();
        self.pending_ping = Some(PendingPing { cursor_to_save });
        write(self.stream, Message::Ping(self.pings.to_string().into())).await
    }

    /// Marks the socket as closed, and saves how far the app has got, so that a restart of this server repeats nothing.
    async fn release(&mut self) -> Result<(), SlackError> {
        self.needs_save = true;
        // The app may already be gone. Its last confirmed position is saved in that case.
        _ = timeout(CLOSE_LIMIT, self.ping_and_wait()).await;

        self.state.is_open = false;
        let request = SaveAppSocket::new(self.state.clone(), false);
        self.session.call_feature(Default::default(), &request).await?;
        Ok(())
    }

    async fn ping_and_wait(&mut self) -> Result<(), SlackError> {
        self.ping().await?;
        while self.pending_ping.is_some() {
            let message = self.stream.next().await;
            self.on_message(message).await?;
        }
        Ok(())
    }

    async fn on_message(
        &mut self,
        message: Option<Result<Message, impl ToString>>,
    ) -> Result<(), SlackError> {
        match message.ok_or_else(|| closed("the app has left"))?.map_err(closed)? {
            Message::Pong(number) if number == self.pings.to_string() => self.on_pong().await?,
            Message::Text(text) => self.on_acknowledgement(&text),
            _ => {}
        }
        Ok(())
    }

    async fn on_pong(&mut self) -> Result<(), SlackError> {
        if let Some(cursor) = self.pending_ping.take().and_then(|ping| ping.cursor_to_save) {
            self.state.cursor = cursor;
            self.save().await?;
        }
        Ok(())
    }

    /// Handles the acknowledgement of an interaction, in a new task. That of an event is ignored.
    fn on_acknowledgement(&mut self, text: &str) {
        let mut acknowledgement: Value = serde_json::from_str(text).unwrap_or_default();
        let Some(envelope_id) = acknowledgement["envelope_id"].as_str() else { return };
        let Some(interaction) = self.unacknowledged.remove(envelope_id) else { return };

        let client = self.client.clone();
        let response = acknowledgement["payload"].take();
        tokio::spawn(async move { responses::acknowledge(&client, &interaction, response).await });
    }

    /// Sends a payload in an envelope, and returns the envelope's ID.
    async fn send(&mut self, kind: &str, payload: Value) -> Result<String, SlackError> {
        self.envelopes += 1;
        let id = format!("{:x}-{}", self.state.id, self.envelopes);
        let envelope = json!({
            "type": kind, "envelope_id": id, "payload": payload, "accepts_response_payload": kind != "events_api", "retry_attempt": 0,
        });
        write(self.stream, Message::text(envelope.to_string())).await?;
        Ok(id)
    }

    async fn on_item(&mut self, item: Result<Item, Rejection>) -> Result<(), SlackError> {
        match item {
            // A save was refused, so the next pong repeats it.
            Err(rejection) if rejection.cause == ErrorReason::Busy => self.needs_save = true,
            Err(rejection) => return Err(rejection.into()),
            Ok(Item::Leaving(_)) => return Err(closed("the server is handing over its clients")),
            // The app already got this message at its old position.
            Ok(Item::Moved(Moved { from, .. })) if self.cursor.covers(from.event()) => {}
            Ok(
                Item::Event(Shown { line, .. })
                | Item::Moved(Moved { shown: Shown { line, .. }, .. }),
            ) => self.on_entry(&line).await?,
            // The events in a token's vector were delivered before it.
            Ok(Item::Token(token)) => {
                for (log, upto) in token.vector.iter() {
                    self.cursor.raise(log, upto);
                }
            }
            Ok(Item::Gap(_)) => {
                self.state.missed += 1;
                self.needs_save = true;
            }
            Ok(Item::Fact(update)) => {
                if let Some(interaction) = Interaction::read(&update)
                    && interaction.socket == self.state.id
                {
                    self.on_interaction(interaction).await?;
                }
            }
            Ok(_) => {}
        }
        Ok(())
    }

    async fn on_entry(&mut self, entry: &Line) -> Result<(), SlackError> {
        let id = entry.key().event();
        // An event that apps don't receive must not advance the cursor, because a reply shares its ID with such updates.
        let Some(time_ms) = events::time_ms(&entry.event) else { return Ok(()) };
        if self.cursor.covers(id) {
            return Ok(());
        }

        if time_ms + AGE_MAX_MS < self.now_ms() {
            self.state.missed += 1;
        } else {
            let slack_events = events::of(self.client, self.app, self.team, &entry.event).await?;
            for (nth, event) in slack_events.into_iter().enumerate() {
                let event_id = format!("{}{}{nth}", encode('0', id.log.origin.bits()), id.seq);
                let payload = events::callback(self.app, self.team, &event_id, time_ms, event);
                self.send("events_api", payload).await?;
            }
        }

        self.cursor.raise(id.log, id.seq);
        self.needs_save = true;
        Ok(())
    }

    async fn on_interaction(&mut self, interaction: Interaction) -> Result<(), SlackError> {
        // If the payload can't be built, its message is gone or the server is overloaded.
        // The user is told after the deadline.
        let Ok(payload) = interactions::payload(self.client, &interaction).await else {
            return Ok(());
        };

        let now_ms = self.now_ms();
        self.unacknowledged.retain(|_, sent| now_ms < sent.deadline_ms + INTERACTION_MS);

        if now_ms <= interaction.deadline_ms {
            let kind = match interaction.input {
                InteractionInput::Command(..) => "slash_commands",
                InteractionInput::HomeOpened => "events_api",
                _ => "interactive",
            };
            let envelope_id = self.send(kind, payload).await?;
            self.unacknowledged.insert(envelope_id, interaction);
        }
        Ok(())
    }
}
