//! Recovers from a damaged database, in three steps:
//!
//! 1. `quarantine` moves the damaged database to another folder.
//! 2. `rebuild` copies each log to a new database, up to the damage. The server then starts, and
//!    fetches the rest from the other servers.
//! 3. `salvage` finds the events after the damage that no other server had, so that they can be
//!    written again.

pub(crate) mod quarantine;
pub(crate) mod rebuild;
pub(crate) mod salvage;
