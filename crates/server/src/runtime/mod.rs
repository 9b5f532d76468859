//! Support for a running server: its inbox, signals, reloading, restarts and background work.

pub(crate) mod cluster_state;
pub(crate) mod inbox;
pub(crate) mod passwords;
pub(crate) mod reload;
pub(crate) mod restart;
pub(crate) mod salvage;
pub(crate) mod signals;
pub(crate) mod threads;
pub mod watchdog;
pub(crate) mod stored_settings;
