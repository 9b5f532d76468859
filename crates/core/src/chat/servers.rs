//! What the chat layers of the servers tell each other, and how they share the clients.

pub(crate) mod availability;
pub(crate) mod balance;
pub(crate) mod ephemeral;
pub(crate) mod handover;
pub(crate) mod listeners;
pub(crate) mod problems;
pub(crate) mod readiness;
pub(crate) mod site_batch;
#[cfg(test)]
mod tests;
