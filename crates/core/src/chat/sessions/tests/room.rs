//! Tests of rooms: creation, naming, access control and invitations.

pub(crate) mod access;
pub(crate) mod basics;
pub(crate) mod creation;
pub(crate) mod invitations;
pub(crate) mod leaks;
pub(crate) mod naming;
pub(crate) mod webhooks;
mod modes;
mod mode_updates;
mod access_table;
mod organising;
mod paging;
