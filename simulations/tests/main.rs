//! Tests of the simulator and of the core in it. They are one program, so that they are linked once.

mod access;
mod annotations;
mod load_balancing;
mod clock_reset;
mod cost;
mod deadlines;
mod failover;
mod files;
mod imports;
mod retention;
mod overload;
mod data_loss;
mod maelstrom;
mod membership;
mod planted_fault;
mod push;
mod ring;
mod roster_model;
mod scale;
mod scenarios;
mod seeds;
mod startup;

/// The servers' allocator, with which the core runs faster.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
