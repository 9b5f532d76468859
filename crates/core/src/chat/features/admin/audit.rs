//! The audit log: who did what to whom, and when.
//!
//! - `describe.rs`: which writes are recorded, and as what
//! - `write.rs`: appending and expiring records
//! - `read.rs`: the request, and what each reader sees

pub(crate) mod describe;
pub(crate) mod read;
pub(crate) mod write;

pub use crate::types::audit::{AuditAction, AuditCategory};
pub(crate) use describe::{describe_change, describe_event};
pub(crate) use read::finish_read;
pub use read::{AuditEntry, AuditPage, AuditUser, ENTRIES_PER_PAGE, ReadAuditLog};
pub(crate) use write::{AuditFilter, Draft, due_cutoff_ms, erasure_warning};
