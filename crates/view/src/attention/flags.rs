//! The user's recent changes to their flags. A flag records that they have seen, saved or marked a
//! message, or follow or have read its thread.
//!
//! A change takes effect in this client at once, and is sent until a server accepts it. It is held
//! for a while after that, so that it can be sent again after a failover.

use std::time::Duration;

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::features::timeline::activity::MarkedUnread;
use chatty_protocol::features::timeline::flags::{CHANGES_MAX, FlagChange, SetFlags};
use chatty_protocol::id::RoomId;
use chatty_protocol::time::Time;

use crate::attention::throttle::Throttle;
use crate::model::ConversationId;
use crate::requests::{AttentionRequest, RequestPurpose, is_temporary};
use crate::session::Session;

/// The maximum number of held changes. Beyond it, the oldest accepted change is dropped, or else
/// the oldest of all. At worst, that leaves an item unread.
const HELD_MAX: usize = 1000;
/// For how long an accepted change is sent again after a failover, because the lost server may not
/// have passed it on.
const RESEND_WINDOW: Duration = Duration::from_secs(90);

/// The changes, oldest first, and at most one for each flag.
#[derive(Clone, Debug, Default)]
pub(crate) struct Flags {
    held: Vec<HeldChange>,
    throttle: Throttle,
}

#[derive(Clone, Debug)]
struct HeldChange {
    room: RoomId,
    change: FlagChange,
    /// The result of a [`FlagChange::MarkUnread`].
    marked: Option<MarkedUnread>,
    stage: Stage,
    /// Whether the server has reported the change's effect. If the server later reports otherwise,
    /// the flag has been changed again since.
    is_confirmed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Queued,
    Sent(Ticket),
    Accepted(Time),
}

impl Flags {
    pub(super) const fn deadline(&self) -> Option<Time> {
        self.throttle.deadline()
    }

    /// Records a change, which replaces an earlier one to the same flag.
    pub(crate) fn set(&mut self, room: RoomId, change: FlagChange) {
        self.hold(room, change, None);
    }

    pub(crate) fn mark_unread(&mut self, room: RoomId, marked: MarkedUnread) {
        self.hold(room, FlagChange::MarkUnread(marked.message), Some(marked));
    }

    fn hold(&mut self, room: RoomId, change: FlagChange, marked: Option<MarkedUnread>) {
        self.held.retain(|held| held.room != room || !is_same_flag(held.change, change));
        if self.held.len() >= HELD_MAX {
            let accepted =
                self.held.iter().position(|held| matches!(held.stage, Stage::Accepted(_)));
            self.held.remove(accepted.unwrap_or(0));
        }
        let stage = Stage::Queued;
        self.held.push(HeldChange { room, change, marked, stage, is_confirmed: false });
    }

    /// The held change to the same flag as this one.
    pub(crate) fn get(&self, room: RoomId, like: FlagChange) -> Option<FlagChange> {
        self.find(room, like).map(|held| held.change)
    }

    /// The held change to a conversation's "unread" mark. `Some(None)` means that the user has
    /// cleared the mark, and `None` that no change is held.
    pub(super) fn marked_unread(&self, room: RoomId) -> Option<Option<MarkedUnread>> {
        self.find(room, FlagChange::ClearUnread).map(|held| held.marked)
    }

    fn find(&self, room: RoomId, like: FlagChange) -> Option<&HeldChange> {
        self.held.iter().find(|held| held.room == room && is_same_flag(held.change, like))
    }

    /// Compares the sent changes with what the server reports, and drops those that have been
    /// overridden since. `has_effect` returns `None` for a change that the report omits.
    pub(crate) fn confirm(
        &mut self,
        room: RoomId,
        has_effect: impl Fn(FlagChange) -> Option<bool>,
    ) {
        self.held.retain_mut(|held| {
            let is_sent = held.room == room && held.stage != Stage::Queued;
            match has_effect(held.change) {
                Some(true) if is_sent => {
                    held.is_confirmed = true;
                    true
                }
                Some(false) if is_sent => !held.is_confirmed,
                _ => true,
            }
        });
    }

    /// The changes that no server has accepted. `ClearUnread` is left out, because it could undo a
    /// later mark from another device.
    pub(crate) fn unaccepted(&self) -> Vec<(RoomId, FlagChange)> {
        let is_waiting = |held: &&HeldChange| {
            !matches!(held.stage, Stage::Accepted(_)) && held.change != FlagChange::ClearUnread
        };
        self.held.iter().filter(is_waiting).map(|held| (held.room, held.change)).collect()
    }

    /// Queues everything again for a new server.
    pub(super) fn resend(&mut self) {
        for held in &mut self.held {
            held.stage = Stage::Queued;
            held.is_confirmed = false;
        }
    }

    /// Sends the queued changes without waiting for others.
    pub(crate) fn flush(&mut self, session: &mut Session) {
        self.throttle.expedite(session.now());
        self.advance(session);
    }

    /// Sends the queued changes if they are due, with one request for each conversation.
    pub(crate) fn advance(&mut self, session: &mut Session) {
        let now = session.now();
        let is_online = session.can_use_activity();
        let is_old = |at| is_online && now.since(at) > RESEND_WINDOW;
        self.held.retain(|held| !matches!(held.stage, Stage::Accepted(at) if is_old(at)));

        let is_queued = |held: &HeldChange| held.stage == Stage::Queued;
        if !self.throttle.poll(is_online && self.held.iter().any(is_queued), now) {
            return;
        }

        while let Some(room) = self.held.iter().find(|held| is_queued(held)).map(|held| held.room) {
            let batch = self.held.iter_mut().filter(|held| held.room == room && is_queued(held));
            let mut changes = Vec::new();
            for held in batch.take(CHANGES_MAX) {
                held.stage = Stage::Sent(session.next_ticket());
                changes.push(held.change);
            }

            let purpose = RequestPurpose::Attention(AttentionRequest::Flags);
            let request = SetFlags::new(room, changes);
            session.request_feature(ConversationId::default(), purpose, &request);
        }
    }

    /// Handles a response. Returns whether something that the user asked for was refused.
    pub(crate) fn on_response(
        &mut self,
        ticket: Ticket,
        failure: Option<&Failure>,
        now: Time,
    ) -> bool {
        let mut is_refused = false;
        self.held.retain_mut(|held| {
            if held.stage != Stage::Sent(ticket) {
                return true;
            }

            match failure {
                None => held.stage = Stage::Accepted(now),
                Some(failure) if is_temporary(failure) || !failure.is_certain() => {
                    held.stage = Stage::Queued;
                }
                // If this change were dropped, what is on screen would cause it again at once.
                Some(_) if is_automatic(held.change) => held.stage = Stage::Accepted(now),
                Some(_) => {
                    is_refused = true;
                    return false;
                }
            }
            true
        });
        is_refused
    }
}

/// Whether the client makes this kind of change by itself, as the user reads.
const fn is_automatic(change: FlagChange) -> bool {
    matches!(change, FlagChange::Seen(_) | FlagChange::ThreadRead(..) | FlagChange::ClearUnread)
}

fn is_same_flag(one: FlagChange, other: FlagChange) -> bool {
    use FlagChange::{ClearUnread, Follow, MarkUnread, Save, Seen, ThreadRead};
    match (one, other) {
        (Seen(one), Seen(other))
        | (ThreadRead(one, _), ThreadRead(other, _))
        | (Follow(one, _), Follow(other, _))
        | (Save(one, _), Save(other, _)) => one == other,
        (MarkUnread(_) | ClearUnread, MarkUnread(_) | ClearUnread) => true,
        _ => false,
    }
}
