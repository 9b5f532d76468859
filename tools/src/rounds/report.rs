//! The results of a run: summary tables, rule coverage and saved artifacts.

pub(crate) mod artifacts;
pub(crate) mod coverage;
pub(crate) mod partition;
pub(crate) mod table;
