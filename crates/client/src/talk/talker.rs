//! The session: what is said becomes calls, what happens becomes lines.
//!
//! Knows neither input nor output: [`Talker::shows`] is what there is to show, in order. Here stands what came of what
//! was asked, and what is looked after now and then.

mod happened;
mod typed;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Instant;

use chatty_client::{Chat, Cluster, Failure, Level, LostWhy, Message, MessageState, Ticket, safe};
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::{RoomOpened, id_and_name};
use chatty_core::time::Key;
use chatty_core::types::name::fold;
use tokio::sync::mpsc;

use super::echoes::Echoes;
use super::late::Late;
use super::look::{Piece, alarm, called, message, quiet};
use super::names::Called;
use super::outage::Outage;
use super::people::{People, Person};
use super::places::{Places, To};
use super::reading::Reading;
use super::{Reader, asks};
use crate::out;
use crate::tail::Marks;

/// The most messages of a program that may be without an answer. More wait at standard input. It is twice what is on
/// its way to a server at once, and half of what `echoes.rs` remembers.
const UNANSWERED_MAX: usize = 500;

/// Own messages, numbered by the session.
type Own = u64;

/// What came of something that was asked.
enum Outcome {
    Joined(String, Result<RoomOpened, Failure>),
    /// Which room somebody leaves who named one that is not open here by that name.
    Leaving(Result<String, Failure>),
    Left(String, Result<(), Failure>),
    /// Lines to be shown, and what a room is called since.
    Lines(Result<Vec<Vec<Piece>>, Failure>, Option<Called>),
    /// Somebody goes to an open room of that name, unless that one has another name.
    Sought(String, Option<Called>),
    Submitted(Own, Result<Ticket, Failure>),
    Found(Result<Person, Failure>),
}

/// Lines that were refused.
#[derive(Debug, Default)]
pub struct Unsaid {
    pub count: u64,
    /// Why the first one was.
    pub why: String,
}

impl Unsaid {
    fn add(&mut self, why: String) {
        if self.count == 0 {
            self.why = why;
        }
        self.count += 1;
    }
}

/// See the module.
pub struct Talker {
    chat: Chat,
    cluster: Cluster,
    reader: Reader,
    /// Lines to be shown.
    pub shows: VecDeque<Vec<Piece>>,
    pub places: Places,
    people: People,
    outcomes: (mpsc::UnboundedSender<Outcome>, mpsc::UnboundedReceiver<Outcome>),
    /// Messages go out one after the other, in the order they were typed.
    outgoing: mpsc::UnboundedSender<(Own, To, String)>,
    last_own: Own,
    echoes: Echoes,
    sent: BTreeMap<Ticket, Own>,
    /// States that came before it was known whose they are.
    early: BTreeMap<Ticket, MessageState>,
    /// Own messages without any answer.
    unanswered: BTreeSet<Own>,
    /// Those of last time without any answer.
    left: BTreeSet<Ticket>,
    pub unsaid: Unsaid,
    busy: usize,
    /// A server is asked which room somebody goes to, or leaves: one question at a time, since what is typed next waits.
    seeks_way: bool,
    /// How many answers are still to come about joining or leaving a room, by its name.
    going: BTreeMap<String, usize>,
    lost: Option<(String, LostWhy)>,
    late: Late,
    outage: Outage,
    /// Direct messages that a program was shown.
    pub marks: Marks,
    reading: Reading,
    /// An irreversible command that runs if it is entered again next.
    unconfirmed: Option<chatty_view::grammar::Said>,
}

impl Talker {
    pub fn new(chat: Chat, cluster: Cluster, reader: Reader) -> Self {
        let outcomes = mpsc::unbounded_channel();
        let (outgoing, typed) = mpsc::unbounded_channel();
        tokio::spawn(say_in_order(chat.clone(), typed, outcomes.0.clone()));
        let left = chat.left().iter().map(|left| left.ticket).collect();
        Self {
            left,
            chat,
            cluster,
            reader,
            shows: VecDeque::new(),
            places: Places::new(),
            people: People::default(),
            outcomes,
            outgoing,
            last_own: 0,
            echoes: Echoes::default(),
            sent: BTreeMap::new(),
            early: BTreeMap::new(),
            unanswered: BTreeSet::new(),
            unsaid: Unsaid::default(),
            busy: 0,
            seeks_way: false,
            going: BTreeMap::new(),
            lost: None,
            late: Late::default(),
            outage: Outage::default(),
            marks: Marks::default(),
            unconfirmed: None,
            reading: Reading::new(Instant::now()),
        }
    }

    /// Whether nothing that was asked waits for its answer.
    pub fn is_idle(&self) -> bool {
        self.busy == 0
    }

