//! The HTTP API's handlers for sending, forwarding, editing, deleting and reacting to messages.
//! A handler takes the authenticated `Call`, the parsed query, and the body (`()` if it has none).
//! A handler that changes a message returns a [`Level`], which says how durable the change is.
//!
//! [`Destination`] posts a new message, also for files, polls and Slack's API. It makes retries
//! safe if the request has an `Idempotency-Key` header. The message's ID is then derived from that
//! key and the current ten-minute period. A retry looks for a message with such an ID and reuses
//! the ID, so that the core recognizes the duplicate.

use chatty_core::chat::features::apps::SendAsApp;
use chatty_core::chat::features::timeline::annotations::{DeleteMessage, EditMessage, React};
use chatty_core::chat::features::timeline::files::SendFile;
use chatty_core::chat::features::timeline::read_messages::{ReadMessages, Selection};
use chatty_core::chat::features::timeline::replies::SendReply;
use chatty_core::chat::features::timeline::urgent::SendMessage;
use chatty_core::event::{Body, TEXT_BYTES_MAX};
use chatty_core::id::{Mid, RoomId};
use chatty_core::session::{ErrorReason, Item, Level, Request, Send, Sent, Target, check_text};
use chatty_core::types::annotation::check_reaction;
use chatty_core::types::content::{Kind, forward_text};
use chatty_core::types::message::{Extras, MessageRef, Reply};
use chatty_core::types::strings::name::fold;
use chatty_core::types::{mentioned, message_link};
use chatty_runtime::gateway::local::Rejection;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::call::{Call, Conversation, response_to};
use super::error::ApiError;
use super::input::{Json, NoQuery};
use super::lookup::{inspect, inspect_as};
use super::parameters::{Account, IDEMPOTENCY_KEY, MessageId, MessageQuery};
use crate::gateway::web::idempotency::IdempotencyKey;
use chatty_core::chat::features::AlsoAnsweredBy as _;
use chatty_core::chat::features::timeline::previews::RemovePreview;

const IDEMPOTENCY_KEY_BYTES_MAX: usize = 255;
/// The most conversations in which a retry looks for a message to a nickname's former holder. Each
/// read counts towards the caller's rate limit.
const FORMER_HOLDERS_MAX: usize = 4;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewMessage {
    /// Markdown. The limit is in bytes of UTF-8.
    #[schemars(length(min = 1, max = TEXT_BYTES_MAX))]
    text: String,
    /// The ID of the message that this one replies to.
    reply_to: Option<MessageId>,
    /// That message's `account`. Needed only if several authors used its ID.
    reply_to_author: Option<Account>,
    /// Whether the web app and the terminal show the reply only in its thread. Ignored without `reply_to`.
    #[serde(default)]
    thread_only: bool,
    /// Whether it keeps notifying the users that it mentions with `@`, or its recipient, until they acknowledge it.
    #[serde(default)]
    urgent: bool,
}

/// A message that was sent.
#[derive(Serialize, JsonSchema)]
pub(super) struct Receipt {
    room: String,
    pub(super) mid: String,
    key: String,
    /// `replicated` if a majority of the servers have it on disk. `stored` if that took over two
    /// seconds: it is then on this server's disk, and the others get it when they are reachable.
    #[schemars(extend("enum" = ["replicated", "stored"]))]
    level: &'static str,
    /// How many servers are known to have it.
    replicas: u16,
    /// Present if the text mentions more users than a message can notify. It says what to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
}

impl Receipt {
    /// Creates the receipt from the core's response. `room` is the conversation's name, and `text`
    /// is what the sender has written.
    pub(super) fn new(room: String, text: &str, sent: &Sent) -> Self {
        let level = match sent.level {
            Level::Replicated => "replicated",
            Level::Stored => "stored",
        };
        let mid = sent.mid.to_string();
        let key = sent.key.to_string();

        // A direct message mentions nobody.
        let warning = if sent.to.is_none() { mentioned::limit_warning(text) } else { None };
        Self { room, mid, key, level, replicas: sent.replicas, warning }
    }
}

