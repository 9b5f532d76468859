//! The safety and liveness checks that run on a simulated world.

pub(crate) mod convergence;
pub mod failover;
pub(crate) mod liveness;
pub mod reachability;
pub(crate) mod rosters;
pub(crate) mod server_claims;
