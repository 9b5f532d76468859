//! Passes on message updates: each action is reported once, and a deleted message stays deleted
//! even if a lagging server still sends it.

use std::collections::{BTreeSet, VecDeque};

use super::Client;
use super::io::Output;
use crate::chat::features::Tell as _;
use crate::chat::features::timeline::annotations::MessagesStale;
use crate::types::event::Identity;
use crate::types::message::MessageUpdate;
use crate::wire::session::{Fact, Line};

/// How many actions and deleted messages are remembered. A server replays fewer than this.
const REMEMBERED_MAX: usize = 16_384;

/// What the client remembers of earlier updates.
#[derive(Clone, Debug, Default)]
pub(super) struct SeenUpdates {
    /// The identities of reported actions and of deleted messages.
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

    /// Whether this is a message whose deletion was reported.
    pub(super) fn is_deleted(&self, line: &Line) -> bool {
        line.identity().is_some_and(|message| self.seen.contains(&message))
    }

    /// Records an update, and removes its cause if that was reported before.
    pub(super) fn deduplicate(&mut self, fact: Fact) -> Fact {
        let Some(mut update) = MessageUpdate::read(&fact) else { return fact };
        if update.annotations.is_deleted {
            self.insert(update.message);
        }
        let repeated = update
            .cause
            .take_if(|cause| !self.insert(Identity::of_change(cause.account, cause.mid)));
        if repeated.is_some() { update.to_fact() } else { fact }
    }
}

impl Client {
    /// Reports that shown messages may be outdated after a failover. A server that was behind may
    /// have sent older states than the cursor covers, and no server replays updates for a room that
    /// has to be reopened.
    pub(super) fn check_for_missed_updates(&mut self, is_server_behind: bool, reopens: bool) {
        let was_behind = std::mem::replace(&mut self.updates.is_server_behind, is_server_behind);
        if was_behind || reopens {
            self.outputs.push_back(Output::Tell(MessagesStale::missed(None).to_fact()));
        }
    }
}
