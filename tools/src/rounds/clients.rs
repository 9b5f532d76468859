//! The clients of a round: what they do, where they run and what they record.

pub(crate) mod actor;
pub(crate) mod pool;
pub(crate) mod runtime;
pub(crate) mod sender;
pub(crate) mod session_recorder;
