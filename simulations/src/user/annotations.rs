//! Simulated users edit, delete, react and reply. Once one has learned of a deletion, the message
//! must never reach them again.

use std::collections::BTreeSet;

use chatty_core::chat::features::timeline::annotations::{
    DeleteMessage, EditMessage, MessagesStale, React,
};
use chatty_core::chat::features::timeline::typing::StartTyping;
use chatty_core::chat::features::{Feature, FeatureUpdate as _};
use chatty_core::event::Identity;
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::{Level, RawUpdate, Target};
use chatty_core::types::message::{MessageUpdate, Reply};

use super::{SimUser, TextOrigin};
use crate::schedule::{EMOJI, MessageAction};
use crate::world::World;

/// The deletions that servers have sent to a client.
#[derive(Debug, Default)]
pub(super) struct KnownDeletions {
    messages: BTreeSet<Identity>,
    accounts: BTreeSet<AccountId>,
}

impl KnownDeletions {
    pub(super) fn learn(&mut self, payload: &RawUpdate) {
        let deleted = MessageUpdate::read(payload).filter(|update| update.annotations.is_deleted);
        self.messages.extend(deleted.map(|update| update.message));
        self.accounts.extend(MessagesStale::read(payload).and_then(|stale| stale.erased));
    }

    pub(super) fn includes(&self, message: &Identity) -> bool {
        self.messages.contains(message) || self.accounts.contains(&message.account)
    }
}

impl SimUser {
    /// Whether the client has received a message.
    pub(crate) fn has_received(&self, message: &Identity) -> bool {
        self.received.get(&message.room).is_some_and(|room| room.contains_key(message))
    }

    /// Whether the client has this room open.
    pub(crate) fn has_open(&self, room: &str) -> bool {
        self.opened.contains(room) && self.ui_state.has_opened_initial_rooms()
    }

    /// The `nth` newest of the received messages that suit an action.
    fn choose_message(&self, nth: usize, action: MessageAction) -> Option<Identity> {
        let account = self.account()?;
        let suits = |message: &&Identity| match action {
            _ if self.deletions.includes(message) => false,
            MessageAction::Edit | MessageAction::Delete => message.account == account,
            MessageAction::Moderate => message.account != account,
            _ => true,
        };
        let all = self.received.values().flat_map(|room| room.keys());
        let mut all: Vec<Identity> = all.filter(suits).copied().collect();
        all.sort_by_key(|message| std::cmp::Reverse(message.mid));
        all.get(nth.checked_rem(all.len())?).copied()
    }
}

impl World {
    /// Has a user act on one of the messages that they have received.
    pub(super) fn annotate(
        &mut self,
        p: usize,
        nth: usize,
        action: MessageAction,
    ) -> Result<(), String> {
        let user = &mut self.users[p];
        let Some(message) = user.choose_message(nth, action) else { return Ok(()) };
        let text = format!("{p}-{}-{action:?}", user.ticket().0);
        if user.front_end.view().is_some() {
            return self.annotate_on_screen(p, message, action, text);
        }

        match action {
            MessageAction::Edit => self.request_feature(p, &EditMessage::new(message, text)),
            MessageAction::Delete | MessageAction::Moderate => {
                self.request_feature(p, &DeleteMessage::new(message))
            }
            MessageAction::React(emoji) => {
                self.request_feature(p, &React::new(message, EMOJI[emoji].into(), true))
            }
            MessageAction::Unreact(emoji) => {
                self.request_feature(p, &React::new(message, EMOJI[emoji].into(), false))
            }
            MessageAction::Type => self.request_feature(p, &StartTyping::new(message.room)),
            MessageAction::Reply => self.send_reply(p, message, text),
        }
    }

    /// Has a program make a request. Does nothing for a user with a front end.
    pub(super) fn request_feature(
        &mut self,
        p: usize,
        feature: &impl Feature,
    ) -> Result<(), String> {
        let now = self.time;
        let ticket = self.users[p].ticket();
        let Some(client) = self.users[p].front_end.bare() else { return Ok(()) };
        client.ask(now, ticket, feature);
        self.perform_client_outputs(p)
    }

    /// The other user of a direct conversation.
    pub(super) fn peer_in(&self, p: usize, room: RoomId) -> Option<AccountId> {
        let account = self.users[p].account()?;
        let mut replicas = self.servers.iter().filter_map(|server| server.replica.as_ref());
        replicas.find_map(|replica| replica.replicated_state().direct_with(room, account))
    }

    fn send_reply(&mut self, p: usize, parent: Identity, text: String) -> Result<(), String> {
        let now = self.time;
        let reply = Reply::to(parent.into(), self.reply_of(&parent));
        let (to, room) = match self.users[p].client().room_name(parent.room) {
            Some(name) => (Some(Target::Room(name.into())), Some(parent.room)),
            None => (self.peer_in(p, parent.room).map(Target::Account), None),
        };
        let Some(to) = to else { return Ok(()) };
        let ticket = self.users[p].ticket();
        self.users[p].record_sent(ticket, text.clone(), room, TextOrigin::Unique);
        self.record_client_ops(p);
        if let Some(client) = self.users[p].front_end.bare() {
            client.send_reply(now, ticket, to, text, Level::Stored, reply);
        }
        self.perform_client_outputs(p)
    }
}
