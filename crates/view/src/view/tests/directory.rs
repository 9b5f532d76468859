//! Creating rooms from a form, new groups, and returning to a room.

use chatty_core::chat::features::room::naming::MakeRoom;

use super::*;
use crate::conversations::timeline::INACTIVE_ENTRIES_MAX;
use crate::model::{AccountAction, RequestStatus, TextSpan};

fn on_deck() -> TestFrontEnd {
    TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![])
}

fn create(face: &mut TestFrontEnd, name: &str, is_private: bool) -> RequestStatus {
    face.act(Action::Account(AccountAction::CreateRoom { name: name.into(), is_private }));
    face.view.account().status.clone()
}

#[test]
fn a_new_public_room_is_joined_and_a_private_one_is_never_public() {
    let mut face = on_deck();
    assert_eq!(create(&mut face, " #tea ", false), RequestStatus::Done);
    assert_eq!(face.opens.last(), Some(&("tea".into(), Mode::Join)));
    assert_eq!(create(&mut face, "plans", true), RequestStatus::Done);
    assert_eq!(face.view.active, Some(room("plans")));
    assert_eq!(face.asked::<MakeRoom>(), [MakeRoom { name: "tea".into() }]);
    assert_eq!(
        face.asked::<CreateGroup>(),
        [CreateGroup { name: Some("plans".into()), people: vec![] }]
    );
}

#[test]
fn a_bad_or_taken_name_is_reported_to_the_form() {
    let mut face = on_deck();
    for (name, reason) in [
        (" ", "Enter a name for the room."),
        ("tea time", "Room names can't contain spaces. Try tea-time."),
        ("DECK", "The name DECK is taken. Choose another one."),
        ("taken", "The name taken is taken. Choose another one."),
    ] {
        for is_private in [false, true] {
            assert_eq!(create(&mut face, name, is_private), RequestStatus::Failed(reason.into()));
        }
    }
    assert!(matches!(create(&mut face, "@cook", false), RequestStatus::Failed(_)));
    assert_eq!((face.list().len(), face.lines().len()), (1, 0));
}

#[test]
fn a_slow_answer_does_not_switch_rooms_while_the_user_types() {
    let mut face = on_deck();
    face.held = Some(vec![]);
    assert_eq!(create(&mut face, "plans", true), RequestStatus::Pending);
    face.act(Action::SetDraft("for the deck".into()));
    face.answers_come();
    assert_eq!((face.view.active, face.list().len()), (Some(room("deck")), 2));
}

#[test]
fn a_group_is_new_until_it_is_opened_even_across_a_restart() {
    let group = |name: &str, rank| {
        let with = ConversationKind::Room {
            name: name.into(),
            door: Door::Invited,
            rank,
            silence: String::new(),
        };
        Told { with, newest: None, ..told(name, 0, 0) }
    };
    let new = |face: &TestFrontEnd| -> Vec<String> {
        let all = face.screen().conversations.into_iter();
        all.filter(|summary| summary.is_new).map(|summary| summary.name).collect()
    };
    let mut face = on_deck();
    let groups = [group("a", Rank::Member), group("b", Rank::Member), group("own", Rank::Founder)];
    groups.iter().for_each(|group| face.is_told(group.clone()));
    assert_eq!(new(&face), ["a", "b"]);
    face.act(Action::Open(room("a")));
    face.act(Action::Open(room("deck")));
    face.pass(5000);
    let restarted =
        TestFrontEnd::new(ServerAge::Now, [&groups[..], &[told("deck", 0, 0)]].concat(), face.kept);
    assert_eq!(new(&restarted), ["b"]);
}

#[test]
fn an_inactive_room_retains_the_messages_at_its_scroll_position() {
    let mut face = on_deck();
    let hear = |face: &mut TestFrontEnd, nth: usize| {
        face.hears(room("deck"), COOK, &nth.to_string(), Mid::at(MS, nth as u128));
    };
    (0..3 * INACTIVE_ENTRIES_MAX).for_each(|nth| hear(&mut face, nth));
    let entries = |face: &TestFrontEnd| {
        face.view.snapshot(&Viewport::new(4 * INACTIVE_ENTRIES_MAX, None)).active.unwrap().entries
    };
    let position = entries(&face)[INACTIVE_ENTRIES_MAX].id;
    face.act(Action::MarkRead(position));
    face.types("/join tea");
    hear(&mut face, 3 * INACTIVE_ENTRIES_MAX);
    face.act(Action::Open(room("deck")));
    assert!(entries(&face).iter().any(|entry| entry.id == position));
}

#[test]
fn released_programs_get_only_complete_urls_as_links() {
    let released = |link: &str| crate::Span::from(TextSpan::Link(link.into()));
    assert_eq!(released("www.x.org"), crate::Span::Text("www.x.org".into()));
    assert_eq!(released("https://x.org"), crate::Span::Link("https://x.org".into()));
}
