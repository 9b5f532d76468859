//! The HTTP API's handlers for uploading and downloading a file, each in one request. Slack's API
//! shares the steps of an upload.
//!
//! Every file belongs to a message. That message holds the file's hash, and must exist before any
//! server accepts the file's bytes. So an upload has three steps:
//!
//! 1. The body is written to a temporary file, the [`Spool`], which computes the hash. An upload
//!    that is interrupted here posts nothing.
//! 2. The message is posted.
//! 3. The bytes are copied from the spool into this server's file store.
//!
//! Storing or downloading a file needs a *ticket*, which the core issues for the file's message.

use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::chat::features::timeline::files::{CheckUpload, GetFileTickets};
use chatty_core::event::Identity;
use chatty_core::session::{ErrorReason, Level};
use chatty_core::types::file::{FileState, PIECE_BYTES};
use chatty_core::types::message::Extras;
use chatty_core::wire::transfer::TransferStatus;
use chatty_runtime::files::Spool;
use hyper::StatusCode;
use schemars::{JsonSchema, SchemaGenerator};
use serde::Deserialize;
use serde_json::{Value, json};

use super::call::Call;
use super::error::ApiError;
use super::input::{Json, RequestBody};
use super::messages::{Destination, Receipt, reused_key};
use super::multipart::FileBody;
use super::output::Output;
use super::parameters::{Account, Flag, MessageId, MessageQuery, Text};
use crate::gateway::web::files::StreamedResponse;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct UploadQuery {
    /// The file's name. It is required unless the body is a form that names the file.
    name: Option<Text<1, 255>>,
    /// A text to show with it.
    caption: Option<Text<0, 1000>>,
    /// The ID of the message that this one replies to.
    reply_to: Option<MessageId>,
    /// That message's `account`. Needed only if several authors used its ID.
    reply_to_author: Option<Account>,
    /// Whether the web app and the terminal show the reply only in its thread. Ignored without `reply_to`.
    #[serde(default)]
    thread_only: Flag,
    /// Whether it keeps notifying the users that it mentions with `@`, or its recipient, until they acknowledge it.
    #[serde(default)]
    urgent: Flag,
}

/// Handles `POST /rooms/{room}/files`.
pub(super) async fn upload(
    mut call: Call,
    query: UploadQuery,
    body: RequestBody,
) -> Result<Json<Receipt>, ApiError> {
    let destination = Destination::of(&mut call, query.reply_to, query.reply_to_author).await?;
    let mut extras = Extras::new(destination.reply, None);
    extras.is_thread_only = query.thread_only.0;
    extras.is_urgent = query.urgent.0;
    let caption = query.caption.map(|Text(caption)| caption).unwrap_or_default();
    receive(call, body, destination, query.name.map(|Text(name)| name), &caption, extras).await
}

/// Spools the file in a request's body, and then posts it. `name` is the file's name. If it is
/// `None`, the body must be a form that names the file.
pub(super) async fn receive(
    mut call: Call,
    body: RequestBody,
    destination: Destination,
    name: Option<String>,
    caption: &str,
    mut extras: Extras,
) -> Result<Json<Receipt>, ApiError> {
    // Refuse a file that is too large before reading it.
    let reason = "an upload needs a Content-Length";
    let size = body.declared_len();
    let size =
        size.ok_or_else(|| ApiError::new(StatusCode::LENGTH_REQUIRED, "length-required", reason))?;
    call.feature(CheckUpload::new(size)).await.map_err(|rejection| match rejection.cause {
        ErrorReason::Full => ApiError::too_large(rejection.reason),
        _ => rejection.into(),
    })?;

    // The permit counts this request among those that hold parts of a file in memory.
    let permit = call.gateway.admit_file_request(call.from).await?;
    let mut spool = call.gateway.0.transfers.files().spool(size).await?;
    let mut file = FileBody::open(&call.head.headers, body).await?;
    let name = name.or(file.name.take());
    let name = name.ok_or_else(|| ApiError::invalid("the query needs the file's `name`"))?;

    loop {
        // Each piece gives the connection more time.
        call.deadline.extend();
        let piece = file.next_piece(PIECE_BYTES).await?;
        if piece.is_last {
            spool.finish(piece.bytes).await?;
            break;
        }
        spool.append(piece.bytes).await?;
    }

    let attachment = spool.attachment(&name);
    let text = attachment.text_with(caption);
    extras.file = Some(Box::new(attachment));

    // Once the message is posted, its file must follow. This handler is cancelled if the client
    // leaves, so the rest runs in a task of its own.
    let posted = tokio::spawn(async move {
        let _permit = permit;
        post(&mut call, destination, &spool, &text, &extras).await
    });
    posted.await.map_err(|_| ApiError::unavailable("the server is stopping; try another one"))?
}

