//! Slack's methods that read messages: `conversations.history` for a conversation, and
//! `conversations.replies` for a thread.
//!
//! An app limits a range with the timestamps `oldest` and `latest`. chatty orders a timeline by
//! *position* ([`Key`]) instead, so each timestamp is first converted to a position.
//!
//! There are two kinds of page here. A *stored page* is what the core returns for one
//! [`Selection`]: entries from oldest to newest, and a flag `more` that says whether older ones
//! exist. It can take several stored pages to fill one page for the app. The app's cursor for its
//! next page is the position of the last message that it got.
//!
//! A stored timeline has only messages. The `channel_join` messages of a history are made from the
//! room's member list, which has the position of each member's latest join.

use std::cmp::Reverse;

use chatty_core::chat::features::timeline::read_messages::Selection;
use chatty_core::id::AccountId;
use chatty_core::session::{Line, PAGE_LINES_MAX};
use chatty_core::types::message::MessageRef;
use chatty_core::types::time::{Hlc, Key};
use serde_json::{Value, json};

use super::super::call::{Call, Conversation};
use super::super::lookup::inspect_as;
use super::super::parameters::Position;
use super::ids::{self, find_channel, find_message};
use super::objects::{Reader, join_message, join_ts};
use super::{Arguments, Client, Outcome, SlackError};

/// The most replies that one call reads. Slack's pages of a thread start with the oldest reply, but
/// stored pages start with the newest, so a call also has to read all replies that follow its page.
/// Reading this many stays within one second of an account's default rate limit.
const REPLIES_MAX: usize = 40_000;

/// The position in the argument `cursor`, or `None` if the call asks for the first page.
fn parse_cursor(arguments: &Arguments) -> Result<Option<Key>, SlackError> {
    let Some(text) = arguments.text("cursor") else { return Ok(None) };
    let Position(key) = Position::try_from(text).map_err(|_| {
        SlackError::new("invalid_cursor", "use the `next_cursor` of the previous page")
    })?;
    Ok(Some(key))
}

/// The positions between which a call selects messages. Both are excluded.
struct Bounds {
    oldest: Key,
    latest: Key,
}

/// One end of the range that a call selects.
struct BoundArgument {
    /// The name of the argument that has the timestamp.
    name: &'static str,
    /// The error for a malformed timestamp.
    error_code: &'static str,
    /// What to add to a position's sequence number to widen the range just enough to include it.
    outward_step: i64,
}

const OLDEST: BoundArgument =
    BoundArgument { name: "oldest", error_code: "invalid_ts_oldest", outward_step: -1 };
const LATEST: BoundArgument =
    BoundArgument { name: "latest", error_code: "invalid_ts_latest", outward_step: 1 };

/// Reads the arguments `oldest`, `latest` and `inclusive`.
async fn bounds(
    call: &mut Call,
    conversation: &Conversation,
    arguments: &Arguments,
) -> Result<Bounds, SlackError> {
    let oldest = bound(call, conversation, arguments, OLDEST).await?;
    let latest = bound(call, conversation, arguments, LATEST).await?;
    Ok(Bounds { oldest: oldest.unwrap_or(Key::MIN), latest: latest.unwrap_or(Key::MAX) })
}

/// The position for the timestamp in one argument, or `None` if the call doesn't have that
/// argument.
async fn bound(
    call: &mut Call,
    conversation: &Conversation,
    arguments: &Arguments,
    BoundArgument { name, error_code, outward_step }: BoundArgument,
) -> Result<Option<Key>, SlackError> {
    let Some(ts) = arguments.text(name) else { return Ok(None) };
    let unix_ms =
        ids::unix_ms(&ts).ok_or_else(|| SlackError::new(error_code, "that is not a timestamp"))?;

    // A message's position may be later than its timestamp. So if a message has this timestamp, its
    // position is the bound. Otherwise the bound lies among the joins of that millisecond.
    let step = if arguments.flag("inclusive") { outward_step } else { 0 };
    match find_message(call, conversation, &ts).await {
        Ok((_, entry)) => Ok(Some(moved(entry.key(), step))),
        Err(SlackError(error)) if error.code == "message_not_found" => {
            let oldest = start_of(unix_ms);
            let latest = start_of(unix_ms.saturating_add(1));
            let joins =
                read_joins(call, conversation, Bounds { oldest, latest }, usize::MAX).await?;
            Ok(Some(bound_among_joins(&joins, &ts, step).unwrap_or(oldest)))
        }
        Err(error) => Err(error),
    }
}

/// The first position in a millisecond.
fn start_of(unix_ms: u64) -> Key {
    Key { hlc: Hlc::at_ms(unix_ms), ..Key::MIN }
}

/// A position with `step` added to its sequence number.
const fn moved(key: Key, step: i64) -> Key {
    Key { seq: key.seq.saturating_add_signed(step), ..key }
}

