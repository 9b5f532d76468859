//! Imported direct messages, also on a device that works offline.

use chatty_protocol::features::account::settings::{Setting, Settings};
use chatty_protocol::features::room::group::GroupMembers;
use chatty_protocol::features::room::imported_direct::{DirectState, ImportedDirect};

use super::*;

const DIRECT: ConversationId = ConversationId::Person(COOK);

fn identity() -> AccountId {
    AccountId::imported("slack", "cook")
}

fn old(at: u64, author: AccountId, text: &str) -> Sent {
    let line = message(at, author, text, None);
    let event = Event { room: RoomId::public("old"), ..(*line.event).clone() };
    Sent { event: Arc::new(event), ..line }
}

fn list(app: &mut TestFrontEnd, name: &str, state: DirectState) {
    let room = RoomId::public(name);
    app.item(Item::Fact(GroupMembers::new(room, vec![(identity(), "chef".into())]).to_raw()));
    app.item(ImportedDirect::new(room, state).to_item());
    app.receive_listing(Listing { newest: None, ..listed(name, 0, 0) });
}

/// A device that had the imported room open when the cook joined.
fn with_history(lines: &[Sent]) -> Device {
    let mut device = Device::filled(&[]);
    let app = &mut device.app;
    list(app, "old", DirectState::Waiting);
    app.act(Action::Open(room("old")));
    assert!(app.active().read_only_reason.unwrap().starts_with("chef hasn't joined"));
    assert_eq!(app.screen().with_member_names().active.unwrap().name, "chef (imported)");
    let identities = vec![identity()];
    list(app, "old", DirectState::History { peer: COOK, nick: "cook".into(), identities });
    for _ in 0..3 {
        while !app.selections.is_empty() {
            app.reads_back(lines, false);
        }
        app.pass(1000);
    }
    device
}

#[test]
fn history_is_part_of_the_direct_conversation() {
    let lines = [old(1, identity(), "then"), old(2, COOK, "from an older client")];
    let mut app = with_history(&lines).app;
    assert_eq!((app.active().id, app.active().read_only_reason), (DIRECT, None));
    assert_eq!(
        app.list().into_iter().map(|it| it.0).collect::<Vec<_>>(),
        ["deck", "galley", "cook"]
    );
    for line in &lines {
        let link = app.entry(line.event.text().unwrap()).link;
        assert_eq!(link, Some(crate::messages::link::format(id(line))));
    }
    app.updates(&lines[0], edited(1, "back then"));
    app.updates(&lines[1], Annotations::deleted());
    assert_eq!(app.texts(), ["back then"]);
    app.item(Settings { settings: vec![Setting::Ignored(COOK)] }.to_item());
    assert!(app.texts().is_empty());
}

#[test]
fn history_is_cached_until_the_assignment_is_corrected() {
    let lines = [old(1, identity(), "secret")];
    let mut offline = with_history(&lines).restart();
    offline.act_offline(Action::Open(DIRECT));
    assert_eq!(offline.app.texts(), ["secret"]);
    offline.connect(&[]);
    assert!(offline.app.texts().is_empty() && !offline.stores("secret"));

    let mut online = with_history(&lines);
    assert!(online.stores("secret"));
    let gone = vec![RoomId::public("old")];
    online.app.item(ConversationsUpdate { gone, ..Default::default() }.to_item());
    assert!(online.app.texts().is_empty() && !online.stores("secret"));
}

#[test]
fn sidebar_has_ten_imported_conversations_and_those_in_use() {
    let mut app = in_deck(&[]);
    (0..260).for_each(|nth| list(&mut app, &format!("old-{nth}"), DirectState::Group));
    let shown = |app: &TestFrontEnd| {
        app.screen().conversations.iter().filter(|it| it.is_imported && !it.is_dormant).count()
    };
    assert_eq!(shown(&app), 10);
    app.act(Action::Open(app.screen().conversations.last().unwrap().id));
    app.act(Action::Open(room("deck")));
    assert_eq!(shown(&app), 11);
}
