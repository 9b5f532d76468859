//! Creating rooms from a form, new groups, and returning to a room.

use chatty_protocol::features::room::naming::MakeRoom;

use super::*;
use crate::conversations::timeline::INACTIVE_ENTRIES_MAX;
use crate::model::{AccountAction, RequestStatus, TextSpan};

fn on_deck() -> TestFrontEnd {
    TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![])
}

fn create(front_end: &mut TestFrontEnd, name: &str, is_private: bool) -> RequestStatus {
    front_end.act(Action::Account(AccountAction::CreateRoom { name: name.into(), is_private }));
    front_end.view.account().status.clone()
}

#[test]
fn a_new_public_room_is_joined_and_a_private_one_is_never_public() {
    let mut front_end = on_deck();
    assert_eq!(create(&mut front_end, " #tea ", false), RequestStatus::Done);
    assert_eq!(front_end.opens.last(), Some(&("tea".into(), Mode::Join)));
    assert_eq!(create(&mut front_end, "plans", true), RequestStatus::Done);
    assert_eq!(front_end.view.conversations.active_id(), Some(room("plans")));
    assert_eq!(front_end.requested::<MakeRoom>(), [MakeRoom { name: "tea".into() }]);
    assert_eq!(
        front_end.requested::<CreateGroup>(),
        [CreateGroup { name: Some("plans".into()), people: vec![] }]
    );
}

#[test]
fn a_bad_or_taken_name_is_reported_to_the_form() {
    let mut front_end = on_deck();
    for (name, reason) in [
        (" ", "Enter a name for the room."),
        ("tea time", "Room names can't contain spaces. Try tea-time."),
        ("DECK", "The name DECK is taken. Choose another one."),
        ("taken", "The name taken is taken. Choose another one."),
    ] {
        for is_private in [false, true] {
            assert_eq!(
                create(&mut front_end, name, is_private),
                RequestStatus::Failed(reason.into())
            );
        }
    }
    assert!(matches!(create(&mut front_end, "@cook", false), RequestStatus::Failed(_)));
    assert_eq!((front_end.list().len(), front_end.entries().len()), (1, 0));
}

#[test]
fn a_slow_answer_does_not_switch_rooms_while_the_user_types() {
    let mut front_end = on_deck();
    front_end.held = Some(vec![]);
    assert_eq!(create(&mut front_end, "plans", true), RequestStatus::Pending);
    front_end.act(Action::SetDraft("for the deck".into()));
    front_end.release_responses();
    assert_eq!(
        (front_end.view.conversations.active_id(), front_end.list().len()),
        (Some(room("deck")), 2)
    );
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
        Listing { with, newest: None, ..listed(name, 0, 0) }
    };
    let new = |front_end: &TestFrontEnd| -> Vec<String> {
        let all = front_end.screen().conversations.into_iter();
        all.filter(|summary| summary.is_new).map(|summary| summary.name).collect()
    };
    let mut front_end = on_deck();
    let groups = [group("a", Rank::Member), group("b", Rank::Member), group("own", Rank::Founder)];
    groups.iter().for_each(|group| front_end.receive_listing(group.clone()));
    assert_eq!(new(&front_end), ["a", "b"]);
    front_end.act(Action::Open(room("a")));
    front_end.act(Action::Open(room("deck")));
    front_end.pass(5000);
    let restarted = TestFrontEnd::new(
        ServerAge::Now,
        [&groups[..], &[listed("deck", 0, 0)]].concat(),
        front_end.saved,
    );
    assert_eq!(new(&restarted), ["b"]);
}

#[test]
fn an_inactive_room_retains_the_messages_at_its_scroll_position() {
    let mut front_end = on_deck();
    let hear = |front_end: &mut TestFrontEnd, nth: usize| {
        front_end.receive_message(room("deck"), COOK, &nth.to_string(), Mid::at(MS, nth as u128));
    };
    (0..3 * INACTIVE_ENTRIES_MAX).for_each(|nth| hear(&mut front_end, nth));
    let entries = |front_end: &TestFrontEnd| {
        front_end
            .view
            .snapshot(&Viewport::new(4 * INACTIVE_ENTRIES_MAX, None))
            .active
            .unwrap()
            .entries
    };
    let position = entries(&front_end)[INACTIVE_ENTRIES_MAX].id;
    front_end.act(Action::MarkRead(position));
    front_end.types("/join tea");
    hear(&mut front_end, 3 * INACTIVE_ENTRIES_MAX);
    front_end.act(Action::Open(room("deck")));
    assert!(entries(&front_end).iter().any(|entry| entry.id == position));
}

#[test]
fn released_programs_get_only_complete_urls_as_links() {
    let released = |link: &str| crate::Span::from(TextSpan::Link(link.into()));
    assert_eq!(released("www.x.org"), crate::Span::Text("www.x.org".into()));
    assert_eq!(released("https://x.org"), crate::Span::Link("https://x.org".into()));
}
