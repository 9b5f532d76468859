//! Tests of gateway sessions and visitors, on three servers.

mod activity;
mod cluster;
mod failures;
mod lookup;
mod names;
mod replay;
mod rooms;
mod moderation;
