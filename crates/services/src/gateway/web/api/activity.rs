//! Listing the account's Activity, and marking it as read.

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
use super::objects::Message;
use super::parameters::{MessageQuery, Number, Position};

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

const fn kind_name(kind: ActivityKind) -> &'static str {
    match kind {
        ActivityKind::Urgent => "urgent",
        ActivityKind::RoomMention => "channel",
        ActivityKind::Thread => "thread",
        ActivityKind::Saved => "saved",
        _ => "mention",
    }
}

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
    let page = call.query(ListActivity::new(0, filter, before, limit(query.limit))).await?;
    let items = page.items.iter().filter_map(|item| {
        let room = item.room_name.as_deref().unwrap_or_default();
        Some(ActivityItem {
            kind: kind_name(item.kind),
            unread: item.is_unread,
            new_replies: (item.kind == ActivityKind::Thread).then_some(item.new_replies),
            message: Message::of(&item.line, room, call.account())?,
        })
    });
    let next = page.next.map(|key| key.to_string());
    Ok(Json(Activity { items: items.collect(), next, complete: page.is_complete }))
}

pub(super) async fn mark_all_read(mut call: Call, _: NoQuery, (): ()) -> Result<(), ApiError> {
    call.feature(MarkAllRead::Activity).await?;
    Ok(())
}

pub(super) async fn mark_read(mut call: Call, query: MessageQuery, (): ()) -> Result<(), ApiError> {
    let (_, message, entry) = call.message(query.author).await?;
    let reply = entry.event.details().reply;
    let mut changes = vec![FlagChange::Seen(message.into())];
    changes.extend(reply.map(|reply| FlagChange::ThreadRead(reply.root, entry.key())));
    call.feature(SetFlags::new(message.room, changes)).await?;
    Ok(())
}
