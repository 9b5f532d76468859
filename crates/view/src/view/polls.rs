//! Shows polls, and votes in them.

use std::collections::BTreeMap;

use chatty_protocol::event::Identity;
use chatty_protocol::features::Tell;
use chatty_protocol::features::timeline::polls::{ClosePoll, ListVoters, Poll, Vote, Voters};
use chatty_protocol::session::Fact;
use chatty_protocol::types::message::Reaction;
use chatty_protocol::types::text::{MentionMatcher, spans};

use super::View;
use crate::commands::messages::choose;
use crate::conversations::timeline::RawEntry;
use crate::model::{
    Author, ConversationId, EntryKind, PollAction, PollOption, PollSummary, TimelineEntry,
};
use crate::requests::RequestPurpose;
use crate::tr;
use crate::translation::translate;

#[derive(Clone, Debug, Default)]
pub(super) struct Polls {
    /// The user's votes that no server has answered yet.
    pending: BTreeMap<Identity, u16>,
    /// The list that was requested last.
    voters: Option<Voters>,
}

impl Polls {
    /// Handles an update if it is about polls, and returns whether it was.
    pub(super) fn on_update(&mut self, update: &Fact) -> bool {
        Voters::read(update).map(|voters| self.voters = Some(voters)).is_some()
    }

    pub(super) fn on_answered(&mut self, poll: Identity, choices: u16) {
        self.pending.retain(|held, latest| (*held, *latest) != (poll, choices));
    }
}

fn poll_of(entry: &RawEntry) -> Option<Poll<'_>> {
    Poll::parse(&entry.text).filter(|_| entry.kind == EntryKind::Message && entry.file.is_none())
}

impl View {
    fn own_choices(&self, poll: Option<Identity>, entry: &RawEntry) -> u16 {
        let stored = || {
            entry
                .notes
                .votes
                .iter()
                .rev()
                .fold(0, |all, option| all << 1 | u16::from(option.includes(self.session.me())))
        };
        poll.and_then(|poll| self.polls.pending.get(&poll).copied()).unwrap_or_else(stored)
    }

    pub(super) fn add_poll(
        &self,
        conv: ConversationId,
        entry: &RawEntry,
        names: &MentionMatcher,
        shown: &mut TimelineEntry,
    ) {
        let Some(poll) = poll_of(entry) else { return };
        let (message, notes) =
            (entry.message().map(|it| self.session.identity(conv, it)), &entry.notes);
        let (choices, listed) = (
            self.own_choices(message, entry),
            self.polls.voters.as_ref().filter(|it| Some(it.message) == message),
        );
        let option = |(nth, text): (usize, &&str)| {
            let current = notes.votes.get(nth);
            let is_current = |list: &&Reaction| {
                current.is_some_and(|it| {
                    it.count() == list.count()
                        && list.users.iter().all(|(user, _)| it.includes(*user))
                })
            };
            let users = listed
                .and_then(|it| it.votes.get(nth))
                .filter(is_current)
                .or(current)
                .into_iter()
                .flat_map(|it| &it.users);
            PollOption {
                text: (*text).to_owned(),
                count: u32::try_from(current.map_or(0, Reaction::count)).unwrap_or(u32::MAX),
                is_mine: choices >> nth & 1 == 1,
                voters: users
                    .map(|(user, nick)| Author::new(*user, nick, *user == self.session.me()))
                    .collect(),
            }
        };
        // One that is not sent yet can still be corrected.
        shown.can_edit &= message.is_none();
        shown.poll = Some(PollSummary {
            question: spans(poll.question, names).into_iter().map(Into::into).collect(),
            options: poll.options.iter().enumerate().map(option).collect(),
            voters: notes.voters,
            is_multiple: poll.is_multiple,
            is_closed: notes.is_closed,
            can_vote: shown.can_react && !notes.is_closed,
            can_close: shown.can_delete && message.is_some() && !notes.is_closed,
        });
    }

    fn vote(&mut self, conv: ConversationId, poll: Identity, choices: u16) {
        self.polls.pending.insert(poll, choices);
        self.session.request_feature(
            conv,
            RequestPurpose::Vote(poll, choices),
            &Vote::new(poll, choices),
        );
    }

    pub(super) fn vote_in_last_poll(
        &mut self,
        conv: ConversationId,
        choices: u16,
    ) -> Result<(), String> {
        let is_open = |_, entry: &RawEntry| poll_of(entry).is_some() && !entry.notes.is_closed;
        let found = choose("", is_open, &self.preferences, &self.conversations, &self.session).ok();
        let (_, message, _) = found
            .and_then(|id| self.conversations.target(id))
            .ok_or_else(|| tr!("view-no-open-poll", "There is no open poll here."))?;
        self.vote(conv, self.session.identity(conv, message), choices);
        Ok(())
    }

    pub(super) fn act_on_poll(&mut self, action: PollAction) {
        let id = match action {
            PollAction::Create(question, options, is_multiple) => {
                return match (
                    Poll::text(&question, &options, is_multiple),
                    self.conversations.active_id(),
                ) {
                    (Ok(text), Some(conv)) => _ = self.send_message(conv, &text),
                    (Err(reason), _) => self.show_in_active(EntryKind::Error, translate(&reason)),
                    (_, None) => {}
                };
            }
            PollAction::Toggle(id, _) | PollAction::Close(id) | PollAction::ListVoters(id) => id,
        };
        let Some((conv, message, entry)) = self.conversations.target(id) else { return };
        let (message, Some(poll)) = (self.session.identity(conv, message), poll_of(entry)) else {
            return;
        };
        match action {
            PollAction::Toggle(_, nth) if usize::from(nth) < poll.options.len() => {
                let kept = if poll.is_multiple { u16::MAX } else { 1 << nth };
                self.vote(
                    conv,
                    message,
                    (self.own_choices(Some(message), entry) ^ 1 << nth) & kept,
                );
            }
            PollAction::Close(_) => {
                self.session.request_feature(conv, RequestPurpose::Quiet, &ClosePoll::new(message))
            }
            PollAction::ListVoters(_) => self.session.request_feature(
                conv,
                RequestPurpose::Background,
                &ListVoters::new(message),
            ),
            _ => {}
        }
    }
}
