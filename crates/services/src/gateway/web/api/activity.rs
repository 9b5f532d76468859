//! The HTTP API's handlers for listing an account's Activity and marking it as read.
//!
//! Activity is a user's inbox. It has the messages that mention the user or are urgent for them,
//! the threads that they follow, and the messages that they have saved.
//!
//! A handler takes the authenticated `Call`, the parsed query, and the body (`()` if it has none).

use chatty_core::chat::features::timeline::activity::{
    ActivityFilter, ActivityKind, ITEMS_MAX, ListActivity,
};
use chatty_core::chat::features::timeline::flags::{FlagChange, MarkAllRead, SetFlags};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::call::Call;
use super::error::ApiError;
use super::history::limit;
use super::input::{Json, NoQuery};
use super::objects::{Audience, Message};
use super::parameters::{MessageQuery, Number, Position};

// The values of the query's `filter`. Each stands for the core's `ActivityFilter` of that name.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
enum Filter {
    #[default]
    All,
    Unread,
    Mentions,
    Threads,
    Saved,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ActivityQuery {
    /// Which items to list. `all`, the default, means mentions and threads.
    #[serde(default)]
    filter: Filter,
    /// The `next` of the previous page.
    before: Option<Position>,
    /// The maximum number of items, 50 by default.
    limit: Option<Number<1, { ITEMS_MAX as u64 }>>,
}

// One page of the Activity.
#[derive(Serialize, JsonSchema)]
pub(super) struct Activity {
    /// Newest first. A page may be short or empty although more follow.
    items: Vec<ActivityItem>,
    /// The `before` for the next page, or null on the last one.
    next: Option<String>,
    /// False if this server is still indexing, or may lack messages that others have.
    complete: bool,
}

/// A message, or a thread's newest reply by someone else.
#[derive(Serialize, JsonSchema)]
struct ActivityItem {
    /// Why it is listed: `urgent`, `mention`, `channel`, `thread` or `saved`. More may be added.
    kind: &'static str,
    unread: bool,
    /// A thread's unread replies, up to 100.
    #[serde(skip_serializing_if = "Option::is_none")]
    new_replies: Option<u8>,
    #[serde(flatten)]
    message: Message,
}

/// The `kind` of an item in the API's JSON.
const fn kind_name(kind: ActivityKind) -> &'static str {
    match kind {
        ActivityKind::Urgent => "urgent",
        ActivityKind::RoomMention => "channel",
        ActivityKind::Thread => "thread",
        ActivityKind::Saved => "saved",
        // `Mention`, and any kind that is added later.
        _ => "mention",
    }
}

/// Handles `GET /activity`: returns one page of items.
pub(super) async fn list(
    mut call: Call,
    query: ActivityQuery,
    (): (),
) -> Result<Json<Activity>, ApiError> {
    let filter = match query.filter {
        Filter::All => ActivityFilter::All,
        Filter::Unread => ActivityFilter::Unread,
        Filter::Mentions => ActivityFilter::Mentions,
        Filter::Threads => ActivityFilter::Threads,
        Filter::Saved => ActivityFilter::Saved,
    };

    let before = query.before.map(|Position(key)| key);
    // The page repeats this ID. The session requests only one page, so any number will do.
    let page_id = 0;
    let request = ListActivity::new(page_id, filter, before, limit(query.limit));
    let page = call.query(request).await?;

    let authors = page.items.iter().map(|item| item.line.event.actor).collect();
    let audience = Audience::new(&call.gateway, call.account(), authors).await?;
    let items = page.items.iter().filter_map(|item| {
        // A direct message has no room name, and `Message::of` needs none for it.
        let room = item.room_name.as_deref().unwrap_or_default();
        Some(ActivityItem {
            kind: kind_name(item.kind),
            unread: item.is_unread,
            new_replies: (item.kind == ActivityKind::Thread).then_some(item.new_replies),
            message: Message::of(&item.line, room, &audience)?,
        })
    });
    let next = page.next.map(|key| key.to_string());
    Ok(Json(Activity { items: items.collect(), next, complete: page.is_complete }))
}

/// Handles `PUT /activity/read`: marks every item as read.
pub(super) async fn mark_all_read(mut call: Call, _: NoQuery, (): ()) -> Result<(), ApiError> {
    call.feature(MarkAllRead::Activity).await?;
    Ok(())
}

/// Handles `PUT /rooms/{room}/messages/{mid}/read`: marks the message as seen. If it is a reply,
/// its thread is also marked as read up to it.
pub(super) async fn mark_read(mut call: Call, query: MessageQuery, (): ()) -> Result<(), ApiError> {
    let (_, message, entry) = call.message(query.author).await?;
    let mut changes = vec![FlagChange::Seen(message.into())];
    if let Some(reply) = entry.event.details().reply {
        changes.push(FlagChange::ThreadRead(reply.root, entry.key()));
    }
    call.feature(SetFlags::new(message.room, changes)).await?;
    Ok(())
}
