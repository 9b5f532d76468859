//! What is in the list, as the servers tell it, and where one begins.

use chatty_core::chat::features::settings::Settings;

use super::*;

#[test]
fn whoever_is_in_no_room_lands_in_the_lobby() {
    let face = Face::new(Age::Now, vec![], vec![]);
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.topic.as_str()), (room("lobby"), "soup"));
}

#[test]
fn a_new_device_knows_what_is_new_before_it_opens_any_room() {
    let face = Face::new(Age::Now, vec![told("deck", 3, 0), told("galley", 7, 2)], vec![]);
    assert_eq!(face.list(), [("deck".into(), 3, 0), ("galley".into(), 0, 0)]);
    assert_eq!(
        face.screen().active.map(|front| front.id),
        Some(room("galley")),
        "somebody calls there"
    );
}

#[test]
fn a_room_by_invitation_is_marked_and_its_box_keeps_what_may_not_be_said_there() {
    let mut den = told("den", 0, 0);
    let silence = "only the founder and ops write in den".to_owned();
    let (name, door, rank) = ("den".to_owned(), Door::Invited, Rank::Member);
    den.with = With::Room { name, door, rank, silence: silence.clone() };
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), den], vec![]);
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
fn only_what_i_may_do_in_a_room_is_offered() {
    let mut mine = told("mine", 0, 0);
    let (name, door, silence) = ("mine".to_owned(), Door::Open, String::new());
    mine.with = With::Room { name, door, rank: Rank::Founder, silence };
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), mine], vec![]);
    let mut offered = |conv| {
        face.act(Action::Open(conv));
        face.view.complete("/ki")
    };
    assert_eq!(offered(room("mine")), ["/kick"]);
    assert_eq!(offered(room("deck")), [""; 0]);
}

#[test]
fn somebody_calls_once_and_only_where_nobody_looks() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(ConversationId::Person(COOK), COOK, "dinner", Mid::at(MS, 1));
    face.hears(ConversationId::Person(COOK), COOK, "dinner", Mid::at(MS, 1));
    assert_eq!(face.calls, ["cook: dinner"]);
    face.act(Action::Open(ConversationId::Person(COOK)));
    face.hears(ConversationId::Person(COOK), COOK, "now", Mid::at(MS, 2));
    assert_eq!(face.calls.len(), 1);
}

#[test]
fn what_is_only_counted_anew_calls_nobody() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    let conversations = vec![told("galley", 2, 1)];
    let later = vec![RoomId::public("galley")];
    face.item(Item::Fact(Mine { conversations, later, ..Mine::default() }.fact()));
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("galley".into(), 2, 1)]);
    assert_eq!(face.calls, [""; 0]);
}

#[test]
fn a_highlighted_word_calls_and_somebodys_name_within_a_sentence_does_not() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.types("/join galley");
    face.types("/join deck");
    let settings = vec![Setting::Word("soup".into())];
    face.item(Item::Fact(Settings { settings }.fact()));
    for (nth, text) in ["the bosun sleeps", "`soup`", "Soup!"].into_iter().enumerate() {
        face.hears(room("galley"), COOK, text, Mid::at(MS, nth as u128));
    }
    assert_eq!(face.calls, ["cook: Soup!"]);
}

#[test]
fn what_is_gone_leaves_the_list_and_where_somebody_is_nothing_is_new() {
    let with = With::Person { account: COOK, nick: "cook".into() };
    let cook = Told { room: RoomId::direct(ME, COOK), with, ..told("cook", 0, 0) };
    let mine = vec![told("deck", 3, 0), told("galley", 1, 0), told("hold", 0, 0), cook];
    let mut face = Face::new(Age::Now, mine, vec![]);
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    let gone = vec![RoomId::public("deck"), RoomId::public("hold"), RoomId::direct(ME, COOK)];
    face.item(Item::Fact(Mine { gone, ..Mine::default() }.fact()));
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("galley".into(), 1, 0)]);
}

