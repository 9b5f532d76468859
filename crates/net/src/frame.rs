//! Reads and writes *frames*, the messages that servers and clients exchange on a stream.
//!
//! A frame is a length in four bytes, a *kind* in one byte, and a body. The length counts the kind
//! and the body ([`chatty_protocol::wire::framing`]). The caller interprets kinds and bodies, and
//! can skip a frame of an unknown kind simply by dropping it.
//!
//! Both directions work in batches. [`FrameReader`] reads up to 64 KiB at once, and yields every
//! frame in it. [`FrameWriter`] collects many frames for one write. Writing each chat message
//! separately costs four times as much CPU as writing 1 KiB at a time. Beyond 8 KiB, little is
//! gained.

use bytes::{Buf, BufMut, Bytes, BytesMut};
pub use chatty_protocol::wire::FRAME_BYTES_MAX;
use chatty_protocol::wire::framing::{self, BadLength, LENGTH_BYTES};
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::sink::FrameSink;

/// The bounds of the size of one read. A reader starts with the minimum, because most connections
/// are clients that send little. The size doubles whenever a read fills it.
const READ_BYTES_MIN: usize = 4 << 10;
const READ_BYTES_MAX: usize = 64 << 10;

/// A frame whose body is not decoded yet.
///
/// The body keeps the whole buffer of its read in memory. So copy any small part of it that you
/// keep for long.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RawFrame {
    /// The number that says what type of message the body is.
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
    stream: R,
    /// The bytes that were received but not yet returned as frames.
    buffer: BytesMut,
    /// How many bytes to reserve for a read.
    read_size: usize,
    /// The maximum length of a frame's kind and body.
    max_length: usize,
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    /// Creates a reader that accepts frames of up to [`FRAME_BYTES_MAX`].
    pub fn new(stream: R) -> Self {
        Self {
            stream,
            buffer: BytesMut::new(),
            read_size: READ_BYTES_MIN,
            max_length: FRAME_BYTES_MAX,
        }
    }

    /// Sets the maximum length of kind and body, starting with the next frame. Capped at
    /// [`FRAME_BYTES_MAX`].
    pub fn set_max_length(&mut self, bytes: usize) {
        self.max_length = bytes.min(FRAME_BYTES_MAX);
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

            self.reserve_for_read();
            let spare_capacity = self.spare_capacity();
            let bytes_read = self.stream.read_buf(&mut self.buffer).await?;
            if bytes_read == 0 {
                return if self.buffer.is_empty() { Ok(None) } else { Err(FrameError::Truncated) };
            }

            // A read that filled the buffer or reached `read_size` suggests that more is coming.
            if bytes_read >= spare_capacity.min(self.read_size) {
                self.read_size = (self.read_size * 2).min(READ_BYTES_MAX);
            }
        }
    }

    /// Returns the next frame if all of it is already in the buffer, and otherwise `None`. It never
    /// reads from the stream.
    ///
    /// # Errors
    /// As for [`Self::next`].
    pub fn next_ready(&mut self) -> Result<Option<RawFrame>, FrameError> {
        let Some(length) = framing::complete_frame_len(&self.buffer, self.max_length)? else {
            return Ok(None);
        };
        self.buffer.advance(LENGTH_BYTES);
        let mut frame = self.buffer.split_to(length).freeze();

        // `get_u8` removes the first byte, which leaves the body.
        let kind = frame.get_u8();
        Ok(Some(RawFrame { kind, body: frame }))
    }

    /// Returns the number of bytes received but not yet returned as frames.
    pub fn buffered(&self) -> usize {
        self.buffer.len()
    }

    /// Reserves `read_size` bytes once less than a quarter of that is free.
    ///
    /// The length that a frame announces plays no part, so a sender can't make the reader allocate
    /// memory without actually sending the bytes.
    fn reserve_for_read(&mut self) {
        if self.spare_capacity() < self.read_size / 4 {
            self.buffer.reserve(self.read_size);
        }
    }

    fn spare_capacity(&self) -> usize {
        self.buffer.capacity() - self.buffer.len()
    }
}

/// A body was too long for a frame; nothing was written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a frame of {length} bytes exceeds the limit of {FRAME_BYTES_MAX}; send it in parts")]
pub struct FrameTooLong {
    /// The length of kind and body.
    pub length: usize,
}

/// Appends one frame to `buffer`. `write_body` must append the frame's body.
///
/// # Errors
/// The body is too long. `buffer` is then unchanged.
pub fn put_frame(
    buffer: &mut BytesMut,
    kind: u8,
    write_body: impl FnOnce(&mut BytesMut),
) -> Result<(), FrameTooLong> {
    // The length is known only once the body is written, so start with a placeholder.
    let start = buffer.len();
    buffer.put_u32(0);
    buffer.put_u8(kind);
    write_body(buffer);

    let prefix_end = start + LENGTH_BYTES;
    let length = buffer.len().saturating_sub(prefix_end);
    if let Some(prefix) = framing::length_prefix(length)
        && let Some(placeholder) = buffer.get_mut(start..prefix_end)
    {
        placeholder.copy_from_slice(&prefix);
        Ok(())
    } else {
        buffer.truncate(start);
        Err(FrameTooLong { length })
    }
}

/// Writes frames to a stream: [`push`](Self::push) many, then [`flush`](Self::flush).
#[derive(Debug)]
pub struct FrameWriter<W = quinn::SendStream> {
    stream: W,
    /// The frames that were pushed, and that no flush has taken yet.
    buffer: BytesMut,
    /// The bytes that a flush has taken from `buffer` but not written yet. They are stored here so
    /// that a cancelled flush doesn't lose them.
    writing: Bytes,
}

impl<W> FrameWriter<W> {
    /// Creates a writer for this stream.
    pub fn new(stream: W) -> Self {
        Self { stream, buffer: BytesMut::new(), writing: Bytes::new() }
    }

    /// Buffers a frame for the next flush. `write_body` must append the frame's body.
    ///
    /// # Errors
    /// The frame is too long. It is dropped, and other frames are unaffected.
    pub fn push(
        &mut self,
        kind: u8,
        write_body: impl FnOnce(&mut BytesMut),
    ) -> Result<(), FrameTooLong> {
        put_frame(&mut self.buffer, kind, write_body)
    }

    /// Returns the number of bytes waiting for a flush. The buffer is unbounded, so the caller must
    /// enforce a limit.
    pub fn waiting(&self) -> usize {
        self.buffer.len() + self.writing.len()
    }

    /// Returns a reference to the stream.
    pub fn sink(&self) -> &W {
        &self.stream
    }

    /// Returns the stream, so that it can be finished or reset. Unflushed data is dropped.
    pub fn into_stream(self) -> W {
        self.stream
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

            // This removes the bytes that it writes from `writing`.
            self.stream.write_some(&mut self.writing).await?;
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
        self.stream.write_all_chunks(frames).await
    }
}

#[cfg(test)]
mod tests;
