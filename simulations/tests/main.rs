//! Tests of the simulator and of the core in it. They are one program, so that they are linked once.

mod balance;
mod clocks;
mod cost;
mod erased;
mod floods;
mod losing;
mod maelstrom;
mod planted;
mod ring;
mod scale;
mod scenes;
mod seeds;
mod start;
