//! Features for creating, finding, joining and configuring rooms.

pub mod add;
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
pub mod open;
pub mod paging;
pub mod policy;
pub mod set_retention;
pub mod topic;
pub mod webhooks;