    /// Whether the next line may be read. For a person it must be known where it goes. A program's commands are
    /// answered before that, and most of its messages.
    pub fn takes_more(&self) -> bool {
        match self.reader {
            Reader::Person => !self.seeks_way,
            Reader::Program => self.is_idle() && self.unanswered() < UNANSWERED_MAX,
        }
    }

    /// A server is asked to let its person into a room, or out of it.
    fn goes(&mut self, room: &str) {
        *self.going.entry(fold(id_and_name(room).1)).or_default() += 1;
    }

    /// The answer to that has come. Tells whether it still counts: he may have asked for the opposite since.
    fn has_gone(&mut self, room: &str) -> bool {
        let room = fold(id_and_name(room).1);
        let Some(answers) = self.going.get_mut(&room) else { return true };
        *answers -= 1;
        let is_last = *answers == 0;
        if is_last {
            self.going.remove(&room);
        }
        is_last
    }

    /// Messages without any answer.
    pub fn unanswered(&self) -> usize {
        self.unanswered.len() + self.left.len()
    }

    /// How many of those are in the outbox. One for a person who is still looked for is not.
    pub fn kept(&self) -> usize {
        if !self.chat.keeps() {
            return 0;
        }
        let sent: BTreeSet<_> = self.sent.values().collect();
        self.left.len() + self.unanswered.iter().filter(|own| sent.contains(own)).count()
    }

    fn line(&mut self, line: Vec<Piece>) {
        self.shows.push_back(line);
    }

    pub fn greet(&mut self) {
        self.line(quiet("/join ROOM to begin, /help for more"));
    }

    /// What became of the outbox of last time.
    pub fn greet_outbox(&mut self) {
        match self.chat.left().len() {
            0 => {}
            1 => self.line(quiet("1 message from last time is sent again")),
            count => self.line(quiet(format!("{count} messages from last time are sent again"))),
        }
        if !self.chat.keeps() {
            self.line(quiet(
                "another chatty of yours is open: if this one crashes, messages not sent yet are \
                 lost",
            ));
        }
    }

    /// Waits for the answer to something that was asked, and shows it. Cancelling loses nothing.
    pub async fn answer(&mut self) {
        if let Some(outcome) = self.outcomes.1.recv().await {
            self.on_outcome(outcome);
        }
    }

    fn on_outcome(&mut self, outcome: Outcome) {
        if let Outcome::Joined(room, _) | Outcome::Left(room, _) = &outcome
            && !self.has_gone(room)
        {
            self.busy -= 1;
            return;
        }
        match outcome {
            Outcome::Submitted(own, Ok(ticket)) => {
                self.sent.insert(ticket, own);
                if let Some(state) = self.early.remove(&ticket) {
                    self.on_state(&state);
                }
                return;
            }
            Outcome::Submitted(own, Err(failure)) => return self.refused(own, &failure),
            Outcome::Joined(typed, Ok(opened)) => {
                self.echoes.joined(self.places.id_of(&typed), opened.room.id);
                self.places.found(&typed, &opened.room.name);
                self.joined(&opened);
            }
            Outcome::Joined(room, Err(failure)) => {
                let id = self.places.id_of(&room);
                match failure {
                    Failure::Refused(..) => self.places.barred(id),
                    _ => self.places.closed(id),
                }
                self.line(alarm(safe::one_line(&failure.to_string())));
            }
            Outcome::Leaving(found) => {
                self.seeks_way = false;
                match found {
                    Ok(room) => self.leave(room),
                    Err(failure) => self.line(alarm(safe::one_line(&failure.to_string()))),
                }
            }
            Outcome::Left(room, Ok(())) => {
                let (id, name) = id_and_name(&room);
                let id = id.unwrap_or_else(|| self.places.id_of(name));
                self.places.left(id);
                let now = self.whereabouts().map_or_else(String::new, |now| format!("; {now}"));
                self.line(quiet(format!("you left {}{now}", called(&room))));
            }
            Outcome::Sought(name, called) => {
                self.seeks_way = false;
                self.learn_name(called);
                self.enter(name);
            }
            Outcome::Found(Ok(person)) => {
                self.remember(person.account, None, &person.nick);
                if self.places.person() == Some(person.account) {
                    self.tell_whereabouts();
                }
            }
            Outcome::Lines(Ok(lines), called) => {
                self.learn_name(called);
                lines.into_iter().for_each(|line| self.line(line));
            }
            Outcome::Left(_, Err(failure))
            | Outcome::Lines(Err(failure), _)
            | Outcome::Found(Err(failure)) => {
                self.line(alarm(safe::one_line(&failure.to_string())));
            }
        }
        self.busy -= 1;
    }

