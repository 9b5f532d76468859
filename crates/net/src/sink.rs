//! Destinations for frames: a QUIC stream, or a stream that buffers until it is flushed, such as
//! TLS over TCP.

use std::io;
use std::pin::Pin;
use std::task::{Context, Waker};

use bytes::{Buf as _, Bytes};
use tokio::io::{AsyncWrite, AsyncWriteExt as _};

/// How much is flushed at once. It is small, so that a long frame shows progress on a slow link:
/// see [`FlushingSink::chunks_flushed`].
const CHUNK_BYTES: usize = 4 << 10;

/// A stream that frames are written to; see [`FrameWriter`](crate::FrameWriter).
pub trait FrameSink {
    /// Why the stream accepts no more data.
    type Error;

    /// Writes as much as fits and removes it from `bytes`, waiting while nothing fits. Cancel safe
    /// if the next call gets the same bytes.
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

/// Adapts any other stream. Bytes count as written once they are flushed.
#[derive(Debug)]
pub struct FlushingSink<W> {
    to: W,
    /// How much of the current chunk is written.
    written: usize,
    chunks_flushed: u64,
}

impl<W: AsyncWrite + Unpin> FlushingSink<W> {
    /// Wraps a stream.
    pub fn new(to: W) -> Self {
        Self { to, written: 0, chunks_flushed: 0 }
    }

    /// Returns the number of chunks that the system has accepted. If a write was blocked, an
    /// increase shows that the remote side has read data since.
    pub fn chunks_flushed(&self) -> u64 {
        self.chunks_flushed
    }

    /// Shuts down the stream, if that is possible without waiting.
    pub fn shutdown(mut self) {
        let mut context = Context::from_waker(Waker::noop());
        // If this is not sent, the remote side sees the connection close instead.
        let _ = Pin::new(&mut self.to).poll_shutdown(&mut context);
    }
}

impl<W: AsyncWrite + Unpin + Send> FrameSink for FlushingSink<W> {
    type Error = io::Error;

    async fn write_some(&mut self, bytes: &mut Bytes) -> io::Result<()> {
        let piece = bytes.len().min(CHUNK_BYTES);
        while let Some(rest) = bytes.get(self.written..piece).filter(|rest| !rest.is_empty()) {
            match self.to.write(rest).await? {
                0 => return Err(io::ErrorKind::WriteZero.into()),
                count => self.written += count,
            }
        }

        self.to.flush().await?;
        self.written = 0;
        self.chunks_flushed += 1;
        bytes.advance(piece);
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
        let (to, from) = duplex(1000);
        let mut writer = FrameWriter::new(FlushingSink::new(BufWriter::new(to)));
        let mut reader = FrameReader::new(from);
        writer.push(7, |body| body.put_bytes(3, 50_000)).unwrap();

        let frame = loop {
            tokio::select! { biased;
                flushed = writer.flush(), if writer.waiting() > 0 => flushed.unwrap(),
                frame = reader.next() => break frame.unwrap().unwrap(),
                // Both futures are dropped and restarted.
                () = tokio::task::yield_now() => {}
            }
        };

        assert_eq!((frame.kind, &frame.body[..]), (7, &[3; 50_000][..]));
        assert_eq!(writer.sink().chunks_flushed(), 50_005_u64.div_ceil(4096));
    }
}
