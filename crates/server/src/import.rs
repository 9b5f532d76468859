//! `chatty-server import`: adds the history of another chat to a running cluster.
//!
//! The command reads the archive, so that the server never parses one, and sends it over the control
//! socket in bounded batches.
//!
//! - `command`: the command's steps and its progress bar
//! - `connection`: its connection to the server
//! - `messages`: sending the messages and their files
//! - `state`: sending pins, archived rooms and custom emoji
//! - `threads`: finding what replies refer to
//! - `convert`: turning the archive's records into the core's messages
//! - `attachments`: reading and checking the archive's files
//! - `download`: fetching the files that Slack's export links to
//! - `summary`: what the command reports

mod attachments;
mod command;
mod connection;
mod content;
mod convert;
mod download;
mod links;
mod messages;
mod state;
mod threads;
mod users;
mod summary;

pub(crate) use command::{ImportArgs, run};
