//! Tests of read markers, retention and compaction.

mod checkpoints;
mod compaction;
mod long_term_reads;
mod read_markers;
mod retention;
