//! The conversation list as the servers report it, and the initial conversation.

use chatty_core::chat::features::account::settings::Settings;

use super::*;

#[test]
fn user_without_rooms_lands_in_lobby() {
    let face = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.topic.as_str()), (room("lobby"), "soup"));
}

#[test]
fn new_device_has_unread_counts_before_opening_rooms() {
    let face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 3, 0), told("galley", 7, 2)], vec![]);
    assert_eq!(face.list(), [("deck".into(), 3, 0), ("galley".into(), 0, 0)]);
    assert_eq!(
        face.screen().active.map(|front| front.id),
        Some(room("galley")),
        "it has a mention"
    );
}

#[test]
fn private_room_is_marked_and_forbidden_draft_is_kept() {
    let mut den = told("den", 0, 0);
    let silence = "only the founder and ops write in den".to_owned();
    let (name, door, rank) = ("den".to_owned(), Door::Invited, Rank::Member);
    den.with = ConversationKind::Room { name, door, rank, silence: silence.clone() };
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), den], vec![]);
    let marks: Vec<bool> =
        face.screen().conversations.iter().map(|entry| entry.is_private).collect();
    assert_eq!(marks, [false, true]);
    face.act(Action::Open(room("den")));
    face.types("soup?");
    assert_eq!(face.said, []);
    let front = face.screen().active.unwrap();
    assert_eq!((front.is_private, front.draft.as_str()), (true, "soup?"));
    assert_eq!(front.read_only_reason, Some(silence));
    face.act(Action::Open(room("deck")));
    assert_eq!(face.screen().active.unwrap().read_only_reason, None);
}

#[test]
fn only_permitted_commands_are_offered() {
    let mut mine = told("mine", 0, 0);
    let (name, door, silence) = ("mine".to_owned(), Door::Open, String::new());
    mine.with = ConversationKind::Room { name, door, rank: Rank::Founder, silence };
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), mine], vec![]);
    let mut offered = |conv| {
        face.act(Action::Open(conv));
        face.view.complete("/ki")
    };
    assert_eq!(offered(room("mine")), ["/kick"]);
    assert_eq!(offered(room("deck")), [""; 0]);
}

#[test]
fn notification_fires_once_and_only_when_not_visible() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(ConversationId::Person(COOK), COOK, "dinner", Mid::at(MS, 1));
    face.hears(ConversationId::Person(COOK), COOK, "dinner", Mid::at(MS, 1));
    assert_eq!(face.calls, ["cook: dinner"]);
    face.act(Action::Open(ConversationId::Person(COOK)));
    face.hears(ConversationId::Person(COOK), COOK, "now", Mid::at(MS, 2));
    assert_eq!(face.calls.len(), 1);
}

#[test]
fn recount_does_not_notify() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    let conversations = vec![told("galley", 2, 1)];
    let later = vec![RoomId::public("galley")];
    face.item(Item::Fact(
        ConversationsUpdate { conversations, later, ..ConversationsUpdate::default() }.to_fact(),
    ));
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("galley".into(), 2, 1)]);
    assert_eq!(face.calls, [""; 0]);
}

#[test]
fn highlight_word_notifies_and_name_not_marked_by_server_does_not() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.types("/join galley");
    face.types("/join deck");
    let settings = vec![Setting::Word("soup".into())];
    face.item(Item::Fact(Settings { settings }.to_fact()));
    for (nth, text) in ["the bosun sleeps", "`soup`", "Soup!"].into_iter().enumerate() {
        face.hears(room("galley"), COOK, text, Mid::at(MS, nth as u128));
    }
    assert_eq!(face.calls, ["cook: Soup!"]);
}

#[test]
fn gone_conversations_are_unlisted_and_active_one_has_no_unread() {
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let cook = Told { room: RoomId::direct(ME, COOK), with, ..told("cook", 0, 0) };
    let mine = vec![told("deck", 3, 0), told("galley", 1, 0), told("hold", 0, 0), cook];
    let mut face = TestFrontEnd::new(ServerAge::Now, mine, vec![]);
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    let gone = vec![RoomId::public("deck"), RoomId::public("hold"), RoomId::direct(ME, COOK)];
    face.item(Item::Fact(ConversationsUpdate { gone, ..ConversationsUpdate::default() }.to_fact()));
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("galley".into(), 1, 0)]);
}