/// Posts a file's message, and then stores the file from the finished `spool`. `extras` must have
/// the file's attachment.
pub(super) async fn post(
    call: &mut Call,
    destination: Destination,
    spool: &Spool,
    text: &str,
    extras: &Extras,
) -> Result<Json<Receipt>, ApiError> {
    let mut sent = destination.post(call, text, extras).await?;
    let message = Identity { room: sent.room, account: call.account(), mid: sent.mid };
    let status = store_file(call, message, spool).await;

    // If storing has failed, a retry with an idempotency key completes this message's file. A retry
    // without a key posts another message, so this one is deleted.
    if status.is_err() && destination.key.is_none() {
        _ = call.feature(DeleteMessage::new(message)).await;
    }

    // The receipt reports the durability of the message or of its file, whichever is lower.
    let status = status?;
    sent.replicas = sent.replicas.min(status.replicas);
    if status.state != FileState::Replicated {
        sent.level = Level::Stored;
    }
    Ok(Json(Receipt::new(destination.conversation.name, text, &sent)))
}

/// Stores the parts of a message's file that this server lacks. Then waits briefly for the file to
/// be replicated, and returns its status.
async fn store_file(
    call: &mut Call,
    message: Identity,
    spool: &Spool,
) -> Result<TransferStatus, ApiError> {
    let ticket = ticket(call, message).await?;
    let transfer = call.gateway.0.transfers.files().transfer(&ticket).await?;
    // The hashes differ if an idempotency key has led to an earlier message with another file.
    if transfer.attachment().hash != spool.hash() {
        return Err(reused_key());
    }

    for part in transfer.status().await?.missing {
        transfer.write(part, spool.read(part).await?).await?;
        call.deadline.extend();
    }
    Ok(transfer.poll().await?)
}

/// Requests the ticket that permits transferring a message's file.
pub(super) async fn ticket(call: &mut Call, message: Identity) -> Result<String, ApiError> {
    let mut tickets = call.query(GetFileTickets::new(message.room, vec![message.into()])).await?;
    tickets.files.pop().map(|access| access.ticket).ok_or_else(ApiError::unexpected)
}

/// A finished response with a file. The wrapper provides its OpenAPI description.
pub(super) struct Download(pub(super) StreamedResponse);

impl Output for Download {
    fn describe(_: &mut SchemaGenerator) -> Value {
        let content = json!({"*/*": {}});
        json!({
            "200": {"description": "The file.", "content": content},
            "206": {"description": "The part that `Range` asks for.", "content": content},
            "304": {"description": "The file matches `If-None-Match`."},
            "416": {"description": "The range is outside the file."},
        })
    }

    fn into_response(self) -> StreamedResponse {
        self.0
    }
}

/// Handles `GET /rooms/{room}/messages/{mid}/file`.
pub(super) async fn download(
    mut call: Call,
    query: MessageQuery,
    (): (),
) -> Result<Download, ApiError> {
    let (_, message, entry) = call.message(query.author).await?;
    if entry.event.details().file.is_none() {
        return Err(ApiError::not_found("no-such-file", "that message has no file"));
    }
    let ticket = ticket(&mut call, message).await?;
    Ok(Download(call.gateway.download_file(&ticket, &call.head, call.from, call.deadline).await?))
}
