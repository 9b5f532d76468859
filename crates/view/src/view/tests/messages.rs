//! Edits, deletions, reactions, replies, threads, links, search and typing.

mod changes;
mod files;
mod finding;

use chatty_core::event::{Besides, Identity};
use chatty_core::session::ANNOTATIONS_SINCE;
use chatty_core::types::message::{Annotations, MessageDetails, MessageUpdate, Reaction, Reply};

use super::*;
use crate::model::ActiveConversation;

/// A front end in the room `deck`, whose recent messages are these.
fn in_deck(recent: &[Sent]) -> TestFrontEnd {
    let rooms = vec![told("deck", 0, 0), told("galley", 0, 0)];
    let mut face = TestFrontEnd::before_any_server(ServerAge::Now, rooms, vec![]);
    face.minor = ANNOTATIONS_SINCE;
    face.view.conversation(room("deck"), "deck");
    face.view.active = Some(room("deck"));
    face.last = recent.to_vec();
    face.pass(0);
    face.last.clear();
    face
}

/// The message that is sent to `deck` this many milliseconds after the start.
fn message(at: u64, author: AccountId, text: &str, parent: Option<&Sent>) -> Sent {
    let nick = if author == ME { "bosun" } else { "cook" }.to_owned();
    let body: Body = Msg { nick, text: text.into() }.into();
    let reply = parent.map(|parent| Reply::to(id(parent).into(), parent.event.details().reply));
    let event = Event {
        seq: at,
        hlc: Hlc::at_ms(MS + at),
        wall_ms: MS + at,
        room: RoomId::public("deck"),
        actor: author,
        mid: Mid::at(MS, at.into()),
        kind: body.kind(),
        body: MessageDetails::new([0; 16], reply).encode_after(&body, &Besides::default()),
    };
    Sent { origin: Origin::new(9), event: Arc::new(event) }
}

/// The cook's messages at these times, each with its time as its text.
fn numbered(times: std::ops::RangeInclusive<u64>) -> Vec<Sent> {
    times.map(|at| message(at, COOK, &at.to_string(), None)).collect()
}

fn id(line: &Sent) -> Identity {
    line.identity().unwrap()
}

fn edited(nth: u128, text: &str) -> Annotations {
    let mut annotations = Annotations::default();
    let edit = chatty_core::types::to_bytes(&(Mid::new(nth), MS, text));
    annotations.edit = postcard::from_bytes(&edit).ok();
    annotations
}

fn reacted(emoji: &str, users: &[(AccountId, &str)]) -> Annotations {
    let mut annotations = Annotations::default();
    annotations.reactions = vec![Reaction::new(emoji, users.iter().copied())];
    annotations
}

fn with(line: &Sent, annotations: &Annotations) -> Sent {
    Sent { origin: line.origin, event: Arc::new(line.event.with_annotations(annotations)) }
}

impl TestFrontEnd {
    fn active(&self) -> ActiveConversation {
        self.view.snapshot(&Viewport::new(500, None)).active.unwrap()
    }

    fn texts(&self) -> Vec<String> {
        self.active().entries.iter().map(words).collect()
    }

    fn entry(&self, text: &str) -> TimelineEntry {
        self.active().entries.into_iter().find(|entry| words(entry) == text).expect(text)
    }

    fn receives(&mut self, line: &Sent) {
        self.item(Item::Event(Shown { line: line.clone(), late: false }));
    }

    fn updates(&mut self, line: &Sent, annotations: Annotations) {
        self.item(Item::Fact(MessageUpdate::new(id(line), annotations).to_fact()));
    }

    /// Answers the first pending read of messages, and returns what it asked for.
    fn reads_back(&mut self, lines: &[Sent], more: bool) -> Selection {
        let (request, selection) = self.selections.remove(0);
        let (lines, unreachable) = (lines.to_vec(), vec![]);
        self.item(Item::Page(Page { request, lines, more, complete: true, unreachable }));
        selection
    }
}
