//! Polls in the HTTP API: their JSON, and the handlers that create, vote in and close them.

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
    /// Combines a poll's options with the votes in `notes`. Returns `None` for any other message.
    pub(super) fn of(message: &Event, notes: &Notes) -> Option<Self> {
        let Content::Poll(poll) = message.content()? else { return None };

        let mut options = Vec::with_capacity(poll.options.len());
        for (index, text) in poll.options.iter().enumerate() {
            let votes = notes.votes.get(index);
            let voters = votes.into_iter().flat_map(|votes| &votes.users);
            options.push(PollOption {
                text: (*text).to_owned(),
                votes: votes.map_or(0, |votes| votes.count()),
                nicks: voters.map(|(_, nick)| nick.clone()).collect(),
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

pub(super) async fn create(
    mut call: Call,
    _: NoQuery,
    Json(new): Json<NewPoll>,
) -> Result<Json<Receipt>, ApiError> {
    let text = polls::Poll::text(&new.question, &new.options, new.multiple)
        .map_err(|reason| ApiError::invalid(reason.to_string()))?;
    check_text(&text).map_err(ApiError::invalid)?;

    let to = Destination::of(&mut call, None, None).await?;
    let sent = to.post(&mut call, &text, &Extras::default().of_kind(Kind::Poll)).await?;
    Ok(Json(Receipt::new(to.conversation.name, &sent)))
}

pub(super) async fn vote(
    mut call: Call,
    query: MessageQuery,
    Json(new): Json<Choices>,
) -> Result<Level, ApiError> {
    let choices = polls::Poll::choices(&new.options)
        .ok_or_else(|| ApiError::invalid(format!("options are counted from 1 to {OPTIONS_MAX}")))?;
    let (_, message, _) = call.message(query.author).await?;
    call.change(Vote::new(message, choices)).await
}

pub(super) async fn close(mut call: Call, query: MessageQuery, (): ()) -> Result<Level, ApiError> {
    let (_, message, _) = call.message(query.author).await?;
    call.change(ClosePoll::new(message)).await
}

/// Responds with a poll that names more voters for each option than its message does.
pub(super) async fn voters(
    mut call: Call,
    query: MessageQuery,
    (): (),
) -> Result<Json<Poll>, ApiError> {
    let (_, message, line) = call.message(query.author).await?;
    let voters = call.query(ListVoters::new(message)).await?;
    let mut notes = line.event.details().annotations.unwrap_or_default().notes;
    notes.votes = voters.votes;
    Poll::of(&line.event, &notes).map(Json).ok_or_else(ApiError::unexpected)
}
