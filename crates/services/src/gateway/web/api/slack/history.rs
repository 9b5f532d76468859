//! The methods that read messages: `conversations.history` and `conversations.replies`. A cursor is the position of the
//! last message of the previous page.

use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::session::{Line, PAGE_LINES_MAX};
use chatty_core::types::message::MessageRef;
use chatty_core::types::time::{Hlc, Key};
use serde_json::{Value, json};

use super::super::call::{Call, Conversation};
use super::super::parameters::Position;
use super::ids::{self, find_channel, find_message};
use super::objects::Reader;
use super::{Arguments, Client, Outcome, SlackError};

/// The most replies that one call reads. Slack's pages of a thread start with the oldest reply, but the store's start
/// with the newest, so a call also has to read all replies that follow its page.
const REPLIES_MAX: usize = 10_000;

fn cursor(arguments: &Arguments) -> Result<Option<Key>, SlackError> {
    let cursor =
        arguments.text("cursor").map(|text| Position::try_from(text).map(|Position(key)| key));
    cursor.transpose().map_err(|_| {
        SlackError::new("invalid_cursor", "use the `next_cursor` of the previous page")
    })
}

/// The positions between which a call selects messages. Both are excluded.
struct Bounds {
    oldest: Key,
    latest: Key,
}

/// Reads the arguments `oldest`, `latest` and `inclusive`.
async fn bounds(
    call: &mut Call,
    conversation: &Conversation,
    arguments: &Arguments,
) -> Result<Bounds, SlackError> {
    let oldest = bound(call, conversation, arguments, "oldest", "invalid_ts_oldest", -1).await?;
    let latest = bound(call, conversation, arguments, "latest", "invalid_ts_latest", 1).await?;
    Ok(Bounds { oldest: oldest.unwrap_or(Key::MIN), latest: latest.unwrap_or(Key::MAX) })
}

/// The position for the timestamp in the argument `name`, or `None` without that argument. `outwards` is the step that
/// moves the bound past the message with that timestamp, so that the message is included.
async fn bound(
    call: &mut Call,
    conversation: &Conversation,
    arguments: &Arguments,
    name: &str,
    error_code: &'static str,
    outwards: i64,
) -> Result<Option<Key>, SlackError> {
    let Some(ts) = arguments.text(name) else { return Ok(None) };
    let unix_ms =
        ids::unix_ms(&ts).ok_or_else(|| SlackError::new(error_code, "that is not a timestamp"))?;

    // A message's position may be later than its timestamp, so the time alone is only the fallback.
    let key = match find_message(call, conversation, &ts).await {
        Ok((_, entry)) if arguments.flag("inclusive") => {
            Key { seq: entry.key().seq.saturating_add_signed(outwards), ..entry.key() }
        }
        Ok((_, entry)) => entry.key(),
        Err(SlackError(error)) if error.code == "message_not_found" => {
            Key { hlc: Hlc::at_ms(unix_ms), ..Key::MIN }
        }
        Err(error) => return Err(error),
    };
    Ok(Some(key))
}

/// The response with these entries, and with a cursor if more follow.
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
    let next = match entries.last() {
        Some(last) if has_more => last.key().to_string(),
        _ => String::new(),
    };
    Ok(
        json!({ "messages": messages, "has_more": has_more, "response_metadata": { "next_cursor": next } }),
    )
}

/// A page of a conversation's messages, newest first.
pub(super) async fn history(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let Bounds { oldest, latest } = bounds(call, &conversation, arguments).await?;
    let mut key = cursor(arguments)?.unwrap_or(latest);
    let limit = arguments.limit(PAGE_LINES_MAX);

    // The store's pages also contain joins and topics, so it can take several of them to fill one of Slack's.
    let mut entries = Vec::new();
    let mut has_more = true;
    while has_more && entries.len() < limit as usize {
        let stored = call.select(&conversation, Selection::RoomBefore { key, limit }).await?;
        key = stored.lines.first().map_or(Key::MIN, Line::key);
        has_more = stored.more && key > oldest;

        for entry in stored.lines.into_iter().rev() {
            let is_message = entry.identity().is_some();
            if is_message && entry.key() > oldest {
                entries.push(entry);
            }
        }
    }

    has_more |= entries.len() > limit as usize;
    entries.truncate(limit as usize);
    page(client, call, &conversation, &entries, has_more).await
}

/// A page of a thread, oldest first. The first page starts with the thread's root, which is its first message.
pub(super) async fn replies(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let (root, root_entry) = find_root(call, &conversation, &arguments.required("ts")?).await?;
    let Bounds { oldest, latest } = bounds(call, &conversation, arguments).await?;
    let cursor = cursor(arguments)?;
    let is_first_page = cursor.is_none();
    let is_root_deleted = root_entry.is_none();

    let remaining = Bounds { oldest: cursor.unwrap_or(oldest), latest };
    let mut entries = read_replies(call, &conversation, root, remaining).await?;
    if is_first_page && let Some(root_entry) = root_entry {
        entries.push(root_entry);
    }
    entries.reverse();

    let limit = arguments.limit(PAGE_LINES_MAX) as usize;
    let has_more = entries.len() > limit;
    entries.truncate(limit);
    let mut response = page(client, call, &conversation, &entries, has_more).await?;

    if is_first_page
        && is_root_deleted
        && let Some(messages) = response["messages"].as_array_mut()
    {
        messages.insert(0, tombstone(root));
    }
    Ok(response)
}

/// The root of the thread that contains the message with this timestamp, and the root's entry unless it was deleted.
async fn find_root(
    call: &mut Call,
    conversation: &Conversation,
    ts: &str,
) -> Result<(MessageRef, Option<Line>), SlackError> {
    let (message, entry) = ids::find_in_thread(call, conversation, ts)
        .await
        .map_err(|error| error.renamed("message_not_found", "thread_not_found"))?;
    let reply = entry.as_ref().and_then(|entry| entry.event.details().reply);
    let root = reply.map_or(message, |reply| reply.root);
    if root == message {
        return Ok((root, entry));
    }

    let (_, root_entry) = ids::find_in_thread(call, conversation, &ids::ts(root.mid)).await?;
    Ok((root, root_entry))
}

/// A thread's replies within the bounds, newest first. It stops early once it has [`REPLIES_MAX`].
async fn read_replies(
    call: &mut Call,
    conversation: &Conversation,
    root: MessageRef,
    Bounds { oldest, latest }: Bounds,
) -> Result<Vec<Line>, SlackError> {
    let mut entries = Vec::new();
    let mut before = Some(latest);
    while before.is_some() && entries.len() < REPLIES_MAX {
        let selection = Selection::Thread { root, before, limit: PAGE_LINES_MAX };
        let stored = call.select(conversation, selection).await?;
        before = stored.lines.first().map(Line::key).filter(|key| stored.more && *key > oldest);
        entries.extend(stored.lines.into_iter().rev().filter(|entry| entry.key() > oldest));
    }
    Ok(entries)
}

/// The message that stands in for the deleted root of a thread.
fn tombstone(root: MessageRef) -> Value {
    let ts = ids::ts(root.mid);
    let text = "This message was deleted.";
    let user = ids::user_id(root.author);
    json!({ "type": "message", "subtype": "tombstone", "hidden": true, "user": user, "text": text, "ts": ts, "thread_ts": ts })
}
