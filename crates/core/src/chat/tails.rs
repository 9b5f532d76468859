//! The last lines of the rooms that somebody here follows: what is new to people is counted from these.
//!
//! They are read from the disk when a room is first needed, and kept up to date with what comes to the disk
//! from then on. What comes while they are read is taken in after that. Where it is not certain any more what
//! the last lines are, they are forgotten, and read again when they are needed.
//!
//! A message that servers took twice has several keys, and whoever has seen one of them has read it. The disk
//! tells only the first here: of the others those are known that came while the room was held.
//!
//! What a line says is not held, but which words it has that somebody wants to be called by. A word that is younger
//! than what is held was not looked for there: for whoever has news in that room it is read again.
//!
//! - `tail.rs`: the lines of one room, and how many of them are new to somebody
//! - `reader.rs`: who that is: to whom a line is new, and whom it calls, depends on settings, too

mod reader;
mod tail;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::chat::Chat;
use crate::chat::features::settings::{self, Setting, Settings, Switch};
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::store::register::{Register, RegisterKey};
use crate::store::{Entry, Loaded, Outcome, Query, Rows, is_below_floor};
use crate::types::id::{AccountId, ReadToken, RoomId};
use crate::types::text::Words;
use crate::types::time::{Key, Now};
use crate::wire::session::Line;

pub(crate) use reader::Reader;
pub(crate) use tail::Unread;
use tail::{LINES_MAX, News, Said, Tail, read};

/// The most lines held of a room if all of the last [`LINES_MAX`] are from people whom somebody ignores. What is new to
/// him stands above these.
const DEEP_LINES_MAX: usize = 5 * LINES_MAX;
/// The most rooms of which that many are held.
const DEEP_MAX: usize = 512;
/// The most rooms held: some 110 MiB if all are full. Beyond that, the one that was last needed longest ago goes.
const ROOMS_MAX: usize = 8192;
/// The most rooms read from the disk at the same time. Others wait.
const READS_MAX: usize = 32;
/// The most changes remembered of a room while it is read. If there are more, it is read again.
const NEWS_MAX: usize = 1024;

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Tails {
    held: BTreeMap<RoomId, Tail>,
    /// The same, by when each was needed last.
    order: BTreeSet<(u64, RoomId)>,
    /// How often any room was needed so far.
    needs: u64,
    reading: BTreeMap<RoomId, Reading>,
    /// Rooms to be read, each once.
    queue: VecDeque<RoomId>,
    queued: BTreeSet<RoomId>,
    /// Rooms of which [`DEEP_LINES_MAX`] lines are held.
    deep: BTreeSet<RoomId>,
    /// All words by which anybody ever wanted to be called. There are no more of them than settings that are kept.
    words: Words,
}

/// A room that is being read.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Reading {
    token: ReadToken,
    /// What happened since, in order.
    news: Vec<News>,
    /// Whether what is read is of no use any more.
    is_stale: bool,
    /// The last word that is looked for in all of it.
    words: usize,
}

impl Tails {
    /// With the words that a disk holds.
    pub(crate) fn load(loaded: &Loaded) -> Self {
        let mut tails = Self::default();
        for (key, value) in &loaded.registers {
            if let (RegisterKey::Feature(settings::KEPT, ..), Register::Feature { value, .. }) =
                (key, value)
            {
                tails.learn(value);
            }
        }
        tails
    }

    /// A setting was made or taken back. If it is a word, it is looked for from now on, also when it was taken back:
    /// its person may want it again.
    pub(crate) fn learn(&mut self, setting: &[u8]) {
        if let Ok((Setting::Word(word), _)) = postcard::from_bytes::<(Setting, Switch)>(setting) {
            self.words.insert(&word);
        }
    }

    /// Somebody with these settings.
    pub(crate) fn reader(&self, account: AccountId, settings: &Settings) -> Reader {
        Reader::of(account, settings, &self.words)
    }

    pub(crate) fn get(&self, room: RoomId) -> Option<&Tail> {
        self.held.get(&room)
    }

    /// Whether the last lines of a room with that many messages are here. If not, they will be read.
    pub(crate) fn want(&mut self, room: RoomId, messages: u64) -> bool {
        if self.need(room) {
            return true;
        }
        if self.reading.contains_key(&room) {
            return false;
        }
        // Whoever waits for a room that is to be read is told when it was.
        if messages == 0 && !self.queued.contains(&room) {
            self.hold(room, Tail { words: self.words.last(), ..Tail::default() });
            return true;
        }
        self.enqueue(room);
        false
    }

    fn enqueue(&mut self, room: RoomId) {
        if self.queued.insert(room) {
            self.queue.push_back(room);
        }
    }

    /// The next room to read now.
    fn dequeue(&mut self) -> Option<RoomId> {
        if self.reading.len() >= READS_MAX {
            return None;
        }
        let room = self.queue.pop_front()?;
        self.queued.remove(&room);
        Some(room)
    }

    /// Notes that a room is needed, if it is here.
    fn need(&mut self, room: RoomId) -> bool {
        let Some(tail) = self.held.get_mut(&room) else { return false };
        self.order.remove(&(tail.needed, room));
        self.needs += 1;
        tail.needed = self.needs;
        self.order.insert((self.needs, room));
        true
    }

    fn hold(&mut self, room: RoomId, tail: Tail) {
        self.held.insert(room, tail);
        self.need(room);
        if self.held.len() > ROOMS_MAX
            && let Some((_, oldest)) = self.order.first().copied()
        {
            self.forget(oldest);
        }
    }

