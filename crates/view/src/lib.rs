//! The user-facing state and logic shared by all front ends: the terminal, the web app and the
//! simulator's users.
//!
//! A [`View`] owns the client state machine. A front end passes it the user's [`Action`]s, executes
//! its [`Output`]s, and draws [`View::snapshot`], keeping only its own scroll position and cursor.
//! Like the core, the view is pure: it uses no clock, terminal or browser, and the same inputs give
//! the same screen.
//!
//! The modules are listed in reading order.

pub mod model;
mod conversations;
mod saved_state;
pub mod connection;
pub mod view;
mod messages;
mod files;
mod markup;
pub mod commands;
pub mod emoji;
mod requests;
pub mod account;
mod passwords;
mod push;
mod directory;
mod render;
pub mod released;

pub use chatty_core::types::text::{self, Span};

pub use files::Destination;
pub use model::*;
pub use view::{Config, Input, Output, View};

// The paths of the released types.
pub use released as screen;
pub use released::{
    Act, Affair, Call, Conv, Crowd, Entry, Front, Kind, Line, LineId, Look, Older, Screen, Sees,
    ServerSeen, Standing, State, Who,
};
