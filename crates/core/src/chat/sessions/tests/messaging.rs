//! Tests of sending messages, history, pins and read markers.

pub(crate) mod activity;
pub(crate) mod annotations;
pub(crate) mod attention;
pub(crate) mod files;
pub(crate) mod long_term_reads;
pub(crate) mod pages;
pub(crate) mod pins;
pub(crate) mod read_markers;
pub(crate) mod search;
pub(crate) mod send;
pub(crate) mod unattended;
