//! Adds to a call's announcement how long the call has lasted, or that nobody has answered.
//!
//! Every server follows each call, and the one that loses the last participant writes an edit in the caller's name. If that server
//! has vanished, the others do. So there may be several edits. A longer call gets a greater ID, and its edit wins.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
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
/// How long participants who have vanished with their server have to come back before their call counts as ended.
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
    /// When it first and last had two participants, in Unix milliseconds.
    together_ms: Option<RangeInclusive<u64>>,
    is_together: bool,
    is_declined: bool,
    stage: Stage,
    /// When it last had a participant.
    active_at: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Stage {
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
    pub(super) fn on_event(&mut self, now: Time, event: &Event) {
        let Some(text) = event.text().filter(|text| may_be_announcement(text)) else { return };
        let Some(message) = event.identity().filter(|_| event.message_kind() == Kind::Call) else {
            return;
        };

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
            self.replaced.extend(earlier.filter(|call| call.stage == Stage::Vanished));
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
        let participants = chat.calls.present(*room).count();
        let routes = || {
            let seats = chat.calls.table.get(room).into_iter().flat_map(BTreeMap::values);
            seats.map(|(_, route)| route)
        };
        if participants > 0 || matches!(call.stage, Stage::Running { .. }) {
            call.active_at = now.time;
        }

        if std::mem::replace(&mut call.is_together, participants > 1) || participants > 1 {
            let start_ms = call.together_ms.as_ref().map_or(now_ms, |span| *span.start());
            call.together_ms = Some(start_ms..=now_ms);
        }

        if participants > 0 {
            let is_here = routes().any(|route| matches!(route, Route::Here(Some(_))));
            call.stage = Stage::Running { is_here };
            continue;
        }

        let have_all_left =
            routes().next().is_some() && routes().all(|route| !matches!(route, Route::Lost(_)));
        let (stage, is_due) = match call.stage {
            Stage::Running { is_here: true } => (Stage::Ended, true),
            // The server of the last one writes the ending.
            Stage::Running { .. } if have_all_left => (Stage::Ended, false),
            Stage::Running { .. } => (Stage::Vanished, false),
            Stage::Vanished if now.time >= call.active_at + VANISHED_LASTS => (Stage::Ended, true),
            stage => (stage, false),
        };
        call.stage = stage;
        if is_due {
            write(chat, node, now, now_ms, call);
        }
    }
    chat.calls.endings = endings;
}

fn write(chat: &mut Chat, node: &mut Node, now: Now, now_ms: u64, call: &Followed) {
    let author = call.message.account;
    if node.writable().is_err()
        || is_removed(&chat.state, now_ms, author)
        || chat.state.is_deleted(call.message.room)
    {
        return;
    }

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