/// Where a new message goes, and how its ID is chosen.
pub(super) struct Destination {
    pub(super) conversation: Conversation,
    /// What the message replies to, if anything.
    pub(super) reply: Option<Reply>,
    /// The request's idempotency key, from which the message's ID is derived.
    pub(super) key: Option<IdempotencyKey>,
    /// The ID that the message must get, because the client has already received it, as in Slack's
    /// uploads. It is ignored if there is a `key`.
    pub(super) id: Option<Mid>,
}

impl Destination {
    /// Looks up the destination of a request: the conversation in its path, and the message
    /// `reply_to` if there is one. `reply_to_author` is needed only if several authors used that
    /// ID.
    pub(super) async fn of(
        call: &mut Call,
        reply_to: Option<MessageId>,
        reply_to_author: Option<Account>,
    ) -> Result<Self, ApiError> {
        let key = idempotency_key(call)?;
        let name = call.path_value("room");
        let conversation = find_addressee(call, &name, key).await?;
        let mut reply = None;
        if let Some(mid) = reply_to {
            let (parent, parent_entry) =
                call.find_message(&conversation, mid, reply_to_author).await?;
            // If the parent is itself a reply, the new message joins the parent's thread.
            reply = Some(Reply::to(parent.into(), parent_entry.event.details().reply));
        }
        Ok(Self { conversation, reply, key, id: None })
    }

    /// Returns the ID for the message. With an idempotency key, that is the ID of an earlier
    /// attempt if there was one.
    async fn choose_mid(&self, call: &mut Call) -> Result<Mid, ApiError> {
        let Some(key) = self.key else {
            return match self.id {
                Some(promised) => Ok(promised),
                None => Ok(call.new_mid()?),
            };
        };

        // Look for a message under each ID that an earlier attempt may have used.
        let now_ms = call.now_ms();
        let candidates = key.candidates(now_ms).map(|mid| MessageRef::new(call.account(), mid));
        let items =
            call.select_items(&self.conversation, Selection::These(candidates.into())).await?;

        // A deleted message is reported by an update instead of in the page. Its ID is reused too,
        // so that a retry doesn't post it again.
        let deleted = ReadMessages::extra_among(&items).map(|update| update.message.mid);
        let existing =
            response_to::<ReadMessages>(&items)?.lines.first().map(|message| message.event.mid);
        Ok(existing.or(deleted).unwrap_or(key.mid(now_ms)))
    }

    /// Posts a message, and waits until it is replicated or that has timed out.
    pub(super) async fn post(
        &self,
        call: &mut Call,
        text: &str,
        extras: &Extras,
    ) -> Result<Sent, ApiError> {
        let mid = self.choose_mid(call).await?;
        let mut response = self.post_as(call, mid, text, extras).await;

        let is_expired = response.as_ref().is_err_and(|error| error.cause == ErrorReason::Expired);
        if self.key.is_some() && is_expired {
            // The time in a derived ID can be minutes ago, and this room keeps its messages for
            // less than that. Use a new ID, because a duplicate is better than a lost message.
            let mid = call.new_mid()?;
            response = self.post_as(call, mid, text, extras).await;
        }

        match response.map(|mut items| items.pop()) {
            Ok(Some(Item::Sent(sent))) => Ok(sent),
            Ok(_) => Err(ApiError::unexpected()),
            Err(Rejection { cause: ErrorReason::Conflict, .. }) if self.key.is_some() => {
                Err(reused_key())
            }
            Err(rejection) => Err(rejection.into()),
        }
    }

