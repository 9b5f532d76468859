//! Slack's methods for uploading files, and `files.info`.
//!
//! An upload takes three requests: [`begin`] returns a URL, [`receive`] takes the bytes at that
//! URL, and [`complete`] posts the file in a conversation.
//!
//! Only the last request names the conversation, and it may reach another server than the bytes
//! did. Until then the file waits in a message from the app to itself. There it is replicated like
//! any other file, and counts towards the app's storage limit. An upload whose last request never
//! comes is *abandoned*, and a later [`begin`] deletes it.
//!
//! While a file waits, its ID is `F` followed by the ID of that message. Once it is posted, the
//! file has another ID, which also names its conversation.

use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::chat::features::timeline::files::CheckUpload;
use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::event::Identity;
use chatty_core::id::{Mid, RoomId};
use chatty_core::types::file::Part;
use chatty_core::types::message::Extras;
use chatty_core::types::time::{Hlc, Key};
use chatty_runtime::files::{Spool, Transfer};
use hyper::http::request::Parts;
use serde_json::{Value, json};

use super::super::call::{Call, Conversation};
use super::super::files;
use super::super::input::{Json, RequestBody};
use super::super::lookup::inspect_as;
use super::super::messages::Destination;
use super::super::parameters::{Account, MessageId};
use super::content::Content;
use super::objects::Reader;
use super::{ApiError, Arguments, Client, Link, Outcome, Purpose, SlackError, chat, ids};

/// How long an upload waits for its last request before it counts as abandoned.
const ABANDONED_AFTER_MS: u64 = 3_600_000;
/// The most abandoned uploads that one call deletes.
const ABANDONED_PER_CALL_MAX: u32 = 10;
/// The maximum length of a file's name.
const NAME_BYTES_MAX: usize = 255;

/// Handles `files.getUploadURLExternal`: returns the ID of a new file, and the URL to which the app
/// sends the file's bytes.
pub(super) async fn begin(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let name = arguments.required("filename")?;
    if name.len() > NAME_BYTES_MAX {
        return Err(SlackError::invalid("`filename` is too long"));
    }
    let length = arguments
        .required("length")?
        .parse()
        .map_err(|_| SlackError::invalid("`length` is not a number"))?;

    delete_abandoned(call).await?;
    call.feature(CheckUpload::new(length)).await?;

    // The URL carries the ID and the name to `receive`, so nothing needs to be stored yet.
    let id = call.new_mid()?;
    let url = Link::make(client, Purpose::Upload(id, name)).await?;
    Ok(json!({ "upload_url": url, "file_id": ids::encode('F', id.bits()) }))
}

/// Returns the app's direct conversation with itself, in which its uploads wait.
fn uploads_conversation(call: &Call) -> Conversation {
    ids::direct(call, call.account())
}

/// Deletes some of the app's abandoned uploads, because they count towards its storage limit.
async fn delete_abandoned(call: &mut Call) -> Result<(), SlackError> {
    // In the timeline, the messages from before `cutoff_ms` precede the lowest key of that time.
    let cutoff_ms = call.now_ms().saturating_sub(ABANDONED_AFTER_MS);
    let cutoff = Key { hlc: Hlc::at_ms(cutoff_ms), ..Key::MIN };
    let selection = Selection::Before { key: cutoff, limit: ABANDONED_PER_CALL_MAX };
    let uploads = uploads_conversation(call);

    for entry in call.select(&uploads, selection).await?.lines {
        if let Some(message) = entry.identity() {
            call.feature(DeleteMessage::new(message)).await?;
        }
    }
    Ok(())
}

/// Handles a request to an upload URL: stores the body in a message from the app to itself. `id`
/// and `name` are those of the file, from the URL. The message gets `id` as its own ID.
pub(super) async fn receive(
    client: &Client,
    head: Parts,
    body: RequestBody,
    id: Mid,
    name: String,
) -> Outcome {
    let mut call = client.open().await?;
    // The new call's head has only the app's token, but reading the file needs the real headers.
    call.head = head;

    let to = Destination {
        conversation: uploads_conversation(&call),
        reply: None,
        key: None,
        id: Some(id),
    };
    let caption = "";
    files::receive(call, body, to, Some(name), caption, Extras::default()).await?;
    Ok(json!({}))
}

/// Handles `files.completeUploadExternal`: posts each of the uploaded `files` as a message of its
/// own.
pub(super) async fn complete(call: &mut Call, arguments: &Arguments) -> Outcome {
    let channel = only_channel(arguments)?;
    let caption = caption(call, arguments).await?;

    // Find all files first, so that a wrong ID posts none of them.
    let mut uploads = Vec::new();
    for file in arguments.0["files"].as_array().into_iter().flatten() {
        let upload = find_upload(call, file).await?;
        if uploads.contains(&upload) {
            return Err(SlackError::invalid("`files` has the same file twice"));
        }
        uploads.push(upload);
    }
    if uploads.is_empty() {
        return Err(SlackError::invalid("missing required field: files"));
    }

    let mut posted = Vec::new();
    for upload in uploads {
        // Only the first file gets the caption.
        let text = if posted.is_empty() { caption.text.as_str() } else { "" };
        posted.push(post_upload(call, upload, &channel, text, arguments).await?);
    }
    Ok(caption.warn(json!({ "files": posted })))
}

