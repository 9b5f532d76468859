//! Handlers of the requests about users: member lists, lookups by name, the away status and user
//! groups.
//!
//! `activity`, `lookup` and `profile` serve gateway sessions, such as those of IRC clients. The
//! profiles that other clients show are in `features/profiles.rs`.

pub mod activity;
pub mod authors;
pub mod away;
pub mod lookup;
pub mod member_list;
pub mod profile;
pub mod user_groups;
pub(crate) mod who;
