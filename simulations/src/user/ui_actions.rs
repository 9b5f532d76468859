//! What simulated users do in their front ends: switch rooms, leave drafts, look at the screen,
//! look away, and type some of their messages.
//!
//! They do this only when the schedule has them act, so a run with few actions has little of it.
//! The choices depend only on the user's own seed and the time, so removing one action leaves the
//! others unchanged.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::client::Ticket;
use chatty_core::event::Identity;
use chatty_core::id::RoomId;
use chatty_core::rng::Rng;
use chatty_core::session::{Level, Line, RoomOpened};
use chatty_core::time::Key;
use chatty_view::{Action, ConversationId, Input, Viewport, Visibility};

use super::{BUSY_ROOM, CrashLoss, SimUser, TextOrigin, room_name};
use crate::schedule::UserAction;
use crate::world::World;

/// In one of this many actions, a user also browses.
const BROWSE_ONE_IN: u64 = 3;

/// Shows the conversation list and the composer, but no entries.
pub(super) const NO_ENTRIES: Viewport = Viewport::new(0, None);

/// The expected state of a user's front end, to compare with its snapshots.
#[derive(Debug, Default)]
pub(super) struct UiModel {
    /// Seeds the user's choices, together with the time.
    seed: u64,
    /// The unsent drafts, by conversation.
    pub(super) drafts: BTreeMap<ConversationId, String>,
    /// The state that the front end last saved, and the drafts at that time.
    saved: (Vec<u8>, BTreeMap<ConversationId, String>),
    /// Every text that was typed but never sent, across restarts.
    pub(super) unsent: BTreeSet<String>,
    /// The rooms that the front end opens at startup.
    initial_rooms: BTreeSet<RoomId>,
    /// The messages of each opened room: those that came with opening it and those received since.
    pub(super) received: BTreeMap<RoomId, BTreeMap<Identity, Key>>,
    /// All messages that came with opening a room. They are not delivered to the program again.
    pub(super) read: BTreeSet<Identity>,
    /// Whether the server tracks this user's unread counts.
    pub(super) is_followed: bool,
    /// How often the user looked at the screen.
    pub(super) looks: u64,
    /// How many messages the user typed.
    pub(super) typed: u64,
}

impl UiModel {
    pub(super) fn new(seed: u64) -> Self {
        Self { seed, ..Self::default() }
    }

    /// Records that the front end opened a room, which replaces that room's earlier messages.
    pub(super) fn opened(&mut self, opened: &RoomOpened) {
        let messages =
            opened.lines.iter().filter_map(|message| Some((message.identity()?, message.key())));
        let received: BTreeMap<Identity, Key> = messages.collect();
        self.read.extend(received.keys().copied());
        self.received.insert(opened.room.id, received);
    }

    /// Records an entry that the client received.
    pub(super) fn record_entry(&mut self, message: &Line) {
        if let Some(identity) = message.identity()
            && let Some(output) = self.received.get_mut(&message.event.room)
        {
            output.insert(identity, message.key());
        }
    }

    /// Records that a received message has moved to an earlier key. Retention may erase it from all
    /// disks before the final checks.
    pub(super) fn record_move(&mut self, message: &Line) {
        let received = self.received.get_mut(&message.event.room).zip(message.identity());
        if let Some(key) = received.and_then(|(received, identity)| received.get_mut(&identity)) {
            *key = message.key().min(*key);
        }
    }

    /// Whether the front end has opened all its initial rooms.
    pub(super) fn has_opened_initial_rooms(&self) -> bool {
        self.initial_rooms.iter().all(|room| self.received.contains_key(room))
    }

    pub(super) fn save(&mut self, bytes: Vec<u8>) {
        self.saved = (bytes, self.drafts.clone());
    }

    pub(super) fn saved(&self) -> Vec<u8> {
        self.saved.0.clone()
    }

    /// Discards everything that the front end had not saved.
    pub(super) fn on_crash(&mut self, loss: CrashLoss) {
        if loss == CrashLoss::All {
            self.saved = Default::default();
        }
        self.drafts.clone_from(&self.saved.1);
        self.initial_rooms.clear();
        self.received.clear();
        self.read.clear();
        self.is_followed = false;
    }
}

impl SimUser {
    /// The active conversation. It is `None` during a user lookup, because the draft then belongs
    /// to the user being looked up.
    fn active_conversation(&self) -> Option<ConversationId> {
        let active = self.front_end.view()?.snapshot(&NO_ENTRIES).active?;
        (!active.is_draft_pending).then_some(active.id)
    }

    /// The ticket of a message that the front end has just submitted and that is not recorded yet.
    pub(super) fn newest_unrecorded_ticket(&self) -> Option<Ticket> {
        let tickets = self.front_end.view()?.saying().map(|(ticket, _)| ticket);
        tickets.filter(|ticket| !ticket.is_restored() && !self.sent.contains_key(ticket)).max()
    }
}

impl World {
    /// Makes the front end open a room that its program joins.
    pub(crate) fn open_initial_room(&mut self, p: usize, room: String) -> Result<(), String> {
        if self.users[p].front_end.view().is_none() {
            return Ok(());
        }
        self.users[p].ui_state.initial_rooms.insert(RoomId::public(&room));
        self.ui_input(p, Input::Action(Action::OpenByName(room)))
    }