#[test]
fn whoever_was_put_out_can_write_again_once_another_device_has_joined() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    let deck = RoomId::public("deck");
    let why = ClosedWhy::Kicked { by: "mate".into(), reason: String::new() };
    face.item(Item::RoomClosed(RoomClosed { room: deck, name: "deck".into(), why }));
    face.item(Item::Fact(Mine { gone: vec![deck], ..Mine::default() }.fact()));
    face.is_told(told("deck", 0, 0));
    face.types("hello");
    assert_eq!(face.said.len(), 1);
}

#[test]
fn whoever_was_taken_off_the_list_is_back_once_he_writes_and_not_at_the_next_server_or_start() {
    let with = With::Person { account: COOK, nick: "cook".into() };
    let room = RoomId::direct(ME, COOK);
    let cook = |unread| Told { room, with: with.clone(), ..told("cook", unread, 0) };
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), cook(0)], vec![]);
    face.act(Action::Leave(ConversationId::Person(COOK)));
    face.fails_over();
    assert_eq!(face.list(), [("deck".into(), 0, 0)]);
    let again = |unread| {
        let mine = vec![told("deck", 0, 0), cook(unread)];
        Face::new(Age::Now, mine, face.kept.clone()).list().len()
    };
    assert_eq!([again(0), again(1)], [1, 2]);
}

#[test]
fn what_only_the_server_before_told_of_is_gone() {
    let mut face = Face::new(Age::Now, vec![told("deck", 3, 0), told("galley", 1, 0)], vec![]);
    face.mine.conversations.pop();
    face.fails_over();
    assert_eq!(face.list(), [("deck".into(), 0, 0)]);
}

#[test]
fn what_is_known_to_be_new_stays_until_a_server_with_a_slow_disk_tells_more() {
    let mut face = Face::new(Age::Now, vec![told("deck", 3, 0), told("galley", 1, 0)], vec![]);
    face.mine.conversations.pop();
    face.mine.later = vec![RoomId::public("galley")];
    face.fails_over();
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("galley".into(), 1, 0)]);
    face.is_told(told("galley", 2, 0));
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("galley".into(), 2, 0)]);
}

#[test]
fn a_slow_server_is_asked_again_what_there_is() {
    let mut face = Face::new(Age::Now, vec![told("deck", 3, 0), told("galley", 1, 0)], vec![]);
    face.mine.conversations.pop();
    face.held = Some(vec![]);
    face.fails_over();
    face.held = None;
    face.pass(10_000);
    assert_eq!(face.list(), [("deck".into(), 0, 0)]);
}

#[test]
fn of_an_older_server_this_session_counts_itself() {
    let mut face = Face::new(Age::FirstRelease, vec![], vec![]);
    assert_eq!(face.list(), [("lobby".into(), 0, 0)]);
    face.types("/join deck");
    face.hears(room("lobby"), COOK, "soup", Mid::at(MS, 1));
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("lobby".into(), 1, 0)]);
}

#[test]
fn whoever_makes_a_room_by_going_there_is_told_so_in_one_line() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/join dekc");
    let text = "Created the room dekc. Use /delete dekc to undo this.";
    assert_eq!(face.lines(), [(text.into(), DeliveryState::Replicated)]);
}

#[test]
fn an_old_name_of_a_room_leads_to_the_conversation_that_is_there() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("galley")));
    face.renamed = Some(("bridge", "deck"));
    face.types("/join bridge");
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.name.as_str(), face.list().len()), (room("deck"), "deck", 2));
}

#[test]
fn a_room_that_gets_another_name_is_the_same_conversation() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    let mut renamed = told("deck", 0, 0);
    renamed.with = open_room("bridge");
    face.is_told(renamed);
    assert_eq!(face.lines(), [("deck was renamed to bridge.".into(), DeliveryState::Replicated)]);
    face.types("hello");
    assert_eq!(face.said[0].to, Target::Room("bridge".into()));
}

#[test]
fn a_conversation_has_the_name_that_somebody_goes_by_whatever_older_one_comes_late() {
    let with = With::Person { account: COOK, nick: "cook".into() };
    let cook = Told { room: RoomId::direct(ME, COOK), with, ..told("cook", 0, 0) };
    let mut face = Face::new(Age::Now, vec![cook], vec![]);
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
