//! Small text utilities that servers and clients share.
//!
//! - [`calendar`] formats dates in UTC.
//! - [`encoding`] decodes text files in UTF-8 or UTF-16.
//! - [`hex`] converts between bytes and hexadecimal digits.
//! - [`invisible`] recognizes characters that can't be seen.
//! - [`name`] decides when two spellings are the same name.
//! - [`nearest`] suggests the intended name for a typo.

pub mod calendar;
pub mod encoding;
pub mod hex;
pub mod invisible;
pub mod name;
pub mod nearest;
