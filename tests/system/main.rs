//! Tests that run real servers and clients on loopback. They are one program, so that they are
//! compiled and linked once. `Cargo.toml` lists the few that are separate programs.

mod chat;
mod operations;
mod frontends;
mod resilience;
mod commands;
mod project;
