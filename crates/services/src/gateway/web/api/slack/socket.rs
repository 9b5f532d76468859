//! Socket Mode. The newest socket of an app gets its events, and any others wait until that one is gone.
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
/// The shortest time between two, which limits how often the position is saved.
const PING_PAUSE: Duration = Duration::from_millis(250);
/// How long a pong or a write may take.
const SILENCE_LIMIT: Duration = Duration::from_secs(30);
/// How often a position that has had no events is saved, so that a replay stays short.
const IDLE_SAVE_PERIOD: Duration = Duration::from_mins(10);
/// How often a socket that waits checks whether the other is gone.
const STANDBY_PERIOD: Duration = Duration::from_secs(1);
/// How long each of the last steps may take.
const CLOSE_LIMIT: Duration = Duration::from_secs(1);

fn closed(error: impl ToString) -> SlackError {
    SlackError::new("closed", error.to_string())
}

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
        let goodbye = async {
            stream
                .send(Message::text(
                    json!({ "type": "disconnect", "reason": "refresh_requested" }).to_string(),
                ))
                .await?;
            stream.close(None).await
        };
        _ = timeout(CLOSE_LIMIT, goodbye).await;
        ended
    });
    Ok(streamed(response))
}

type Stream = WebSocketStream<TokioIo<Upgraded>>;

