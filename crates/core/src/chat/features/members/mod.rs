//! Features that report who is in a room and who is away.

pub mod away;
pub mod member_list;
pub(crate) mod who;
