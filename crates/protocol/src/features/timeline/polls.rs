//! Voting. A [`Poll`] is sent as an ordinary message.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Identity;
use crate::types::message::Reaction;
pub use crate::types::poll::{OPTIONS_MAX, Poll};

/// The most users that [`Voters`] names for each option.
pub const VOTERS_NAMED: usize = 300;

/// Replaces one's vote.
///
/// - Response: `Done`, once the linked servers have the change or after at most 0.6 s.
#[request(199, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Vote {
    /// The poll.
    pub message: Identity,
    /// A bit for each option, the lowest for the first. 0 withdraws the vote.
    pub choices: u16,
}

/// Closes one's own poll, or anyone's as a moderator.
///
/// - Response: `Done`, once the linked servers have the change or after at most 0.6 s.
#[request(200, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ClosePoll {
    /// The poll.
    pub message: Identity,
}

/// Lists who chose each option. A message itself names only the first ten.
///
/// - Response: `Voters` (131), then `Done`.
#[request(201, Reads, response = Voters)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ListVoters {
    /// The poll.
    pub message: Identity,
}

/// The response to [`ListVoters`].
#[update(131)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Voters {
    /// The poll.
    pub message: Identity,
    /// As in [`Notes::votes`](crate::types::note::Notes::votes).
    pub votes: Vec<Reaction>,
}
