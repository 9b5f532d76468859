//! Adds to a call's announcement how long the call has lasted, or that nobody has answered.
//!
//! Every server follows each call, and the one that loses the last participant writes an edit in the caller's name. Several may
//! do so, as after a partition or a failover. A longer call gets a greater ID, so its edit wins.

use std::collections::BTreeMap;
use std::time::Duration;

use super::routes::Route;
use crate::chat::Chat;
use crate::chat::access::is_removed;
use crate::node::Node;
use crate::types::annotation::AnnotationKind;
use crate::types::call::{Ending, may_be_announcement};
use crate::types::content::Kind;
use crate::types::event::{Event, Identity};
use crate::types::id::{Mid, RoomId};
use crate::types::time::{Hlc, Now, Time};

/// For how long a call without participants may still go on, because they come back.
const IDLE_LASTS: Duration = Duration::from_mins(10);
/// The most calls that are followed.
const CALLS_MAX: usize = 10_000;
/// A call that starts longer than this after an announcement is another one.
const STARTS_WITHIN_MS: u64 = 120_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Endings(BTreeMap<RoomId, Followed>);

/// A conversation's latest announcement, and its call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Followed {
    message: Identity,
    text: String,
    /// When it first had two participants, in Unix milliseconds.
    answered_ms: Option<u64>,
    has_started: bool,
    /// Whether it had a participant on this server when the table was last made.
    was_here: bool,
    active_at: Time,
}

impl Endings {
    pub(super) fn on_event(&mut self, now: Time, event: &Event) {
        let Some(text) = event.text().filter(|text| may_be_announcement(text)) else { return };
        let Some(message) = event.identity().filter(|_| event.message_kind() == Kind::Call) else {
            return;
        };
        self.0.retain(|_, call| now < call.active_at + IDLE_LASTS);
        let is_newest = self.0.get(&message.room).is_none_or(|call| call.message.mid < message.mid);
        if is_newest && Ending::split(text).is_none() && self.0.len() < CALLS_MAX {
            let call = Followed {
                message,
                text: text.to_owned(),
                answered_ms: None,
                has_started: false,
                was_here: false,
                active_at: now,
            };
            self.0.insert(message.room, call);
        }
    }
}

/// Follows the new table, and writes the endings of the calls whose last participant was here.
pub(super) fn record(chat: &mut Chat, node: &mut Node, now: Now, now_ms: u64) {
    let mut endings = std::mem::take(&mut chat.calls.endings);
    endings.0.retain(|_, call| {
        let is_recent = now_ms < call.message.mid.unix_ms().saturating_add(STARTS_WITHIN_MS);
        now.time < call.active_at + IDLE_LASTS && (call.has_started || is_recent)
    });
    for (room, call) in &mut endings.0 {
        let participants = chat.calls.present(*room).count();
        let mut seats = chat.calls.table.get(room).into_iter().flat_map(BTreeMap::values);
        let is_here = seats.any(|(_, route)| matches!(route, Route::Here(Some(_))));
        let was_here = std::mem::replace(&mut call.was_here, is_here);
        if participants > 0 {
            call.has_started = true;
            call.active_at = now.time;
            call.answered_ms = call.answered_ms.or((participants > 1).then_some(now_ms));
        } else if was_here {
            write(chat, node, now, now_ms, call);
        }
    }
    chat.calls.endings = endings;
}

fn write(chat: &mut Chat, node: &mut Node, now: Now, now_ms: u64, call: &Followed) {
    let author = call.message.account;
    if node.writable().is_err()
        || is_removed(&chat.rooms, now_ms, author)
        || chat.rooms.is_deleted(call.message.room)
    {
        return;
    }
    let seconds = call
        .answered_ms
        .map(|ms| u32::try_from(now_ms.saturating_sub(ms) / 1000).unwrap_or(u32::MAX));
    let text = seconds.map_or(Ending::Unanswered, Ending::Lasted).added_to(&call.text);
    let rank = seconds.map_or(1, |seconds| 2 + u128::from(seconds));
    let mid = Mid::new(call.message.mid.bits().saturating_add(rank));
    let edit = (call.message, AnnotationKind::Edit { text, salt: chat.salts.next() });
    // After a failure, the announcement only lacks its ending.
    _ = chat.append_annotation(node, now, Hlc::default(), (author, mid), edit, |_| Vec::new());
}
