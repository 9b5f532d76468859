//! Tests of a server as a whole: its start, its clock and its peers.

mod clock;
mod cloned;
mod remote_state;
mod sequence_numbers;
mod startup;
