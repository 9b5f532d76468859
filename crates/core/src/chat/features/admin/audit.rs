//! The audit log: who did what to whom, and when.
//!
//! The server that accepts an action, such as a ban, appends a *record* of it to its log. Records
//! are ordinary events, so they replicate like the action itself. Administrators read them a page
//! at a time.
//!
//! - `describe.rs` decides which writes are recorded, and as what.
//! - `write.rs` appends records, and decides when they expire.
//! - `read.rs` handles the request for a page, and decides what each reader sees.

pub(crate) mod describe;
pub(crate) mod read;
pub(crate) mod write;

pub use crate::types::audit::{AuditAction, AuditCategory};
pub(crate) use describe::{describe_change, describe_event};
pub(crate) use read::finish_read;
pub use read::{AuditEntry, AuditPage, AuditUser, ENTRIES_PER_PAGE, ReadAuditLog};
pub(crate) use write::{AuditFilter, Draft, due_cutoff_ms, erasure_warning};
