//! Lets the owner and administrators read the audit log, one page at a time, newest first.
//!
//! Each [`AuditEntry`] records one *action*, such as a ban. Its *actor* is the user who acted, and
//! its *target* is the user who was acted on. The client turns an entry into a sentence with
//! [`AuditEntry::to_text`].
//!
//! An entry about a private room can be *redacted*. If the owner doesn't moderate that room, they
//! learn who did what, but not where or to whom.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use super::{AuditAction, AuditCategory};
use crate::text;
use crate::types::id::AccountId;
use crate::types::time::Key;
use crate::types::translatable::Text;

/// The maximum number of entries in one response.
pub const ENTRIES_PER_PAGE: usize = 50;

/// Requests a page of the audit log. Only the owner and administrators can do this.
///
/// - Response: `AuditPage` (107), then `Done`.
#[request(162, Reads, response = AuditPage, matches = |request, page| page.request == *request)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReadAuditLog {
    /// If set, only actions of this category are listed.
    pub category: Option<AuditCategory>,
    /// If set, only actions with this user as their actor or target are listed.
    pub user: Option<AccountId>,
    /// The [`AuditPage::next`] of the previous page, or `None` for the first page.
    pub before: Option<Key>,
}

/// A page of the audit log.
#[update(107)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct AuditPage {
    /// The request that this page answers.
    pub request: ReadAuditLog,
    /// The entries, newest first. A page can be empty even though more pages follow.
    pub entries: Vec<AuditEntry>,
    /// Where the next page starts, or `None` if there are no older entries. The position is valid
    /// on every server.
    pub next: Option<Key>,
    /// False while the server may lack entries from servers that it can't reach.
    pub is_complete: bool,
}

/// The record of one action in the audit log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct AuditEntry {
    /// The entry's ID, which is the same on every server.
    pub id: String,
    /// When the action happened, in Unix milliseconds.
    pub at_ms: u64,
    /// What was done, as an [`AuditAction::code`] such as `user-banned`. A newer server may send a
    /// code that this version doesn't know.
    pub action: String,
    /// The user who acted, or `None` for a server operator.
    pub actor: Option<AuditUser>,
    /// The user who was acted on. `None` if the action has no target, or the entry is redacted.
    pub target: Option<AuditUser>,
    /// The room's name. `None` if the action has no room, or the entry is redacted.
    pub room: Option<String>,
    /// Depending on the action: a reason, a new value, a server's name or an ID. The text may be
    /// empty, and is not translated.
    pub detail: String,
    /// If the action is a ban, suspension or invitation that expires: when, in Unix milliseconds.
    pub until_ms: Option<u64>,
}

/// The actor or the target of an entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AuditUser {
    /// Their account.
    pub account: AccountId,
    /// Their current name.
    pub nick: String,
}

impl AuditEntry {
    /// The action's category, or `None` if this version doesn't know the action.
    pub fn category(&self) -> Option<AuditCategory> {
        AuditAction::from_code(&self.action).map(AuditAction::category)
    }

    /// A sentence that says who did what to whom. It leaves out the times and the `detail`.
    pub fn to_text(&self) -> Text {
        let actor: Text = match &self.actor {
            Some(user) => user.nick.as_str().into(),
            None => text!("audit-operator", "A server operator"),
        };
        let target_nick = self.target.as_ref().map_or("", |user| user.nick.as_str());
        let room_label = self.room.as_ref().map(|name| format!("#{name}")).unwrap_or_default();

        let Some(action) = AuditAction::from_code(&self.action) else {
            // There is no sentence for an action from a newer version, so show its code.
            let fallback = format!("{actor}: {} {target_nick} {room_label}", self.action);
            return fallback.trim_end().into();
        };

        // A redacted entry lacks its target and its room, so general words stand in for them.
        let target = if target_nick.is_empty() {
            text!("audit-someone", "someone")
        } else {
            target_nick.into()
        };
        let room = if room_label.is_empty() {
            text!("audit-private-room", "a private room")
        } else {
            room_label.into()
        };

        // The template is the action's English sentence. It uses only the arguments that it needs.
        let translation_code = format!("audit-{}", action.code());
        Text::new(
            &translation_code,
            action.template(),
            &[("actor", &actor), ("target", &target), ("room", &room)],
        )
    }
}
