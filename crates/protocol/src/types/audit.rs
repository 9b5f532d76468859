//! The audit log's records.
//!
//! A record is a [`Change`] that writes no register. The store lists it in a timeline of its own (`store/audit.rs`).

mod actions;

use serde::{Deserialize, Serialize};

use crate::types::event::{Change, Event, Identity};
use crate::types::id::{AccountId, Mid, RoomId};

pub use actions::{AuditAction, AuditCategory};

/// The feature number of records.
#[doc(hidden)]
pub const AUDIT: u16 = 71;
/// The pseudo-room under which records are indexed and expire. No real room has this ID.
#[doc(hidden)]
pub const AUDIT_ROOM: RoomId = RoomId::new(u128::MAX - 1);

/// A record as it is stored.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[doc(hidden)]
pub struct AuditRecord {
    /// An [`AuditAction::code`].
    #[doc(hidden)]
    pub action: String,
    /// `None` for a server operator.
    #[doc(hidden)]
    pub actor: Option<AccountId>,
    #[doc(hidden)]
    pub target: Option<AccountId>,
    /// Other names are looked up on reading, so that they are erased with their accounts.
    #[doc(hidden)]
    pub visitor_names: Vec<(AccountId, String)>,
    #[doc(hidden)]
    pub room: Option<RoomId>,
    /// The room's name, if it was public.
    #[doc(hidden)]
    pub public_name: Option<String>,
    #[doc(hidden)]
    pub detail: String,
    #[doc(hidden)]
    pub until_ms: Option<u64>,
}

impl AuditRecord {
    /// The room whose moderators alone can see this.
    #[doc(hidden)]
    pub fn private_room(&self) -> Option<RoomId> {
        self.room.filter(|_| self.public_name.is_none())
    }
}

impl Event {
    /// If it is a record: the identity that it shares with its duplicates, and its content.
    #[doc(hidden)]
    pub fn audit_record(&self) -> Option<(Identity, AuditRecord)> {
        if self.kind != Change::KIND || Change::feature_of(&self.body) != AUDIT {
            return None;
        }
        let Change { about, value, .. } = self.change()?;
        let identity = Identity { room: AUDIT_ROOM, account: self.actor, mid: Mid::new(about) };
        Some((identity, postcard::from_bytes(&value).ok()?))
    }
}
