//! Reads and writes length-prefixed frames, in the format of [`chatty_protocol::wire::framing`].
//!
//! A read takes up to 64 KiB and yields every frame in it, and a write sends many frames. (One
//! message per write costs four times the CPU of 1 KiB per write; beyond 8 KiB little is gained.)
//! The caller interprets frame kinds. An unknown kind has a length like any other, so it is skipped
//! by dropping the frame.

use bytes::{Buf, BufMut, Bytes, BytesMut};
pub use chatty_protocol::wire::FRAME_BYTES_MAX;
use chatty_protocol::wire::framing::{self, BadLength, LENGTH_BYTES};
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::sink::FrameSink;

/// The size of one read. It starts small, because most connections are clients that send little,
/// and doubles while reads fill it.
const READ_BYTES_MIN: usize = 4 << 10;
const READ_BYTES_MAX: usize = 64 << 10;

/// A frame whose body is not decoded yet. It shares its buffer with other frames of the same read,
/// so copy any small part that you keep for long.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RawFrame {
    /// The frame type.
    pub kind: u8,
    /// The undecoded body.
    pub body: Bytes,
}

/// Why reading frames failed. All but [`FrameError::Io`] are the sender's fault.
#[derive(Debug, thiserror::Error)]
pub enum FrameError {
    /// The length exceeds the limit. This is detected before allocating. Reading can continue after
    /// raising the limit with [`FrameReader::set_max_length`].
    #[error("a frame of {length} bytes exceeds the limit of {max}")]
    TooLong {
        /// The announced length.
        length: u32,
        /// The limit.
        max: usize,
    },
    /// The length is 0, so the frame has no kind.
    #[error("received an empty frame")]
    Empty,
    /// The stream ended inside a frame.
    #[error("the stream ended in the middle of a frame")]
    Truncated,
    /// The stream failed.
    #[error("reading a stream: {0}")]
    Io(#[from] std::io::Error),
}

impl From<BadLength> for FrameError {
    fn from(bad: BadLength) -> Self {
        match bad {
            BadLength::TooLong { length, max } => Self::TooLong { length, max },
            BadLength::Empty => Self::Empty,
        }
    }
}

/// Reads frames from a stream.
#[derive(Debug)]
pub struct FrameReader<R> {
    from: R,
    buffer: BytesMut,
    /// The capacity to reserve for the next read.
    room: usize,
    /// The maximum frame length.
    max: usize,
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    /// Creates a reader that accepts frames of up to [`FRAME_BYTES_MAX`].
    pub fn new(from: R) -> Self {
        Self { from, buffer: BytesMut::new(), room: READ_BYTES_MIN, max: FRAME_BYTES_MAX }
    }

    /// Sets the maximum length of kind and body, starting with the next frame. Capped at
    /// [`FRAME_BYTES_MAX`].
    pub fn set_max_length(&mut self, bytes: usize) {
        self.max = bytes.min(FRAME_BYTES_MAX);
    }

    /// Returns the next frame, or `None` if the stream ended at a frame boundary. Cancel safe.
    ///
    /// # Errors
    /// See [`FrameError`]; a second call fails again.
    pub async fn next(&mut self) -> Result<Option<RawFrame>, FrameError> {
        loop {
            if let Some(frame) = self.next_ready()? {
                return Ok(Some(frame));
            }

            self.reserve();
            let room = self.buffer.capacity() - self.buffer.len();
            let read = self.from.read_buf(&mut self.buffer).await?;
            if read == 0 {
                return if self.buffer.is_empty() { Ok(None) } else { Err(FrameError::Truncated) };
            }

            if read >= room.min(self.room) {
                self.room = (self.room * 2).min(READ_BYTES_MAX);
            }
        }
    }

    /// The next frame if it has been read already, without waiting.
    ///
    /// # Errors
    /// As for [`Self::next`].
    pub fn next_ready(&mut self) -> Result<Option<RawFrame>, FrameError> {
        let Some(length) = framing::complete_frame_len(&self.buffer, self.max)? else {
            return Ok(None);
        };
        self.buffer.advance(LENGTH_BYTES);
        let mut frame = self.buffer.split_to(length).freeze();
        Ok(Some(RawFrame { kind: frame.get_u8(), body: frame }))
    }

