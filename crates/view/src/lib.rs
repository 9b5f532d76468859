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
//! The modules are listed in reading order.

pub mod translation;
pub mod model;
pub mod view;
mod session;
mod requests;
pub mod connection;
mod conversations;
mod follower;
mod navigation;
mod reading;
mod composer;
mod saved_state;
mod shared_drafts;
mod preferences;
pub mod account;
mod messages;
mod files;
mod attention;
mod rooms;
mod imported;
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

pub mod emoji;
pub mod released;

pub use chatty_protocol::types::text::{self, Span};

pub use files::Destination;
pub use model::*;
pub use view::{Capability, Config, Input, Output, View};

// The paths of the released types.
pub use released as screen;
pub use released::{
    Act, Affair, Call, Conv, Crowd, Entry, Front, Kind, Line, LineId, Look, Older, Screen, Sees,
    ServerSeen, Standing, State, Who,
};