async fn write(stream: &mut Stream, message: Message) -> Result<(), SlackError> {
    timeout(SILENCE_LIMIT, stream.send(message)).await.map_err(closed)?.map_err(closed)
}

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

        // Its session counts it towards the server's limits while it waits.
        let _session = client.open().await?;
        while inspect(&client.gateway, move |replica| replica.app_socket(app)).await?.is_open {
            write(stream, Message::Ping(Default::default())).await?;
            let read = async { while let Some(Ok(_)) = stream.next().await {} };
            if timeout(STANDBY_PERIOD, read).await.is_ok() {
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
    /// What has been sent.
    cursor: Cursor,
    /// What the app has received.
    state: AppSocket,
    saved_at: Instant,
    /// Whether the servers have had this socket as the newest.
    has_taken_over: bool,
    has_news: bool,
    pings: u64,
    pinged_at: Instant,
    /// What the pong for the last ping confirms, if anything, until it arrives.
    awaited: Option<Option<String>>,
    /// The cluster's time at an instant.
    clock: (u64, Instant),
    envelopes: u64,
    /// The commands and clicks that the app has yet to acknowledge, by envelope.
    unacknowledged: BTreeMap<String, Interaction>,
}

impl<'a> Socket<'a> {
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
        let (vector, _) = LastEventId::parse(&state.cursor)
            .map_or_else(|| ((*durable).clone(), true), |cursor| cursor.expand(&durable));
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
            has_news: false,
            pings: 0,
            pinged_at: now,
            awaited: None,
            clock: (welcome.clock_ms, now),
            envelopes: 0,
            unacknowledged: BTreeMap::new(),
        };
        socket.save().await?;
        Ok(socket)
    }

    fn now_ms(&self) -> u64 {
        self.clock.0 + self.clock.1.elapsed().as_millis() as u64
    }

    async fn save(&mut self) -> Result<(), SlackError> {
        self.saved_at = Instant::now();
        Ok(self
            .session
            .send_feature(&SaveAppSocket::new(self.state.clone(), !self.has_taken_over))
            .await?)
    }

    /// Whether a newer socket has taken over.
    async fn is_replaced(&mut self) -> Result<bool, SlackError> {
        let app = self.app;
        let is_newest =
            inspect(&self.client.gateway, move |replica| replica.app_socket(app)).await?.id
                == self.state.id;
        self.has_taken_over |= is_newest;
        Ok(self.has_taken_over && !is_newest)
    }

    /// Runs until it is replaced.
    async fn run(&mut self) -> Result<(), SlackError> {
        loop {
            let pause = match self.awaited {
                Some(_) => SILENCE_LIMIT,
                None if self.has_news => PING_PAUSE,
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
                () = sleep_until(self.pinged_at + pause) => match self.awaited {
                    Some(_) => return Err(closed("the app is silent")),
                    None => self.ping().await?,
                },
            }
        }
    }

    async fn ping(&mut self) -> Result<(), SlackError> {
        let is_due =
            std::mem::take(&mut self.has_news) || self.saved_at.elapsed() > IDLE_SAVE_PERIOD;
        self.pings = self.pings + 1;
        self.pinged_at = Instant::now();
        self.awaited = Some(is_due.then(|| self.cursor.to_string()));
        write(self.stream, Message::Ping(self.pings.to_string().into())).await
    }

    /// Saves how far the app has got, so that a restart of this server repeats nothing.
    async fn release(&mut self) -> Result<(), SlackError> {
        self.has_news = true;
        let confirm = async {
            self.ping().await?;
            while self.awaited.is_some() {
                let message = self.stream.next().await;
                self.on_message(message).await?;
            }
            Ok::<_, SlackError>(())
        };

        _ = timeout(CLOSE_LIMIT, confirm).await;
        self.state.is_open = false;
        self.session
            .call_feature(Default::default(), &SaveAppSocket::new(self.state.clone(), false))
            .await?;
        Ok(())
    }

    async fn on_message(
        &mut self,
        message: Option<Result<Message, impl ToString>>,
    ) -> Result<(), SlackError> {
        match message.ok_or_else(|| closed("the app has left"))?.map_err(closed)? {
            Message::Pong(number) if number == self.pings.to_string() => {
                if let Some(cursor) = self.awaited.take().flatten() {
                    self.state.cursor = cursor;
                    self.save().await?;
                }
            }
            Message::Text(text) => {
                let mut acknowledgement: Value = serde_json::from_str(&text).unwrap_or_default();
                if let Some(interaction) = acknowledgement["envelope_id"]
                    .as_str()
                    .and_then(|id| self.unacknowledged.remove(id))
                {
                    let client = self.client.clone();
                    let response = acknowledgement["payload"].take();
                    tokio::spawn(async move {
                        responses::acknowledge(&client, &interaction, response).await
                    });
                }
            }
            _ => {}
        }
        Ok(())
    }

    async fn send(&mut self, kind: &str, payload: Value) -> Result<String, SlackError> {
        self.envelopes += 1;
        let id = format!("{:x}-{}", self.state.id, self.envelopes);
        let envelope = json!({
            "type": kind, "envelope_id": id, "payload": payload, "accepts_response_payload": kind != "events_api", "retry_attempt": 0,
        });
        write(self.stream, Message::text(envelope.to_string())).await.map(|()| id)
    }

    async fn on_item(&mut self, item: Result<Item, Rejection>) -> Result<(), SlackError> {
        match item {
            // A save was refused, so the next pong repeats it.
            Err(rejection) if rejection.cause == ErrorReason::Busy => self.has_news = true,
            Err(rejection) => return Err(rejection.into()),
            Ok(Item::Leaving(_)) => return Err(closed("the server is handing over its clients")),
            Ok(Item::Moved(Moved { from, .. })) if self.cursor.covers(from.event()) => {}
            Ok(
                Item::Event(Shown { line, .. })
                | Item::Moved(Moved { shown: Shown { line, .. }, .. }),
            ) => self.on_entry(&line).await?,
            Ok(Item::Token(token)) => {
                token.vector.iter().for_each(|(log, upto)| self.cursor.raise(log, upto))
            }
            Ok(Item::Gap(_)) => (self.state.missed, self.has_news) = (self.state.missed + 1, true),
            Ok(Item::Fact(update)) => {
                if let Some(interaction) = Interaction::read(&update)
                    .filter(|interaction| interaction.socket == self.state.id)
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
        // Only what is sent advances the cursor, because a reply shares its ID with updates that aren't.
        let Some(time_ms) = events::time_ms(&entry.event).filter(|_| !self.cursor.covers(id))
        else {
            return Ok(());
        };

        if time_ms + AGE_MAX_MS < self.now_ms() {
            self.state.missed += 1;
        } else {
            for (nth, event) in events::of(self.client, self.app, self.team, &entry.event)
                .await?
                .into_iter()
                .enumerate()
            {
                let id = format!("{}{}{nth}", encode('0', id.log.origin.bits()), id.seq);
                let payload = events::callback(self.app, self.team, &id, time_ms, event);
                self.send("events_api", payload).await?;
            }
        }

        self.cursor.raise(id.log, id.seq);
        self.has_news = true;
        Ok(())
    }

    async fn on_interaction(&mut self, interaction: Interaction) -> Result<(), SlackError> {
        // If that fails, its message is gone or the server is overloaded. The user is told after the deadline.
        let Ok(payload) = interactions::payload(self.client, &interaction).await else {
            return Ok(());
        };

        let now_ms = self.now_ms();
        self.unacknowledged.retain(|_, envelope| now_ms < envelope.deadline_ms + INTERACTION_MS);
        if now_ms <= interaction.deadline_ms {
            let kind = match interaction.input {
                InteractionInput::Command(..) => "slash_commands",
                InteractionInput::HomeOpened => "events_api",
                _ => "interactive",
            };
            let envelope = self.send(kind, payload).await?;
            self.unacknowledged.insert(envelope, interaction);
        }
        Ok(())
    }
}
