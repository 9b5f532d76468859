//! Recovery from damage: quarantining a database, rebuilding it and salvaging its remaining events.

mod missing;
pub(crate) mod quarantine;
pub(crate) mod rebuild;
pub(crate) mod salvage;
