//! `chatty-server import`: adds the history of another chat to a running cluster.
//!
//! The *archive* is the export of that chat, as `chatty_archive` reads it. The command parses the
//! archive itself, so that the server never has to. It sends the contents in bounded batches over
//! the server's control socket, a Unix socket in the data folder.
//!
//! - `command`: the arguments, the order of the steps, and sending the rooms
//! - `connection`: the connection to the server
//! - `users`: sending the users and their profiles
//! - `messages`: sending the messages and their files
//! - `state`: sending pins, archived rooms and custom emoji
//! - `threads`: finding the messages that replies refer to
//! - `convert`: turning the archive's records into chatty's messages
//! - `content`: converting polls, forwards, calls and link previews
//! - `links`: pointing links between messages at the imported copies
//! - `attachments`: reading and checking the archive's files
//! - `download`: fetching the files that Slack's export links to
//! - `summary`: the report that the command prints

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
