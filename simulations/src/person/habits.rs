//! What people do with their faces: they go from room to room, type half a text and go elsewhere, look at what is
//! there, look away, and say some of their messages by hand.
//!
//! They do it only when a schedule has them act, so a run with few acts has little of it. What they do depends on the
//! person's own luck and on the moment: if an act is taken out of a run, the others stay the same.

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

/// In one of this many acts a person also looks around.
const AROUND_ONE_IN: u64 = 3;

/// Shows the list and the box, but no line.
pub(super) const NO_LINES: Viewport = Viewport::new(0, None);

/// What a person knows of its face, to compare with what that shows.
#[derive(Debug, Default)]
pub(super) struct Habits {
    /// Feeds what it does, together with the moment.
    luck: u64,
    /// What it typed and did not say, by conversation.
    pub(super) drafts: BTreeMap<ConversationId, String>,
    /// What the face last wanted kept, and the drafts at that time.
    kept: (Vec<u8>, BTreeMap<ConversationId, String>),
    /// All that was typed and never said, by all its faces.
    pub(super) unsaid: BTreeSet<String>,
    /// The rooms in which its face begins.
    begins_in: BTreeSet<RoomId>,
    /// The messages of each room that its face opened: those that came with that, and those told since.
    pub(super) told: BTreeMap<RoomId, BTreeMap<Identity, Key>>,
    /// All lines that came with the opening of a room: a program is not told them again.
    pub(super) read: BTreeSet<Identity>,
    /// Whether its server counts what is new.
    pub(super) is_followed: bool,
    /// How often it looked.
    pub(super) looks: u64,
    /// How many things it said by hand.
    pub(super) said: u64,
}

impl Habits {
    pub(super) fn new(luck: u64) -> Self {
        Self { luck, ..Self::default() }
    }

    /// Its face has opened a room. What was there before is read anew.
    pub(super) fn opened(&mut self, opened: &RoomOpened) {
        let messages = opened.lines.iter().filter_map(|line| Some((line.identity()?, line.key())));
        let told: BTreeMap<Identity, Key> = messages.collect();
        self.read.extend(told.keys().copied());
        self.told.insert(opened.room.id, told);
    }

    /// Its client was told a line.
    pub(super) fn heard(&mut self, line: &Line) {
        if let Some(identity) = line.identity()
            && let Some(told) = self.told.get_mut(&line.event.room)
        {
            told.insert(identity, line.key());
        }
    }

    /// Whether its face is in the rooms in which it begins.
    pub(super) fn has_begun(&self) -> bool {
        self.begins_in.iter().all(|room| self.told.contains_key(room))
    }

    pub(super) fn keep(&mut self, bytes: Vec<u8>) {
        self.kept = (bytes, self.drafts.clone());
    }

    pub(super) fn kept(&self) -> Vec<u8> {
        self.kept.0.clone()
    }

    /// Its face is gone, with all that was not kept.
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
    /// The conversation in front. `None` if somebody is being looked for, too: what is typed is for him then.
    fn front(&self) -> Option<ConversationId> {
        let front = self.face.view()?.snapshot(&NO_LINES).active?;
        (!front.is_draft_pending).then_some(front.id)
    }

    /// The ticket of a line that its face has begun to say, and that is not noted yet.
    fn just_said(&self) -> Option<Ticket> {
        let tickets = self.face.view()?.saying().map(|(ticket, _)| ticket);
        tickets.filter(|ticket| !ticket.is_restored() && !self.said.contains_key(ticket)).max()
    }
}

impl World {
    /// A face begins in a room that its program joins.
    pub(super) fn begin_in(&mut self, p: usize, room: String) -> Result<(), String> {
        if self.people[p].face.view().is_none() {
            return Ok(());
        }
        self.people[p].habits.begins_in.insert(RoomId::public(&room));
        self.see(p, Input::Action(Action::OpenByName(room)))
    }

    /// Lets a person do something with its face, if it has one. Returns whether that was the act itself.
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

    /// Where somebody should say something, and how long it is. People only wait until it is stored; if an act asks for
    /// more, a program does it.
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

    /// A person says something by hand. Somebody with two devices says it on both now and then: that makes two lines
    /// with the same words.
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

    /// Another device of the same account, if one runs.
    fn other_device(&self, p: usize) -> Option<usize> {
        let account = self.people[p].account()?;
        let is_his = |q: &usize| {
            let other = &self.people[*q];
            *q != p && other.is_running() && other.account() == Some(account)
        };
        (0..self.people.len()).find(is_his)
    }

    /// A person goes to a conversation, types a text and says it. That is noted before anything that follows from it.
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
            // He was put out, so nothing is said: the text stays in the box.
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

    /// A person may leave a text half typed, goes to another conversation, and looks at it.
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

    /// A person does something with its face.
    fn see(&mut self, p: usize, input: Input) -> Result<(), String> {
        let now = self.time;
        self.people[p].face.act(now, input);
        self.obey(p)
    }
}
