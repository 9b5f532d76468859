//! The streams between two servers: one for each traffic class and direction.
//!
//! Packet loss delays only the class it hits, and nothing waits behind bulk data. The first byte of
//! a stream is its class, followed by frames. A client connection has no classes, only the one
//! bidirectional stream that the client opens.

use chatty_protocol::wire::frame::Class;
use quinn::{Connection, ConnectionError, ReadExactError, RecvStream, WriteError};

use crate::frame::{FrameReader, FrameWriter};

/// The first byte of the stream of a class.
pub const fn class_to_byte(class: Class) -> u8 {
    match class {
        Class::Control => 1,
        Class::Live => 2,
        Class::Presence => 3,
        Class::CatchUp => 4,
    }
}

/// The inverse of [`class_to_byte`].
pub fn class_from_byte(byte: u8) -> Option<Class> {
    Class::ALL.into_iter().find(|&class| class_to_byte(class) == byte)
}

/// The QUIC stream priority. Higher numbers are sent first, and equal ones alternate packet by
/// packet, so new events hardly wait for a catch-up. If new events always went first, they could
/// saturate a slow link forever, and the other server could apply none of them because the earlier
/// events would never arrive.
const fn priority(class: Class) -> i32 {
    match class {
        Class::Control => 1,
        Class::Live | Class::Presence | Class::CatchUp => 0,
    }
}

/// Why a link is unusable and must be closed. All but [`LinkError::Lost`] and [`LinkError::Write`]
/// are the other side's fault.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    /// The connection ended.
    #[error("the link was lost: {0}")]
    Lost(#[from] ConnectionError),
    /// The peer stopped one of our streams.
    #[error("the other server stopped a stream: {0}")]
    Write(#[from] WriteError),
    /// A stream ended before its first byte.
    #[error("a stream without a class: {0}")]
    NoClass(ReadExactError),
    /// The first byte of a stream is not a known class.
    #[error("a stream of unknown class {0}; does the other server run a newer version?")]
    UnknownClass(u8),
    /// A second stream of a class.
    #[error("a second stream of class {0:?}")]
    Duplicate(Class),
}

/// The four outgoing streams of a link.
#[derive(Debug)]
pub struct LinkStreams([FrameWriter; 4]);

impl LinkStreams {
    /// Opens all four streams.
    ///
    /// # Errors
    /// If the connection ends meanwhile.
    pub async fn open(connection: &Connection) -> Result<Self, LinkError> {
        let [control, live, presence, catch_up] = Class::ALL;
        Ok(Self([
            open_class(connection, control).await?,
            open_class(connection, live).await?,
            open_class(connection, presence).await?,
            open_class(connection, catch_up).await?,
        ]))
    }

    /// The stream of a class.
    pub fn class(&mut self, class: Class) -> &mut FrameWriter {
        class.of(self.0.each_mut())
    }

    /// Returns all four writers in the order of [`Class::ALL`], so that each can get its own task.
    pub fn into_writers(self) -> [FrameWriter; 4] {
        self.0
    }
}

async fn open_class(connection: &Connection, class: Class) -> Result<FrameWriter, LinkError> {
    let mut stream = connection.open_uni().await?;
    stream.set_priority(priority(class)).map_err(|_| WriteError::ClosedStream)?;
    stream.write_all(&[class_to_byte(class)]).await?;
    Ok(FrameWriter::new(stream))
}

/// Accepts the four incoming streams of a link as they arrive.
pub fn accept_classes(connection: &Connection) -> ClassStreams {
    ClassStreams { connection: connection.clone(), seen: [StreamState::Missing; 4], opening: None }
}

/// See [`accept_classes`].
#[derive(Debug)]
pub struct ClassStreams {
    connection: Connection,
    seen: [StreamState; 4],
    /// A stream that was accepted but whose first byte has not arrived.
    opening: Option<RecvStream>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StreamState {
    Missing,
    Opened,
}

impl ClassStreams {
    /// Returns the next stream, or `None` after all four. Cancel safe.
    ///
    /// # Errors
    /// See [`LinkError`]; close the connection.
    pub async fn next(&mut self) -> Result<Option<(Class, FrameReader<RecvStream>)>, LinkError> {
        if self.seen == [StreamState::Opened; 4] {
            return Ok(None);
        }

        let stream = match &mut self.opening {
            Some(stream) => stream,
            none => none.insert(self.connection.accept_uni().await?),
        };
        let mut byte = [0];
        stream.read_exact(&mut byte).await.map_err(LinkError::NoClass)?;

        let [byte] = byte;
        let class = class_from_byte(byte).ok_or(LinkError::UnknownClass(byte))?;
        let Some(seen) = self.seen.get_mut(class as usize) else {
            return Err(LinkError::UnknownClass(byte));
        };
        if std::mem::replace(seen, StreamState::Opened) == StreamState::Opened {
            return Err(LinkError::Duplicate(class));
        }
        Ok(self.opening.take().map(|stream| (class, FrameReader::new(stream))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn class_bytes_round_trip() {
        let classes: Vec<_> = (0..=255).filter_map(class_from_byte).collect();
        assert_eq!(classes, Class::ALL);
        assert!(Class::ALL.is_sorted_by_key(|&class| std::cmp::Reverse(priority(class))));
    }
}
