//! Features about users: who is in a room, who is away, user groups, and looking up users and
//! authors.

pub mod activity;
pub mod authors;
pub mod away;
pub mod lookup;
pub mod member_list;
pub mod profile;
pub mod user_groups;
pub mod who;