    /// Lets a user interact with their front end, if they have one. Returns whether that performed
    /// the action itself.
    pub(super) fn try_ui_action(&mut self, p: usize, action: &UserAction) -> Result<bool, String> {
        let user = &self.users[p];
        let Some(view) = user.front_end.view() else { return Ok(false) };
        let mut rng = Rng::new(user.ui_state.seed ^ self.time.as_micros());
        let list: Vec<ConversationId> =
            view.snapshot(&NO_ENTRIES).conversations.iter().map(|entry| entry.id).collect();
        if let Some((conv, length)) = self.typed_target(action)
            && list.contains(&conv)
            && !rng.one_in(3)
        {
            self.send_by_typing(p, conv, length, &mut rng)?;
            return Ok(true);
        }

        if rng.one_in(BROWSE_ONE_IN) {
            self.browse(p, &list, &mut rng)?;
        }
        Ok(false)
    }

    /// The conversation and length of an action's message, if it can be typed. A front end only
    /// waits for `Stored`, so the program performs actions that ask for more.
    fn typed_target(&self, action: &UserAction) -> Option<(ConversationId, usize)> {
        let room = |name: &str| ConversationId::Room(RoomId::public(name));
        match action {
            UserAction::Send { room: nth, level: Level::Stored, length } => {
                Some((room(&room_name(*nth)), *length))
            }
            UserAction::SendBusy { level: Level::Stored, length } => {
                Some((room(BUSY_ROOM), *length))
            }
            UserAction::SendDirect { client, level: Level::Stored, length } => {
                let account = self.users.get(*client)?.account()?;
                Some((ConversationId::Person(account), *length))
            }
            _ => None,
        }
    }

    /// Types and sends a message. A user with two devices sometimes sends it on both, which creates
    /// two messages with the same text.
    fn send_by_typing(
        &mut self,
        p: usize,
        conv: ConversationId,
        length: usize,
        rng: &mut Rng,
    ) -> Result<(), String> {
        let ticket = self.users[p].ticket();
        let text = format!("{p}-{}-{}", ticket.0, "x".repeat(length));
        let other = self.other_device(p).filter(|_| rng.one_in(2));
        let text_origin =
            if other.is_some() { TextOrigin::BothDevices } else { TextOrigin::Unique };
        for device in [Some(p), other].into_iter().flatten() {
            self.type_and_submit(device, conv, &text, text_origin)?;
        }
        Ok(())
    }

    /// Another running device of the same account.
    fn other_device(&self, p: usize) -> Option<usize> {
        let account = self.users[p].account()?;
        let is_own = |q: &usize| {
            let other = &self.users[*q];
            *q != p && other.is_running() && other.account() == Some(account)
        };
        (0..self.users.len()).find(is_own)
    }

    /// Opens a conversation, types a text and submits it. The message is recorded before anything
    /// that it causes.
    fn type_and_submit(
        &mut self,
        p: usize,
        conv: ConversationId,
        text: &str,
        text_origin: TextOrigin,
    ) -> Result<(), String> {
        self.ui_input(p, Input::Action(Action::Open(conv)))?;
        if self.users[p].active_conversation() != Some(conv) {
            return Ok(()); // not in the list of this device
        }

        self.ui_input(p, Input::Action(Action::SetDraft(text.to_owned())))?;
        let now = self.time;
        let user = &mut self.users[p];
        user.front_end.act(now, Input::Action(Action::Submit));

        match user.newest_unrecorded_ticket() {
            Some(ticket) => {
                let room = match conv {
                    ConversationId::Room(room) => Some(room),
                    ConversationId::Person(_) => None,
                };
                user.ui_state.drafts.remove(&conv);
                user.ui_state.typed += 1;
                user.record_sent(ticket, text.to_owned(), room, text_origin);
            }
            // The user was kicked, so nothing is sent and the text stays in the composer.
            None => {
                user.ui_state.drafts.insert(conv, text.to_owned());
                if text_origin == TextOrigin::Unique {
                    user.ui_state.unsent.insert(text.to_owned());
                }
            }
        }
        self.record_client_ops(p);
        self.perform_client_outputs(p)
    }

    /// Possibly leaves a draft, then switches to another conversation and looks at it.
    fn browse(&mut self, p: usize, list: &[ConversationId], rng: &mut Rng) -> Result<(), String> {
        let sees = if rng.one_in(4) { Visibility::Hidden } else { Visibility::Visible };
        self.ui_input(p, Input::Visibility(sees))?;
        match rng.below(8) {
            0..3 => self.type_draft(p)?,
            3 => {
                let somebody = format!("@person{}", rng.below(self.users.len() as u64));
                let name = if rng.one_in(2) { BUSY_ROOM.to_owned() } else { somebody };
                return self.ui_input(p, Input::Action(Action::OpenByName(name)));
            }
            _ => {}
        }

        if let Some(conv) = list.get(rng.below(list.len() as u64) as usize) {
            self.ui_input(p, Input::Action(Action::Open(*conv)))?;
        }

        self.users[p].ui_state.looks += 1;
        match self.check_glance(p)? {
            Some(last) if rng.one_in(2) => self.ui_input(p, Input::Action(Action::MarkRead(last))),
            _ => Ok(()),
        }
    }

    fn type_draft(&mut self, p: usize) -> Result<(), String> {
        let user = &mut self.users[p];
        let Some(active) = user.active_conversation() else { return Ok(()) };
        let text = format!("{p}-{}-half", user.ticket().0);
        user.ui_state.unsent.insert(text.clone());
        user.ui_state.drafts.insert(active, text.clone());
        self.ui_input(p, Input::Action(Action::SetDraft(text)))
    }

    /// Gives the front end an input from the user.
    pub(super) fn ui_input(&mut self, p: usize, input: Input) -> Result<(), String> {
        let now = self.time;
        self.users[p].front_end.act(now, input);
        self.perform_client_outputs(p)
    }
}
