//! What a user is shown when the next server lacks what the last one had.

use chatty_protocol::session::{Code, Refused};

use super::*;

fn shown_texts(front_end: &mut TestFrontEnd) -> String {
    let entries = front_end.screen().active.unwrap().entries;
    entries.iter().map(TimelineEntry::plain_text).collect::<Vec<_>>().join("\n")
}

#[test]
fn message_that_fails_in_another_conversation_is_pointed_to() {
    let rooms = vec![listed("deck", 0, 0), listed("galley", 0, 0)];
    let mut front_end = TestFrontEnd::new(ServerAge::Now, rooms, vec![]);
    front_end.act(Action::Open(room("deck")));
    front_end.types("hello");
    front_end.act(Action::Open(room("galley")));

    let request = front_end.sent.pop().unwrap().request;
    let refused = Refused { request, code: Code::Forbidden, reason: "no".into(), retry_ms: 0 };
    front_end.item(Item::Refused(refused));

    let shown = shown_texts(&mut front_end);
    assert!(shown.contains("Your message to deck was not sent."), "{shown}");
}
