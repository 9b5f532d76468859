//! Links to messages, and search.

use chatty_protocol::features::timeline::search::{Search, SearchHit, SearchResults};

use super::*;
use crate::conversations::PAGE;
use crate::messages::link;
use crate::model::{RequestStatus, TextSpan};

/// A front end that has jumped to message 11 of a room whose newest messages are 101 to 150.
fn at_old_message() -> TestFrontEnd {
    let mut front_end = in_deck(&numbered(101..=150));
    let old = numbered(11..=11);
    front_end.pages = vec![numbered(10..=10)];
    front_end.types(&format!("/goto https://chat.example/#{}", link::format(id(&old[0]))));
    front_end.reads_back(&old, false);
    assert_eq!(front_end.active().focus, None);
    front_end.reads_back(&numbered(12..=12), true);
    front_end.reads_back(&old, false);
    assert_eq!(front_end.texts(), ["10", "11", "12"]);
    assert_eq!(front_end.active().focus.unwrap().entry, front_end.entry("11").id);
    front_end
}

#[test]
fn old_message_opens_in_place_and_pages_forward_without_gaps() {
    let mut front_end = at_old_message();
    front_end.act(Action::MarkRead(front_end.entry("12").id));
    front_end.receives(&message(151, COOK, "151", None));
    assert_eq!(front_end.texts().len(), 3);
    let after = front_end.reads_back(&numbered(13..=13), true);
    assert_eq!(after, Selection::After { key: numbered(12..=12)[0].key(), limit: PAGE });
    assert_eq!(front_end.texts(), ["10", "11", "12", "13"]);
    front_end.pass(400);
    assert!(front_end.active().has_unloaded_newer && front_end.marked.is_empty());

    front_end.act(Action::MarkRead(front_end.entry("13").id));
    front_end.receives(&message(152, COOK, "152", None));
    front_end.reads_back(&numbered(151..=151), false);
    assert_eq!(front_end.texts(), ["10", "11", "12", "13", "151", "152"]);
    front_end.act(Action::MarkRead(front_end.entry("152").id));
    front_end.pass(400);
    assert!(!front_end.active().has_unloaded_newer);
    assert_eq!(front_end.marked, [(RoomId::public("deck"), numbered(152..=152)[0].key())]);
}

#[test]
fn sending_or_asking_returns_to_the_newest() {
    for action in [Action::JumpToLatest, Action::RunCommand("hello".into())] {
        let mut front_end = at_old_message();
        front_end.pages = vec![vec![], numbered(150..=150)];
        front_end.act(action);
        let active = front_end.active();
        assert_eq!(words(&active.entries[0]), "150");
        assert_eq!((active.focus, active.has_unloaded_newer), (None, false));
    }
}

#[test]
fn link_opens_a_room_that_was_not_joined_without_joining_it() {
    let mut entry = message(1, COOK, "soup", None);
    Arc::make_mut(&mut entry.event).room = RoomId::public("mess");
    let mut front_end = in_deck(&[]);
    front_end.act(Action::OpenMessage(link::format(id(&entry))));
    front_end.last = vec![entry.clone()];
    front_end.renamed = Some(("room", "mess"));
    front_end.reads_back(&[entry], false);
    assert_eq!((front_end.active().name, front_end.opens[1].1), ("mess".into(), Mode::Watch));
    assert_eq!(front_end.active().focus.unwrap().entry, front_end.entry("soup").id);
}

#[test]
fn bad_links_are_explained() {
    let entries = numbered(1..=3);
    let mut front_end = in_deck(&[]);
    front_end.types("/goto nonsense");
    front_end.act(Action::OpenMessage(link::format(id(&entries[0]))));
    front_end.updates(&entries[0], Annotations::deleted());
    front_end.reads_back(&[], false);
    front_end.act(Action::OpenMessage(link::format(id(&entries[1]))));
    front_end.reads_back(&[], false);
    front_end.act(Action::OpenMessage(link::format(id(&entries[2]))));
    front_end.item(refused(front_end.selections[0].0, Code::Forbidden));
    let expected = ["not a link", "was deleted.", "has expired", "can't read"];
    assert_eq!(front_end.texts().len(), expected.len());
    for (text, part) in front_end.texts().iter().zip(expected) {
        assert!(text.contains(part), "{text}");
    }
}

/// Sends these messages as the hits of the last search. The first byte of each matches.
fn finds(front_end: &mut TestFrontEnd, entries: &[Sent], next: Option<Key>) {
    let mut results = SearchResults::default();
    let first_byte = std::iter::once(0..1).collect::<Vec<_>>();
    let hit = |entry: &Sent| SearchHit::new(entry.clone(), Some("deck".into()), first_byte.clone());
    results.id = front_end.requested::<Search>().pop().unwrap().id;
    results.next = next;
    results.hits = entries.iter().map(hit).collect();
    front_end.item(results.to_item());
}

#[test]
fn search_pages_and_follows_changes() {
    let entries = numbered(1..=3);
    let mut front_end = in_deck(&entries);
    front_end.types("/search soup from:cook");
    finds(&mut front_end, &entries[1..], Some(entries[1].key()));
    let search = front_end.screen().search.unwrap();
    assert!(search.has_more && search.is_incomplete && search.status == RequestStatus::Done);
    front_end.act(Action::SearchMore);
    let request = front_end.requested::<Search>().pop().unwrap();
    assert_eq!((request.query.as_str(), request.before), ("soup", Some(entries[1].key())));
    finds(&mut front_end, &entries[..2], None);
    assert_eq!(front_end.screen().search.unwrap().hits.len(), 3);

    front_end.updates(&entries[0], edited(1, "no 1"));
    front_end.updates(&entries[1], edited(1, "none"));
    front_end.updates(&entries[2], Annotations::deleted());
    let hits = front_end.screen().search.unwrap().hits;
    let excerpt = vec![TextSpan::Text("no ".into()), TextSpan::Highlight("1".into())];
    assert_eq!(hits.into_iter().map(|hit| hit.excerpt).collect::<Vec<_>>(), [excerpt]);
    front_end.types("/goto 1");
    assert_eq!(front_end.active().focus.unwrap().entry, front_end.entry("no 1").id);
}
