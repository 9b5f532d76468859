//! The audit log: who did what to whom, and when.

pub mod read;

pub use crate::types::audit::{AuditAction, AuditCategory};
pub use read::{AuditEntry, AuditPage, AuditUser, ENTRIES_PER_PAGE, ReadAuditLog};
