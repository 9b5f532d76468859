//! Telling users about messages that concern them.

pub(crate) mod activity;
pub mod email;
pub mod push;