    /// Where a person is. A program knows where it went.
    fn whereabouts(&self) -> Option<String> {
        self.places.whereabouts().filter(|_| self.reader == Reader::Person)
    }

    fn tell_whereabouts(&mut self) {
        if let Some(now) = self.whereabouts() {
            self.line(quiet(now));
        }
    }

    fn learn_name(&mut self, called: Option<Called>) {
        if let Some((room, name)) = called {
            self.places.called(room, &name);
        }
    }

    fn joined(&mut self, opened: &RoomOpened) {
        let room = opened.room.name.clone();
        let was_open = self.places.is_open(opened.room.id);
        self.places.opened(opened.room.id, &room);
        if was_open {
            // He said its new name. Its lines were shown before.
            return self.tell_whereabouts();
        }
        let me = self.chat.state().account.unwrap_or_default();
        for line in &opened.lines {
            self.was_shown(opened.room.id, line.key());
            if let Some(said) = Message::of(line, false, Some(&room), me) {
                self.remember(said.account, Some(said.key), &said.nick);
                let place = self.place_of(&said);
                self.line(message(&said, place));
            }
        }
        let (chat, joined) = (self.chat.clone(), self.places.meant(&room));
        self.lines(async move { asks::pins_on_joining(&chat, &joined).await });
        let room = safe::one_line(&room);
        self.line(quiet(match opened.room.topic.as_str() {
            "" => format!("you are in {room}"),
            topic => format!("you are in {room}: {}", safe::one_line(topic)),
        }));
        if let Some(why) = out::incomplete_line(opened.complete, &opened.unreachable) {
            self.line(quiet(why));
        }
    }

    /// A line of a room was shown. Whether somebody has read what a program is shown, nobody knows.
    fn was_shown(&mut self, room: RoomId, line: Key) {
        if self.reader == Reader::Person {
            self.reading.shown(room, line);
        }
    }

    /// Somebody went by that name at that place of the timeline, or does so now.
    fn remember(&mut self, account: AccountId, at: Option<Key>, nick: &str) {
        // Nobody is named as the maker of a room.
        if !nick.is_empty() {
            self.people.learn(account, at, nick);
        }
        if let Some(name) = self.people.name(account) {
            self.places.renamed(account, name);
        }
    }

    /// What is to be looked after now and then: late lines if no more come, and an outage.
    pub fn tick(&mut self) {
        if self.late.rests() {
            self.show_late();
        }
        let state = self.chat.state();
        let cluster = &self.cluster;
        let tried = || {
            let named = cluster.servers.iter().chain(&state.servers).map(|server| &server.addr);
            let all: BTreeSet<_> = named.chain(&cluster.seeds).map(String::as_str).collect();
            all.into_iter().collect::<Vec<_>>().join(", ")
        };
        if let Some(news) = self.outage.look(Instant::now(), &state, tried) {
            self.line(quiet(safe::one_line(&news)));
        }
        self.marks.report(&self.chat);
        let (chat, read) = (self.chat.clone(), self.has_read());
        if !read.is_empty() {
            tokio::spawn(async move { chat.mark(&read).await });
        }
    }

    /// Tells a server before the goodbye what a person has read. If it is lost, nothing waits for the next one: what he
    /// has read is new there, which is no reason to fail.
    pub async fn tell_read(&mut self) {
        let read = self.has_read();
        tokio::select! { biased;
            _ = self.chat.mark(&read) => {}
            () = self.chat.lost() => {}
        }
    }

    /// What a person has read since the last time. It is kept while there is no server to be told: whoever says goodbye
    /// then would wait for one.
    fn has_read(&mut self) -> Vec<(RoomId, Key)> {
        match self.chat.state().server {
            Some(_) => self.reading.take(Instant::now()),
            None => Vec::new(),
        }
    }

    /// Shows late lines now.
    pub fn show_late(&mut self) {
        let lines = self.late.take();
        let head = match lines.len() {
            0 => return,
            1 => "1 earlier message arrived after a disconnect:".to_owned(),
            count => format!("{count} earlier messages arrived after a disconnect:"),
        };
        self.line(quiet(head));
        lines.into_iter().for_each(|line| self.line(line));
    }
}

async fn say_in_order(
    chat: Chat,
    mut typed: mpsc::UnboundedReceiver<(Own, To, String)>,
    to: mpsc::UnboundedSender<Outcome>,
) {
    while let Some((own, whom, text)) = typed.recv().await {
        let submitted = match whom.target().await {
            Ok(target) => chat.submit(target, &text, Level::Stored).await,
            Err(failure) => Err(failure),
        };
        if to.send(Outcome::Submitted(own, submitted)).is_err() {
            return;
        }
    }
}

#[cfg(test)]
mod tests;
