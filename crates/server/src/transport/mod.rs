//! Building blocks shared by links and client sessions: frame encoding, send queues and close
//! codes.

pub(crate) mod close;
pub(crate) mod encode;
pub(crate) mod own_waker;
pub(crate) mod send_queue;
pub(crate) mod session_queue;