    /// Sends the message with the ID `mid`, in the simplest kind of request that can carry its
    /// `extras`. Returns the items that answer the request.
    async fn post_as(
        &self,
        call: &mut Call,
        mid: Mid,
        text: &str,
        extras: &Extras,
    ) -> Result<Vec<Item>, Rejection> {
        let to = self.conversation.target.clone();
        let text = text.to_owned();
        // Only an app's request can carry buttons and blocks.
        if !extras.buttons.is_empty() || extras.layout.is_some() {
            let mut message = SendAsApp::new(
                to,
                text,
                extras.reply,
                extras.is_thread_only,
                extras.buttons.clone(),
            );
            message.layout = extras.layout.as_deref().cloned();
            return call.feature_as(mid, message).await;
        }

        // A text that has the form of a poll or a forward needs a *mark*, which records whether it
        // is meant as one. Unless the caller has set a kind, it is meant as plain text.
        let extras = extras.clone().of_kind(extras.kind.unwrap_or_default());
        let needs_mark = extras.mark_for(&text).is_some();
        let is_urgent_or_thread_only = extras.needs_activity();

        call.request(|request| {
            let send = Send { request, to, mid, text, level: Level::Replicated };
            if is_urgent_or_thread_only || needs_mark {
                return SendMessage::request(send, extras.clone());
            }
            match (&extras.file, extras.reply) {
                (Some(file), reply) => SendFile::request(send, reply, (**file).clone()),
                (None, Some(reply)) => SendReply::request(send, reply),
                (None, None) => Request::Send(send),
            }
        })
        .await
    }
}

/// Looks up the conversation to which a new message is addressed. If a nickname has changed hands
/// since an earlier attempt with the same key, it stands for the user who got that attempt.
async fn find_addressee(
    call: &mut Call,
    name: &str,
    key: Option<IdempotencyKey>,
) -> Result<Conversation, ApiError> {
    let (Some(key), Some(nick)) = (key, name.strip_prefix('@')) else {
        return call.find_conversation(name).await;
    };

    let author = call.account();
    let mids = key.candidates(call.now_ms());
    let addressed = nick.to_owned();
    let recipients =
        inspect_as(&call.gateway, author, move |view| view.possible_recipients(&addressed, &mids))
            .await?;

    for (user, current_nick) in recipients.into_iter().take(FORMER_HOLDERS_MAX) {
        let conversation = Conversation {
            id: RoomId::direct(author, user),
            name: format!("@{current_nick}"),
            target: Target::Account(user),
        };
        let attempts = mids.map(|mid| MessageRef::new(author, mid));
        let found = call.select(&conversation, Selection::These(attempts.into())).await?.lines;

        // One key may be used for messages to several nicknames.
        let is_retry = found.iter().any(|message| match message.event.body() {
            Some(Body::Direct(direct)) => fold(&direct.to_nick) == fold(nick),
            _ => false,
        });
        if is_retry {
            return Ok(conversation);
        }
    }
    call.find_conversation(name).await
}

/// The error for an idempotency key that was already used for a different message.
pub(super) fn reused_key() -> ApiError {
    let reason =
        "that Idempotency-Key was used for a different message; use a new key for each one";
    ApiError::because(ErrorReason::Conflict, reason)
}

/// Reads and checks the `Idempotency-Key` header. Returns `None` if the request has none.
fn idempotency_key(call: &Call) -> Result<Option<IdempotencyKey>, ApiError> {
    let Some(key) = call.head.headers.get(IDEMPOTENCY_KEY.name) else { return Ok(None) };
    let key = key.as_bytes();
    if !(1..=IDEMPOTENCY_KEY_BYTES_MAX).contains(&key.len())
        || !key.iter().all(u8::is_ascii_graphic)
    {
        return Err(ApiError::invalid(format!(
            "an Idempotency-Key must have 1 to {IDEMPOTENCY_KEY_BYTES_MAX} ASCII characters and no spaces"
        )));
    }
    Ok(Some(IdempotencyKey::new(call.account(), key)))
}

