//! Users with a front end edit, delete, react and reply in it. After convergence they open every
//! conversation and a thread in it, and each message must look as the model says.

use std::time::Duration;

use chatty_core::event::Identity;
use chatty_core::id::RoomId;
use chatty_core::time::Key;
use chatty_view::{
    Action, ActiveConversation, ConversationId, Input, MessageStatus, TimelineEntry, Viewport,
};

use super::ui_actions::NO_ENTRIES;
use super::{BUSY_ROOM, TextOrigin};
use crate::annotations::{MessageState, Model};
use crate::schedule::{EMOJI, MessageAction};
use crate::world::{Failure, World};

/// Shows every loaded entry.
const EVERYTHING: Viewport = Viewport::new(1000, None);
/// Longer than a server withholds a message whose access changes are lost.
const LOAD_TIMEOUT: Duration = Duration::from_secs(15);

/// What a screen shows of a message.
#[derive(Debug, PartialEq, Eq)]
struct Appearance {
    text: String,
    is_edited: bool,
    /// Each emoji, its count, and whether the user is among those who reacted.
    reactions: Vec<(String, usize, bool)>,
    replies: u32,
}

impl Appearance {
    fn of(entry: &TimelineEntry) -> Self {
        let reactions = entry.reactions.iter();
        Self {
            text: entry.plain_text(),
            is_edited: entry.is_edited,
            reactions: reactions
                .map(|it| (it.emoji.clone(), it.count as usize, it.is_mine))
                .collect(),
            replies: entry.reply_count,
        }
    }
}

fn message_of(room: RoomId, entry: &TimelineEntry) -> Option<Identity> {
    Some(Identity { room, account: entry.author.as_ref()?.account, mid: entry.mid? })
}

impl World {
    fn screen(&self, p: usize) -> Option<ActiveConversation> {
        self.users[p].front_end.view()?.snapshot(&EVERYTHING).active
    }

    /// Opens a message's conversation and acts on the message, if it is loaded there.
    pub(super) fn annotate_on_screen(
        &mut self,
        p: usize,
        message: Identity,
        action: MessageAction,
        text: String,
    ) -> Result<(), String> {
        let peer = self.peer_in(p, message.room);
        let conversation = peer.map_or(ConversationId::Room(message.room), ConversationId::Person);
        self.ui_input(p, Input::Action(Action::Open(conversation)))?;

        let entries = self.screen(p).filter(|it| it.id == conversation).map(|it| it.entries);
        let is_it = |entry: &TimelineEntry| message_of(message.room, entry) == Some(message);
        let Some(entry) = entries.into_iter().flatten().find(is_it) else { return Ok(()) };

        let action = match action {
            MessageAction::Edit => Action::Edit(entry.id, text.clone()),
            MessageAction::Delete | MessageAction::Moderate => Action::DeleteMessage(entry.id),
            MessageAction::React(emoji) | MessageAction::Unreact(emoji) => {
                Action::ToggleReaction(entry.id, EMOJI[emoji].into())
            }
            MessageAction::Reply => Action::Reply(entry.id, text.clone()),
            MessageAction::Type => Action::Typing,
        };
        let now = self.time;
        let user = &mut self.users[p];
        user.front_end.act(now, Input::Action(action));

        if let Some(ticket) = user.newest_unrecorded_ticket() {
            let room = peer.is_none().then_some(message.room);
            user.record_sent(ticket, text, room, TextOrigin::Unique);
        }
        self.record_client_ops(p);
        self.perform_client_outputs(p)
    }

    /// Has every user with a front end look at all their conversations. Returns how many messages
    /// were compared with the model.
    pub(crate) fn check_screens(&mut self) -> Result<u64, Failure> {
        let mut compared = 0;
        for p in 0..self.users.len() {
            let Some(view) = self.users[p].front_end.view() else { continue };
            for conversation in view.snapshot(&NO_ENTRIES).conversations {
                self.open_and_check(p, Action::Open(conversation.id))?;
                let Some(screen) = self.screen(p) else { continue };
                compared += screen.entries.iter().filter(|it| it.mid.is_some()).count() as u64;
                let is_reply =
                    |entry: &&TimelineEntry| entry.quote.is_some() && entry.mid.is_some();
                if let Some(reply) = screen.entries.iter().rfind(is_reply) {
                    self.open_and_check(p, Action::OpenThread(reply.id))?;
                }
            }
        }
        Ok(compared)
    }

