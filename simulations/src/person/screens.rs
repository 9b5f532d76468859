//! What people are shown, compared with what they may see: at any look, and once all agree.
//!
//! Other checks show that all who are in a room are told the same, and that it is on the disks (see `lacks`, and the
//! history). What remains is that each face shows what its client was told. So all who have a room in front or open see
//! the same last lines of it.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::chat::features::{Open, Released as _};
use chatty_core::client;
use chatty_core::event::Identity;
use chatty_core::id::{Mid, RoomId};
use chatty_core::session::Request;
use chatty_core::store::register::{Register, RegisterKey};
use chatty_core::time::Key;
use chatty_view::{
    Action, ActiveConversation, ConversationId, DeliveryState, EntryId, EntryKind, Input, Output,
    TimelineEntry, View, Viewport, Visibility,
};

use super::Person;
use super::habits::NO_LINES;
use super::promises::text_of;
use crate::world::World;

/// What somebody sees at a short look.
const GLANCE: Viewport = Viewport::new(8, None);
/// How many of the last lines are compared in the end.
const LAST: Viewport = Viewport::new(50, None);

/// The lines of a screen that have a place on the servers.
#[derive(Default)]
struct Sight {
    first: Option<Key>,
    messages: BTreeSet<Identity>,
}

impl Person {
    /// Whether something it said was refused, at first or when it was said again.
    fn was_refused(&self, text: &str) -> bool {
        let is_refused = |said: &super::Said| said.refused.is_some() || said.put_out;
        self.said.values().chain(&self.past).any(|said| said.text == text && is_refused(said))
    }
}

/// Whether a face has asked for the lines of a room.
fn opens_a_room(output: &Output) -> bool {
    match output {
        Output::Net(client::Output::Request(_, Request::Open(_))) => true,
        Output::Net(client::Output::Request(_, Request::Feature(asked))) => {
            asked.number == Open::NUMBER
        }
        _ => false,
    }
}

/// Of each conversation its name, what is unread, and what calls.
type Counts = BTreeMap<ConversationId, (String, (u8, u8))>;

impl World {
    /// A person looks at what is in front of it. Gives the last line there.
    pub(super) fn look(&self, p: usize) -> Result<Option<EntryId>, String> {
        let Some(view) = self.people[p].face.view() else { return Ok(None) };
        let Some(front) = view.snapshot(&GLANCE).active else { return Ok(None) };
        self.sight_of(p, view, &front)?;
        Ok(front.entries.last().map(|line| line.id))
    }

    /// Lines stand in the order of their places, each once, and were said there. The box has what was typed there, and
    /// nothing that was typed elsewhere.
    fn sight_of(&self, p: usize, view: &View, front: &ActiveConversation) -> Result<Sight, String> {
        let (person, room) = (&self.people[p], self.room_of(p, front.id));
        let wrong = |line: &TimelineEntry, what: &str| {
            Err(format!("person{p} sees {:?} {what} {}", line.plain_text(), front.name))
        };
        let (mut sight, mut last) = (Sight::default(), None);
        for line in &front.entries {
            let Some((key, mid)) = view.place(line.id) else { continue };
            if last.replace(key).is_some_and(|last| last >= key) {
                return wrong(line, "below a line that comes after it in");
            }
            sight.first.get_or_insert(key);
            let (Some(who), Some(mid)) = (&line.author, mid) else { continue };
            let identity = Identity { room, account: who.account, mid };
            if !sight.messages.insert(identity) {
                return wrong(line, "twice in");
            }
            let was_there = self.servers.iter().any(|server| server.ever_had(&identity));
            if !was_there && !self.is_let_go(room, mid) {
                return wrong(line, "that was never said in");
            }
        }
        let typed = person.habits.drafts.get(&front.id).map_or("", String::as_str);
        if front.draft != typed && !front.is_draft_pending {
            return Err(format!(
                "person{p} finds {:?} in the box of {}, and left {typed:?} there",
                front.draft, front.name
            ));
        }
        Ok(sight)
    }

