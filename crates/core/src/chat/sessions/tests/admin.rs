//! Tests of the cluster owner's features.

mod account_deletion;
mod administrators;
mod audit;
pub(crate) mod census;
mod bots;
mod calls;
mod cluster;
mod group_conversations;
pub(crate) mod cluster_roles;
pub(crate) mod free_name;
mod identities;
pub(crate) mod owner;
mod promises;
mod reports;
pub(crate) mod revocation;
pub(crate) mod suspension;
mod cluster_settings;
mod room_lists;
mod people;
mod personal_invitations;
pub(crate) mod logins;
