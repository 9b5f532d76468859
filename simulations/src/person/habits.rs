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

use super::{BUSY_ROOM, Loses, Person, Words, room_name};
use crate::schedule::Does;
use crate::world::World;

/// In one of this many actions, a user also browses.
const AROUND_ONE_IN: u64 = 3;

/// Shows the conversation list and the composer, but no entries.
pub(super) const NO_LINES: Viewport = Viewport::new(0, None);

/// The expected state of a user's front end, to compare with its snapshots.
#[derive(Debug, Default)]
pub(super) struct Habits {
    /// Seeds the user's choices, together with the time.
    luck: u64,
    /// The unsent drafts, by conversation.
    pub(super) drafts: BTreeMap<ConversationId, String>,
    /// The state that the front end last saved, and the drafts at that time.
    kept: (Vec<u8>, BTreeMap<ConversationId, String>),
    /// Every text that was typed but never sent, across restarts.
    pub(super) unsaid: BTreeSet<String>,
    /// The rooms that the front end opens at startup.
    begins_in: BTreeSet<RoomId>,
    /// The messages of each opened room: those that came with opening it and those received since.
    pub(super) told: BTreeMap<RoomId, BTreeMap<Identity, Key>>,
    /// All messages that came with opening a room. They are not delivered to the program again.
    pub(super) read: BTreeSet<Identity>,
    /// Whether the server tracks this user's unread counts.
    pub(super) is_followed: bool,
    /// How often the user looked at the screen.
    pub(super) looks: u64,
    /// How many messages the user typed.
    pub(super) said: u64,
}

impl Habits {
    pub(super) fn new(luck: u64) -> Self {
        Self { luck, ..Self::default() }
    }

    /// Records that the front end opened a room, which replaces that room's earlier messages.
    pub(super) fn opened(&mut self, opened: &RoomOpened) {
        let messages = opened.lines.iter().filter_map(|line| Some((line.identity()?, line.key())));
        let told: BTreeMap<Identity, Key> = messages.collect();
        self.read.extend(told.keys().copied());
        self.told.insert(opened.room.id, told);
    }

    /// Records an entry that the client received.
    pub(super) fn heard(&mut self, line: &Line) {
        if let Some(identity) = line.identity()
            && let Some(told) = self.told.get_mut(&line.event.room)
        {
            told.insert(identity, line.key());
        }
    }

    /// Whether the front end has opened all its initial rooms.
    pub(super) fn has_begun(&self) -> bool {
        self.begins_in.iter().all(|room| self.told.contains_key(room))
    }

    pub(super) fn keep(&mut self, bytes: Vec<u8>) {
        self.kept = (bytes, self.drafts.clone());
    }

    pub(super) fn kept(&self) -> Vec<u8> {
        self.kept.0.clone()
    }

    /// Discards everything that the front end had not saved.
    pub(super) fn lose_face(&mut self, loses: Loses) {
        if loses == Loses::All {
            self.kept = Default::default();
        }
        self.drafts.clone_from(&self.kept.1);
        self.begins_in.clear();
        self.told.clear();
        self.read.clear();
        self.is_followed = false;
    }
}

impl Person {
    /// The active conversation. It is `None` during a user lookup, because the draft then belongs
    /// to the user being looked up.
    fn front(&self) -> Option<ConversationId> {
        let front = self.face.view()?.snapshot(&NO_LINES).active?;
        (!front.is_draft_pending).then_some(front.id)
    }

    /// The ticket of a message that the front end has just submitted and that is not recorded yet.
    fn just_said(&self) -> Option<Ticket> {
        let tickets = self.face.view()?.saying().map(|(ticket, _)| ticket);
        tickets.filter(|ticket| !ticket.is_restored() && !self.said.contains_key(ticket)).max()
    }
}

impl World {
    /// Makes the front end open a room that its program joins.
    pub(super) fn begin_in(&mut self, p: usize, room: String) -> Result<(), String> {
        if self.people[p].face.view().is_none() {
            return Ok(());
        }
        self.people[p].habits.begins_in.insert(RoomId::public(&room));
        self.see(p, Input::Action(Action::OpenByName(room)))
    }

    /// Lets a user interact with their front end, if they have one. Returns whether that performed
    /// the action itself.
    pub(super) fn uses_face(&mut self, p: usize, does: &Does) -> Result<bool, String> {
        let person = &self.people[p];
        let Some(view) = person.face.view() else { return Ok(false) };
        let mut rng = Rng::new(person.habits.luck ^ self.time.as_micros());
        let list: Vec<ConversationId> =
            view.snapshot(&NO_LINES).conversations.iter().map(|entry| entry.id).collect();
        if let Some((conv, length)) = self.said_by_hand(does)
            && list.contains(&conv)
            && !rng.one_in(3)
        {
            self.says_by_hand(p, conv, length, &mut rng)?;
            return Ok(true);
        }
        if rng.one_in(AROUND_ONE_IN) {
            self.looks_around(p, &list, &mut rng)?;
        }
        Ok(false)
    }

