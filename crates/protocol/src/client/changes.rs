//! Tracks the client's changes, such as edits and bans, until they are known to be replicated.
//!
//! After a failover, edits, deletions and reactions are sent again. They keep their original IDs,
//! so a later change still wins. Restrictions, such as bans, are taken along too: see
//! `restrictions.rs`. Resending anything else could undo a later change, so the client only watches
//! it, and notifies the user if it is lost.

use std::collections::BTreeMap;

use super::Client;
use super::change_summary::ChangeSummary;
use super::io::Output;
use super::request::OutgoingRequest;
use crate::bugs::bug;
use crate::features::durability::{ChangeLost, ChangeStatus, WatchChange};
use crate::features::timeline::annotations::{DeleteMessage, EditMessage, React};
use crate::features::{Feature as _, FeatureUpdate as _};
use crate::text;
use crate::types::id::{AccountId, Mid};
use crate::types::time::{Key, Time};
use crate::wire::session::{CHANGE_STATUS_SINCE, Level};

/// The maximum number of changes that are tracked. One more replaces the oldest.
const CHANGES_MAX: usize = 512;

#[derive(Clone, Debug)]
struct Change {
    /// The key of the change's last event.
    key: Key,
    /// Whether the change was reported as only stored, and not yet replicated.
    is_overdue: bool,
    summary: ChangeSummary,
    /// The request, if it is safe to send again.
    request: Option<OutgoingRequest>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct UnreplicatedChanges {
    /// The account that made the changes.
    account: Option<AccountId>,
    all: BTreeMap<Mid, Change>,
    /// The last change that was reported as lost in this session. Equal losses in a row are
    /// reported only once.
    last_lost: Option<ChangeSummary>,
}

impl OutgoingRequest {
    const fn is_safe_to_resend(&self) -> bool {
        matches!(
            self,
            Self::Feature {
                number: EditMessage::NUMBER | DeleteMessage::NUMBER | React::NUMBER,
                ..
            }
        )
    }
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

    /// Records a change's status. The application is notified when a change becomes overdue, and
    /// when the last overdue one is replicated.
    pub(super) fn on_change_status(&mut self, status: ChangeStatus) {
        let ChangeStatus { mid, key, level } = status;

        // The first status has no level. It only says that the server has accepted the change.
        if level.is_none() && !self.changes.all.contains_key(&mid) {
            self.track_change(mid, key);
        }

        // A change can have several events, and only the last one counts.
        let Some(change) = self.changes.all.get_mut(&mid) else { return };
        if change.key.origin == key.origin && change.key.seq > key.seq {
            return;
        }

        let should_notify = match level {
            None => {
                change.key = key;
                false
            }
            Some(Level::Stored) => {
                let was_overdue = change.is_overdue;
                change.is_overdue = true;
                !was_overdue
            }
            Some(Level::Replicated) => {
                let was_overdue = change.is_overdue;
                self.changes.all.remove(&mid);
                was_overdue && self.change_level() != Some(Level::Stored)
            }
        };
        if should_notify {
            self.outputs.push_back(Output::Tell(status.to_raw()));
        }
    }

    fn track_change(&mut self, mid: Mid, key: Key) {
        let request = self.requests.change(mid);
        let summary = match request {
            Some(request) => ChangeSummary::of(request, &self.rooms),
            None => ChangeSummary::OTHER,
        };
        let request = request.filter(|request| request.is_safe_to_resend()).cloned();

        if self.changes.all.len() >= CHANGES_MAX {
            self.changes.all.pop_first();
        }
        self.assume_restriction(key, summary.dependents());
        self.changes.all.insert(mid, Change { key, is_overdue: false, summary, request });
    }

    pub(super) fn on_change_lost(&mut self, lost: ChangeLost) {
        // The application may still show what the change did.
        self.outputs.push_back(Output::Tell(lost.to_raw()));

        let is_lost = |_: &Mid, change: &mut Change| change.key == lost.key;
        let Some((_, change)) = self.changes.all.extract_if(.., is_lost).next() else { return };

        let previous = self.changes.last_lost.replace(change.summary.clone());
        if previous.as_ref() != Some(&change.summary) {
            self.notify(text!(
                "change-lost",
                "this was lost with a server's disk, so do it again if you still want it: {change}",
                change = change.summary.text(&self.rooms)
            ));
        }
    }

    /// Asks a new server of version `minor` to watch the changes, and resends those that are safe
    /// to resend.
    pub(super) fn resume_changes(&mut self, now: Time, minor: u16) {
        let is_same_account = self.changes.account == self.account;
        self.changes.account = self.account;
        self.changes.last_lost = None;

        // A request that is still unanswered will be sent again, and its change is then tracked
        // anew.
        self.changes.all.retain(|mid, _| is_same_account && self.requests.change(*mid).is_none());

        // An edit has text, which must not reach a server that lacks a restriction.
        let is_holding_back = self.restrictions.is_any_missing();
        if is_holding_back && self.changes.all.values().any(|change| change.request.is_some()) {
            self.notify(text!(
                "changes-held-back",
                "your recent edits, deletions and reactions will only be delivered when your last server is back"
            ));
        }

        let can_resend = !is_holding_back && !bug!(ChangeNotResent);
        for (mid, Change { key, request, .. }) in self.changes.all.clone() {
            if minor >= CHANGE_STATUS_SINCE {
                let id = self.request_id();
                let watch = OutgoingRequest::feature(&WatchChange { mid, key }, mid);
                self.requests.insert(id, None, watch, None, None);
            } else {
                // An older server cannot report the status, so the change counts as overdue.
                self.on_change_status(ChangeStatus::new(mid, key, Some(Level::Stored)));
            }

            if can_resend && let Some(request) = request {
                let id = self.request_id();
                self.requests.insert(id, None, request, None, Some(now + self.patience()));
                self.requests.order_after_messages(id, self.outbox.last_submitted());
            }
        }
    }
}
