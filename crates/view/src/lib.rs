//! What a person sees of chatty, decided once for every face: terminal, page, and the simulator's people.
//!
//! A [`View`] owns the client machine. A face tells it what a person does ([`Action`]), carries out its
//! [`Output`]s, asks it for what is on the screen ([`View::snapshot`]), and keeps nothing but its scroll and its
//! cursor. Like the core it is pure: no clock, no terminal, no browser; the same inputs show the same.
//!
//! In reading order:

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