    fn open_and_check(&mut self, p: usize, open: Action) -> Result<(), Failure> {
        self.ui_input(p, Input::Action(open)).map_err(|what| self.failure(what))?;
        self.run_until(LOAD_TIMEOUT, |world| {
            !world.is_behind() && world.screen_differs(p).is_none()
        })?;
        self.screen_differs(p).map_or(Ok(()), |what| Err(self.failure(format!("person{p} {what}"))))
    }

    /// Describes how a user's active conversation differs from the model.
    fn screen_differs(&self, p: usize) -> Option<String> {
        // A user who was removed from a room gets no updates about it.
        let screen = self.screen(p).filter(|screen| {
            screen.read_only_reason.is_none() || matches!(screen.id, ConversationId::Person(_))
        })?;
        let model = self.model();
        let room = self.room_of(p, screen.id);
        let thread = screen.thread.iter().flat_map(|it| it.root.iter().chain(&it.replies));
        let mut entries = screen.entries.iter().chain(thread);
        if let Some(what) = entries.find_map(|entry| self.entry_differs(p, &model, room, entry)) {
            return Some(what);
        }

        let view = self.users[p].front_end.view()?;
        let first = screen.entries.iter().find_map(|entry| view.place(entry.id));
        let mut timeline = model.timeline(room);
        timeline.retain(|(key, ..)| first.is_none_or(|(first, _)| first <= *key));

        // The program that shares the client opens the busy room again and again, and the messages
        // in those responses never reach the view. `check_received_are_shown` covers the others.
        timeline.retain(|_| room != RoomId::public(BUSY_ROOM));

        let lacks = |shown: &[TimelineEntry], expected: Vec<(Key, Identity, &MessageState)>| {
            let is_shown = |of| shown.iter().any(|entry| message_of(room, entry) == Some(of));
            let mut missing = expected.into_iter().filter(|(_, of, _)| !is_shown(*of));
            let (.., state) = missing.find(|(_, of, _)| model.binds_clients(of))?;
            Some(format!("does not see {:?} in {}", state.text, screen.name))
        };

        lacks(&screen.entries, timeline).or_else(|| {
            let replies = &screen.thread.as_ref()?.replies;
            let Some(reply) = replies.iter().find_map(|entry| message_of(room, entry)) else {
                let is_bound =
                    |entry| message_of(room, entry).is_some_and(|of| model.binds_clients(&of));
                let opened =
                    screen.entries.iter().rfind(|it| it.quote.is_some() && it.mid.is_some());
                return opened.is_some_and(is_bound).then(|| "sees an empty thread".into());
            };
            lacks(replies, model.thread(self.reply_of(&reply)?.root.in_room(room)))
        })
    }

    fn entry_differs(
        &self,
        p: usize,
        model: &Model,
        room: RoomId,
        entry: &TimelineEntry,
    ) -> Option<String> {
        let message = message_of(room, entry).filter(|message| model.binds_clients(message))?;
        let shown = Appearance::of(entry);
        let me = self.users[p].account()?;
        let Some((_, state)) = model.live.get(&message) else {
            return Some(format!("sees a deleted message: {shown:?}"));
        };

        let reactions = state.reactions.iter();
        let reactions = reactions.map(|(emoji, by)| (emoji.clone(), by.len(), by.contains(&me)));
        let expected = Appearance {
            text: state.text.clone(),
            is_edited: state.edit.is_some(),
            reactions: reactions.collect(),
            replies: state.replies,
        };
        if shown != expected {
            return Some(format!("sees {shown:?} in place of {expected:?}"));
        }

        let parent = state.reply.map(|reply| reply.parent.in_room(room));
        let is_right = match (&entry.quote, parent) {
            (None, None) => true,
            // A thread does not quote its root.
            (None, Some(parent)) => {
                let timeline = self.screen(p).map(|screen| screen.entries).unwrap_or_default();
                state.reply.is_some_and(|reply| reply.root == parent.into())
                    && timeline.iter().all(|other| other.id != entry.id)
            }
            (Some(_), None) => false,
            (Some(quote), Some(parent)) => match model.live.get(&parent) {
                _ if !model.binds_clients(&parent) => quote.state != MessageStatus::Loading,
                Some((_, quoted)) => {
                    quote.state == MessageStatus::Loaded && quote.text == quoted.text
                }
                None => quote.state == MessageStatus::Deleted,
            },
        };
        (!is_right).then(|| format!("sees a wrong quote on {:?}: {:?}", shown.text, entry.quote))
    }
}