    /// Returns the number of bytes received but not yet returned as frames.
    pub fn buffered(&self) -> usize {
        self.buffer.len()
    }

    /// Memory grows with the bytes received, never with the announced length.
    fn reserve(&mut self) {
        if self.buffer.capacity() - self.buffer.len() < self.room / 4 {
            self.buffer.reserve(self.room);
        }
    }
}

/// A body was too long for a frame; nothing was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a frame of {length} bytes exceeds the limit of {FRAME_BYTES_MAX}; send it in parts")]
pub struct FrameTooLong {
    /// The length of kind and body.
    pub length: usize,
}

/// Appends one frame, whose body is written by `body`.
///
/// # Errors
/// If the body is too long. `to` is then unchanged.
pub fn put_frame(
    to: &mut BytesMut,
    kind: u8,
    body: impl FnOnce(&mut BytesMut),
) -> Result<(), FrameTooLong> {
    let start = to.len();
    to.put_u32(0);
    to.put_u8(kind);
    body(to);

    let length = to.len().saturating_sub(start + LENGTH_BYTES);
    match (framing::length_prefix(length), to.get_mut(start..start + LENGTH_BYTES)) {
        (Some(written), Some(head)) => {
            head.copy_from_slice(&written);
            Ok(())
        }
        _ => {
            to.truncate(start);
            Err(FrameTooLong { length })
        }
    }
}

/// Writes frames to a stream: [`push`](Self::push) many, then [`flush`](Self::flush).
#[derive(Debug)]
pub struct FrameWriter<W = quinn::SendStream> {
    to: W,
    buffer: BytesMut,
    /// Taken from the buffer by a flush that has not finished.
    writing: Bytes,
}

impl<W> FrameWriter<W> {
    /// Creates a writer for this stream.
    pub fn new(to: W) -> Self {
        Self { to, buffer: BytesMut::new(), writing: Bytes::new() }
    }

    /// Buffers a frame for the next flush.
    ///
    /// # Errors
    /// The frame is too long. It is dropped, and other frames are unaffected.
    pub fn push(&mut self, kind: u8, body: impl FnOnce(&mut BytesMut)) -> Result<(), FrameTooLong> {
        put_frame(&mut self.buffer, kind, body)
    }

    /// Returns the number of bytes waiting for a flush. The buffer is unbounded, so the caller must
    /// enforce a limit.
    pub fn waiting(&self) -> usize {
        self.buffer.len() + self.writing.len()
    }

    /// Returns a reference to the stream.
    pub fn sink(&self) -> &W {
        &self.to
    }

    /// Returns the stream, so that it can be finished or reset. Unflushed data is dropped.
    pub fn into_stream(self) -> W {
        self.to
    }
}

impl<W: FrameSink> FrameWriter<W> {
    /// Writes all buffered frames, waiting while flow control blocks the stream. Cancel safe: the
    /// next flush continues.
    ///
    /// # Errors
    /// The stream or the connection is closed.
    pub async fn flush(&mut self) -> Result<(), W::Error> {
        loop {
            if self.writing.is_empty() {
                if self.buffer.is_empty() {
                    return Ok(());
                }
                self.writing = self.buffer.split().freeze();
            }
            self.to.write_some(&mut self.writing).await?;
        }
    }
}

impl FrameWriter {
    /// Writes frames that were already encoded with [`put_frame`], after any pushed frames and
    /// without copying. Not cancel safe: write nothing more after a cancellation.
    ///
    /// # Errors
    /// As for [`Self::flush`].
    pub async fn write_encoded(&mut self, frames: &mut [Bytes]) -> Result<(), quinn::WriteError> {
        self.flush().await?;
        self.to.write_all_chunks(frames).await
    }
}

#[cfg(test)]
mod tests;
