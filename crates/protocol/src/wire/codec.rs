//! Frame encoding: one byte for the kind, followed by a postcard body.
//!
//! An unknown kind is skipped by its length ([`DecodeError::Unknown`] is not a protocol violation),
//! but a malformed body is a violation. A [`Raw`] body is passed on to the code that understands
//! it. The stream reader checks the length against [`FRAME_BYTES_MAX`] before it allocates.

use std::fmt;

/// The maximum size of a frame in bytes, including its kind.
pub const FRAME_BYTES_MAX: usize = 1024 * 1024;

/// Why a frame could not be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecodeError {
    /// The kind belongs to a newer version. Skip the frame.
    Unknown(u8),
    /// The body of a known kind is malformed. Close the connection.
    Malformed(u8),
}

impl fmt::Display for DecodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown(kind) => write!(f, "frame kind {kind} is not known to this version"),
            Self::Malformed(kind) => write!(f, "the body of a frame of kind {kind} does not parse"),
        }
    }
}

impl std::error::Error for DecodeError {}

/// A family of frames.
pub trait Wire: Sized {
    /// Every kind number of the family, with its name.
    const KINDS: &'static [(u8, &'static str)];

    /// The number of this frame's kind.
    fn kind(&self) -> u8;

    /// Appends the body, without kind and length.
    fn encode_body(&self, to: &mut Vec<u8>);

    /// Decodes a body of the given kind, which must be consumed entirely.
    ///
    /// # Errors
    /// See [`DecodeError`]. Allocation is limited to a small multiple of the size of `body`.
    fn decode(kind: u8, body: &[u8]) -> Result<Self, DecodeError>;
}

/// The body of a frame.
pub(crate) trait Payload: Sized {
    /// Appends the encoded body to `to`.
    fn append(&self, to: &mut Vec<u8>);

    /// Decodes an entire body.
    fn parse(kind: u8, body: &[u8]) -> Result<Self, DecodeError>;
}

impl<T: serde::Serialize + serde::de::DeserializeOwned> Payload for T {
    fn append(&self, to: &mut Vec<u8>) {
        append(self, to);
    }

    fn parse(kind: u8, body: &[u8]) -> Result<Self, DecodeError> {
        parse(kind, body)
    }
}

/// An undecoded body, which the wire layer does not interpret.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Raw(pub Vec<u8>);

// This bypasses serde, because the frame already gives the length.
impl Payload for Raw {
    fn append(&self, to: &mut Vec<u8>) {
        to.extend_from_slice(&self.0);
    }

    fn parse(_: u8, body: &[u8]) -> Result<Self, DecodeError> {
        Ok(Self(body.to_vec()))
    }
}

/// Declares an enum of newtype variants with their kind numbers, and its [`Wire`]. The variants'
/// doc comments are the rows in `docs/reference/protocol.md`, so their links are relative to that page.
macro_rules! wire {
    ($(#[$doc:meta])* pub enum $name:ident {
        $($(#[doc = $vdoc:literal])+ $number:literal => $variant:ident($payload:ty),)*
    }) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub enum $name {
            $($(#[doc = $vdoc])+ $variant($payload),)*
        }

        #[cfg(test)]
        impl $name {
            /// The doc comments, in the order of `KINDS`.
            pub(crate) const DOCS: &[&[&str]] = &[$(&[$($vdoc),+],)*];
        }

        impl $crate::wire::Wire for $name {
            const KINDS: &'static [(u8, &'static str)] = &[$(($number, stringify!($variant)),)*];

            fn kind(&self) -> u8 {
                match self { $(Self::$variant(_) => $number,)* }
            }

            fn encode_body(&self, to: &mut Vec<u8>) {
                match self {
                    $(Self::$variant(body) => $crate::wire::Payload::append(body, to),)*
                }
            }

            fn decode(kind: u8, body: &[u8]) -> Result<Self, $crate::wire::DecodeError> {
                match kind {
                    $($number => {
                        <$payload as $crate::wire::Payload>::parse(kind, body).map(Self::$variant)
                    })*
                    _ => Err($crate::wire::DecodeError::Unknown(kind)),
                }
            }
        }
    };
}
pub(crate) use wire;

fn append<T: serde::Serialize>(body: &T, to: &mut Vec<u8>) {
    let before = to.len();
    match postcard::to_extend(body, std::mem::take(to)) {
        Ok(bytes) => *to = bytes,
        // Postcard cannot fail when writing plain data to a vector.
        Err(_) => debug_assert_eq!(before, 0, "a frame that cannot be encoded"),
    }
}

fn parse<T: serde::de::DeserializeOwned>(kind: u8, body: &[u8]) -> Result<T, DecodeError> {
    match postcard::take_from_bytes(body) {
        Ok((value, [])) => Ok(value),
        _ => Err(DecodeError::Malformed(kind)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn body_is_appended_and_parsed_exactly() {
        let mut bytes = vec![9];
        append(&(7u8, 300u16), &mut bytes);
        assert_eq!(bytes, [9, 7, 0xac, 2]);
        assert_eq!(parse::<(u8, u16)>(4, &bytes[1..]), Ok((7, 300)));
        let malformed = Err(DecodeError::Malformed(4));
        assert_eq!(parse::<(u8, u16)>(4, &bytes[1..3]), malformed, "too short");
        assert_eq!(parse::<(u8, u16)>(4, &[7, 0xac, 2, 0]), malformed, "too long");
    }

    #[test]
    fn largest_haves_fits_a_frame() {
        use crate::types::id::{Log, Origin, SEQ_MAX};
        use crate::wire::frame::{Frame, HAVES_MAX, Have, Haves};
        let log = Log { shard: u16::MAX, ..Log::of(Origin::new(u128::MAX)) };
        let have = Have { log, upto: SEQ_MAX, chain: u64::MAX };
        let mut bytes = Vec::new();
        Frame::Vector(Haves { haves: vec![have; HAVES_MAX] }).encode_body(&mut bytes);
        assert!(bytes.len() < FRAME_BYTES_MAX, "{} bytes", bytes.len());
    }

    #[test]
    fn errors_name_the_kind() {
        let text = DecodeError::Unknown(7).to_string();
        assert_eq!(text, "frame kind 7 is not known to this version");
        let text = DecodeError::Malformed(7).to_string();
        assert_eq!(text, "the body of a frame of kind 7 does not parse");
    }
}
