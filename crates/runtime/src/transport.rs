//! Building blocks shared by links and client sessions: frame encoding, send queues and close
//! codes.

pub mod close;
pub mod encode;
pub mod own_waker;
pub(crate) mod send_queue;
pub mod session_queue;
