//! Support for a running server: signals, reloading, restarts and background work.

pub(crate) mod reload;
#[doc(hidden)]
pub mod restart;
pub(crate) mod salvage;
#[doc(hidden)]
pub mod signals;
pub(crate) mod threads;
pub mod watchdog;
#[doc(hidden)]
pub mod stored_settings;
