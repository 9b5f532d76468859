//! Recovery from damage: quarantining a database, rebuilding it and salvaging its remaining events.

pub(crate) mod quarantine;
pub(crate) mod rebuild;
pub(crate) mod salvage;
