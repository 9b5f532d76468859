//! Tests of delivery: fan-out, subscriptions, withholding and backpressure.

pub(crate) mod access_dependencies;
mod alerts;
pub(crate) mod backpressure;
pub(crate) mod fanout;
pub(crate) mod follow;
pub(crate) mod lists;
pub(crate) mod notification_settings;
mod push;
mod restrictions;
pub(crate) mod subscriptions;
pub(crate) mod withheld;
