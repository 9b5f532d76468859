//! Slack's uploads, which take three requests: [`begin`] returns a URL, [`receive`] takes the bytes at that URL, and
//! [`complete`] posts the file in a conversation.
//!
//! Only the last request names the conversation, and it may reach another server than the bytes did. Until then the file
//! waits in a message from the app to itself, so it is replicated and counts towards the app's limit.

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

use super::super::call::{Call, inspect};
use super::super::files;
use super::super::input::RequestBody;
use super::super::messages::Destination;
use super::super::parameters::{Account, MessageId};
use super::content::Content;
use super::objects::Reader;
use super::{ApiError, Arguments, Client, Link, Outcome, Purpose, SlackError, chat, ids};

/// How long an upload waits for its last step.
const ABANDONED_MS: u64 = 3_600_000;
/// The most abandoned uploads that one call deletes.
const ABANDONED_PER_CALL_MAX: u32 = 10;
const NAME_BYTES_MAX: usize = 255;

/// Returns the ID of a new file, and the URL to which the app sends its bytes.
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

    let id = call.new_mid()?;
    let url = Link::make(client, Purpose::Upload(id, name)).await?;
    Ok(json!({ "upload_url": url, "file_id": ids::encode('F', id.bits()) }))
}

/// Deletes some of the uploads that the app never completed, because they count towards its limit.
async fn delete_abandoned(call: &mut Call) -> Result<(), SlackError> {
    let key = Key { hlc: Hlc::at_ms(call.now_ms().saturating_sub(ABANDONED_MS)), ..Key::MIN };
    let with_itself = ids::direct(call, call.account());
    let selection = Selection::Before { key, limit: ABANDONED_PER_CALL_MAX };

    for entry in call.select(&with_itself, selection).await?.lines {
        if let Some(message) = entry.identity() {
            call.feature(DeleteMessage::new(message)).await?;
        }
    }
    Ok(())
}

/// Stores the request's body in a message from the app to itself. The file's ID becomes the message's.
pub(super) async fn receive(
    client: &Client,
    head: Parts,
    body: RequestBody,
    id: Mid,
    name: String,
) -> Outcome {
    let mut call = client.open().await?;
    call.head = head;
    let to = Destination {
        conversation: ids::direct(&call, call.account()),
        reply: None,
        key: None,
        id: Some(id),
    };
    files::receive(call, body, to, Some(name), "", Extras::default()).await?;
    Ok(json!({}))
}

/// Posts each of the uploaded `files` as a message of its own.
pub(super) async fn complete(call: &mut Call, arguments: &Arguments) -> Outcome {
    let channel = arguments.text("channel_id").or_else(|| arguments.text("channels"));
    let channel = channel.ok_or_else(|| SlackError::invalid("a file needs a `channel_id`"))?;
    let mut caption = match arguments.text("initial_comment") {
        Some(comment) => Content::of(call, &json!({ "text": comment })).await?.text,
        None => String::new(),
    };

    let mut posted = Vec::new();
    for file in arguments.0["files"].as_array().into_iter().flatten() {
        let upload = find_upload(call, file).await?;
        posted.push(post_upload(call, upload, &channel, &caption, arguments).await?);
        // Only the first file gets the comment.
        caption.clear();
    }
    Ok(json!({ "files": posted }))
}

/// Finds the message in which an item of the argument `files` is waiting.
async fn find_upload(call: &mut Call, file: &Value) -> Result<Identity, SlackError> {
    let missing = || SlackError::new("file_not_found", "upload the file's bytes first");
    let bits = file["id"].as_str().and_then(|id| ids::decode('F', id)).ok_or_else(missing)?;

    let app = call.account();
    let with_itself = ids::direct(call, app);
    match call.find_message(&with_itself, MessageId(Mid::new(bits)), Some(Account(app))).await {
        Ok((message, _)) => Ok(message),
        Err(error) if error.code == "no-such-message" => Err(missing()),
        Err(error) => Err(error.into()),
    }
}

/// Posts a copy of an upload's file in a channel, and deletes the upload. Returns the file's item for the response.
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

    let ticket = files::ticket(call, upload).await?;
    let source =
        call.gateway.0.transfers.files().transfer(&ticket).await.map_err(ApiError::from)?;
    let spool = copy_to_spool(call, &source).await?;

    let attachment = source.attachment().clone();
    let text = attachment.text_with(caption);
    let name = attachment.name.clone();
    extras.file = Some(Box::new(attachment));
    let receipt = files::post(call, to, &spool, &text, &extras).await?;
    let mid = receipt.0.mid.parse().map_err(|_| ApiError::unexpected())?;

    // If this fails, the upload is deleted later as abandoned.
    _ = call.feature(DeleteMessage::new(upload)).await;
    Ok(json!({ "id": ids::file_id(room, mid), "title": name, "name": name }))
}

/// Copies a stored file into a spool, which is the temporary file that a new message's file is posted from.
async fn copy_to_spool(call: &Call, source: &Transfer) -> Result<Spool, ApiError> {
    let attachment = source.attachment();
    let mut spool = call.gateway.0.transfers.files().spool(attachment.size).await?;

    let last = attachment.pieces().saturating_sub(1);
    for piece in 0..last {
        spool.append(source.read(Part::Piece(piece)).await?.into()).await?;
        call.deadline.extend();
    }

    let last_piece =
        if attachment.size == 0 { Vec::new() } else { source.read(Part::Piece(last)).await? };
    spool.finish(last_piece.into()).await?;
    Ok(spool)
}

/// Describes a file that has been posted.
pub(super) async fn info(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let missing = || SlackError::new("file_not_found", "use the ID of a file that was posted");
    let id = arguments.required("file")?;
    // See `ids::file_id`, whose two parts are of the same length.
    let (file, channel) = id.split_at_checked(id.len() / 2).ok_or_else(missing)?;
    let mid = ids::decode('F', file).map(Mid::new).ok_or_else(missing)?;
    let room = ids::decode('C', channel).map(RoomId::new).ok_or_else(missing)?;

    let app = call.account();
    let correspondent =
        inspect(&call.gateway, move |replica| replica.correspondent(app, room)).await?;
    let conversation = match correspondent {
        Some(user) => ids::direct(call, user),
        None => ids::find_channel(call, channel)
            .await
            .map_err(|error| error.renamed("channel_not_found", "file_not_found"))?,
    };

    let (_, entry) = ids::find_message(call, &conversation, &ids::ts(mid))
        .await
        .map_err(|error| error.renamed("message_not_found", "file_not_found"))?;
    let message = Reader::new(client, call, room).await?.message(&entry.event).unwrap_or_default();
    Ok(json!({ "file": message["files"].get(0).ok_or_else(missing)? }))
}
