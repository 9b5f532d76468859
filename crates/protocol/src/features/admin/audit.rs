//! The audit log, which records who did what to whom, and when.
//!
//! It has an entry for each use of a role, such as a ban, and for each change of a credential. The
//! owner and administrators read it with [`ReadAuditLog`].

pub mod read;

pub use crate::types::audit::{AuditAction, AuditCategory};
pub use read::{AuditEntry, AuditPage, AuditUser, ENTRIES_PER_PAGE, ReadAuditLog};
