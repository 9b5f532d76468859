//! Handles the requests about a user's Activity: listing it, summarising threads, setting flags and
//! marking everything as read.
//!
//! Each request has two halves. The first starts a read of the disk's index. The second,
//! [`PendingActivity::finish`], checks access when the read ends, and responds or writes flags.

use std::sync::Arc;

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::timeline::activity::{
    ActivityItem, ActivityPageFields, GetThreads, ITEMS_MAX, ListActivity, REPLIERS_NAMED,
    ThreadSummaries, ThreadSummaryFields,
};
use chatty_protocol::features::timeline::flags::{CHANGES_MAX, FlagChange, MarkAllRead, SetFlags};

use super::{NewFlag, all_read, query, thread_read, unmark};
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::gate::Readable;
use crate::chat::registers::FLAG;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::delivery::pages::PAGE_BYTES_MAX;
use crate::chat::sessions::request::refuse::refusal;
use crate::chat::state::Refusal;
use crate::node::Node;
use crate::store::activity::{Detail, FoundActivity};
use crate::store::is_retained;
use crate::types::activity::ActivityKind;
use crate::types::event::Body;
use crate::types::flag::Flag;
use crate::types::id::{Mid, RequestId, RoomId, SessionId};
use crate::types::message::MessageRef;
use crate::types::time::{Key, Now};
use crate::types::vector::Vector;
use crate::wire::session::{ErrorReason, Line, Request};

/// A request whose disk read is in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct PendingActivity {
    pub(crate) request: RequestId,
    mid: Option<Mid>,
    /// The whole request, in case it has to be executed again.
    raw_request: Request,
    step: Step,
    /// The events that the read covers.
    within: Arc<Vector>,
}

/// What follows the read.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Step {
    List { id: u64, was_complete: bool },
    Summarize(RoomId),
    SetFlags(SetFlags),
    MarkAllRead(MarkAllRead),
}

/// Starts the disk read for a request, in one conversation or in all.
fn read(context: &mut RequestContext<'_>, room: Option<Readable>, detail: Detail, step: Step) {
    let room = room.map(Readable::room);
    let within = context.shown_events();
    let query = query(
        context.state(),
        context.read_markers(),
        context.account(),
        room,
        Arc::clone(&within),
        detail,
    );

    let pending = PendingActivity {
        request: context.request,
        mid: context.mid,
        raw_request: context.raw_request.clone(),
        step,
        within,
    };
    context.read_activity(pending, query);
}

pub(crate) fn list(context: &mut RequestContext<'_>, list: &ListActivity) {
    // A failure is ignored: until the cluster uses Activity, read markers decide what is unread.
    if let Ok(Some(marker)) = context.begin_using_activity() {
        context.await_own(marker);
        return context.rerun_when_durable();
    }

    let before = list.before.unwrap_or(Key::MAX);
    let limit = (list.limit as usize).clamp(1, ITEMS_MAX);
    let step = Step::List { id: list.id, was_complete: context.has_all_replicated() };
    read(context, None, Detail::Page { filter: list.filter, before, limit }, step);
}

pub(crate) fn get_threads(
    context: &mut RequestContext<'_>,
    get: &GetThreads,
) -> Result<(), Refusal> {
    if get.roots.len() > ITEMS_MAX {
        return Err((
            ErrorReason::Invalid,
            format!("request at most {ITEMS_MAX} threads at once").into(),
        ));
    }

    let room = context.readable(get.room)?;
    read(context, Some(room), Detail::Threads(get.roots.clone()), Step::Summarize(get.room));
    Ok(())
}

pub(crate) fn set_flags(context: &mut RequestContext<'_>, set: &SetFlags) -> Result<(), Refusal> {
    if set.changes.len() > CHANGES_MAX {
        return Err((
            ErrorReason::Invalid,
            format!("a request can contain at most {CHANGES_MAX} changes").into(),
        ));
    }

    let room = context.readable(set.room)?;
    let threads = set.changes.iter().filter_map(|change| match change {
        FlagChange::ThreadRead(root, _) | FlagChange::Follow(root, true) => Some(*root),
        _ => None,
    });
    read(context, Some(room), Detail::Threads(threads.collect()), Step::SetFlags(set.clone()));
    Ok(())
}