    /// Whether a message is older than what its room keeps, or once kept.
    fn is_let_go(&self, room: RoomId, mid: Mid) -> bool {
        self.servers.iter().any(|server| mid.unix_ms() <= server.highest_floor_ms(room))
    }

    /// Everybody goes through all conversations once more, now that all agree.
    pub(crate) fn check_screens(&self) -> Result<(), String> {
        for (p, person) in self.people.iter().enumerate() {
            let Some(view) = person.face.view().filter(|_| person.running) else { continue };
            let mut view = view.clone();
            let list = view.snapshot(&NO_LINES).conversations;
            let is_listed = |conv: &ConversationId| list.iter().any(|entry| entry.id == *conv);
            if let Some((_, draft)) = person.habits.drafts.iter().find(|(conv, _)| !is_listed(conv))
            {
                return Err(format!("person{p} typed {draft:?} where there is nothing any more"));
            }
            for entry in &list {
                view.handle(self.time, Input::Action(Action::Open(entry.id)));
                let outputs = std::iter::from_fn(|| view.poll_output());
                let is_opened_now = outputs.filter(opens_a_room).count() > 0;
                let Some(front) = view.snapshot(&LAST).active else { continue };
                let sight = self.sight_of(p, &view, &front)?;
                // Somebody who was put out of a room and is in it again finds it in his list. Its lines come when he
                // goes there.
                if !is_opened_now {
                    self.check_told(p, &front, &sight)?;
                    self.check_topic(p, &view, &front)?;
                }
                self.check_states(p, &view, &front)?;
            }
        }
        self.check_unsaid()
    }

    /// A room shows all that was told of it since it was opened, as far down as its first line.
    fn check_told(
        &self,
        p: usize,
        front: &ActiveConversation,
        sight: &Sight,
    ) -> Result<(), String> {
        let ConversationId::Room(room) = front.id else { return Ok(()) };
        let told = self.people[p].habits.told.get(&room).into_iter().flatten();
        let is_due = |key: &Key| sight.first.is_none_or(|first| first < *key);
        // A message that was accepted twice may since have moved to an earlier key, above the first line.
        let has_moved_out = |message: &Identity| {
            let keys = self.servers.iter().filter_map(|server| server.disk.keys.get(message));
            keys.flatten().any(|key| sight.first.is_some_and(|first| *key < first))
        };
        let is_missing = |(message, key): &(&Identity, &Key)| {
            is_due(key) && !sight.messages.contains(*message) && !has_moved_out(message)
        };
        let missing = told.filter(is_missing);
        match missing.count() {
            0 => Ok(()),
            missing => Err(format!(
                "person{p} was told {missing} lines of {} that it does not see there",
                front.name
            )),
        }
    }

    /// If nobody has set the topic since, somebody who sees the line that set it sees that topic above the lines.
    fn check_topic(&self, p: usize, view: &View, front: &ActiveConversation) -> Result<(), String> {
        // Somebody who is out of a room is told nothing of it.
        let (ConversationId::Room(room), None) = (front.id, &front.read_only_reason) else {
            return Ok(());
        };
        let disk = &self.servers[0].disk;
        let register = disk.registers().get(&RegisterKey::Topic(room));
        let Some(Register::Topic { key: set_at, text }) = register else { return Ok(()) };
        let set_at = *set_at;
        let happened = front.entries.iter().filter(|line| line.kind == EntryKind::Event);
        let happened: BTreeSet<Key> =
            happened.filter_map(|line| Some(view.place(line.id)?.0)).collect();
        // A topic that was only on a disk that lost it is set on no server.
        let is_there = |key: &Key| {
            let event = key.event();
            let entries = disk.logs().get(&event.log).map_or(&[][..], Vec::as_slice);
            entries.iter().any(|entry| entry.event.seq == event.seq && entry.event.hlc == key.hlc)
        };
        let is_told = happened.contains(&set_at) && happened.range(set_at..).all(is_there);
        if is_told && front.topic != *text {
            return Err(format!(
                "person{p} sees the topic {:?} in {}, and was told that it is {text:?}",
                front.topic, front.name
            ));
        }
        Ok(())
    }

