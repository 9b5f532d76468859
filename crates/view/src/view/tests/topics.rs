//! The topic shown above a room's timeline.

use chatty_protocol::features::durability::ChangeLost;

use super::*;

/// The cook sets the topic of a room, `at` milliseconds after the beginning.
fn sets(room: &str, at: u64, text: &str) -> Sent {
    let body: Body =
        chatty_protocol::event::Topic { nick: "cook".into(), text: text.into() }.into();
    let event = Event {
        seq: 1,
        hlc: Hlc::at_ms(MS + at),
        wall_ms: MS + at,
        room: RoomId::public(room),
        actor: COOK,
        mid: Mid::at(MS, at.into()),
        kind: body.kind(),
        body: body.encode(),
    };
    // Each comes from a different server, because a late event was accepted elsewhere.
    Sent { origin: Origin::new(at.into()), event: Arc::new(event) }
}

/// The topic shown after this event arrives.
fn topic(front_end: &mut TestFrontEnd, entry: Sent) -> String {
    front_end.item(Item::Event(Shown { line: entry, late: false }));
    front_end.screen().active.unwrap().topic
}

#[test]
fn newer_topic_applies_and_older_does_not() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let entries = [sets("deck", 20, "bread"), sets("deck", 10, "late"), sets("deck", 30, "")];
    assert_eq!(entries.map(|entry| topic(&mut front_end, entry)), ["bread", "bread", ""]);
}

#[test]
fn initial_topic_is_not_overridden_by_older_event() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.last = vec![sets("galley", 20, "soup")];
    front_end.types("/join galley");
    assert_eq!(topic(&mut front_end, sets("galley", 10, "late")), "soup");
    assert_eq!(topic(&mut front_end, sets("galley", 30, "bread")), "bread");
}

#[test]
fn server_decides_whether_late_topic_applies() {
    for stands in [sets("deck", 20, "soup"), sets("deck", 10, "late")] {
        let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
        front_end.last = vec![stands.clone()];
        let Some(Body::Topic(set)) = stands.event.body() else { panic!("it sets none") };
        assert_eq!(topic(&mut front_end, sets("deck", 10, "late")), set.text);
    }
}

#[test]
fn topic_set_during_outage_is_fetched() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.last = vec![sets("deck", 10, "bread")];
    front_end.fails_over();
    assert_eq!(front_end.screen().active.unwrap().topic, "bread");
}

#[test]
fn topic_command_shows_author() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.topic = "soup";
    front_end.last = vec![sets("deck", 0, "soup")];
    front_end.types("/topic");
    let text = front_end.entries().pop().map(|(text, _)| text);
    let by = "Topic of deck, set by cook less than an hour ago: soup";
    assert_eq!(text.as_deref(), Some(by));
}

#[test]
fn topic_catches_up_after_reopening_at_a_lagging_server() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    assert_eq!(topic(&mut front_end, sets("deck", 20, "bread")), "bread");
    front_end.view.conversations.get_mut(&room("deck")).unwrap().status =
        crate::conversations::state::ConversationStatus::Listed;
    front_end.act(Action::Open(room("deck")));
    assert_eq!(front_end.screen().active.unwrap().topic, "soup");
    assert_eq!(topic(&mut front_end, sets("deck", 20, "bread")), "bread");
}

#[test]
fn lost_topic_gives_way_to_the_earlier_one() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let lost = sets("deck", 20, "soup");
    let update = ChangeLost::new(lost.event.mid, lost.key());
    assert_eq!(topic(&mut front_end, lost), "soup");

    front_end.last = vec![sets("deck", 10, "bread")];
    front_end.item(update.to_item());
    assert_eq!(front_end.screen().active.unwrap().topic, "bread");
}
