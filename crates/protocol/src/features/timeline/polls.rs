//! Requests for voting in a poll, closing it, and listing who voted.
//!
//! No request creates a poll: a [`Poll`] is sent as an ordinary message, and these requests name
//! that message. In the responses, the *linked servers* are those that the client's server is
//! connected to.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Identity;
use crate::types::message::Reaction;
pub use crate::types::poll::{OPTIONS_MAX, Poll};

/// The maximum number of users that [`Voters`] names for each option.
pub const VOTERS_NAMED: usize = 300;

/// Votes in a poll. This replaces any earlier vote of the requester.
///
/// - Response: `Done`, once the linked servers have the change or after at most 0.6 s.
#[request(199, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Vote {
    /// The poll.
    pub message: Identity,
    /// The chosen options as a bit set, in which the lowest bit is the first option. For example,
    /// `0b101` chooses the first and the third. 0 withdraws the vote.
    pub choices: u16,
}

/// Closes one of the requester's polls, or anyone's as a moderator.
///
/// - Response: `Done`, once the linked servers have the change or after at most 0.6 s.
#[request(200, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ClosePoll {
    /// The poll.
    pub message: Identity,
}

/// Lists who chose each option of a poll. The poll's message itself names only the first ten voters
/// of each.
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
    /// The users who chose each option, in the order of the options. The list ends with the last
    /// option that anyone chose. Votes are stored as reactions, so each entry is a [`Reaction`].
    pub votes: Vec<Reaction>,
}