/// Handles `POST /rooms/{room}/messages`.
pub(super) async fn send(
    mut call: Call,
    _: NoQuery,
    Json(message): Json<NewMessage>,
) -> Result<Json<Receipt>, ApiError> {
    check_text(&message.text).map_err(ApiError::invalid)?;
    let destination = Destination::of(&mut call, message.reply_to, message.reply_to_author).await?;
    let mut extras = Extras::new(destination.reply, None);
    extras.is_thread_only = message.thread_only;
    extras.is_urgent = message.urgent;
    let sent = destination.post(&mut call, &message.text, &extras).await?;
    Ok(Json(Receipt::new(destination.conversation.name, &message.text, &sent)))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Forward {
    /// A room's name, or `@` and a user's. Those who can't read the original see only the comment.
    to: String,
    #[serde(default)]
    comment: String,
}

/// Handles `POST /rooms/{room}/messages/{mid}/forward`. A forward is a new message whose text is
/// the comment and a link to the original in the web app.
pub(super) async fn forward(
    mut call: Call,
    query: MessageQuery,
    Json(forward): Json<Forward>,
) -> Result<Json<Receipt>, ApiError> {
    let (_, original, _) = call.message(query.author).await?;
    let web_address = inspect(&call.gateway, |replica| replica.web_address().map(str::to_owned))
        .await?
        .ok_or_else(ApiError::unexpected)?;
    let text = forward_text(&forward.comment, &message_link::url(&web_address, original));
    check_text(&text).map_err(ApiError::invalid)?;

    let key = idempotency_key(&call)?;
    let conversation = find_addressee(&mut call, &forward.to, key).await?;
    let destination = Destination { conversation, reply: None, key, id: None };
    let sent = destination
        .post(&mut call, &text, &Extras::default().of_kind(Kind::Forward(original)))
        .await?;
    Ok(Json(Receipt::new(destination.conversation.name, &forward.comment, &sent)))
}

/// Handles `DELETE /rooms/{room}/messages/{mid}/preview`: removes the message's link preview.
pub(super) async fn remove_preview(
    mut call: Call,
    query: MessageQuery,
    (): (),
) -> Result<Level, ApiError> {
    let (_, message, _) = call.message(query.author).await?;
    call.change(RemovePreview::new(message)).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Edit {
    /// The new text, or the new caption of a file. The limit is in bytes of UTF-8.
    #[schemars(length(min = 1, max = TEXT_BYTES_MAX))]
    text: String,
}

/// Handles `PATCH /rooms/{room}/messages/{mid}`.
pub(super) async fn edit(
    mut call: Call,
    query: MessageQuery,
    Json(Edit { text }): Json<Edit>,
) -> Result<Level, ApiError> {
    check_text(&text).map_err(ApiError::invalid)?;
    let (_, message, _) = call.message(query.author).await?;
    call.change(EditMessage::new(message, text)).await
}

/// Handles `DELETE /rooms/{room}/messages/{mid}`.
pub(super) async fn delete(mut call: Call, query: MessageQuery, (): ()) -> Result<Level, ApiError> {
    let (_, message, _) = call.message(query.author).await?;
    call.change(DeleteMessage::new(message)).await
}

/// Adds the caller's reaction with the path's `{emoji}` to a message, or removes it if `add` is
/// false.
async fn react(mut call: Call, query: MessageQuery, add: bool) -> Result<Level, ApiError> {
    let emoji = call.path_value("emoji");
    let reason = "that is not an emoji; put the emoji itself in the path, percent-encoded";
    check_reaction(&emoji).map_err(|_| ApiError::not_found("no-such-emoji", reason))?;
    let (_, message, _) = call.message(query.author).await?;
    call.change(React::new(message, emoji, add)).await
}

/// Handles `PUT /rooms/{room}/messages/{mid}/reactions/{emoji}`.
pub(super) async fn add_reaction(
    call: Call,
    query: MessageQuery,
    (): (),
) -> Result<Level, ApiError> {
    react(call, query, true).await
}

/// Handles `DELETE /rooms/{room}/messages/{mid}/reactions/{emoji}`.
pub(super) async fn remove_reaction(
    call: Call,
    query: MessageQuery,
    (): (),
) -> Result<Level, ApiError> {
    react(call, query, false).await
}
