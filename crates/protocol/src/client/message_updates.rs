//! Passes on message updates: each action is reported once, and a deleted message stays deleted
//! even if a lagging server still sends it.

use std::collections::{BTreeSet, VecDeque};

use super::Client;
use super::io::Output;
use crate::features::FeatureUpdate as _;
use crate::features::timeline::annotations::MessagesStale;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid};
use crate::types::message::{Annotations, MessageUpdate};
use crate::wire::session::{Line, RawUpdate};

/// How many actions and deleted messages are remembered. A server replays fewer than this.
const REMEMBERED_MAX: usize = 16_384;

/// What the client remembers of earlier updates.
#[derive(Clone, Debug, Default)]
pub(super) struct SeenUpdates {
    /// The identities of reported actions, deleted messages and erased accounts.
    seen: BTreeSet<Identity>,
    order: VecDeque<Identity>,
    /// Whether the current server lacked events that the client had seen.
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

    fn knows_deletion(&self, message: &Identity) -> bool {
        self.seen.contains(message) || self.seen.contains(&erasure_of(message.account))
    }

    /// Whether this is a message whose deletion was reported.
    pub(super) fn is_deleted(&self, entry: &Line) -> bool {
        entry.identity().is_some_and(|message| self.knows_deletion(&message))
    }

    /// Records an update, and removes what was reported before or precedes a reported deletion.
    fn deduplicate(&mut self, update: &mut MessageUpdate) {
        if update.annotations.is_deleted {
            self.insert(update.message);
        } else if self.knows_deletion(&update.message) {
            update.annotations = Annotations::deleted();
            update.cause = None;
        }
        update.cause.take_if(|cause| !self.insert(Identity::of_change(cause.account, cause.mid)));
    }
}

/// Stands for all messages of an account. No action has this ID.
const fn erasure_of(account: AccountId) -> Identity {
    Identity::of_change(account, Mid::new(0))
}

impl Client {
    /// Passes a fact on to the application.
    pub(super) fn emit_update(&mut self, mut raw_update: RawUpdate) {
        if let Some(mut update) = MessageUpdate::read(&raw_update) {
            self.updates.deduplicate(&mut update);
            self.rereads.apply(&update);
            raw_update = update.to_raw();
        } else if let Some(account) =
            MessagesStale::read(&raw_update).and_then(|stale| stale.erased)
        {
            self.updates.insert(erasure_of(account));
        }
        self.outputs.push_back(Output::Tell(raw_update));
    }

    /// Reports that shown messages may be outdated after a failover. A server that was behind may
    /// have sent older states than the cursor covers, and no server replays updates for a room that
    /// has to be reopened.
    pub(super) fn check_for_missed_updates(&mut self, is_server_behind: bool, reopens: bool) {
        let was_behind = std::mem::replace(&mut self.updates.is_server_behind, is_server_behind);
        if was_behind || reopens {
            self.outputs.push_back(Output::Tell(MessagesStale::missed(None).to_raw()));
        }
    }
}
