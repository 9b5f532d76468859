//! Tests of request handling: limits, retries, refusals and writes.

mod backpressure;
mod bounds;
mod duplicate_changes;
mod rate_limits;
mod refusal_reasons;
mod retries;
mod sizes;
mod stale_retries;
mod user_refs;
mod verify;
mod write;
