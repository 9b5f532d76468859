//! Tests that cover every request: who may send it, what it reveals and what it costs.

mod access_table;
mod costs;
pub(crate) mod leaks;
