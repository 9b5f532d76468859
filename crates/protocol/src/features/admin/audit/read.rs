//! Reading the audit log.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use super::{AuditAction, AuditCategory};
use crate::text;
use crate::types::id::AccountId;
use crate::types::time::Key;
use crate::types::translatable::Text;

/// The maximum number of entries in one response.
pub const ENTRIES_PER_PAGE: usize = 50;

/// Requests an [`AuditPage`]. Only the owner and administrators can.
///
/// - Response: `AuditPage` (107), then `Done`.
#[request(162, Reads, response = AuditPage, matches = |request, page| page.request == *request)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReadAuditLog {
    /// Only actions of this category.
    pub category: Option<AuditCategory>,
    /// Only actions by or on this user.
    pub user: Option<AccountId>,
    /// The `next` of the previous page.
    pub before: Option<Key>,
}

/// A page of the audit log.
#[update(107)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct AuditPage {
    /// The request that it answers.
    pub request: ReadAuditLog,
    /// Newest first. There may be none even though more pages follow.
    pub entries: Vec<AuditEntry>,
    /// Where to continue, if there may be older entries. It is valid on every server.
    pub next: Option<Key>,
    /// False while the server may lack entries from servers that it can't reach.
    pub is_complete: bool,
}

/// One action.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[non_exhaustive]
pub struct AuditEntry {
    /// The same on every server.
    pub id: String,
    /// When it happened, in Unix milliseconds.
    pub at_ms: u64,
    /// An [`AuditAction::code`].
    pub action: String,
    /// Who did it, or `None` for a server operator.
    pub actor: Option<AuditUser>,
    /// To whom.
    pub target: Option<AuditUser>,
    /// The name of the room.
    pub room: Option<String>,
    /// A reason, a new value, a server's name or an ID. It may be empty, and is not translated.
    pub detail: String,
    /// When the ban, suspension or invitation ends, in Unix milliseconds.
    pub until_ms: Option<u64>,
}

/// A user in an entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AuditUser {
    /// Their account.
    pub account: AccountId,
    /// Their current name.
    pub nick: String,
}

impl AuditEntry {
    /// Its category, unless its action is from a newer version.
    pub fn category(&self) -> Option<AuditCategory> {
        AuditAction::from_code(&self.action).map(AuditAction::category)
    }

    /// Who did what to whom, without the times and the detail.
    pub fn to_text(&self) -> Text {
        let actor: Text = match &self.actor {
            Some(user) => user.nick.as_str().into(),
            None => text!("audit-operator", "A server operator"),
        };
        let target = self.target.as_ref().map_or("", |user| user.nick.as_str());
        let room = self.room.as_ref().map(|name| format!("#{name}")).unwrap_or_default();
        let Some(action) = AuditAction::from_code(&self.action) else {
            return format!("{actor}: {} {target} {room}", self.action).trim_end().into();
        };

        // The owner is not told the rest of what happened in other users' private rooms.
        let target =
            if target.is_empty() { text!("audit-someone", "someone") } else { target.into() };
        let room = if room.is_empty() {
            text!("audit-private-room", "a private room")
        } else {
            room.into()
        };
        let code = format!("audit-{}", action.code());
        Text::new(
            &code,
            action.template(),
            &[("actor", &actor), ("target", &target), ("room", &room)],
        )
    }
}