    /// The conversation and length of an action's message, if it can be typed. A front end only
    /// waits for `Stored`, so the program performs actions that ask for more.
    fn said_by_hand(&self, does: &Does) -> Option<(ConversationId, usize)> {
        let room = |name: &str| ConversationId::Room(RoomId::public(name));
        match does {
            Does::Says { room: nth, level: Level::Stored, length } => {
                Some((room(&room_name(*nth)), *length))
            }
            Does::Calls { level: Level::Stored, length } => Some((room(BUSY_ROOM), *length)),
            Does::Tells { client, level: Level::Stored, length } => {
                let account = self.people.get(*client)?.account()?;
                Some((ConversationId::Person(account), *length))
            }
            _ => None,
        }
    }

    /// Types and sends a message. A user with two devices sometimes sends it on both, which creates
    /// two messages with the same text.
    fn says_by_hand(
        &mut self,
        p: usize,
        conv: ConversationId,
        length: usize,
        rng: &mut Rng,
    ) -> Result<(), String> {
        let ticket = self.people[p].ticket();
        let text = format!("{p}-{}-{}", ticket.0, "x".repeat(length));
        let other = self.other_device(p).filter(|_| rng.one_in(2));
        let words = if other.is_some() { Words::Both } else { Words::Own };
        for device in [Some(p), other].into_iter().flatten() {
            self.types(device, conv, &text, words)?;
        }
        Ok(())
    }

    /// Another running device of the same account.
    fn other_device(&self, p: usize) -> Option<usize> {
        let account = self.people[p].account()?;
        let is_his = |q: &usize| {
            let other = &self.people[*q];
            *q != p && other.is_running() && other.account() == Some(account)
        };
        (0..self.people.len()).find(is_his)
    }

    /// Opens a conversation, types a text and submits it. The message is recorded before anything
    /// that it causes.
    fn types(
        &mut self,
        p: usize,
        conv: ConversationId,
        text: &str,
        words: Words,
    ) -> Result<(), String> {
        self.see(p, Input::Action(Action::Open(conv)))?;
        if self.people[p].front() != Some(conv) {
            return Ok(()); // not in the list of this device
        }
        self.see(p, Input::Action(Action::SetDraft(text.to_owned())))?;
        let (now, person) = (self.time, &mut self.people[p]);
        person.face.act(now, Input::Action(Action::Submit));
        match person.just_said() {
            Some(ticket) => {
                let room = match conv {
                    ConversationId::Room(room) => Some(room),
                    ConversationId::Person(_) => None,
                };
                person.habits.drafts.remove(&conv);
                person.habits.said += 1;
                person.says(ticket, text.to_owned(), room, words);
            }
            // The user was kicked, so nothing is sent and the text stays in the composer.
            None => {
                person.habits.drafts.insert(conv, text.to_owned());
                if words == Words::Own {
                    person.habits.unsaid.insert(text.to_owned());
                }
            }
        }
        self.note_dids(p);
        self.obey(p)
    }

    /// Possibly leaves a draft, then switches to another conversation and looks at it.
    fn looks_around(
        &mut self,
        p: usize,
        list: &[ConversationId],
        rng: &mut Rng,
    ) -> Result<(), String> {
        let sees = if rng.one_in(4) { Visibility::Hidden } else { Visibility::Visible };
        self.see(p, Input::Visibility(sees))?;
        match rng.below(8) {
            0..3 => self.types_half(p)?,
            3 => {
                let somebody = format!("@person{}", rng.below(self.people.len() as u64));
                let name = if rng.one_in(2) { BUSY_ROOM.to_owned() } else { somebody };
                return self.see(p, Input::Action(Action::OpenByName(name)));
            }
            _ => {}
        }
        if let Some(conv) = list.get(rng.below(list.len() as u64) as usize) {
            self.see(p, Input::Action(Action::Open(*conv)))?;
        }
        self.people[p].habits.looks += 1;
        match self.look(p)? {
            Some(last) if rng.one_in(2) => self.see(p, Input::Action(Action::MarkRead(last))),
            _ => Ok(()),
        }
    }

    fn types_half(&mut self, p: usize) -> Result<(), String> {
        let person = &mut self.people[p];
        let Some(front) = person.front() else { return Ok(()) };
        let text = format!("{p}-{}-half", person.ticket().0);
        person.habits.unsaid.insert(text.clone());
        person.habits.drafts.insert(front, text.clone());
        self.see(p, Input::Action(Action::SetDraft(text)))
    }

    /// Gives the front end an input from the user.
    fn see(&mut self, p: usize, input: Input) -> Result<(), String> {
        let now = self.time;
        self.people[p].face.act(now, input);
        self.obey(p)
    }
}
