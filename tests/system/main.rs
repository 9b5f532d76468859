//! Real servers and clients on loopback, with browsers, terminals and other tools. `scripts/check
//! system` installs those and runs the tests.

mod chat;
mod operations;
mod frontends;
mod resilience;
mod commands;
mod project;
mod team;
