//! Checks that detect damage to the database, where fjall itself would miss it or crash on it.
//!
//! - `journal`, `manifest` and `toc` check fjall's files before the database is opened.
//! - `high_water` notices on opening that events have been lost.
//! - `table_files` verifies checksums in the background, while the server runs.

pub(crate) mod high_water;
pub(crate) mod journal;
pub(crate) mod manifest;
pub(crate) mod table_files;
pub(crate) mod toc;