pub(crate) fn mark_all_read(
    context: &mut RequestContext<'_>,
    scope: MarkAllRead,
) -> Result<(), Refusal> {
    let room = match scope {
        MarkAllRead::Conversation(room) => Some(context.readable(room)?),
        _ => None,
    };

    read(context, room, Detail::Clearing, Step::MarkAllRead(scope));
    Ok(())
}

impl PendingActivity {
    /// Completes the request. `found` must reflect the updates that were delivered during the read.
    pub(crate) fn finish(
        self,
        chat: &mut Chat,
        node: &mut Node,
        now: Now,
        id: SessionId,
        found: FoundActivity,
    ) {
        let Self { request, raw_request, step, within, .. } = &self;
        let mid = match raw_request {
            Request::Feature(asked) => asked.mid,
            _ => Mid::default(),
        };
        let context =
            &mut RequestContext::resume(chat, node, now, id, *request, self.mid, raw_request);
        let outcome = match step {
            Step::List { id, was_complete } => {
                respond_with_page(context, *id, *was_complete, found);
                Ok(())
            }
            Step::Summarize(room) => respond_with_threads(context, *room, found),
            Step::SetFlags(set) => apply_changes(context, set, mid, &found, within),
            Step::MarkAllRead(scope) => clear(context, *scope, mid, &found, within),
        };

        if let Err((code, reason)) = outcome {
            chat.refuse(node, id, refusal(*request, code, reason));
        }
    }
}

/// Returns a message that was read from the disk, if the requester may be shown it.
pub(crate) fn can_show(context: &mut RequestContext<'_>, entry: Line) -> Option<Line> {
    let room = entry.event.room;
    let state = context.state();
    let is_shown = !entry.event.is_update()
        && !state.is_account_erased(entry.event.actor)
        && is_retained(&entry.event, state.cutoff_ms(room))
        && (context.access().may_read(context.clock_ms(), context.account(), room)
            || bug!(ActivityWithoutAccess));
    let entries = if is_shown { vec![entry] } else { Vec::new() };
    context.without_withheld(entries).pop()
}

fn respond_with_page(
    context: &mut RequestContext<'_>,
    id: u64,
    was_complete: bool,
    mut found: FoundActivity,
) {
    // `lines` holds one message for each item, followed by the first messages of the threads.
    let roots = found.lines.split_off(found.items.len());
    let is_complete = was_complete && !found.is_indexing && context.has_all_replicated();
    let mut page = ActivityPageFields {
        id,
        items: Vec::new(),
        next: found.next,
        is_complete,
        roots: Vec::new(),
    }
    .build();

    let mut bytes = 0;
    let mut last_key = None;
    for (item, entry) in found.items.into_iter().zip(found.lines) {
        let Some(entry) = can_show(context, entry) else { continue };
        bytes += entry.event.cost();
        // The next page starts before `last_key`, so items with the same key must stay together.
        if bytes > PAGE_BYTES_MAX && last_key.is_some_and(|last| last != item.key) {
            page.next = last_key;
            break;
        }

        last_key = Some(item.key);
        let mut listed = ActivityItem::new(item.kind, item.message, entry);
        listed.room_name = context.state().name(item.message.room).map(str::to_owned);
        listed.is_unread = item.is_unread;
        listed.new_replies = u8::try_from(item.new_replies).unwrap_or(u8::MAX);
        page.items.push(listed);

        if item.kind == ActivityKind::Thread
            && let Some(root) = roots.iter().find(|root| root.identity() == Some(item.message))
            && let Some(root) = can_show(context, root.clone())
        {
            bytes += root.event.cost();
            page.roots.push(root);
        }
    }

    let entries: Vec<_> = page.items.iter().map(|item| item.line.clone()).collect();
    context.cover_with_token(&entries);
    context.answer(page.to_item());
    context.done();
}

fn respond_with_threads(
    context: &mut RequestContext<'_>,
    room: RoomId,
    found: FoundActivity,
) -> Result<(), Refusal> {
    context.authorize_conversation(room, Permission::Read)?;
    let replier = |reply: &Line| match reply.event.body()? {
        Body::Msg(message) => Some((reply.event.actor, message.nick)),
        Body::Direct(message) => Some((reply.event.actor, message.nick)),
        _ => None,
    };

    let mut summaries = ThreadSummaries::default();
    for thread in found.threads {
        let latest: Vec<_> = thread
            .latest
            .into_iter()
            .filter_map(|reply| can_show(context, reply))
            .take(REPLIERS_NAMED)
            .collect();
        summaries.threads.push(
            ThreadSummaryFields {
                root: thread.root,
                replies: thread.replies,
                repliers: latest.iter().filter_map(replier).collect(),
                last_reply_ms: latest.first().map_or(0, |reply| reply.event.wall_ms),
                is_following: thread.is_following,
                first_unread: thread.first_unread,
            }
            .build(),
        );
    }

    context.answer(summaries.to_item());
    context.done();
    Ok(())
}

