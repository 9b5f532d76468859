//! Sending messages: deduplication, mentions and acknowledgements.

pub(crate) mod salts;
pub(crate) mod acks;
mod annotate;
pub(crate) mod attention;
mod evicted;
pub(crate) mod format;
pub(crate) mod mark_shown;
pub(crate) mod mentions;
pub(crate) mod recent;
pub(crate) mod send;
pub(crate) mod webhook;
#[cfg(test)]
pub(crate) mod tests;
