//! Tests of a server as a whole: startup, clocks, peers, retention and verification.

pub(crate) mod clock;
pub(crate) mod cloned;
pub(crate) mod compaction;
pub(crate) mod health;
pub(crate) mod remote_state;
pub(crate) mod retention;
pub(crate) mod sequence_numbers;
pub(crate) mod startup;
pub(crate) mod verify;
