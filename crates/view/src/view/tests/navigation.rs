//! Switching between conversations, and their unread state.

use chatty_core::chat::features::account::settings::Settings;
use chatty_core::chat::features::members::member_list::WatchMembers;
use chatty_core::chat::features::room::naming::DELETED_REASON;

use super::*;
use crate::conversations::state::ConversationStatus;

#[test]
fn member_lists_are_resubscribed_on_visit_after_failover() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 1, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("galley")));
    face.act(Action::Open(room("deck")));
    face.fails_over();
    for conv in ["galley", "deck", "galley"] {
        face.act(Action::Open(room(conv)));
    }
    let watched = face.asked::<WatchMembers>().into_iter().map(|watch| watch.room);
    let watched: Vec<RoomId> = watched.collect();
    // Once when each was opened, and once on the next server.
    assert_eq!(watched, ["deck", "galley", "deck", "galley"].map(RoomId::public));
}

#[test]
fn visible_user_can_be_opened_before_any_direct_message() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.act(Action::Open(ConversationId::Person(COOK)));
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.name.as_str()), (ConversationId::Person(COOK), "cook"));
    face.act(Action::Open(ConversationId::Person(MATE)));
    assert_eq!(
        face.screen().active.unwrap().id,
        ConversationId::Person(COOK),
        "nobody sees the mate"
    );
}

#[test]
fn next_unread_cycles_and_returns_to_start() {
    let news = vec![told("deck", 0, 0), told("galley", 1, 0), told("hold", 1, 1)];
    let mut face = TestFrontEnd::new(ServerAge::Now, news, vec![]);
    face.act(Action::Open(room("deck")));
    let mut next = || {
        face.act(Action::NextUnread);
        let front = face.screen().active.unwrap();
        // Mark it as read.
        face.view.conversations.get_mut(&front.id).unwrap().counts.clear();
        front.name
    };
    assert_eq!([next(), next(), next(), next()], ["hold", "galley", "deck", "deck"]);
}

#[test]
fn no_return_before_next_server_sends_unread_counts() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("galley", 1, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    let next = |face: &mut TestFrontEnd| {
        face.act(Action::NextUnread);
        face.screen().active.unwrap().name
    };
    assert_eq!(next(&mut face), "galley");
    face.mine.conversations[1].unread = 0;
    face.mine.later = vec![RoomId::public("hold")];
    face.held = Some(vec![]);
    face.fails_over();
    assert_eq!(next(&mut face), "galley", "nothing is told");
    face.answers_come();
    assert_eq!(next(&mut face), "galley", "the hold is not");
    face.is_told(told("hold", 1, 0));
    assert_eq!(next(&mut face), "hold");
}

#[test]
fn input_during_lookup_goes_only_to_that_user() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.act(Action::SetDraft("half a sentence".into()));
    face.held = Some(vec![]);
    face.act(Action::OpenByName("@cook".into()));
    face.types("is there soup?");
    face.act(Action::SetDraft("or bre".into()));
    assert_eq!((face.said.len(), face.screen().active.unwrap().id), (0, room("deck")));
    face.answers_come();
    let said: Vec<_> = face.said.iter().map(|send| (&send.to, send.text.as_str())).collect();
    assert_eq!(said, [(&Target::Account(COOK), "is there soup?")]);
    assert_eq!(face.view.draft(), "or bre");
    face.act(Action::Open(room("deck")));
    assert_eq!(face.view.draft(), "half a sentence");
}

#[test]
fn text_awaiting_lookup_is_pending_and_counted_unsent_at_exit() {
    for is_found in [true, false] {
        let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
        face.held = Some(vec![]);
        face.types("/msg cook good night");
        assert!(face.view.has_more_to_say());
        if is_found {
            face.answers_come();
        }
        assert_eq!(face.view.has_more_to_say(), !is_found);
        face.act(Action::Quit);
        face.pass(1000);
        let counts = (face.view.cut_short(), face.view.unsaid());
        assert_eq!(counts, if is_found { (1, 0) } else { (0, 1) });
    }
}

#[test]
fn draft_stays_with_its_conversation_during_type_ahead() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.names.push(("mate", MATE));
    face.types("/msg cook");
    face.act(Action::SetDraft("half a sentence".into()));
    face.act(Action::Open(room("deck")));
    face.held = Some(vec![]);
    face.types("/msg cook");
    face.types("/msg mate");
    face.act(Action::SetDraft("and you".into()));
    face.answers_come();
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.draft.as_str()), (ConversationId::Person(MATE), "and you"));
    face.act(Action::Open(ConversationId::Person(COOK)));
    assert_eq!(face.view.draft(), "half a sentence");
}

