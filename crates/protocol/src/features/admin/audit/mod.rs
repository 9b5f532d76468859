//! The audit log: who did what to whom, and when.
//!
//! - `describe.rs`: which writes are recorded, and as what
//! - `write.rs`: appending and expiring records
//! - `read.rs`: the request, and what each reader sees

pub mod read;

pub use crate::types::audit::{AuditAction, AuditCategory};
pub use read::{AuditEntry, AuditPage, AuditUser, ENTRIES_PER_PAGE, ReadAuditLog};
