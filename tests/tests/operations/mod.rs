//! Setting up and operating servers.

mod address_families;
mod backup;
mod certificates;
mod cluster_script;
mod configuration;
mod health;
mod local_cluster;
mod maintenance;
mod membership;
mod metrics;
mod rebalancing;
mod stalled_log;
mod startup_errors;
mod verify;
