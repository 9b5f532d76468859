//! The extensions of a message.

use chatty_core::event::{Body, Event, Msg, TrailingFields};
use chatty_core::types::extension::Extensions;
use chatty_core::types::message::MessageDetails;

/// The input serves as the list and as the text.
pub(crate) fn run(bytes: &[u8]) {
    let mut details = MessageDetails::default();
    details.extensions = Extensions::decode(bytes);
    let body = Body::Msg(Msg { nick: "ann".into(), text: String::from_utf8_lossy(bytes).into() });
    let (hlc, room, actor, mid) = Default::default();
    let event = Event {
        seq: 1,
        hlc,
        wall_ms: 0,
        room,
        actor,
        mid,
        kind: Msg::KIND,
        body: details.encode_after(&body, &TrailingFields::default()),
    };
    assert_eq!(event.details(), details);
    assert!(event.summary(200).is_some());

    let mut list = details.extensions.clone();
    list.replace_content(&Extensions::NONE);
    assert!(list.content().is_empty());
    list.replace_content(&details.extensions);
    assert_eq!(list, details.extensions);
}
