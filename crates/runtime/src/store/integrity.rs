//! Checks that detect damage, most of them before the database is opened.

pub(crate) mod high_water;
pub(crate) mod journal;
pub(crate) mod manifest;
pub(crate) mod table_files;
pub(crate) mod toc;
