//! Splits a session's output into small chunks, for the WebSocket and TCP transports.
//!
//! A client leaves a server that seems silent, and it sees a WebSocket message or a TLS record only
//! once all of it has arrived. On a slow link, one large message would therefore look like silence,
//! whereas each small chunk shows that the server is alive.
//!
//! Each queued frame has a *cost*, roughly its size. The replica counts that against the session's
//! limit on unsent output, until the transport reports it with [`Session::on_sent`].

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::{BufMut, Bytes, BytesMut};

use super::sessions::Session;
use crate::transport::send_queue::{EncodedFrame, SendQueue};

/// The maximum chunk size. At 1 KB/s a chunk takes one second, which is half of a client's timeout.
pub const CHUNK_BYTES: usize = 1 << 10;

/// A chunk of a session's output. It may begin or end in the middle of a frame.
#[derive(Debug, PartialEq, Eq)]
pub struct Chunk {
    pub bytes: Bytes,
    /// The cost of the frames that end in this chunk. Report it once the chunk is sent.
    pub cost: usize,
}

/// Splits a session's queued output into chunks.
pub struct Chunker {
    queue: Arc<SendQueue>,
    /// The frames taken from the queue but not returned yet. The first may have lost its beginning
    /// to the previous chunk.
    frames: VecDeque<EncodedFrame>,
}

impl Chunker {
    pub fn of(session: &Session) -> Self {
        Self { queue: session.queue.clone(), frames: VecDeque::new() }
    }

    /// Waits for output, and returns the next chunk. Returns `None` once the queue is finished and
    /// empty. This is cancel safe.
    pub async fn next(&mut self) -> Option<Chunk> {
        if self.frames.is_empty() {
            self.frames = self.queue.next().await.into();
        }

        let mut bytes = BytesMut::new();
        let mut cost = 0;
        while bytes.len() < CHUNK_BYTES
            && let Some(frame) = self.frames.front_mut()
        {
            // Move as much of the first frame as fits into the chunk.
            let length = frame.bytes.len().min(CHUNK_BYTES - bytes.len());
            bytes.put(frame.bytes.split_to(length));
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
        let output: Vec<u8> = (0..=255).cycle().take(2555).collect();
        let mut rest = Bytes::from(output.clone());
        for (length, cost) in [(5, 1), (2048, 10), (502, 100)] {
            queue.push(EncodedFrame { bytes: rest.split_to(length), cost });
        }
        queue.finish();
        let mut chunker = Chunker { queue, frames: VecDeque::new() };
        let mut lengths_and_costs = Vec::new();
        let mut joined = Vec::new();
        while let Some(Chunk { bytes, cost }) = chunker.next().await {
            lengths_and_costs.push((bytes.len(), cost));
            joined.extend_from_slice(&bytes);
        }
        assert_eq!(lengths_and_costs, [(1024, 1), (1024, 0), (507, 110)]);
        assert_eq!(joined, output);
    }
}
