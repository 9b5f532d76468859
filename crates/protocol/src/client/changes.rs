//! The changes that are not known to be replicated.
//!
//! After a failover, edits, deletions and reactions are sent again under their original IDs, by which
//! a later change still wins. Anything else could undo a later change, so it is only watched.

use std::collections::BTreeMap;

use super::Client;
use super::io::Output;
use super::request::OutgoingRequest;
use crate::bugs::bug;
use crate::features::durability::{ChangeStatus, WatchChange};
use crate::features::timeline::annotations::{DeleteMessage, EditMessage, React};
use crate::features::{Feature as _, Tell as _};
use crate::types::id::{AccountId, Mid};
use crate::types::time::{Key, Time};
use crate::wire::session::{CHANGE_STATUS_SINCE, Level};

/// The maximum number of changes that are tracked. One more replaces the oldest.
const CHANGES_MAX: usize = 512;
const RESENT: [u16; 3] = [EditMessage::NUMBER, DeleteMessage::NUMBER, React::NUMBER];

#[derive(Clone, Debug)]
struct Change {
    key: Key,
    is_overdue: bool,
    /// The request, if it is safe to send again.
    request: Option<OutgoingRequest>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct UnreplicatedChanges {
    account: Option<AccountId>,
    all: BTreeMap<Mid, Change>,
}

impl Client {
    /// The lowest level of this client's changes, or `None` until the server has reported it.
    pub fn change_level(&self) -> Option<Level> {
        let all = &self.changes.all;
        if all.values().any(|change| change.is_overdue) {
            return Some(Level::Stored);
        }
        all.is_empty().then_some(Level::Replicated)
    }

    /// The application is told when a change is overdue, and when none is any more.
    pub(super) fn on_change_status(&mut self, status: ChangeStatus) {
        let (ChangeStatus { mid, key, level }, all) = (status, &mut self.changes.all);
        if level.is_none() && !all.contains_key(&mid) {
            if all.len() >= CHANGES_MAX {
                all.pop_first();
            }
            let is_resent = |it: &&OutgoingRequest| matches!(it, OutgoingRequest::Feature { number, .. } if RESENT.contains(number));
            let request = self.requests.change(mid).filter(is_resent).cloned();
            all.insert(mid, Change { key, is_overdue: false, request });
        }
        // A change can have several events, and only the last one counts.
        let Some(change) =
            all.get_mut(&mid).filter(|it| it.key.origin != key.origin || it.key.seq <= key.seq)
        else {
            return;
        };
        let is_news = match level {
            None => {
                change.key = key;
                false
            }
            Some(Level::Stored) => !std::mem::replace(&mut change.is_overdue, true),
            Some(Level::Replicated) => {
                all.remove(&mid).is_some_and(|it| it.is_overdue)
                    && self.change_level() != Some(Level::Stored)
            }
        };
        if is_news {
            self.outputs.push_back(Output::Tell(status.to_fact()));
        }
    }

    /// Continues with the changes at a new server of version `minor`.
    pub(super) fn resume_changes(&mut self, now: Time, minor: u16) {
        let is_same_account =
            std::mem::replace(&mut self.changes.account, self.account) == self.account;
        // An unanswered request starts afresh.
        self.changes.all.retain(|mid, _| is_same_account && self.requests.change(*mid).is_none());
        for (mid, Change { key, request, .. }) in self.changes.all.clone() {
            if minor >= CHANGE_STATUS_SINCE {
                let id = self.request_id();
                self.requests.insert(
                    id,
                    None,
                    OutgoingRequest::feature(&WatchChange { mid, key }, mid),
                    None,
                    None,
                );
            } else {
                self.on_change_status(ChangeStatus::new(mid, key, Some(Level::Stored)));
            }
            if let Some(request) = request.filter(|_| !bug!(ChangeNotResent)) {
                let id = self.request_id();
                self.requests.insert(id, None, request, None, Some(now + self.patience()));
                self.requests.order_after_messages(id, self.outbox.last_submitted());
            }
        }
    }
}