#[test]
fn kicked_user_can_post_after_other_device_rejoins() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    let deck = RoomId::public("deck");
    let why = ClosedWhy::Kicked { by: "mate".into(), reason: String::new() };
    face.item(Item::RoomClosed(RoomClosed { room: deck, name: "deck".into(), why }));
    face.item(Item::Fact(
        ConversationsUpdate { gone: vec![deck], ..ConversationsUpdate::default() }.to_fact(),
    ));
    face.is_told(told("deck", 0, 0));
    face.types("hello");
    assert_eq!(face.said.len(), 1);
}

#[test]
fn closed_direct_conversation_reopens_only_on_new_message() {
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let room = RoomId::direct(ME, COOK);
    let cook = |unread| Told { room, with: with.clone(), ..told("cook", unread, 0) };
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), cook(0)], vec![]);
    face.act(Action::Leave(ConversationId::Person(COOK)));
    face.fails_over();
    assert_eq!(face.list(), [("deck".into(), 0, 0)]);
    let again = |unread| {
        let mine = vec![told("deck", 0, 0), cook(unread)];
        TestFrontEnd::new(ServerAge::Now, mine, face.kept.clone()).list().len()
    };
    assert_eq!([again(0), again(1)], [1, 2]);
}

#[test]
fn conversation_known_only_to_previous_server_is_removed() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 3, 0), told("galley", 1, 0)], vec![]);
    face.mine.conversations.pop();
    face.fails_over();
    assert_eq!(face.list(), [("deck".into(), 0, 0)]);
}

#[test]
fn unread_counts_stay_until_slow_server_updates_them() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 3, 0), told("galley", 1, 0)], vec![]);
    face.mine.conversations.pop();
    face.mine.later = vec![RoomId::public("galley")];
    face.fails_over();
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("galley".into(), 1, 0)]);
    face.is_told(told("galley", 2, 0));
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("galley".into(), 2, 0)]);
}

#[test]
fn follow_is_retried_with_slow_server() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 3, 0), told("galley", 1, 0)], vec![]);
    face.mine.conversations.pop();
    face.held = Some(vec![]);
    face.fails_over();
    face.held = None;
    face.pass(10_000);
    assert_eq!(face.list(), [("deck".into(), 0, 0)]);
}

#[test]
fn session_counts_unread_itself_with_older_server() {
    let mut face = TestFrontEnd::new(ServerAge::FirstRelease, vec![], vec![]);
    assert_eq!(face.list(), [("lobby".into(), 0, 0)]);
    face.types("/join deck");
    face.hears(room("lobby"), COOK, "soup", Mid::at(MS, 1));
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("lobby".into(), 1, 0)]);
}

#[test]
fn join_that_creates_room_says_so() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/join dekc");
    let text = "Created the room dekc. Use /delete dekc to undo this.";
    assert_eq!(face.lines(), [(text.into(), DeliveryState::Replicated)]);
}

#[test]
fn old_room_name_leads_to_existing_conversation() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("galley")));
    face.renamed = Some(("bridge", "deck"));
    face.types("/join bridge");
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.name.as_str(), face.list().len()), (room("deck"), "deck", 2));
}

#[test]
fn renamed_room_is_same_conversation() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    let mut renamed = told("deck", 0, 0);
    renamed.with = open_room("bridge");
    face.is_told(renamed);
    assert_eq!(face.lines(), [("deck was renamed to bridge.".into(), DeliveryState::Replicated)]);
    face.types("hello");
    assert_eq!(face.said[0].to, Target::Room("bridge".into()));
}

#[test]
fn late_nick_change_does_not_override_current_name() {
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let cook = Told { room: RoomId::direct(ME, COOK), with, ..told("cook", 0, 0) };
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![cook], vec![]);
    let body: Body = chatty_core::event::Nick { nick: "mate".into(), before: "boy".into() }.into();
    let event = Event {
        room: RoomId::new(0),
        kind: body.kind(),
        body: body.encode(),
        ..(*from_cook(1).event).clone()
    };
    let line = Sent { origin: Origin::new(8), event: Arc::new(event) };
    face.item(Item::Event(Shown { line, late: true }));
    assert_eq!(face.list(), [("cook".into(), 0, 0)]);
}
