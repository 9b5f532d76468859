//! The streams to which a [`FrameWriter`](crate::FrameWriter) can write its encoded frames.
//!
//! [`FrameSink`] hides a difference between two kinds of stream. A QUIC stream sends by itself
//! whatever is written to it. A stream such as TLS over TCP may keep bytes in a buffer until it is
//! flushed, so it is wrapped in a [`FlushingSink`].

use std::io;
use std::pin::Pin;
use std::task::{Context, Waker};

use bytes::{Buf as _, Bytes};
use tokio::io::{AsyncWrite, AsyncWriteExt as _};

/// The maximum size of a *chunk*: the bytes that are written between two flushes. It is small, so
/// that a long frame shows progress on a slow link: see [`FlushingSink::chunks_flushed`].
const CHUNK_BYTES: usize = 4 << 10;

/// A stream that frames are written to; see [`FrameWriter`](crate::FrameWriter).
pub trait FrameSink {
    /// Why the stream accepts no more data.
    type Error;

    /// Writes some of `bytes`, and removes what was written from their front. Waits while the
    /// stream has no room. Cancel safe if the next call gets the same bytes.
    fn write_some(
        &mut self,
        bytes: &mut Bytes,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;
}

impl FrameSink for quinn::SendStream {
    type Error = quinn::WriteError;

    async fn write_some(&mut self, bytes: &mut Bytes) -> Result<(), quinn::WriteError> {
        self.write_chunks(std::slice::from_mut(bytes)).await?;
        Ok(())
    }
}

/// A [`FrameSink`] for a stream that needs flushing. It writes a chunk of up to 4 KiB at a time,
/// and the chunk counts as written once it is flushed.
#[derive(Debug)]
pub struct FlushingSink<W> {
    stream: W,
    /// How many bytes of the current chunk the stream has taken. If a write is cancelled, the next
    /// one continues from here.
    chunk_offset: usize,
    chunks_flushed: u64,
}

impl<W: AsyncWrite + Unpin> FlushingSink<W> {
    /// Wraps a stream.
    pub fn new(stream: W) -> Self {
        Self { stream, chunk_offset: 0, chunks_flushed: 0 }
    }

    /// Returns the number of chunks that the operating system has accepted. If a write was blocked,
    /// an increase shows that the remote side has read data since.
    pub fn chunks_flushed(&self) -> u64 {
        self.chunks_flushed
    }

    /// Shuts down the stream, if that is possible without waiting.
    pub fn shutdown(mut self) {
        // Poll only once. If the shutdown is not sent, the remote side sees the connection close
        // instead.
        let mut context = Context::from_waker(Waker::noop());
        let _ = Pin::new(&mut self.stream).poll_shutdown(&mut context);
    }
}

impl<W: AsyncWrite + Unpin + Send> FrameSink for FlushingSink<W> {
    type Error = io::Error;

    async fn write_some(&mut self, bytes: &mut Bytes) -> io::Result<()> {
        let chunk_len = bytes.len().min(CHUNK_BYTES);
        while self.chunk_offset < chunk_len {
            let unwritten = &bytes[self.chunk_offset..chunk_len];
            match self.stream.write(unwritten).await? {
                0 => return Err(io::ErrorKind::WriteZero.into()),
                count => self.chunk_offset += count,
            }
        }

        self.stream.flush().await?;
        self.chunk_offset = 0;
        self.chunks_flushed += 1;
        bytes.advance(chunk_len);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use bytes::BufMut as _;
    use tokio::io::{BufWriter, duplex};

    use super::*;
    use crate::frame::{FrameReader, FrameWriter};

    #[tokio::test]
    async fn cancelled_flush_sends_each_byte_once() {
        // The pipe holds less than a chunk, so each flush has to wait for the reader.
        let (write_end, read_end) = duplex(1000);
        let mut writer = FrameWriter::new(FlushingSink::new(BufWriter::new(write_end)));
        let mut reader = FrameReader::new(read_end);
        writer.push(7, |body| body.put_bytes(3, 50_000)).unwrap();

        let frame = loop {
            tokio::select! { biased;
                flushed = writer.flush(), if writer.waiting() > 0 => flushed.unwrap(),
                frame = reader.next() => break frame.unwrap().unwrap(),
                // This cancels the flush and the read, which the loop then restarts.
                () = tokio::task::yield_now() => {}
            }
        };

        assert_eq!((frame.kind, &frame.body[..]), (7, &[3; 50_000][..]));
        // The frame's length and kind add 5 bytes to its body.
        assert_eq!(writer.sink().chunks_flushed(), 50_005_u64.div_ceil(4096));
    }
}
