//! Formats results for standard output, as text or as JSON.

pub(crate) mod changes;
pub(crate) mod clock;
mod content;
pub mod csv;
pub(crate) mod json;
pub(crate) mod printer;
pub(crate) mod progress;
pub(crate) mod qr_code;
