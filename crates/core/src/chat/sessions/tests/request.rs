//! Tests of request handling: limits, retries, refusals and writes.

pub(crate) mod backpressure;
pub(crate) mod bounds;
pub(crate) mod costs;
pub(crate) mod duplicate_changes;
pub(crate) mod rate_limits;
pub(crate) mod refusal_reasons;
pub(crate) mod retries;
pub(crate) mod sizes;
pub(crate) mod stale_retries;
pub(crate) mod user_refs;
pub(crate) mod write;
