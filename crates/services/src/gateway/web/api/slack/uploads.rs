//! Uploads in three steps. The last names the room, and may reach another server than the bytes did.
//!
//! Until then a file is a message of the app to itself, so it is replicated and counts towards the app's limit.

use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::chat::features::timeline::files::CheckUpload;
use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::id::Mid;
use chatty_core::types::file::Part;
use chatty_core::types::message::Extras;
use chatty_core::types::time::{Hlc, Key};
use hyper::http::request::Parts;
use serde_json::json;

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
const NAME_BYTES_MAX: usize = 255;

pub(super) async fn begin(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let name = Some(arguments.required("filename")?).filter(|name| name.len() <= NAME_BYTES_MAX);
    let name = name.ok_or_else(|| SlackError::invalid("`filename` is too long"))?;
    let length = arguments
        .required("length")?
        .parse()
        .map_err(|_| SlackError::invalid("`length` is not a number"))?;
    let key = Key { hlc: Hlc::at_ms(call.now_ms().saturating_sub(ABANDONED_MS)), ..Key::MIN };
    let own = ids::direct(call, call.account());
    for abandoned in call.select(&own, Selection::Before { key, limit: 10 }).await?.lines {
        if let Some(message) = abandoned.identity() {
            call.feature(DeleteMessage::new(message)).await?;
        }
    }

    call.feature(CheckUpload::new(length)).await?;
    let id = call.new_mid()?;
    Ok(
        json!({ "upload_url": Link::make(client, Purpose::Upload(id, name)).await?, "file_id": ids::encode('F', id.bits()) }),
    )
}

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

pub(super) async fn complete(call: &mut Call, arguments: &Arguments) -> Outcome {
    let channel = arguments.text("channel_id").or_else(|| arguments.text("channels"));
    let channel = channel.ok_or_else(|| SlackError::invalid("a file needs a `channel_id`"))?;
    let mut caption = String::new();
    let mut posted = Vec::new();
    if let Some(comment) = arguments.text("initial_comment") {
        caption = Content::of(call, &json!({ "text": comment })).await?.text;
    }

    for file in arguments.0["files"].as_array().into_iter().flatten() {
        let missing = || SlackError::new("file_not_found", "upload the file's bytes first");
        let id = file["id"]
            .as_str()
            .and_then(|id| ids::decode('F', id))
            .map(Mid::new)
            .ok_or_else(missing)?;
        let own = ids::direct(call, call.account());
        let (waiting, _) =
            call.find_message(&own, MessageId(id), Some(Account(call.account()))).await.map_err(
                |error| {
                    if error.code == "no-such-message" { missing() } else { error.into() }
                },
            )?;
        let conversation = ids::find_channel(call, &channel).await?;
        let (to, mut extras) = chat::destination(call, conversation, arguments).await?;

        let ticket = files::ticket(call, waiting).await?;
        let store = call.gateway.0.transfers.files().clone();
        let source = store.transfer(&ticket).await.map_err(ApiError::from)?;
        let attachment = source.attachment().clone();
        let copy = async {
            let mut spool = store.spool(attachment.size).await?;
            let last = attachment.pieces().saturating_sub(1);
            for piece in 0..last {
                spool.append(source.read(Part::Piece(piece)).await?.into()).await?;
                call.deadline.extend();
            }

            let rest = if attachment.size == 0 {
                Vec::new()
            } else {
                source.read(Part::Piece(last)).await?
            };
            spool.finish(rest.into()).await?;
            Ok::<_, ApiError>(spool)
        };
        let spool = copy.await?;
        let text = attachment.text_with(&std::mem::take(&mut caption));
        let room = to.conversation.id;
        let name = attachment.name.clone();
        extras.file = Some(Box::new(attachment));
        let receipt = files::post(call, to, &spool, &text, &extras).await?;
        let mid = receipt.0.mid.parse().map_err(|_| ApiError::unexpected())?;
        posted.push(json!({ "id": ids::file_id(room, mid), "title": name, "name": name }));
        // Otherwise it is deleted as abandoned.
        _ = call.feature(DeleteMessage::new(waiting)).await;
    }
    Ok(json!({ "files": posted }))
}

pub(super) async fn info(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let missing = || SlackError::new("file_not_found", "use the ID of a file that was posted");
    let id = arguments.required("file")?;
    let (file, channel) = id.split_at_checked(id.len() / 2).ok_or_else(missing)?;
    let mid = ids::decode('F', file).map(Mid::new).ok_or_else(missing)?;
    let room = ids::decode('C', channel).map(chatty_core::id::RoomId::new).ok_or_else(missing)?;
    let app = call.account();
    let conversation =
        match inspect(&call.gateway, move |replica| replica.correspondent(app, room)).await? {
            Some(user) => ids::direct(call, user),
            None => ids::find_channel(call, channel)
                .await
                .map_err(|error| error.renamed("channel_not_found", "file_not_found"))?,
        };

    let found = ids::find_message(call, &conversation, &ids::ts(mid)).await;
    let (_, entry) = found.map_err(|error| error.renamed("message_not_found", "file_not_found"))?;
    let message = Reader::new(client, call, room).await?.message(&entry.event).unwrap_or_default();
    Ok(json!({ "file": message["files"].get(0).ok_or_else(missing)? }))
}
