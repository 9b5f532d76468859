//! Chat features on real servers: rooms, accounts, moderation and retention.

mod account_deletion;
mod accounts;
mod activity;
mod administration;
mod calls;
mod external;
pub mod email;
mod files;
mod group_conversations;
mod identities;
mod invitations;
mod messages;
mod ownership;
mod paging;
mod password_reset;
mod pins;
mod private_rooms;
mod read_markers;
mod removals;
mod retention;
mod room_access;
mod room_names;
mod room_restrictions;
mod search;
mod second_factor;
mod webhooks;