/// Turns the changes of a [`SetFlags`] request into flags, and writes them.
fn apply_changes(
    context: &mut RequestContext<'_>,
    set: &SetFlags,
    mid: Mid,
    found: &FoundActivity,
    within: &Vector,
) -> Result<(), Refusal> {
    let room = set.room;
    let mut flags = Vec::new();
    for change in &set.changes {
        let find_thread = |root: MessageRef| {
            found.threads.iter().find(move |thread| thread.root == root.in_room(room))
        };
        match *change {
            FlagChange::Seen(message) => flags.push((message.in_room(room), Flag::Seen)),
            FlagChange::ThreadRead(root, upto) => {
                let Some(thread) = find_thread(root) else { continue };
                // The user may have read the thread on a server that had more replies.
                let is_ahead = !within.covers(upto.event());
                if !thread.is_following && !is_ahead {
                    continue;
                }

                flags.extend(thread_read(thread.root, &thread.newest_replies, upto, within));
                if is_ahead && upto.hlc.ms() <= context.latest_id_ms() {
                    flags.push((thread.root, Flag::ThreadRead(upto.event().log, upto)));
                }
            }
            FlagChange::Follow(root, follows) => {
                flags.push((root.in_room(room), Flag::Follows(mid, follows)));
                // Replies from before they followed it are not new.
                if follows
                    && let Some(thread) = find_thread(root)
                    && !thread.is_following
                {
                    flags.extend(thread_read(
                        thread.root,
                        &thread.newest_replies,
                        Key::MAX,
                        within,
                    ));
                }
            }
            FlagChange::Save(message, is_saved) => {
                flags.push((message.in_room(room), Flag::Saved(mid, is_saved)))
            }
            FlagChange::MarkUnread(message) => {
                flags.extend(unmark(found, mid));
                flags.push((message.in_room(room), Flag::Unread(mid, true)));
            }
            FlagChange::ClearUnread => flags.extend(unmark(found, mid)),
            _ => {}
        }
    }

    // The greatest ID wins, so one in the future would block later changes.
    let latest_ms = context.latest_id_ms();
    if flags.iter().any(|(message, _)| mid.max(message.mid).unix_ms() > latest_ms) {
        return Err((
            ErrorReason::BadMid,
            "the request's time is in the future: use the server's clock".into(),
        ));
    }

    context.charge_extra(flags.len() as u64);
    write(context, flags)?;
    context.done();
    Ok(())
}

/// Marks what was found as read. If the read left items out, the request runs again for the rest.
fn clear(
    context: &mut RequestContext<'_>,
    scope: MarkAllRead,
    mid: Mid,
    found: &FoundActivity,
    within: &Vector,
) -> Result<(), Refusal> {
    let mut flags = all_read(found, Key::MAX, within);
    let latest = Mid::at(context.latest_id_ms(), 0);

    // "Mark as unread" would keep a conversation's items unread, so undo it too.
    let has_items = |room| found.items.iter().any(|item| item.message.room == room);
    let marks = unmark(found, mid.min(latest));
    flags.extend(
        marks.filter(|(message, _)| scope != MarkAllRead::Activity || has_items(message.room)),
    );
    if scope != MarkAllRead::Activity {
        context.mark(&found.newest)?;
    }

    if write(context, flags)? && found.next.is_some() {
        context.rerun_when_durable();
    } else {
        context.done();
    }
    Ok(())
}

/// Writes the requester's flags, and returns whether there were any. Later responses wait until the
/// flags are on disk.
fn write(context: &mut RequestContext<'_>, mut flags: Vec<NewFlag>) -> Result<bool, Refusal> {
    if !context.has_feature(FLAG) {
        // Until every server supports flags, read markers take the place of these two.
        flags.retain(|(_, flag)| !matches!(flag, Flag::Seen | Flag::ThreadRead(..)));
    }

    let Some(last) = context.write_flags(&flags)? else { return Ok(false) };
    context.await_own(last);
    Ok(true)
}
