//! Tests of creating, naming and organising rooms.

mod acknowledgements;
mod alert_storms;
mod basics;
mod created_twice;
mod creation;
mod group_conversations;
mod mode_updates;
mod modes;
mod naming;
mod organising;
mod paged_groups;
mod paging;
mod room_lists;
mod webhooks;