/// The position of a timestamp among joins that are sorted newest first, or `None` if it is earlier
/// than all of them. If a join has this timestamp, the result is its position, moved by `step`.
fn bound_among_joins(joins: &[(Key, AccountId)], ts: &str, step: i64) -> Option<Key> {
    let exact = joins.iter().find(|(key, user)| join_ts(*user, key.hlc) == ts);
    if let Some((key, _)) = exact {
        return Some(moved(*key, step));
    }

    let previous = joins.iter().find(|(key, user)| ids::is_earlier(&join_ts(*user, key.hlc), ts));
    previous.map(|(key, _)| moved(*key, 1))
}

/// The positions and users of the newest `limit` joins within the bounds, newest first.
async fn read_joins(
    call: &Call,
    conversation: &Conversation,
    Bounds { oldest, latest }: Bounds,
    limit: usize,
) -> Result<Vec<(Key, AccountId)>, SlackError> {
    let room = conversation.id;
    if room.is_conversation() {
        return Ok(Vec::new());
    }

    let joins = inspect_as(&call.gateway, call.account(), move |view| {
        view.joins(room, oldest, latest, limit)
    });
    Ok(joins.await?)
}

/// One of Slack's messages, with its position.
type PageItem = (Key, Value);

/// Converts entries into Slack's messages.
async fn page_items(
    client: &Client,
    call: &Call,
    conversation: &Conversation,
    entries: &[Line],
) -> Result<Vec<PageItem>, SlackError> {
    let reader = Reader::new(client, call, conversation.id).await?;
    let items =
        entries.iter().filter_map(|entry| Some((entry.key(), reader.message(&entry.event)?)));
    Ok(items.collect())
}

/// The response with these messages, and with a cursor if more follow.
fn page_response(items: Vec<PageItem>, has_more: bool) -> Value {
    let next_cursor = match items.last() {
        Some((key, _)) if has_more => key.to_string(),
        _ => String::new(),
    };
    let messages: Vec<_> = items.into_iter().map(|(_, message)| message).collect();
    json!({
        "messages": messages,
        "has_more": has_more,
        "response_metadata": { "next_cursor": next_cursor },
    })
}

/// `conversations.history`: returns a page of a conversation's messages, newest first.
pub(super) async fn history(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let Bounds { oldest, latest } = bounds(call, &conversation, arguments).await?;
    let latest = parse_cursor(arguments)?.unwrap_or(latest);
    let limit = arguments.limit(PAGE_LINES_MAX);

    // Read backwards in time until the app's page is full.
    let mut before = latest;
    let mut entries = Vec::new();
    let mut has_more = true;
    while has_more && entries.len() < limit as usize {
        let selection = Selection::RoomBefore { key: before, limit };
        let stored = call.select(&conversation, selection).await?;
        before = stored.lines.first().map_or(Key::MIN, Line::key);
        has_more = stored.more && before > oldest;

        for entry in stored.lines.into_iter().rev() {
            if entry.identity().is_some() && entry.key() > oldest {
                entries.push(entry);
            }
        }
    }

    let limit = limit as usize;
    has_more |= entries.len() > limit;
    entries.truncate(limit);
    let mut items = page_items(client, call, &conversation, &entries).await?;

    // One more join than the page holds shows that another page follows.
    let joins = read_joins(call, &conversation, Bounds { oldest, latest }, limit + 1).await?;
    let team = ids::team_id(call);
    items.extend(joins.into_iter().map(|(key, user)| (key, join_message(user, key.hlc, &team))));
    items.sort_by_key(|(key, _)| Reverse(*key));

    has_more |= items.len() > limit;
    items.truncate(limit);
    Ok(page_response(items, has_more))
}

/// `conversations.replies`: returns a page of a thread, oldest first. The first page starts with
/// the thread's *root*, which is its first message.
pub(super) async fn replies(client: &Client, call: &mut Call, arguments: &Arguments) -> Outcome {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let (root, root_entry) = find_root(call, &conversation, &arguments.required("ts")?).await?;
    let Bounds { oldest, latest } = bounds(call, &conversation, arguments).await?;
    let cursor = parse_cursor(arguments)?;
    let is_first_page = cursor.is_none();
    let is_root_deleted = root_entry.is_none();

    let remaining = Bounds { oldest: cursor.unwrap_or(oldest), latest };
    let limit = arguments.limit(PAGE_LINES_MAX) as usize;
    // One more reply than the page holds shows that another page follows.
    let mut entries = read_replies(call, &conversation, root, remaining, limit + 1).await?;
    // The replies are newest first, so the root goes last before the order is reversed.
    if is_first_page && let Some(root_entry) = root_entry {
        entries.push(root_entry);
    }
    entries.reverse();

    let has_more = entries.len() > limit;
    entries.truncate(limit);
    let items = page_items(client, call, &conversation, &entries).await?;
    let mut response = page_response(items, has_more);

    if is_first_page
        && is_root_deleted
        && let Some(messages) = response["messages"].as_array_mut()
    {
        messages.insert(0, deleted_root(root));
    }
    Ok(response)
}

