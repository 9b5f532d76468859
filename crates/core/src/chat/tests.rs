//! The harnesses that the tests of `chat` share.

pub(crate) mod cluster;
pub(crate) mod transcript;
pub(crate) mod world;
