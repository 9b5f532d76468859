//! The handlers of the requests that create, find, join, configure and export rooms, and of those
//! for a room's webhooks. The requests are declared in `chatty_protocol::features::room`.

pub mod add;
pub mod conversation;
pub mod defaults;
mod deletion;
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

// Earlier releases had the items of `flags` under these two paths, which must keep working.
#[doc(hidden)]
pub use flags as archive;
#[doc(hidden)]
pub use flags as room_mentions;
