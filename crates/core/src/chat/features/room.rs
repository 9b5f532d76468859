//! Features for creating, finding, joining and configuring rooms.

pub mod add;
pub mod conversation;
pub mod defaults;
pub mod directory;
pub mod entry;
pub mod export;
pub mod export_details;
pub mod flags;
pub mod section;
pub mod group;
pub mod imported_direct;
pub mod leave;
pub mod modes;
pub mod naming;
pub(crate) mod open;
pub mod paging;
pub mod policy;
pub(crate) mod set_retention;
pub(crate) mod topic;
pub mod webhooks;
#[cfg(test)]
mod tests;

// The released paths of the flags.
#[doc(hidden)]
pub use flags as archive;
#[doc(hidden)]
pub use flags as room_mentions;
