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
pub mod nearest;
pub mod grammar;
pub mod help;
pub mod orders;
pub mod complete;
mod line;
mod lists;
mod timeline;
mod topic;
mod conversation;
mod kept;
pub mod trouble;
pub mod view;
mod act;
pub mod confirm;
mod asked;
mod pages;
mod saying;
pub mod affairs;
mod invitations;
mod owner;
mod passwords;
mod rooms;
mod directory;
mod show;
pub mod released;

pub use chatty_core::types::text::{self, Span};

pub use model::*;
pub use view::{Config, Input, Output, View};

// The paths of the released types.
pub use released as screen;
pub use released::{
    Act, Affair, Call, Conv, Crowd, Entry, Front, Kind, Line, LineId, Look, Older, Screen, Sees,
    ServerSeen, Standing, State, Who,
};
