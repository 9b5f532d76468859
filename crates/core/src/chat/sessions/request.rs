//! Request handling: queueing, rate limits, dispatch, writes and responses.

pub(crate) mod backpressure;
pub(crate) mod change_acks;
pub(crate) mod disk_reads;
pub(crate) mod dispatch;
pub(crate) mod inbox;
pub(crate) mod missing_changes;
pub(crate) mod rate_limit;
pub(crate) mod refuse;
pub(crate) mod responses;
pub(crate) mod search;
pub(crate) mod size;
pub(crate) mod stale_retries;
pub(crate) mod uncommitted;
pub(crate) mod verify;
pub(crate) mod write;
#[cfg(test)]
mod tests;
