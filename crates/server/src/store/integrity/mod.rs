//! Checks that detect damage before the database is opened.

pub(crate) mod high_water;
pub(crate) mod journal;
pub(crate) mod manifest;
pub(crate) mod toc;
