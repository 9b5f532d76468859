//! Passes updates about messages on to the application, and corrects them after a failover.
//!
//! A [`MessageUpdate`] has a message's whole state, and may have a *cause*: the action that led to
//! that state, such as an edit or a reaction. A new server may repeat updates, or be behind the
//! last one. So the client remembers enough to report each action only once, and to keep a deleted
//! message deleted.

use std::collections::{BTreeSet, VecDeque};

use super::Client;
use super::io::Output;
use crate::features::FeatureUpdate as _;
use crate::features::timeline::annotations::MessagesStale;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid};
use crate::types::message::{Annotations, MessageUpdate};
use crate::wire::session::{Line, RawUpdate};

/// How many identities [`SeenUpdates`] remembers. A server replays fewer updates than this.
const REMEMBERED_MAX: usize = 16_384;

/// What the client remembers of earlier updates.
#[derive(Clone, Debug, Default)]
pub(super) struct SeenUpdates {
    /// The identities of reported actions and of deleted messages, and a marker for each account
    /// whose messages were all deleted: see [`erasure_marker`].
    seen: BTreeSet<Identity>,
    /// The same identities, oldest first.
    order: VecDeque<Identity>,
    /// Whether, at the latest attach, the server lacked events that the client had seen.
    is_server_behind: bool,
}

impl SeenUpdates {
    /// Records an identity, and returns whether it is new.
    fn insert(&mut self, identity: Identity) -> bool {
        let is_new = self.seen.insert(identity);
        if is_new {
            self.order.push_back(identity);
        }

        if self.order.len() > REMEMBERED_MAX
            && let Some(oldest) = self.order.pop_front()
        {
            self.seen.remove(&oldest);
        }
        is_new
    }

    /// Forgets all deletions, because a restore may have lost them. The reported actions stay.
    pub(super) fn forget_deletions(&mut self) {
        self.order.retain(|seen| seen.is_of_change() && *seen != erasure_marker(seen.account));
        self.seen = self.order.iter().copied().collect();
    }

    /// Whether a message is known to be deleted, alone or with all messages of its sender.
    fn knows_deletion(&self, message: &Identity) -> bool {
        self.seen.contains(message) || self.seen.contains(&erasure_marker(message.account))
    }

    /// Whether `entry` is a message whose deletion was reported.
    pub(super) fn is_deleted(&self, entry: &Line) -> bool {
        entry.identity().is_some_and(|message| self.knows_deletion(&message))
    }

    /// Records an update, and corrects it by what the client already knows.
    fn record_and_correct(&mut self, update: &mut MessageUpdate) {
        if update.annotations.is_deleted {
            self.insert(update.message);
        } else if self.knows_deletion(&update.message) {
            // The update is from before the deletion, and must not bring the message back.
            update.annotations = Annotations::deleted();
            update.cause = None;
        }

        // If the action was reported before, pass on only the message's state.
        if let Some(cause) = &update.cause {
            let is_new_action = self.insert(Identity::of_change(cause.account, cause.mid));
            if !is_new_action {
                update.cause = None;
            }
        }
    }
}

/// The identity that records that all messages of an account were deleted. It has the form of an
/// action's identity, but no real action has the ID 0.
const fn erasure_marker(account: AccountId) -> Identity {
    Identity::of_change(account, Mid::new(0))
}

impl Client {
    /// Passes any update on to the application. A [`MessageUpdate`] is corrected first.
    pub(super) fn emit_update(&mut self, mut raw_update: RawUpdate) {
        if let Some(mut update) = MessageUpdate::read(&raw_update) {
            self.updates.record_and_correct(&mut update);
            // A refetch may hold a copy of the message that it has not delivered yet.
            self.rereads.apply(&update);
            raw_update = update.to_raw();
        } else if let Some(stale) = MessagesStale::read(&raw_update)
            && let Some(account) = stale.erased
        {
            self.updates.insert(erasure_marker(account));
        }
        self.outputs.push_back(Output::Tell(raw_update));
    }

    /// After an attach, tells the application to reload its messages if it may have missed updates.
    /// That can happen in two ways:
    ///
    /// - The previous server was behind. It may have sent outdated states, and the new server does
    ///   not replay the newer ones, because the cursor covers them.
    /// - The client has to reopen rooms at the new server. No updates are replayed for such a room.
    ///
    /// `is_server_behind` describes the new server, and is remembered for the next attach.
    pub(super) fn check_for_missed_updates(&mut self, is_server_behind: bool, reopens_rooms: bool) {
        let was_previous_server_behind = self.updates.is_server_behind;
        self.updates.is_server_behind = is_server_behind;

        if was_previous_server_behind || reopens_rooms {
            let stale_in_all_rooms = MessagesStale::missed(None);
            self.outputs.push_back(Output::Tell(stale_in_all_rooms.to_raw()));
        }
    }
}
