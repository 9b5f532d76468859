//! Tests of delivery: fan-out, subscriptions, withholding and backpressure.

mod access_dependencies;
mod backpressure;
pub(crate) mod fanout;
pub(crate) mod follow;
mod lists;
mod pages;
mod subscriptions;
pub(crate) mod withheld;
