//! Delivery to clients: fan-out, subscriptions, send queues and backpressure.

pub(crate) mod checkpoints;
pub(crate) mod withheld;
pub(crate) mod causality;
pub(crate) mod change_dedup;
pub(crate) mod fanout;
pub(crate) mod follow;
pub(crate) mod lists;
pub(crate) mod message_updates;
pub(crate) mod pages;
pub(crate) mod pending;
pub(crate) mod schedule;
pub(crate) mod send_queue;
pub(crate) mod subscriptions;
#[cfg(test)]
pub(crate) mod tests;
