//! Tests of bans, admission and reports.

pub(crate) mod access;
mod reports;
mod roles;
