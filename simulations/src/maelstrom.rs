//! The core's broadcast behind Maelstrom's protocol, and a driver that treats nodes as Maelstrom
//! does.
//!
//! - `message.rs`: the message format
//! - `node.rs`: a node that turns input lines into output lines
//! - `network.rs`: Maelstrom's latency, loss and partitions, and its counters
//! - `clients.rs`: the clients' requests and the analysis of the answers
//! - `workload.rs`: runs in-process nodes in virtual time
//! - `processes.rs`: runs nodes as processes in real time
//! - `report.rs`: the results
//! - `command.rs`: the command line
//!
//! `docs/internals/testing.md` has the results.

pub mod clients;
pub mod command;
pub mod workload;
pub mod message;
pub mod network;
pub mod node;
pub mod processes;
pub mod report;
