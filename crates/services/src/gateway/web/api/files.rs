//! Uploading and downloading a file in one request.
//!
//! A file's message holds its hash, and is written before any server accepts the bytes. An upload is
//! therefore spooled to disk first, so an interrupted one posts nothing.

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

pub(super) async fn upload(
    mut call: Call,
    query: UploadQuery,
    body: RequestBody,
) -> Result<Json<Receipt>, ApiError> {
    let to = Destination::of(&mut call, query.reply_to, query.reply_to_author).await?;
    let mut extras = Extras::new(to.reply, None);
    extras.is_thread_only = query.thread_only.0;
    extras.is_urgent = query.urgent.0;
    let caption = query.caption.map(|Text(caption)| caption).unwrap_or_default();
    receive(call, body, to, query.name.map(|Text(name)| name), &caption, extras).await
}

/// Posts the file in a request's body.
pub(super) async fn receive(
    mut call: Call,
    body: RequestBody,
    to: Destination,
    name: Option<String>,
    caption: &str,
    mut extras: Extras,
) -> Result<Json<Receipt>, ApiError> {
    let reason = "an upload needs a Content-Length";
    let size = body.declared_len();
    let size =
        size.ok_or_else(|| ApiError::new(StatusCode::LENGTH_REQUIRED, "length-required", reason))?;
    call.feature(CheckUpload::new(size)).await.map_err(|rejection| match rejection.cause {
        ErrorReason::Full => ApiError::too_large(rejection.reason),
        _ => rejection.into(),
    })?;

    let permit = call.gateway.admit_file_request(call.from).await?;
    let mut spool = call.gateway.0.transfers.files().spool(size).await?;
    let mut file = FileBody::open(&call.head.headers, body).await?;
    let name = name.or(file.name.take());
    let name = name.ok_or_else(|| ApiError::invalid("the query needs the file's `name`"))?;

    loop {
        call.deadline.extend();
        let (piece, is_last) = file.next(PIECE_BYTES).await?;
        if is_last {
            spool.finish(piece).await?;
            break;
        }
        spool.append(piece).await?;
    }

    let attachment = spool.attachment(&name);
    let text = attachment.text_with(caption);
    extras.file = Some(Box::new(attachment));

    // Once the message is posted, its file must follow even if the client has left.
    let posted = tokio::spawn(async move {
        let _permit = permit;
        post(&mut call, to, &spool, &text, &extras).await
    });
    posted.await.map_err(|_| ApiError::unavailable("the server is stopping; try another one"))?
}

pub(super) async fn post(
    call: &mut Call,
    to: Destination,
    spool: &Spool,
    text: &str,
    extras: &Extras,
) -> Result<Json<Receipt>, ApiError> {
    let mut sent = to.post(call, text, extras).await?;
    let message = Identity { room: sent.room, account: call.account(), mid: sent.mid };
    let status = store(call, message, spool).await;

    // With a key, a retry completes the file. Without one, it would post another message.
    if status.is_err() && to.key.is_none() {
        _ = call.feature(DeleteMessage::new(message)).await;
    }

    let status = status?;
    sent.replicas = sent.replicas.min(status.replicas);
    if status.state != FileState::Replicated {
        sent.level = Level::Stored;
    }
    Ok(Json(Receipt::new(to.conversation.name, &sent)))
}

/// Stores the parts of a message's file that this server lacks.
async fn store(
    call: &mut Call,
    message: Identity,
    spool: &Spool,
) -> Result<TransferStatus, ApiError> {
    let ticket = ticket(call, message).await?;
    let transfer = call.gateway.0.transfers.files().transfer(&ticket).await?;
    if transfer.attachment().hash != spool.hash() {
        return Err(reused_key());
    }

    for part in transfer.status().await?.missing {
        transfer.write(part, spool.read(part).await?).await?;
        call.deadline.extend();
    }
    Ok(transfer.poll().await?)
}

pub(super) async fn ticket(call: &mut Call, message: Identity) -> Result<String, ApiError> {
    let mut tickets = call.query(GetFileTickets::new(message.room, vec![message.into()])).await?;
    tickets.files.pop().map(|access| access.ticket).ok_or_else(ApiError::unexpected)
}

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
