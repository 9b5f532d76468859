//! Links to messages, and search.

use chatty_core::chat::features::timeline::search::{Search, SearchHit, SearchResults};

use super::*;
use crate::messages::link;
use crate::model::{RequestStatus, TextSpan};

/// A front end that has jumped to message 11 of a room whose newest messages are 101 to 150.
fn at_old_message() -> TestFrontEnd {
    let mut face = in_deck(&numbered(101..=150));
    let old = numbered(11..=11);
    face.pages = vec![numbered(10..=10)];
    face.types(&format!("/goto https://chat.example/#{}", link::format(id(&old[0]))));
    face.reads_back(&old, false);
    assert_eq!(face.active().focus, None);
    face.reads_back(&numbered(12..=12), true);
    face.reads_back(&old, false);
    assert_eq!(face.texts(), ["10", "11", "12"]);
    assert_eq!(face.active().focus.unwrap().entry, face.entry("11").id);
    face
}

#[test]
fn old_message_opens_in_place_and_pages_forward_without_gaps() {
    let mut face = at_old_message();
    face.act(Action::MarkRead(face.entry("12").id));
    face.receives(&message(151, COOK, "151", None));
    assert_eq!(face.texts().len(), 3);
    let after = face.reads_back(&numbered(13..=13), true);
    assert_eq!(after, Selection::After { key: numbered(12..=12)[0].key(), limit: PAGE });
    assert_eq!(face.texts(), ["10", "11", "12", "13"]);
    face.pass(400);
    assert!(face.active().has_unloaded_newer && face.marked.is_empty());

    face.act(Action::MarkRead(face.entry("13").id));
    face.receives(&message(152, COOK, "152", None));
    face.reads_back(&numbered(151..=151), false);
    assert_eq!(face.texts(), ["10", "11", "12", "13", "151", "152"]);
    face.act(Action::MarkRead(face.entry("152").id));
    face.pass(400);
    assert!(!face.active().has_unloaded_newer);
    assert_eq!(face.marked, [(RoomId::public("deck"), numbered(152..=152)[0].key())]);
}

#[test]
fn sending_or_asking_returns_to_the_newest() {
    for action in [Action::JumpToLatest, Action::RunCommand("hello".into())] {
        let mut face = at_old_message();
        face.pages = vec![vec![], numbered(150..=150)];
        face.act(action);
        let active = face.active();
        assert_eq!(words(&active.entries[0]), "150");
        assert_eq!((active.focus, active.has_unloaded_newer), (None, false));
    }
}

#[test]
fn link_opens_a_room_that_was_not_joined_without_joining_it() {
    let mut line = message(1, COOK, "soup", None);
    Arc::make_mut(&mut line.event).room = RoomId::public("mess");
    let mut face = in_deck(&[]);
    face.act(Action::OpenMessage(link::format(id(&line))));
    (face.last, face.renamed) = (vec![line.clone()], Some(("room", "mess")));
    face.reads_back(&[line], false);
    assert_eq!((face.active().name, face.opens[1].1), ("mess".into(), Mode::Watch));
    assert_eq!(face.active().focus.unwrap().entry, face.entry("soup").id);
}

#[test]
fn bad_links_are_explained() {
    let lines = numbered(1..=3);
    let mut face = in_deck(&[]);
    face.types("/goto nonsense");
    face.act(Action::OpenMessage(link::format(id(&lines[0]))));
    face.updates(&lines[0], Annotations::deleted());
    face.reads_back(&[], false);
    face.act(Action::OpenMessage(link::format(id(&lines[1]))));
    face.reads_back(&[], false);
    face.act(Action::OpenMessage(link::format(id(&lines[2]))));
    face.item(refused(face.selections[0].0, Code::Forbidden));
    let expected = ["not a link", "was deleted.", "has expired", "can't read"];
    assert_eq!(face.texts().len(), expected.len());
    for (text, part) in face.texts().iter().zip(expected) {
        assert!(text.contains(part), "{text}");
    }
}

/// Sends these messages as the hits of the last search. The first byte of each matches.
fn finds(face: &mut TestFrontEnd, lines: &[Sent], next: Option<Key>) {
    let mut results = SearchResults::default();
    let first_byte = std::iter::once(0..1).collect::<Vec<_>>();
    let hit = |line: &Sent| SearchHit::new(line.clone(), Some("deck".into()), first_byte.clone());
    (results.id, results.next) = (face.asked::<Search>().pop().unwrap().id, next);
    results.hits = lines.iter().map(hit).collect();
    face.item(Item::Fact(results.to_fact()));
}

#[test]
fn search_pages_and_follows_changes() {
    let lines = numbered(1..=3);
    let mut face = in_deck(&lines);
    face.types("/search soup from:cook");
    finds(&mut face, &lines[1..], Some(lines[1].key()));
    let search = face.screen().search.unwrap();
    assert!(search.has_more && search.is_incomplete && search.status == RequestStatus::Done);
    face.act(Action::SearchMore);
    let request = face.asked::<Search>().pop().unwrap();
    assert_eq!((request.query.as_str(), request.before), ("soup", Some(lines[1].key())));
    finds(&mut face, &lines[..2], None);
    assert_eq!(face.screen().search.unwrap().hits.len(), 3);

    face.updates(&lines[0], edited(1, "no 1"));
    face.updates(&lines[1], edited(1, "none"));
    face.updates(&lines[2], Annotations::deleted());
    let hits = face.screen().search.unwrap().hits;
    let excerpt = vec![TextSpan::Text("no ".into()), TextSpan::Highlight("1".into())];
    assert_eq!(Vec::from_iter(hits.into_iter().map(|hit| hit.excerpt)), [excerpt]);
    face.types("/goto 1");
    assert_eq!(face.active().focus.unwrap().entry, face.entry("no 1").id);
}
