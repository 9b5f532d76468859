//! Building blocks that links between servers and client sessions share: frame encoding, send
//! queues, close codes, and a way to poll a quiet future less often.

pub mod close;
pub mod encode;
pub mod own_waker;
pub(crate) mod send_queue;
pub mod session_queue;
