//! A user's Activity: the list of *items* that concern them, such as mentions and replies in the
//! threads that they follow. This module queries the disk's index (`store/activity.rs`), and writes
//! *flags*: private events which record that the user has, for example, seen or saved a message.
//!
//! Nothing that grows with use is kept in memory. A connected user's unread items are read from the
//! disk again when they change. Each such read has a vector `within`: the events that the server
//! could show to clients at that time. The read ignores all other events.
//!
//! - `watchers.rs`: keeping connected clients current, and clearing items for clients that only
//!   send read markers
//! - `requests.rs`: lists, thread summaries and flags
//! - `recent.rs`: the latest flags, which cancel pushes

mod recent;
pub(crate) mod requests;
pub(crate) mod watchers;

use std::sync::Arc;

use chatty_protocol::features::account::settings::Setting;

use crate::chat::author::Author;
use crate::chat::features::account::settings::settings_of;
use crate::chat::history::read_markers::ReadMarkers;
use crate::chat::state::{Refusal, ReplicatedState};
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::store::Query;
use crate::store::activity::{ActivityKind, ActivityQuery, Detail, FoundActivity, Membership};
use crate::types::event::Identity;
use crate::types::flag::Flag;
use crate::types::id::{AccountId, Log, Mid, RequestId, RoomId};
use crate::types::time::{Hlc, Key, Now};
use crate::types::vector::Vector;
use crate::wire::session::ErrorReason;

pub(crate) use watchers::Activity;

/// The ID of all flag events: "flag" in ASCII. They are never retried by ID, so it contains no time
/// and is not indexed on disk.
const FLAG_MID: Mid = Mid::new(0x666c_6167);

/// A message, and a flag that is to be written for it.
pub(crate) type NewFlag = (Identity, Flag);

/// The key of the event that marks the cluster's first use of Activity, if there is one yet.
fn first_use(state: &ReplicatedState) -> Option<Key> {
    state.written_by(&registers::activity_used().raw())
}

/// Whether the cluster has begun to use Activity. Until then, the mentions that older servers
/// stored are not indexed, so rooms count all mentions.
pub(crate) fn has_begun(chat: &Chat) -> bool {
    first_use(&chat.state).is_some()
}

/// Makes the cluster begin to use Activity, if it has not yet. This writes an event that keeps
/// older servers away from the cluster and its data, and starts the indexing of the messages that
/// they stored. Returns that event's key if this call wrote it.
pub(crate) fn begin_using(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
) -> Result<Option<Key>, Refusal> {
    if has_begun(chat) {
        return Ok(None);
    }

    let nobody = Author::without_session(AccountId::new(0));
    chat.write_change(node, now, nobody, registers::activity_used(), &()).map(Some)
}

/// When an account joined a conversation and what it has read there, or `None` if it is not a
/// member.
fn membership_in(
    state: &ReplicatedState,
    marks: &ReadMarkers,
    account: AccountId,
    room: RoomId,
) -> Option<Membership> {
    let joined = match state.membership(room, account) {
        Some((key, _)) if state.is_member(room, account) => key,
        // Both parties belong to a direct conversation from its start.
        _ if state.direct_with(room, account).is_some() => Key::MIN,
        _ => return None,
    };

    let read = marks.read_state(state, (account, room));
    // What precedes the join counts as read too.
    let read_upto = joined.max(read.since());
    Some(Membership { joined, read_upto, seen: read.to_vector() })
}

/// The disk query for an account's Activity in `room`, or with `None` in all conversations.
/// `detail` says what the query returns.
pub(super) fn query(
    state: &ReplicatedState,
    marks: &ReadMarkers,
    account: AccountId,
    room: Option<RoomId>,
    within: Arc<Vector>,
    detail: Detail,
) -> Query {
    let membership = |room: RoomId| Some((room, membership_in(state, marks, account, room)?));
    let memberships = match room {
        Some(room) => membership(room).into_iter().collect(),
        None => state
            .memberships(account)
            .chain(state.directs(account))
            .filter_map(membership)
            .collect(),
    };

    let blocked =
        settings_of(state, account).settings.into_iter().filter_map(|setting| match setting {
            Setting::Ignored(other) => Some(other),
            Setting::Muted(_) | Setting::Word(_) => None,
        });

    // Until Activity is first used, every message counts as older than that.
    let first_use = first_use(state).unwrap_or(Key::MAX);
    Query::Activity(Arc::new(ActivityQuery {
        account,
        room,
        memberships,
        first_use,
        blocked: blocked.collect(),
        within,
        detail,
    }))
}

/// The flags that mark the thread under `root` as read up to the key `upto`. `newest_replies` has
/// the thread's newest reply in each log.
///
/// There is one flag for each log, so a reply that this server receives later stays unread wherever
/// it sorts: it always follows the earlier replies of its own log.
fn thread_read_flags(
    root: Identity,
    newest_replies: &[(Log, Key)],
    upto: Key,
    within: &Vector,
) -> Vec<NewFlag> {
    let mut flags = Vec::new();
    for (log, newest) in newest_replies {
        // A log is left out if clients can't be shown its newest reply yet. The log of `upto` is an
        // exception, because the user has seen that one up to there.
        if within.covers(newest.event()) || upto.event().log == *log {
            flags.push((root, Flag::ThreadRead(*log, upto.min(*newest))));
        }
    }
    flags
}

/// The flags that mark the found items as read, up to the key `upto`.
fn all_read_flags(found: &FoundActivity, upto: Key, within: &Vector) -> Vec<NewFlag> {
    let mut flags = Vec::new();
    for item in &found.items {
        if item.kind == ActivityKind::Thread {
            flags.extend(thread_read_flags(item.message, &item.newest_replies, upto, within));
        } else if item.key <= upto {
            flags.push((item.message, Flag::Seen));
        }
    }
    flags
}

/// The flags that undo every "Mark as unread" that was found. Each wins against the marks whose
/// request IDs are less than `mid`.
fn undo_mark_unread(found: &FoundActivity, mid: Mid) -> impl Iterator<Item = NewFlag> + '_ {
    found.marked_unread.iter().map(move |(message, ..)| (*message, Flag::Unread(mid, false)))
}

/// Writes an account's flags. Returns the key of the last event, or `None` if there are no flags.
pub(crate) fn write_flags(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    account: AccountId,
    flags: &[NewFlag],
) -> Result<Option<Key>, Refusal> {
    if flags.is_empty() {
        return Ok(None);
    }

    // The request ID is a placeholder, since only the error's code and reason are passed on.
    Chat::check_writable(node, RequestId(0))?;
    begin_using(chat, node, now)?;
    let mut last_key = None;
    for (message, flag) in flags {
        let change = flag.to_change((*message).into());
        let written =
            node.append_change(now, Hlc::default(), (message.room, account, FLAG_MID), &change);
        last_key = Some(written.map_err(|error| (ErrorReason::Forbidden, error))?);
    }
    Ok(last_key)
}