    /// Nothing is on its way any more: lines that were said are safe, and all others are marked.
    fn check_states(
        &self,
        p: usize,
        view: &View,
        front: &ActiveConversation,
    ) -> Result<(), String> {
        let (person, room) = (&self.people[p], self.room_of(p, front.id));
        for line in front.entries.iter().filter(|line| line.delivery != DeliveryState::Replicated) {
            let text = line.plain_text();
            let was_refused = person.was_refused(&text);
            let is_right = match (&line.delivery, view.place(line.id)) {
                (DeliveryState::Rejected(_) | DeliveryState::Unconfirmed(_), _) => was_refused,
                // It was there and then refused, or its room no longer keeps it: nobody tells of it any more.
                (_, Some((_, mid))) => {
                    was_refused || mid.is_some_and(|mid| self.is_let_go(room, mid))
                }
                (_, None) => false,
            };
            if !is_right {
                return Err(format!(
                    "person{p} sees {text:?} in {} as {:?} when all that was said is settled",
                    front.name, line.delivery
                ));
            }
        }
        Ok(())
    }

    /// What was typed and not said is on no disk.
    fn check_unsaid(&self) -> Result<(), String> {
        let mut unsaid: BTreeMap<&str, usize> = BTreeMap::new();
        for (p, person) in self.people.iter().enumerate() {
            unsaid.extend(person.habits.unsaid.iter().map(|text| (text.as_str(), p)));
        }
        if unsaid.is_empty() {
            return Ok(());
        }
        let disk = &self.servers[0].disk;
        for entry in disk.rooms().flat_map(|room| disk.timeline(room)) {
            if let Some(text) = text_of(&entry)
                && let Some(p) = unsaid.get(text.as_str())
            {
                return Err(format!("{text:?} is there, and person{p} typed it and never said it"));
            }
        }
        Ok(())
    }

    /// Two devices of one account that disagree on how much is new, in words. If no server counts, each counts what it
    /// heard itself.
    pub(crate) fn counts_differ(&self) -> Option<String> {
        let pairs = (0..self.people.len()).flat_map(|q| (0..q).map(move |p| (p, q)));
        for (p, q) in pairs {
            let account = self.people[p].account();
            if account.is_none() || account != self.people[q].account() {
                continue;
            }
            let (Some(here), Some(there)) = (self.counts(p), self.counts(q)) else { continue };
            for (conv, (name, new)) in &here {
                if let Some((_, other)) = there.get(conv).filter(|(_, other)| other != new) {
                    return Some(format!(
                        "person{p} and person{q} are one account, and have {new:?} and {other:?} \
                         lines and calls to see in {name}"
                    ));
                }
            }
        }
        None
    }

    /// Lines and calls that are new in each conversation of a person whose server counts them.
    fn counts(&self, p: usize) -> Option<Counts> {
        let person = &self.people[p];
        let mut view = person.face.view().filter(|_| person.habits.is_followed)?.clone();
        // Nothing is new where somebody looks.
        view.handle(self.time, Input::Visibility(Visibility::Hidden));
        let list = view.snapshot(&NO_LINES).conversations.into_iter();
        Some(list.map(|entry| (entry.id, (entry.name, (entry.unread, entry.mentions)))).collect())
    }

    /// The room under which a conversation of a person is kept.
    fn room_of(&self, p: usize, conv: ConversationId) -> RoomId {
        match conv {
            ConversationId::Room(room) => room,
            ConversationId::Person(other) => {
                RoomId::direct(self.people[p].account().unwrap_or_default(), other)
            }
        }
    }
}
