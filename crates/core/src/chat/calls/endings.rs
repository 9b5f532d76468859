//! Records how a call has ended, by editing the message that announced it: how long the call
//! lasted, or that it was declined or not answered.
//!
//! Every server follows each call, and the one that loses the last participant writes the edit in
//! the caller's name. If that server has vanished, the others do, so there may be several edits.
//! The edit that reports the longest call has the greatest ID, and wins.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use super::Calls;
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

/// How long a call without participants is still followed, in case they come back.
const IDLE_LASTS: Duration = Duration::from_mins(10);
/// How long participants who have vanished with their server have to come back before their call
/// counts as ended.
const VANISHED_LASTS: Duration = Duration::from_secs(20);
/// The most calls that are followed.
const CALLS_MAX: usize = 10_000;
/// A call that starts longer than this after an announcement is another one.
const STARTS_WITHIN_MS: u64 = 120_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Endings {
    latest: BTreeMap<RoomId, Followed>,
    /// Vanished calls that a newer one has replaced, until their endings are written.
    replaced: Vec<Followed>,
}

/// A conversation's latest announcement, and its call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Followed {
    message: Identity,
    text: String,
    /// When the call first and last had two participants, in Unix milliseconds.
    together_ms: Option<RangeInclusive<u64>>,
    /// Whether the call had at least two participants at the last update.
    is_together: bool,
    is_declined: bool,
    stage: Stage,
    /// When the call last had a participant.
    active_at: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Stage {
    /// The message has been sent, but nobody has joined yet.
    Announced,
    Running {
        /// Whether it has a participant on this server.
        is_here: bool,
    },
    /// Its last participants were on a server that can't be reached.
    Vanished,
    Ended,
}

impl Endings {
    /// Starts to follow a call if the event announces one.
    pub(super) fn on_event(&mut self, now: Time, event: &Event) {
        let Some(text) = event.text().filter(|text| may_be_announcement(text)) else { return };
        let Some(message) = event.identity() else { return };
        if event.message_kind() != Kind::Call {
            return;
        }

        self.latest.retain(|_, call| now < call.active_at + IDLE_LASTS);
        let latest = self.latest.get(&message.room);
        let is_newest = latest.is_none_or(|call| call.message.mid < message.mid);
        if is_newest && Ending::split(text).is_none() && self.latest.len() < CALLS_MAX {
            let call = Followed {
                message,
                text: text.to_owned(),
                together_ms: None,
                is_together: false,
                is_declined: false,
                stage: Stage::Announced,
                active_at: now,
            };
            let earlier = self.latest.insert(message.room, call);
            if let Some(earlier) = earlier
                && earlier.stage == Stage::Vanished
            {
                self.replaced.push(earlier);
            }
        }
    }

    pub(super) fn on_declined(&mut self, room: RoomId) {
        self.latest.entry(room).and_modify(|call| call.is_declined = true);
    }

    /// Whether an ending will become due without another event.
    pub(super) fn is_waiting(&self) -> bool {
        !self.replaced.is_empty() || self.latest.values().any(|call| call.stage == Stage::Vanished)
    }
}

impl Followed {
    /// Updates the call from the table. Returns whether this server has to write its ending now.
    fn update(&mut self, calls: &Calls, room: RoomId, now: Time, now_ms: u64) -> bool {
        let participants = calls.present(room).count();
        if participants > 0 || matches!(self.stage, Stage::Running { .. }) {
            self.active_at = now;
        }

        let was_together = self.is_together;
        self.is_together = participants > 1;
        if was_together || self.is_together {
            let start_ms = self.together_ms.as_ref().map_or(now_ms, |span| *span.start());
            self.together_ms = Some(start_ms..=now_ms);
        }

        if participants > 0 {
            let is_here = routes_of(calls, room).any(|route| matches!(route, Route::Here(Some(_))));
            self.stage = Stage::Running { is_here };
            return false;
        }

        let have_all_left = routes_of(calls, room).next().is_some()
            && routes_of(calls, room).all(|route| !matches!(route, Route::Lost(_)));
        let (stage, is_due) = match self.stage {
            Stage::Running { is_here: true } => (Stage::Ended, true),
            // The last participant was on another server, which writes the ending.
            Stage::Running { .. } if have_all_left => (Stage::Ended, false),
            Stage::Running { .. } => (Stage::Vanished, false),
            Stage::Vanished if now >= self.active_at + VANISHED_LASTS => (Stage::Ended, true),
            stage => (stage, false),
        };
        self.stage = stage;
        is_due
    }
}

/// The routes to all seats of a call, including those of users who have left or are lost.
fn routes_of(calls: &Calls, room: RoomId) -> impl Iterator<Item = Route> {
    let seats = calls.table.get(&room).into_iter().flat_map(BTreeMap::values);
    seats.map(|(_, route)| *route)
}

/// Follows the new table, and writes the endings that this server is responsible for.
pub(super) fn record(chat: &mut Chat, node: &mut Node, now: Now, now_ms: u64) {
    let mut endings = std::mem::take(&mut chat.calls.endings);
    for call in endings.replaced.drain(..) {
        write(chat, node, now, now_ms, &call);
    }

    endings.latest.retain(|_, call| {
        let is_recent = now_ms < call.message.mid.unix_ms().saturating_add(STARTS_WITHIN_MS);
        now.time < call.active_at + IDLE_LASTS && (call.stage != Stage::Announced || is_recent)
    });

    for (room, call) in &mut endings.latest {
        let is_due = call.update(&chat.calls, *room, now.time, now_ms);
        if is_due {
            write(chat, node, now, now_ms, call);
        }
    }
    chat.calls.endings = endings;
}

/// Edits a call's announcement to add its ending.
fn write(chat: &mut Chat, node: &mut Node, now: Now, now_ms: u64, call: &Followed) {
    let author = call.message.account;
    if node.writable().is_err()
        || is_removed(&chat.state, now_ms, author)
        || chat.state.is_deleted(call.message.room)
    {
        return;
    }

    // The rank is added to the edit's ID, so it decides which of several servers' edits wins.
    let (ending, rank) = match &call.together_ms {
        None if call.is_declined => (Ending::Declined, 2),
        None => (Ending::Unanswered, 1),
        Some(span) => {
            let seconds = span.end().saturating_sub(*span.start()) / 1000;
            (Ending::Lasted(u32::try_from(seconds).unwrap_or(u32::MAX)), 3 + u128::from(seconds))
        }
    };
    let text = ending.added_to(&call.text);
    let mid = Mid::new(call.message.mid.bits().saturating_add(rank));
    let edit = (call.message, AnnotationKind::Edit { text, salt: chat.salts.next() });

    // After a failure, the announcement only lacks its ending.
    _ = chat.append_annotation(node, now, Hlc::default(), (author, mid), edit, |_| Vec::new());
}
