//! Setting up and operating servers.

mod address_families;
mod adoption;
mod backup;
mod backup_folder;
mod certificates;
mod cluster_script;
mod configuration;
mod export;
mod files;
mod health;
mod import;
mod local_cluster;
mod maintenance;
mod membership;
mod metrics;
mod purge;
mod rebalancing;
mod recovery;
mod repair;
mod restore;
mod serve;
mod settings;
mod stalled_log;
mod startup_errors;
mod verify;
