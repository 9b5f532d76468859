//! Access to the operating system: files, ownership, randomness and the wall clock.

pub mod files;
pub mod random;
#[doc(hidden)]
pub mod file_owner;
#[doc(hidden)]
pub mod state_file;
#[doc(hidden)]
pub mod wall_clock;