#[test]
fn type_ahead_is_appended_to_existing_draft() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    face.act(Action::SetDraft("half a sentence".into()));
    face.act(Action::Open(room("hold")));
    face.renamed = Some(("bridge", "deck"));
    let typed = [
        Action::SetDraft("/join bridge".into()),
        Action::Submit,
        Action::SetDraft("and more".into()),
    ];
    typed.into_iter().for_each(|act| face.view.handle(face.now(), Input::Action(act)));
    face.work();
    assert_eq!(face.view.draft(), "half a sentence\nand more");
}

#[test]
fn input_for_unknown_user_goes_into_no_composer() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.held = Some(vec![]);
    face.types("/msg kook");
    face.types("psst");
    face.answers_come();
    assert_eq!((face.said.len(), face.view.draft()), (0, ""));
    let told = "What you typed to kook was not sent: psst";
    assert!(face.lines().contains(&(told.into(), DeliveryState::Replicated)), "{:?}", face.lines());
}

#[test]
fn unsent_text_for_unknown_user_is_shown_in_active_conversation() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    face.types("/msg kook is there soup?");
    face.held = Some(vec![]);
    face.types("/msg kook psst");
    face.act(Action::Open(room("hold")));
    face.answers_come();
    assert_eq!(face.lines()[0].0, "Not sent: psst");
    face.act(Action::Open(room("deck")));
    assert_eq!(face.lines()[0].0, "What you typed to kook was not sent: is there soup?");
}

#[test]
fn lookup_does_not_switch_after_user_moved_on() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.held = Some(vec![]);
    face.types("/msg cook is there soup?");
    face.act(Action::Open(room("hold")));
    face.answers_come();
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.is_draft_pending), (room("hold"), false));
    assert_eq!(face.said.len(), 1, "it is said all the same");
}

#[test]
fn leaving_switches_conversation_immediately() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.act(Action::Open(room("hold")));
    let typed =
        [Action::SetDraft("/leave".into()), Action::Submit, Action::SetDraft("hello".into())];
    // No response is processed in between.
    typed.into_iter().for_each(|act| face.view.handle(face.now(), Input::Action(act)));
    face.work();
    assert_eq!((face.list().len(), face.view.draft()), (1, "hello"));
}

/// Leaves the room `hold`, and performs these actions before any response.
fn leaves_the_hold(then: impl IntoIterator<Item = Action>) -> TestFrontEnd {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.act(Action::Open(room("hold")));
    for act in [Action::SetDraft("/leave".into()), Action::Submit].into_iter().chain(then) {
        face.view.handle(face.now(), Input::Action(act));
    }
    face.work();
    face
}

#[test]
fn rejoining_before_leave_completes_stays_in_room() {
    let join =
        [Action::SetDraft("/join hold".into()), Action::Submit, Action::SetDraft("hello".into())];
    let mut face = leaves_the_hold(join);
    assert_eq!(face.opens.pop(), Some(("hold".into(), Mode::Join)));
    face.act(Action::Submit);
    assert_eq!(face.said[0].to, Target::Room("hold".into()));
}

#[test]
fn draft_in_room_being_left_is_not_sent_elsewhere() {
    let write = [Action::Open(room("hold")), Action::SetDraft("hello".into())];
    let mut face = leaves_the_hold(write);
    face.act(Action::Submit);
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.draft.as_str()), (room("hold"), "hello"));
    assert_eq!(face.said, []);
}

#[test]
fn draft_in_room_already_left_elsewhere_is_kept() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.outside = "hold";
    for act in
        [Action::Leave(room("hold")), Action::Open(room("hold")), Action::SetDraft("hello".into())]
    {
        face.view.handle(face.now(), Input::Action(act));
    }
    face.work();
    assert_eq!((face.screen().active.unwrap().id, face.view.draft()), (room("hold"), "hello"));
}

#[test]
fn already_left_room_can_be_removed() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.outside = "hold";
    face.act(Action::Leave(room("hold")));
    assert_eq!(face.list(), [("deck".to_owned(), 0, 0)]);
}

