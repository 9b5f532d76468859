//! Polls in the HTTP API: their JSON, and the handlers that create, vote in and close them.
//!
//! A poll is a message whose text holds the question and the options. The votes are not part of
//! that text. They come with the message as its [`Notes`], which also say whether the poll is
//! closed.
//!
//! `routes` gives each handler its path. A handler takes the authenticated request, the query and
//! the body, where `()` stands for no body. A handler that returns a [`Level`] reports how durable
//! its change is. The doc comments on the JSON types appear in the OpenAPI description. `Poll` is
//! the JSON type here, and `polls::Poll` is the core's.

use chatty_core::chat::features::timeline::polls::{
    self, ClosePoll, ListVoters, OPTIONS_MAX, Vote,
};
use chatty_core::event::Event;
use chatty_core::session::{Level, check_text};
use chatty_core::types::content::{Content, Kind};
use chatty_core::types::message::Extras;
use chatty_core::types::note::Notes;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::ApiError;
use super::call::Call;
use super::input::{Json, NoQuery};
use super::messages::{Destination, Receipt};
use super::parameters::MessageQuery;

#[derive(Serialize, JsonSchema)]
pub(super) struct Poll {
    question: String,
    /// Whether a user can choose several options.
    multiple: bool,
    closed: bool,
    /// How many users have voted.
    voters: u32,
    options: Vec<PollOption>,
}

#[derive(Serialize, JsonSchema)]
struct PollOption {
    text: String,
    votes: usize,
    /// The first ten voters, or 300 from `listVoters`.
    nicks: Vec<String>,
}

impl Poll {
    /// Combines a poll's options with the votes in `notes`. Returns `None` if `message` is not a
    /// poll.
    pub(super) fn of(message: &Event, notes: &Notes) -> Option<Self> {
        let Content::Poll(poll) = message.content()? else { return None };

        let mut options = Vec::with_capacity(poll.options.len());
        for (index, text) in poll.options.iter().enumerate() {
            // `notes` may have no entry for an option without votes.
            let votes = notes.votes.get(index);
            let voters = votes.into_iter().flat_map(|votes| &votes.users);
            options.push(PollOption {
                text: (*text).to_owned(),
                votes: votes.map_or(0, |votes| votes.count()),
                nicks: voters.map(|(_account, nick)| nick.clone()).collect(),
            });
        }

        Some(Self {
            question: poll.question.into(),
            multiple: poll.is_multiple,
            closed: notes.is_closed,
            voters: notes.voters,
            options,
        })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPoll {
    question: String,
    #[schemars(length(min = 2, max = OPTIONS_MAX))]
    options: Vec<String>,
    /// Whether a user can choose several options.
    #[serde(default)]
    multiple: bool,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Choices {
    /// The chosen options, counted from 1. None withdraws the vote.
    #[schemars(inner(range(min = 1, max = OPTIONS_MAX)))]
    options: Vec<u8>,
}

/// Posts a poll to the conversation in the path.
pub(super) async fn create(
    mut call: Call,
    _: NoQuery,
    Json(new): Json<NewPoll>,
) -> Result<Json<Receipt>, ApiError> {
    let text = polls::Poll::text(&new.question, &new.options, new.multiple)
        .map_err(|reason| ApiError::invalid(reason.to_string()))?;
    check_text(&text).map_err(ApiError::invalid)?;

    // A new poll is never a reply, so there is neither a parent message nor its author.
    let to = Destination::of(&mut call, None, None).await?;
    let extras = Extras::default().of_kind(Kind::Poll);
    let sent = to.post(&mut call, &text, &extras).await?;
    Ok(Json(Receipt::new(to.conversation.name, &text, &sent)))
}

/// Replaces the caller's vote in the poll in the path.
pub(super) async fn vote(
    mut call: Call,
    query: MessageQuery,
    Json(chosen): Json<Choices>,
) -> Result<Level, ApiError> {
    let option_bits = polls::Poll::choices(&chosen.options)
        .ok_or_else(|| ApiError::invalid(format!("options are counted from 1 to {OPTIONS_MAX}")))?;
    let (_conversation, message, _entry) = call.message(query.author).await?;
    call.change(Vote::new(message, option_bits)).await
}

/// Closes the poll in the path, so that it takes no more votes.
pub(super) async fn close(mut call: Call, query: MessageQuery, (): ()) -> Result<Level, ApiError> {
    let (_conversation, message, _entry) = call.message(query.author).await?;
    call.change(ClosePoll::new(message)).await
}

/// Responds with the poll in the path, naming more voters for each option than its message does.
pub(super) async fn voters(
    mut call: Call,
    query: MessageQuery,
    (): (),
) -> Result<Json<Poll>, ApiError> {
    let (_conversation, message, entry) = call.message(query.author).await?;
    let voters = call.query(ListVoters::new(message)).await?;

    // Keep the rest of the poll's state, and swap in the longer lists of voters.
    let mut notes = entry.event.details().annotations.unwrap_or_default().notes;
    notes.votes = voters.votes;
    Poll::of(&entry.event, &notes).map(Json).ok_or_else(ApiError::unexpected)
}
