//! The user-facing state and logic shared by all front ends: the terminal, the web app and the
//! simulator's users.
//!
//! A [`View`] owns the client state machine. A front end passes it the user's [`Action`]s, executes
//! its [`Output`]s, and draws [`View::snapshot`], keeping only its own scroll position and cursor.
//! Like the core, the view is pure: it uses no clock, terminal or browser, and the same inputs give
//! the same screen.
//!
//! The view is made of parts. Each owns its state and timers, and borrows the other parts that it needs as its last
//! parameters. Only [`view`] sees them all: it routes inputs, runs the steps that span many parts, and assembles the
//! snapshot. A new feature is one more part; `typing` is a small example.
//!
//! Each module up to `messages` uses only those before it. The later ones also use each other.

pub mod translation;
pub mod model;
pub mod emoji;
mod output;
pub mod connection;
mod requests;
mod thread_drafts;
mod saved_state;
mod change_queue;
mod imported;
mod session;
mod preferences;
mod conversations;
mod file_tickets;
mod messages;

pub mod view;
mod copies;
mod delivery;
mod follower;
mod navigation;
mod reading;
mod composer;
mod shared_drafts;
pub mod account;
mod files;
mod attention;
mod rooms;
mod paging;
mod people;
mod search;
mod typing;
mod push;
mod quotations;
mod reports;
mod apps;
mod calls;
mod polls;
mod plans;
mod prompts;
mod unread;
pub mod offline;
pub mod commands;

pub mod released;

pub use chatty_protocol::types::text::{self, Span};

pub use crate::output::Output;
pub use files::Destination;
pub use model::*;
pub use view::{Capability, Config, Input, View};

// The paths of the released types.
pub use released as screen;
pub use released::{
    Act, Affair, Call, Conv, Crowd, Entry, Front, Kind, Line, LineId, Look, Older, Screen, Sees,
    ServerSeen, Standing, State, Who,
};
