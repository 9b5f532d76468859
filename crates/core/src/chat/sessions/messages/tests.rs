//! Tests of sending messages.

pub(crate) mod attention;
mod send;
mod unattended;