#[test]
fn closed_room_is_unlisted_on_switch_unless_it_has_draft() {
    for (half, left) in [("", vec!["hold"]), ("half a sentence", vec!["deck", "hold"])] {
        let mut face =
            TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
        face.act(Action::Open(room("deck")));
        face.act(Action::SetDraft(half.into()));
        let (deck, why) = (RoomId::public("deck"), ClosedWhy::Left);
        face.item(Item::RoomClosed(RoomClosed { room: deck, name: "deck".into(), why }));
        face.item(Item::Fact(
            ConversationsUpdate { gone: vec![deck], ..ConversationsUpdate::default() }.to_fact(),
        ));
        assert_eq!(face.list().len(), 2);
        face.act(Action::Open(room("hold")));
        let list = face.list().into_iter().map(|(name, ..)| name);
        assert_eq!(list.collect::<Vec<_>>(), left);
    }
}

#[test]
fn leaving_last_room_opens_landing_room() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/leave");
    assert_eq!(face.screen().active.map(|front| front.id), Some(room("lobby")));
    face.types("/leave");
    let told = "This is your only conversation. /join another room first, or /quit.";
    assert_eq!(face.lines().pop(), Some((told.into(), DeliveryState::Replicated)));
}

#[test]
fn next_unread_without_target_keeps_lookup() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.held = Some(vec![]);
    face.types("/msg cook");
    face.act(Action::NextUnread);
    face.answers_come();
    assert_eq!(face.screen().active.unwrap().id, ConversationId::Person(COOK));
}

#[test]
fn muted_room_counts_only_mentions_and_muted_user_nothing() {
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let cook = Told { room: RoomId::direct(ME, COOK), with, ..told("cook", 2, 2) };
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 3, 1), cook], vec![]);
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    assert_eq!(face.list(), [("deck".into(), 3, 1), ("cook".into(), 2, 2)]);
    let muted = [RoomId::public("deck"), RoomId::direct(ME, COOK)].map(Setting::Muted);
    face.item(Item::Fact(Settings { settings: muted.to_vec() }.to_fact()));
    assert_eq!(face.list(), [("deck".into(), 0, 1), ("cook".into(), 0, 0)]);
}

#[test]
fn recreated_room_shows_no_old_messages() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    let why = ClosedWhy::Kicked { by: "cook".into(), reason: DELETED_REASON.into() };
    let closed = RoomClosed { room: RoomId::public("deck"), name: "deck".into(), why };
    face.item(Item::RoomClosed(closed));
    // Servers resolve the name to the new room, which has another ID.
    face.renamed = Some(("deck", "deck-2"));
    face.types("/join deck");
    let told = "cook deleted the room. /join deck creates a new one.";
    assert_eq!(face.screen().active.unwrap().id, room("deck-2"));
    assert_eq!(face.lines(), [(told.into(), DeliveryState::Replicated)]);
}

#[test]
fn offline_join_completes_on_reconnect() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.view.handle(face.now(), Input::Net(Net::Disconnected(face.conn, "gone".into())));
    face.types("/join tea");
    face.pass(11_000);
    assert_eq!(face.opens.pop(), Some(("tea".into(), Mode::Join)));
}

#[test]
fn restored_active_room_left_elsewhere_can_be_rejoined() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("galley")));
    face.pass(2000);
    let again =
        |kept| TestFrontEnd::before_any_server(ServerAge::Now, vec![told("deck", 0, 0)], kept);
    let (mut early, mut late) = (again(face.kept.clone()), again(face.kept));
    late.pass(0);
    for again in [&mut early, &mut late] {
        again.types("/join galley");
        again.pass(0);
    }
    let opens = [Mode::Watch, Mode::Join].map(|mode| ("galley".to_owned(), mode));
    assert_eq!((early.opens.as_slice(), late.opens.as_slice()), (&opens[1..], &opens[..]));
}

#[test]
fn visiting_a_hundred_rooms_keeps_few_open() {
    let names: Vec<String> = (0..100).map(|nth| format!("room{nth}")).collect();
    let mine = names.iter().map(|name| told(name, 0, 0)).collect();
    let mut face = TestFrontEnd::new(ServerAge::Now, mine, vec![]);
    for name in &names {
        // No response is processed in between.
        face.view.handle(face.now(), Input::Action(Action::Open(room(name))));
    }
    face.work();
    face.types("/join tea");
    let open = |c: &&Conversation| c.status == ConversationStatus::Open;
    assert_eq!(face.view.conversations.values().filter(open).count(), 32);
}
