//! Polls. A poll is a message with a question and options, for which users vote until it is closed.
//!
//! Its timeline entry carries a [`PollSummary`] with the votes so far. A front end creates polls
//! and votes with [`PollAction`]s, which name a poll by the ID of that entry.

use serde::{Deserialize, Serialize};

use super::{Author, EntryId, TextSpan};

/// A poll. Its entry's text says the same without the votes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct PollSummary {
    /// The question.
    pub question: Vec<TextSpan>,
    /// The options.
    pub options: Vec<PollOption>,
    /// How many users have voted.
    pub voters: u32,
    /// Whether a user can choose several options.
    pub is_multiple: bool,
    /// Whether it is closed.
    pub is_closed: bool,
    /// Whether to offer voting.
    pub can_vote: bool,
    /// Whether to offer closing it.
    pub can_close: bool,
}

/// An option of a poll.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct PollOption {
    /// What it says.
    pub text: String,
    /// How many users chose it.
    pub count: u32,
    /// Whether the user did.
    pub is_mine: bool,
    /// The first ten of them, or more after [`PollAction::ListVoters`].
    // "Them" are the users who chose this option.
    pub voters: Vec<Author>,
    /// Its text with links and mentions.
    pub spans: Vec<TextSpan>,
}

/// Something to do with a poll.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PollAction {
    /// Sends a poll with this question and these options, and says whether a user can choose several.
    Create(String, Vec<String>, bool),
    /// Chooses the option with this index, or withdraws that choice.
    Toggle(EntryId, u8),
    /// Closes it.
    Close(EntryId),
    /// Loads more voters.
    ListVoters(EntryId),
}
