//! The QUIC streams of a *link*, which is the connection between two servers.
//!
//! Every frame between servers belongs to one of four traffic classes ([`Class`]): control, live
//! events, presence, or catching up on missed events. Each server opens one unidirectional stream
//! for each class. So a lost packet delays only its own class, and nothing waits behind bulk data.
//! The first byte of a stream names its class, and frames follow.
//!
//! [`LinkStreams`] opens this server's four streams, and [`ClassStreams`] accepts those of the
//! other server.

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

/// The QUIC stream priority of a class. Higher numbers are sent first, and streams with equal
/// numbers take turns packet by packet.
///
/// `Live` and `CatchUp` are equal on purpose. Taking turns hardly delays new events. If new events
/// always went first, they could saturate a slow link forever. The other server could then apply
/// none of them, because the earlier events would never arrive.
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
    /// The other server stopped one of our streams.
    #[error("the other server stopped a stream: {0}")]
    Write(#[from] WriteError),
    /// A stream ended before its first byte.
    #[error("a stream without a class: {0}")]
    NoClass(ReadExactError),
    /// The first byte of a stream is not a known class.
    #[error("a stream of unknown class {0}; does the other server run a newer version?")]
    UnknownClass(u8),
    /// The other server opened a second stream of this class.
    #[error("a second stream of class {0:?}")]
    Duplicate(Class),
}

/// The four outgoing streams of a link, in the order of [`Class::ALL`].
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

    /// Returns the writer for the frames of a class.
    pub fn class(&mut self, class: Class) -> &mut FrameWriter {
        class.of(self.0.each_mut())
    }

    /// Returns all four writers in the order of [`Class::ALL`], so that each can get its own task.
    pub fn into_writers(self) -> [FrameWriter; 4] {
        self.0
    }
}

/// Opens the stream of one class, and writes the byte that names the class.
async fn open_class(connection: &Connection, class: Class) -> Result<FrameWriter, LinkError> {
    let mut stream = connection.open_uni().await?;
    stream.set_priority(priority(class)).map_err(|_| WriteError::ClosedStream)?;
    stream.write_all(&[class_to_byte(class)]).await?;
    Ok(FrameWriter::new(stream))
}

/// Prepares to accept the four incoming streams of a link. Get them with [`ClassStreams::next`].
pub fn accept_classes(connection: &Connection) -> ClassStreams {
    ClassStreams { connection: connection.clone(), has_arrived: [false; 4], unidentified: None }
}

/// Accepts the four incoming streams of a link as they arrive. [`accept_classes`] creates it.
#[derive(Debug)]
pub struct ClassStreams {
    connection: Connection,
    /// Whether the stream of each class has arrived, in the order of [`Class::ALL`].
    has_arrived: [bool; 4],
    /// A stream that was accepted, but whose first byte has not been read. It is stored here so
    /// that a cancelled call of [`Self::next`] doesn't lose it.
    unidentified: Option<RecvStream>,
}

impl ClassStreams {
    /// Returns the next stream with its class, or `None` after all four. Cancel safe.
    ///
    /// # Errors
    /// See [`LinkError`]. The caller must then close the connection.
    pub async fn next(&mut self) -> Result<Option<(Class, FrameReader<RecvStream>)>, LinkError> {
        if self.has_arrived == [true; 4] {
            return Ok(None);
        }

        // Continue with the stream that a cancelled call has left, or accept a new one.
        let stream = match &mut self.unidentified {
            Some(stream) => stream,
            vacant => vacant.insert(self.connection.accept_uni().await?),
        };
        let mut buffer = [0];
        stream.read_exact(&mut buffer).await.map_err(LinkError::NoClass)?;
        let [first_byte] = buffer;
        let class = class_from_byte(first_byte).ok_or(LinkError::UnknownClass(first_byte))?;

        let has_arrived = &mut self.has_arrived[class as usize];
        if *has_arrived {
            return Err(LinkError::Duplicate(class));
        }
        *has_arrived = true;

        // `unidentified` is always `Some` here.
        Ok(self.unidentified.take().map(|stream| (class, FrameReader::new(stream))))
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
