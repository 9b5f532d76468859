//! The methods that read messages. A cursor is the position at which the next page starts.

use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::session::{Line, PAGE_LINES_MAX};
use chatty_core::types::time::{Hlc, Key};
use serde_json::json;

use super::super::call::{Call, Conversation};
use super::super::parameters::Position;
use super::ids::{self, find_channel, find_message};
use super::objects::Reader;
use super::{Arguments, Client, Outcome, SlackError};

/// The most replies of a thread that are read. Its pages start with the oldest, and the store's with the newest.
const REPLIES_MAX: usize = 10_000;

fn cursor(arguments: &Arguments) -> Result<Option<Key>, SlackError> {
    let cursor =
        arguments.text("cursor").map(|text| Position::try_from(text).map(|Position(key)| key));
    cursor.transpose().map_err(|_| {
        SlackError::new("invalid_cursor", "use the `next_cursor` of the previous page")
    })
}

/// The positions between which `oldest`, `latest` and `inclusive` select messages. Both are excluded.
async fn bounds(
    call: &mut Call,
    conversation: &Conversation,
    arguments: &Arguments,
) -> Result<(Key, Key), SlackError> {
    let mut bounds = [Key::MIN, Key::MAX];
    for (bound, (name, code, outwards)) in bounds
        .iter_mut()
        .zip([("oldest", "invalid_ts_oldest", -1), ("latest", "invalid_ts_latest", 1)])
    {
        let Some(ts) = arguments.text(name) else { continue };
        let ms =
            ids::unix_ms(&ts).ok_or_else(|| SlackError::new(code, "that is not a timestamp"))?;

        // A message's position may be later than its timestamp.
        *bound = match find_message(call, conversation, &ts).await {
            Ok((_, entry)) if arguments.flag("inclusive") => {
                Key { seq: entry.key().seq.saturating_add_signed(outwards), ..entry.key() }
            }
            Ok((_, entry)) => entry.key(),
            Err(SlackError(error)) if error.code == "message_not_found" => {
                Key { hlc: Hlc::at_ms(ms), ..Key::MIN }
            }
            Err(error) => return Err(error),
        };
    }
    Ok(bounds.into())
}

async fn page(
    client: &Client,
    call: &Call,
    conversation: &Conversation,
    entries: &[Line],
    has_more: bool,
) -> Outcome {
    let reader = Reader::new(client, call, conversation.id).await?;
    let messages: Vec<_> =
        entries.iter().filter_map(|entry| reader.message(&entry.event)).collect();
    let next = entries.last().filter(|_| has_more).map(|entry| entry.key().to_string());
    Ok(
        json!({ "messages": messages, "has_more": has_more, "response_metadata": { "next_cursor": next.unwrap_or_default() } }),
    )
}

pub(super) async fn history(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let (oldest, latest) = bounds(call, &conversation, arguments).await?;
    let mut key = cursor(arguments)?.unwrap_or(latest);
    let limit = arguments.limit(PAGE_LINES_MAX);
    let mut entries = Vec::new();
    let mut has_more = true;

    // A page of the store also has joins and topics.
    while has_more && entries.len() < limit as usize {
        let found = call.select(&conversation, Selection::RoomBefore { key, limit }).await?;
        key = found.lines.first().map_or(Key::MIN, Line::key);
        has_more = found.more && key > oldest;
        entries.extend(
            found
                .lines
                .into_iter()
                .rev()
                .filter(|entry| entry.key() > oldest && entry.identity().is_some()),
        );
    }

    has_more |= entries.len() > limit as usize;
    entries.truncate(limit as usize);
    page(client, call, &conversation, &entries, has_more).await
}

pub(super) async fn replies(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let (message, mut first) = ids::find_in_thread(call, &conversation, &arguments.required("ts")?)
        .await
        .map_err(|error| error.renamed("message_not_found", "thread_not_found"))?;
    let reply = first.as_ref().and_then(|first| first.event.details().reply);
    let root = reply.map_or(message, |reply| reply.root);
    if root != message {
        first = ids::find_in_thread(call, &conversation, &ids::ts(root.mid)).await?.1;
    }

    let (oldest, latest) = bounds(call, &conversation, arguments).await?;
    let cursor = cursor(arguments)?;
    let after = cursor.unwrap_or(oldest);
    let mut before = Some(latest);
    let mut entries = Vec::new();
    while before.is_some() && entries.len() < REPLIES_MAX {
        let found = call
            .select(&conversation, Selection::Thread { root, before, limit: PAGE_LINES_MAX })
            .await?;
        before = found.lines.first().map(Line::key).filter(|key| found.more && *key > after);
        entries.extend(found.lines.into_iter().rev().filter(|entry| entry.key() > after));
    }

    let has_tombstone = cursor.is_none() && first.is_none();
    entries.extend(first.filter(|_| cursor.is_none()));
    entries.reverse();

    let limit = arguments.limit(PAGE_LINES_MAX) as usize;
    let mut page = page(
        client,
        call,
        &conversation,
        &entries[..limit.min(entries.len())],
        entries.len() > limit,
    )
    .await?;

    if let Some(messages) = page["messages"].as_array_mut().filter(|_| has_tombstone) {
        let ts = ids::ts(root.mid);
        let text = "This message was deleted.";
        let user = ids::user_id(root.author);
        messages.insert(0, json!({ "type": "message", "subtype": "tombstone", "hidden": true, "user": user, "text": text, "ts": ts, "thread_ts": ts }));
    }
    Ok(page)
}
