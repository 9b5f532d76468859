//! Reads and writes the local files of transfers, for both the subcommands and interactive chat.
//!
//! [`LocalFile`] prepares a file for upload, and [`Destination`] saves a download.

mod destination;
mod local_file;

pub(crate) use destination::{Destination, Overwrite};
pub(crate) use local_file::{LocalFile, Metadata};

#[cfg(test)]
mod tests;
