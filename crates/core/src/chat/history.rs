//! The history of rooms: what is cached, how far users have read, and what expires.

pub(crate) mod cache;
pub(crate) mod positions;
pub(crate) mod read_markers;
pub(crate) mod retention;
#[cfg(test)]
mod tests;
