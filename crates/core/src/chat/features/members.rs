//! Features that report who is in a room and who is away.

pub mod activity;
pub mod authors;
pub mod away;
pub mod lookup;
pub mod member_list;
pub mod profile;
pub mod user_groups;
pub(crate) mod who;
