//! The stored form of the audit log, which records actions such as bans and changes of settings.
//!
//! Each *record* is a [`Change`] event with its own feature number. Unlike most changes, it writes
//! no register. The store lists the records in a timeline of their own, where they expire like a
//! room's messages (`crates/replication/src/store/audit.rs`). [`AuditAction`] has the actions that
//! are recorded.

mod actions;

use serde::{Deserialize, Serialize};

use crate::types::event::{Change, Event, Identity};
use crate::types::id::{AccountId, Mid, RoomId};

pub use actions::{AuditAction, AuditCategory};

/// The feature number that identifies a [`Change`] as an audit record.
#[doc(hidden)]
pub const AUDIT: u16 = 71;
/// The pseudo-room under which records are indexed and expire. No real room has this ID.
#[doc(hidden)]
pub const AUDIT_ROOM: RoomId = RoomId::new(u128::MAX - 1);

/// One record of the audit log, as it is encoded in the `value` of a [`Change`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[doc(hidden)]
pub struct AuditRecord {
    /// What was done, as an [`AuditAction::code`].
    #[doc(hidden)]
    pub action: String,
    /// Who acted, or `None` for a server operator.
    #[doc(hidden)]
    pub actor: Option<AccountId>,
    /// The account that was acted on, if any.
    #[doc(hidden)]
    pub target: Option<AccountId>,
    /// The names of the actor and the target if they are visitors, whose names can't be looked up
    /// later. Other users' names are not stored here, so that they are erased with their accounts.
    #[doc(hidden)]
    pub visitor_names: Vec<(AccountId, String)>,
    /// The room that the action concerned, if any.
    #[doc(hidden)]
    pub room: Option<RoomId>,
    /// The room's name, if the room was public. A private room's name is never stored.
    #[doc(hidden)]
    pub public_name: Option<String>,
    /// A reason, a new value or an ID. It may be empty.
    #[doc(hidden)]
    pub detail: String,
    /// When the action's effect ends, in Unix milliseconds, if it is temporary.
    #[doc(hidden)]
    pub until_ms: Option<u64>,
}

impl AuditRecord {
    /// The record's room, if that was not public. Only the room's moderators can see the details of
    /// such a record.
    #[doc(hidden)]
    pub fn private_room(&self) -> Option<RoomId> {
        self.room.filter(|_| self.public_name.is_none())
    }
}

impl Event {
    /// Decodes an audit record, or returns `None` for any other event. It also returns the record's
    /// identity. A retried action can be recorded twice, and both events then have the same
    /// identity.
    #[doc(hidden)]
    pub fn audit_record(&self) -> Option<(Identity, AuditRecord)> {
        if self.kind != Change::KIND || Change::feature_of(&self.body) != AUDIT {
            return None;
        }
        let Change { about, value, .. } = self.change()?;
        // The change's `about` field holds the record's ID.
        let identity = Identity { room: AUDIT_ROOM, account: self.actor, mid: Mid::new(about) };
        Some((identity, postcard::from_bytes(&value).ok()?))
    }
}