    fn forget(&mut self, room: RoomId) {
        if let Some(tail) = self.held.remove(&room) {
            self.order.remove(&(tail.needed, room));
        }
    }

    /// A message is on the disk.
    pub(crate) fn take_in(&mut self, entry: &Entry, outcome: Outcome) {
        let room = entry.event.room;
        if !self.held.contains_key(&room) && !self.reading.contains_key(&room) {
            return;
        }
        let line = Line { origin: entry.log.origin, event: entry.event.clone() };
        let read = || read(&line, &self.words);
        let said = |from| read().map(|(said, newest)| News::Said(from, said, newest));
        let news = match outcome {
            Outcome::New => said(None),
            Outcome::Moved { from } => said(Some(from)),
            Outcome::Alias { of } => Some(News::Alias(of, line.key())),
            Outcome::Below | Outcome::NoMessage => None,
        };
        let Some(news) = news else { return };
        if let Some(reading) = self.reading.get_mut(&room) {
            if reading.news.len() < NEWS_MAX {
                reading.news.push(news);
            } else {
                reading.is_stale = true;
            }
        } else if self.held.get_mut(&room).is_some_and(|tail| !tail.take_in(news)) {
            self.forget(room);
        }
    }

    /// Messages of ids up to that moment are gone from a room.
    pub(crate) fn cut(&mut self, room: RoomId, floor_ms: u64) {
        if let Some(reading) = self.reading.get_mut(&room) {
            reading.is_stale = true;
        }
        let is_gone = |said: &Said| is_below_floor(said.mid, floor_ms);
        if self.get(room).is_some_and(|tail| tail.lines.iter().any(is_gone)) {
            self.forget(room);
        }
    }

    /// Lines of a room count that did not until now: it is read again when it is needed.
    pub(crate) fn read_again(&mut self, room: RoomId) {
        if let Some(reading) = self.reading.get_mut(&room) {
            reading.is_stale = true;
        }
        self.forget(room);
    }

    /// The same, with more lines than of other rooms from now on.
    pub(crate) fn read_deeper(&mut self, room: RoomId) {
        if self.deep.len() >= DEEP_MAX {
            self.deep.retain(|deep| self.held.contains_key(deep));
        }
        if self.deep.len() < DEEP_MAX && self.deep.insert(room) {
            self.read_again(room);
        }
    }

    /// The most lines to hold of a room.
    fn depth(&self, room: RoomId) -> usize {
        if self.deep.contains(&room) { DEEP_LINES_MAX } else { LINES_MAX }
    }

    /// Whether a read of the disk is for this.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.room_of(token).is_some()
    }

    fn room_of(&self, token: ReadToken) -> Option<RoomId> {
        let mut reading = self.reading.iter();
        reading.find(|(_, reading)| reading.token == token).map(|(room, _)| *room)
    }

    /// A room was read; false if it must be read again.
    fn was_read(&mut self, room: RoomId, mut tail: Tail) -> bool {
        let Some(Reading { news, is_stale, words, .. }) = self.reading.remove(&room) else {
            return false;
        };
        (tail.words, tail.most) = (words, self.depth(room));
        let is_sound = !is_stale && news.into_iter().all(|news| tail.take_in(news));
        if is_sound {
            self.hold(room, tail);
        } else {
            self.enqueue(room);
        }
        is_sound
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.held.len() <= ROOMS_MAX, "rooms held over their bound");
        assert!(self.reading.len() <= READS_MAX, "reads of rooms over their bound");
        assert!(self.deep.len() <= DEEP_MAX, "rooms of which more is held over their bound");
        assert_eq!(self.order.len(), self.held.len(), "each room held has its turn to go");
        assert_eq!(self.queue.len(), self.queued.len(), "each room is queued once");
        for tail in self.held.values() {
            let most = LINES_MAX.max(tail.most);
            assert!(tail.lines.len() <= most, "lines of a room over their bound");
            assert!(tail.lines.iter().is_sorted_by_key(|said| said.key), "lines stand by key");
        }
    }
}

impl Chat {
    /// Reads the rooms that are wanted, as many as may be read at once.
    pub(crate) fn read_tails(&mut self, node: &mut Node) {
        while let Some(room) = self.tails.dequeue() {
            let token = self.sessions.read_token();
            let words = self.tails.words.last();
            let reading = Reading { token, news: Vec::new(), is_stale: false, words };
            self.tails.reading.insert(room, reading);
            let within = node.broadcast.durable().clone();
            let limit = self.tails.depth(room);
            let query = Query::Page { room, before: Key::MAX, limit, within };
            node.say(Output::Read(token, query));
        }
    }

    /// The disk told the last lines of a room.
    pub(crate) fn tail_read(&mut self, node: &mut Node, now: Now, token: ReadToken, rows: Rows) {
        let Some(room) = self.tails.room_of(token) else { return };
        let tail = match rows {
            Rows::Page(lines, has_older) => {
                let lines = self.withheld.sift(node, lines);
                Tail::of(&lines, has_older, &self.tails.words)
            }
            // Whoever waits for the room is told it all the same, with what comes from now on.
            Rows::Failed(why) => {
                let what = format!("could not read the latest messages of {room}: {why}");
                node.log(Severity::Error, what);
                Tail::default()
            }
            _ => Tail::default(),
        };
        if self.tails.was_read(room, tail) {
            self.place_marks(node, now, room);
            self.on_tail(node, now, room);
        }
        self.read_tails(node);
    }
}

#[cfg(test)]
mod tests;