/// Finds the thread that contains the message with this timestamp. Returns the thread's root, and
/// the root's entry unless it was deleted.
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

/// The oldest replies so far of a thread that is being read backwards.
struct OldestReplies<T> {
    /// At most `wanted` replies, newest first.
    kept: Vec<T>,
    wanted: usize,
    read_count: usize,
}

impl<T> OldestReplies<T> {
    const fn new(wanted: usize) -> Self {
        Self { kept: Vec::new(), wanted, read_count: 0 }
    }

    /// Adds replies that are older than all before, newest first. Fails beyond [`REPLIES_MAX`].
    fn add(&mut self, replies: impl Iterator<Item = T>) -> Result<(), SlackError> {
        let kept_count = self.kept.len();
        self.kept.extend(replies);
        self.read_count += self.kept.len() - kept_count;
        if self.read_count > REPLIES_MAX {
            return Err(SlackError::invalid(format!(
                "that range has more than {REPLIES_MAX} replies; narrow it with `oldest` or `latest`"
            )));
        }

        let excess = self.kept.len().saturating_sub(self.wanted);
        self.kept.drain(..excess);
        Ok(())
    }
}

/// Reads the `wanted` oldest replies of a thread within the bounds, and returns them newest first.
async fn read_replies(
    call: &mut Call,
    conversation: &Conversation,
    root: MessageRef,
    Bounds { oldest, latest }: Bounds,
    wanted: usize,
) -> Result<Vec<Line>, SlackError> {
    let mut replies = OldestReplies::new(wanted);
    let mut before = Some(latest);
    while before.is_some() {
        let selection = Selection::Thread { root, before, limit: PAGE_LINES_MAX };
        let stored = call.select(conversation, selection).await?;

        // Continue before this page's oldest reply, unless the thread or the range ends here.
        let page_start = stored.lines.first().map(Line::key);
        before = page_start.filter(|key| stored.more && *key > oldest);
        replies.add(stored.lines.into_iter().rev().filter(|entry| entry.key() > oldest))?;
    }
    Ok(replies.kept)
}

/// The message that stands in for the deleted root of a thread.
fn deleted_root(root: MessageRef) -> Value {
    let ts = ids::ts(root.mid);
    let text = "This message was deleted.";
    let user = ids::user_id(root.author);
    json!({
        "type": "message",
        "subtype": "tombstone",
        "hidden": true,
        "user": user,
        "text": text,
        "ts": ts,
        "thread_ts": ts,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn oldest_three(reply_count: usize) -> Result<Vec<usize>, SlackError> {
        let thread: Vec<_> = (0..reply_count).collect();
        let mut replies = OldestReplies::new(3);
        for page in thread.rchunks(PAGE_LINES_MAX as usize) {
            replies.add(page.iter().rev().copied())?;
        }
        Ok(replies.kept)
    }

    #[test]
    fn long_thread_yields_its_oldest_replies_or_an_error() {
        for reply_count in [3, 10_001, REPLIES_MAX] {
            assert_eq!(oldest_three(reply_count).unwrap(), [2, 1, 0]);
        }
        assert_eq!(oldest_three(REPLIES_MAX + 1).unwrap_err().0.code, "invalid_arguments");
    }

    #[test]
    fn joins_in_one_millisecond_are_ordered_and_bounded_by_their_timestamps() {
        let start = Hlc::at_ms(1_800_000_000_123);
        let mut joins = Vec::new();
        for counter in (0..20_u64).rev() {
            let key = Key { hlc: Hlc::from_bits(start.bits() + counter), seq: 5, ..Key::MIN };
            joins.push((key, AccountId::new(u128::from(counter) + 1)));
        }
        let timestamps: Vec<_> = joins.iter().map(|(key, user)| join_ts(*user, key.hlc)).collect();
        assert!(timestamps.windows(2).all(|pair| pair[0] > pair[1]), "{timestamps:?}");

        for (nth, ts) in timestamps.iter().enumerate() {
            assert_eq!(ids::unix_ms(ts), Some(start.ms()));
            assert_eq!(bound_among_joins(&joins, ts, 0), Some(joins[nth].0));

            // The timestamp still divides the other joins after its user has left.
            let mut others = joins.clone();
            others.remove(nth);
            let position = bound_among_joins(&others, ts, 0).unwrap_or(Key::MIN);
            assert!(others[..nth].iter().all(|(key, _)| *key > position));
            assert!(others[nth..].iter().all(|(key, _)| *key < position));
        }
    }
}
