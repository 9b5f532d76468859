//! Local files, for every mode of the program: preparing one for upload, and saving a download.

mod destination;
mod local_file;

pub(crate) use destination::{Destination, Overwrite};
pub(crate) use local_file::{LocalFile, Metadata};

#[cfg(test)]
mod tests;
