//! String utilities: encodings, date formatting, name folding and invisible characters.

pub mod calendar;
pub mod encoding;
pub mod hex;
pub mod invisible;
pub mod name;
pub mod nearest;
