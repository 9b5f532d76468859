//! The `chatty` command line: arguments, standard input and the outbox.

mod arguments;
mod common_problems;
mod offline;
mod outbox;
mod piped_recipients;
mod stdin;