/// The conversation that the arguments `channel_id` and `channels` name. They must name just one.
fn only_channel(arguments: &Arguments) -> Result<String, SlackError> {
    let mut channels = arguments.items("channels");
    channels.extend(arguments.text("channel_id"));
    channels.dedup();
    match channels.as_slice() {
        [] => Err(SlackError::invalid("a file needs a `channel_id`")),
        [channel] => Ok(channel.clone()),
        _ => Err(SlackError::invalid("upload the file once for each channel")),
    }
}

/// The text that goes with the files: the `initial_comment`, or else the words of the `blocks`.
async fn caption(call: &mut Call, arguments: &Arguments) -> Result<Content, SlackError> {
    if let Some(comment) = arguments.text("initial_comment") {
        return Content::of(call, &json!({ "text": comment })).await;
    }

    let blocks = &arguments.0["blocks"];
    if blocks[0].is_null() {
        return Ok(Content::default());
    }
    let mut content = Content::of(call, &json!({ "blocks": blocks })).await?;
    content.warning = Some("a file's caption has only text".into());
    Ok(content)
}

/// Finds the message in which an uploaded file is waiting. `file` is an element of the argument
/// `files`.
async fn find_upload(call: &mut Call, file: &Value) -> Result<Identity, SlackError> {
    let missing = || SlackError::new("file_not_found", "upload the file's bytes first");
    let bits = file["id"].as_str().and_then(|id| ids::decode('F', id)).ok_or_else(missing)?;

    let app = call.account();
    let uploads = uploads_conversation(call);
    match call.find_message(&uploads, MessageId(Mid::new(bits)), Some(Account(app))).await {
        Ok((message, _)) => Ok(message),
        Err(error) if error.code == "no-such-message" => Err(missing()),
        Err(error) => Err(error.into()),
    }
}

/// Posts a copy of a waiting file in a channel, and deletes `upload`, the message in which the file
/// waited. Returns the JSON object that describes the file in the response.
async fn post_upload(
    call: &mut Call,
    upload: Identity,
    channel: &str,
    caption: &str,
    arguments: &Arguments,
) -> Outcome {
    let conversation = ids::find_channel(call, channel).await?;
    let (to, mut extras) = chat::destination(call, conversation, arguments).await?;
    let room = to.conversation.id;

    // Read the waiting file as a client would, with a ticket that grants access to it.
    let ticket = files::ticket(call, upload).await?;
    let source =
        call.gateway.0.transfers.files().transfer(&ticket).await.map_err(ApiError::from)?;
    let spool = copy_to_spool(call, &source).await?;

    let attachment = source.attachment().clone();
    let text = attachment.text_with(caption);
    let name = attachment.name.clone();
    extras.file = Some(Box::new(attachment));
    let Json(receipt) = files::post(call, to, &spool, &text, &extras).await?;
    let mid = receipt.mid.parse().map_err(|_| ApiError::unexpected())?;

    // If this fails, the upload is deleted later as abandoned.
    _ = call.feature(DeleteMessage::new(upload)).await;
    Ok(json!({ "id": ids::file_id(room, mid), "title": name, "name": name }))
}

/// Copies a stored file into a spool, which is the temporary file that a new message's file is
/// posted from.
async fn copy_to_spool(call: &Call, source: &Transfer) -> Result<Spool, ApiError> {
    let attachment = source.attachment();
    let mut spool = call.gateway.0.transfers.files().spool(attachment.size).await?;

    // The last piece is passed to `finish` instead of `append`.
    let last_index = attachment.pieces().saturating_sub(1);
    for index in 0..last_index {
        spool.append(source.read(Part::Piece(index)).await?.into()).await?;
        call.deadline.extend();
    }

    let last_piece = if attachment.size == 0 {
        Vec::new()
    } else {
        source.read(Part::Piece(last_index)).await?
    };
    spool.finish(last_piece.into()).await?;
    Ok(spool)
}

/// Handles `files.info`: describes a file that has been posted.
pub(super) async fn info(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let missing = || SlackError::new("file_not_found", "use the ID of a file that was posted");
    let id = arguments.required("file")?;

    // The first half of a posted file's ID names its message, and the second half its conversation.
    let (message_half, channel_half) = id.split_at_checked(id.len() / 2).ok_or_else(missing)?;
    let mid = ids::decode('F', message_half).map(Mid::new).ok_or_else(missing)?;
    let room = ids::decode('C', channel_half).map(RoomId::new).ok_or_else(missing)?;

    // If `room` is a direct conversation of the app, the correspondent is the other user in it.
    let app = call.account();
    let correspondent =
        inspect_as(&call.gateway, app, move |view| view.correspondent(room)).await?;
    let conversation = match correspondent {
        Some(user) => ids::direct(call, user),
        None => ids::find_channel(call, channel_half)
            .await
            .map_err(|error| error.renamed("channel_not_found", "file_not_found"))?,
    };

    let (_, entry) = ids::find_message(call, &conversation, &ids::ts(mid))
        .await
        .map_err(|error| error.renamed("message_not_found", "file_not_found"))?;

    // Convert the whole message to Slack's JSON, and take the file's description from that.
    let message = Reader::new(client, call, room).await?.message(&entry.event).unwrap_or_default();
    Ok(json!({ "file": message["files"].get(0).ok_or_else(missing)? }))
}
