//! Splits output for TCP clients into small chunks. A client only sees complete WebSocket messages
//! and TLS records, so on a slow link each chunk serves as a sign of life.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::{BufMut, Bytes, BytesMut};

use super::sessions::Session;
use crate::transport::send_queue::{EncodedFrame, SendQueue};

/// The maximum chunk size: one second at 1 KB/s, which is half of a client's timeout.
pub const CHUNK_BYTES: usize = 1 << 10;

/// A chunk of a client's output. Its boundaries have no meaning.
#[derive(Debug, PartialEq, Eq)]
pub struct Chunk {
    pub bytes: Bytes,
    /// The cost of the items that end in this chunk, released once it is sent.
    pub cost: usize,
}

/// Splits a session's queued output into chunks.
pub struct Chunker {
    queue: Arc<SendQueue>,
    /// Taken from the queue.
    frames: VecDeque<EncodedFrame>,
}

impl Chunker {
    pub fn of(session: &Session) -> Self {
        Self { queue: session.queue.clone(), frames: VecDeque::new() }
    }

    /// Returns the next chunk, or `None` when the session is to be closed. Cancel safe.
    pub async fn next(&mut self) -> Option<Chunk> {
        if self.frames.is_empty() {
            self.frames = self.queue.next().await.into();
        }

        let mut bytes = BytesMut::new();
        let mut cost = 0;
        while bytes.len() < CHUNK_BYTES
            && let Some(frame) = self.frames.front_mut()
        {
            let room = CHUNK_BYTES - bytes.len();
            bytes.put(frame.bytes.split_to(room.min(frame.bytes.len())));
            if frame.bytes.is_empty() {
                cost += frame.cost;
                self.frames.pop_front();
            }
        }
        (!bytes.is_empty()).then(|| Chunk { bytes: bytes.freeze(), cost })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn items_are_split_and_counted_in_their_last_chunk() {
        let queue = Arc::new(SendQueue::default());
        let all: Vec<u8> = (0..=255).cycle().take(2555).collect();
        let mut rest = Bytes::from(all.clone());
        for (length, cost) in [(5, 1), (2048, 10), (502, 100)] {
            queue.push(EncodedFrame { bytes: rest.split_to(length), cost });
        }
        queue.finish();
        let mut pieces = Chunker { queue, frames: VecDeque::new() };
        let mut seen = Vec::new();
        let mut joined = Vec::new();
        while let Some(Chunk { bytes, cost }) = pieces.next().await {
            seen.push((bytes.len(), cost));
            joined.extend_from_slice(&bytes);
        }
        assert_eq!(seen, [(1024, 1), (1024, 0), (507, 110)]);
        assert_eq!(joined, all);
    }
}
