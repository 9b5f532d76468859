//! A program that keeps its messages current as the client library asks: it applies updates, and
//! reads its messages again when they are stale.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::chat::features::FeatureUpdate as _;
use chatty_core::chat::features::timeline::annotations::MessagesStale;
use chatty_core::chat::features::timeline::read_messages::{ReadMessages, SELECTED_MAX, Selection};
use chatty_core::client::{Answer, ClientEvent, Failure, Ticket};
use chatty_core::event::{Event, Identity};
use chatty_core::id::{AccountId, Mid};
use chatty_core::session::{Line, RawUpdate};
use chatty_core::time::Time;
use chatty_core::types::message::{Annotations, MessageUpdate};
use chatty_protocol::features::majority::MajorityStatus;

use super::SimUser;
use crate::annotations::{MessageState, Model};

/// What a program knows of messages.
#[derive(Debug, Default)]
pub(super) struct Program {
    /// The messages of its open rooms and direct conversations.
    messages: BTreeMap<Identity, Event>,
    /// The actions that were reported to it.
    reported: BTreeSet<(AccountId, Mid)>,
    /// Its requests for stale messages.
    rereads: BTreeMap<Ticket, ReadMessages>,
}

impl Program {
    fn apply(&mut self, message: &Identity, annotations: &Annotations) {
        if annotations.is_deleted {
            self.messages.remove(message);
        } else if let Some(event) = self.messages.get_mut(message) {
            *event = event.with_annotations(annotations);
        }
    }

    /// The requests that read these stale messages again.
    fn stale(&self, stale: MessagesStale) -> Vec<ReadMessages> {
        let is_stale = |message: &&Identity| stale.room.is_none_or(|room| room == message.room);
        let messages: Vec<_> = self.messages.keys().filter(is_stale).copied().collect();
        let rooms = messages.chunk_by(|one, other| one.room == other.room);
        let read = |chunk: &[Identity]| {
            let these = chunk.iter().map(|message| (*message).into()).collect();
            ReadMessages::new(chunk[0].room, Selection::These(these))
        };
        rooms.flat_map(|room| room.chunks(SELECTED_MAX)).map(read).collect()
    }
}

impl SimUser {
    /// Handles an update that the client passes on.
    pub(super) fn on_update(&mut self, now: Time, payload: &RawUpdate) -> Result<(), String> {
        let Some(program) = &mut self.program else { return Ok(()) };
        if let Some(status) = MajorityStatus::read(payload) {
            self.majority_reports.push(status.has_majority);
        } else if let Some(update) = MessageUpdate::read(payload) {
            if !update.annotations.is_deleted && self.deletions.includes(&update.message) {
                return Err(format!("person{} got an update after a deletion: {update:?}", self.n));
            }
            if let Some(cause) = &update.cause
                && !program.reported.insert((cause.account, cause.mid))
            {
                return Err(format!("person{} was told of an action twice: {cause:?}", self.n));
            }
            program.apply(&update.message, &update.annotations);
        } else if let Some(stale) = MessagesStale::read(payload) {
            program.messages.retain(|message, _| Some(message.account) != stale.erased);
            program.stale(stale).into_iter().for_each(|read| self.reread(now, read));
        }
        Ok(())
    }

    fn reread(&mut self, now: Time, read: ReadMessages) {
        let ticket = self.ticket();
        if let (Some(client), Some(program)) = (self.front_end.bare(), &mut self.program) {
            client.ask(now, ticket, &read);
            program.rereads.insert(ticket, read);
        }
    }

    /// Checks the messages in a client's event, and keeps them if this is a program.
    pub(super) fn follow_event(&mut self, now: Time, event: &ClientEvent) -> Result<(), String> {
        let (messages, is_new): (&[Line], bool) = match event {
            ClientEvent::Line { line: entry, .. } | ClientEvent::Direct { line: entry, .. } => {
                (std::slice::from_ref(entry), true)
            }
            ClientEvent::Answered { answer: Answer::Opened(opened), .. } => (&opened.lines, true),
            ClientEvent::Answered { answer: Answer::Page(page), .. } => (&page.lines, false),
            _ => (&[], false),
        };

        for (message, entry) in messages.iter().filter_map(|entry| Some((entry.identity()?, entry)))
        {
            if self.deletions.includes(&message) {
                let text = entry.event.text();
                return Err(format!("person{} got a message after its deletion: {text:?}", self.n));
            }
            let Some(program) = &mut self.program else { continue };
            if is_new && !program.messages.contains_key(&message) {
                program.messages.insert(message, (*entry.event).clone());
            } else {
                program.apply(&message, &entry.event.details().annotations.unwrap_or_default());
            }
        }

        let Some(program) = &mut self.program else { return Ok(()) };
        match event {
            ClientEvent::RoomClosed(closed) => {
                program.messages.retain(|message, _| message.room != closed.room);
            }
            ClientEvent::Answered { ticket, .. } => drop(program.rereads.remove(ticket)),
            ClientEvent::Failed { ticket, failure } => match program.rereads.remove(ticket) {
                Some(read) if *failure == Failure::TimedOut => self.reread(now, read),
                // A server that refuses does not know the conversation, or the user was removed.
                Some(read) => program.messages.retain(|message, _| message.room != read.room),
                None => {}
            },
            _ => {}
        }
        Ok(())
    }

    /// Describes a message that this user's program does not have as the model does.
    pub(crate) fn program_differs(&self, model: &Model) -> Option<String> {
        let messages = self.program.iter().flat_map(|program| &program.messages);
        messages.filter(|(message, _)| model.binds_clients(message)).find_map(|(message, event)| {
            let held = MessageState::of(event);
            let expected = model.live.get(message);
            let expected = expected.map(|(_, state)| state);
            (Some(&held) != expected)
                .then(|| format!("person{} has {held:?} in place of {expected:?}", self.n))
        })
    }
}
