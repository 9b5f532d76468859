//! Switching between conversations, and their unread state.

use chatty_protocol::features::account::settings::Settings;
use chatty_protocol::features::members::member_list::WatchMembers;
use chatty_protocol::features::room::naming::DELETED_REASON;

use super::*;
use crate::conversations::state::{Conversation, ConversationStatus};

#[test]
fn member_lists_are_resubscribed_on_visit_after_failover() {
    let mut front_end = TestFrontEnd::new(
        ServerAge::Now,
        vec![listed("deck", 1, 0), listed("galley", 0, 0)],
        vec![],
    );
    front_end.act(Action::Open(room("galley")));
    front_end.act(Action::Open(room("deck")));
    front_end.fails_over();
    for conv in ["galley", "deck", "galley"] {
        front_end.act(Action::Open(room(conv)));
    }
    let watched = front_end.requested::<WatchMembers>().into_iter().map(|watch| watch.room);
    let watched: Vec<RoomId> = watched.collect();
    // Once when each was opened, and once on the next server.
    assert_eq!(watched, ["deck", "galley", "deck", "galley"].map(RoomId::public));
}

#[test]
fn visible_user_can_be_opened_before_any_direct_message() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 1));
    front_end.act(Action::Open(ConversationId::Person(COOK)));
    let active = front_end.screen().active.unwrap();
    assert_eq!((active.id, active.name.as_str()), (ConversationId::Person(COOK), "cook"));
    front_end.act(Action::Open(ConversationId::Person(MATE)));
    assert_eq!(
        front_end.screen().active.unwrap().id,
        ConversationId::Person(COOK),
        "nobody sees the mate"
    );
}

#[test]
fn next_unread_cycles_and_returns_to_start() {
    let counts = vec![listed("deck", 0, 0), listed("galley", 1, 0), listed("hold", 1, 1)];
    let mut front_end = TestFrontEnd::new(ServerAge::Now, counts, vec![]);
    front_end.act(Action::Open(room("deck")));
    let mut next = || {
        front_end.act(Action::NextUnread);
        let active = front_end.screen().active.unwrap();
        // Mark it as read.
        front_end.view.conversations.get_mut(&active.id).unwrap().counts.clear();
        active.name
    };
    assert_eq!([next(), next(), next(), next()], ["hold", "galley", "deck", "deck"]);
}

#[test]
fn no_return_before_next_server_sends_unread_counts() {
    let mut front_end = TestFrontEnd::new(
        ServerAge::Now,
        vec![listed("deck", 0, 0), listed("galley", 1, 0)],
        vec![],
    );
    front_end.act(Action::Open(room("deck")));
    let next = |front_end: &mut TestFrontEnd| {
        front_end.act(Action::NextUnread);
        front_end.screen().active.unwrap().name
    };
    assert_eq!(next(&mut front_end), "galley");
    front_end.account_list.conversations[1].unread = 0;
    front_end.account_list.later = vec![RoomId::public("hold")];
    front_end.held = Some(vec![]);
    front_end.fails_over();
    assert_eq!(next(&mut front_end), "galley", "nothing is told");
    front_end.release_responses();
    assert_eq!(next(&mut front_end), "galley", "the hold is not");
    front_end.receive_listing(listed("hold", 1, 0));
    assert_eq!(next(&mut front_end), "hold");
}

#[test]
fn input_during_lookup_goes_only_to_that_user() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.act(Action::SetDraft("half a sentence".into()));
    front_end.held = Some(vec![]);
    front_end.act(Action::OpenByName("@cook".into()));
    front_end.types("is there soup?");
    front_end.act(Action::SetDraft("or bre".into()));
    assert_eq!((front_end.sent.len(), front_end.screen().active.unwrap().id), (0, room("deck")));
    front_end.release_responses();
    let sent: Vec<_> = front_end.sent.iter().map(|send| (&send.to, send.text.as_str())).collect();
    assert_eq!(sent, [(&Target::Account(COOK), "is there soup?")]);
    assert_eq!(front_end.view.draft(), "or bre");
    front_end.act(Action::Open(room("deck")));
    assert_eq!(front_end.view.draft(), "half a sentence");
}

#[test]
fn text_awaiting_lookup_is_pending_and_counted_unsent_at_exit() {
    for is_found in [true, false] {
        let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
        front_end.held = Some(vec![]);
        front_end.types("/msg cook good night");
        assert!(front_end.view.has_more_to_say());
        if is_found {
            front_end.release_responses();
        }
        assert_eq!(front_end.view.has_more_to_say(), !is_found);
        front_end.act(Action::Quit);
        front_end.pass(1000);
        let counts = (front_end.view.cut_short(), front_end.view.unsaid());
        assert_eq!(counts, if is_found { (1, 0) } else { (0, 1) });
    }
}

#[test]
fn draft_stays_with_its_conversation_during_type_ahead() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.names.push(("mate", MATE));
    front_end.types("/msg cook");
    front_end.act(Action::SetDraft("half a sentence".into()));
    front_end.act(Action::Open(room("deck")));
    front_end.held = Some(vec![]);
    front_end.types("/msg cook");
    front_end.types("/msg mate");
    front_end.act(Action::SetDraft("and you".into()));
    front_end.release_responses();
    let active = front_end.screen().active.unwrap();
    assert_eq!((active.id, active.draft.as_str()), (ConversationId::Person(MATE), "and you"));
    front_end.act(Action::Open(ConversationId::Person(COOK)));
    assert_eq!(front_end.view.draft(), "half a sentence");
}

#[test]
fn type_ahead_is_appended_to_existing_draft() {
    let mut front_end =
        TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0), listed("hold", 0, 0)], vec![]);
    front_end.act(Action::Open(room("deck")));
    front_end.act(Action::SetDraft("half a sentence".into()));
    front_end.act(Action::Open(room("hold")));
    front_end.renamed = Some(("bridge", "deck"));
    let typed = [
        Action::SetDraft("/join bridge".into()),
        Action::Submit,
        Action::SetDraft("and more".into()),
    ];
    typed
        .into_iter()
        .for_each(|action| front_end.view.handle(front_end.now(), Input::Action(action)));
    front_end.work();
    assert_eq!(front_end.view.draft(), "half a sentence\nand more");
}

#[test]
fn input_for_unknown_user_goes_into_no_composer() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.held = Some(vec![]);
    front_end.types("/msg kook");
    front_end.types("psst");
    front_end.release_responses();
    assert_eq!((front_end.sent.len(), front_end.view.draft()), (0, ""));
    let text = "What you typed to kook was not sent: psst";
    assert!(
        front_end.entries().contains(&(text.into(), DeliveryState::Replicated)),
        "{:?}",
        front_end.entries()
    );
}

#[test]
fn unsent_text_for_unknown_user_is_shown_in_active_conversation() {
    let mut front_end =
        TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0), listed("hold", 0, 0)], vec![]);
    front_end.act(Action::Open(room("deck")));
    front_end.types("/msg kook is there soup?");
    front_end.held = Some(vec![]);
    front_end.types("/msg kook psst");
    front_end.act(Action::Open(room("hold")));
    front_end.release_responses();
    assert_eq!(front_end.entries()[0].0, "Not sent: psst");
    front_end.act(Action::Open(room("deck")));
    assert_eq!(front_end.entries()[0].0, "What you typed to kook was not sent: is there soup?");
}

#[test]
fn lookup_does_not_switch_after_user_moved_on() {
    let mut front_end =
        TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0), listed("hold", 0, 0)], vec![]);
    front_end.held = Some(vec![]);
    front_end.types("/msg cook is there soup?");
    front_end.act(Action::Open(room("hold")));
    front_end.release_responses();
    let active = front_end.screen().active.unwrap();
    assert_eq!((active.id, active.is_draft_pending), (room("hold"), false));
    assert_eq!(front_end.sent.len(), 1, "it is said all the same");
}

#[test]
fn leaving_switches_conversation_immediately() {
    let mut front_end =
        TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0), listed("hold", 0, 0)], vec![]);
    front_end.act(Action::Open(room("hold")));
    let typed =
        [Action::SetDraft("/leave".into()), Action::Submit, Action::SetDraft("hello".into())];
    // No response is processed in between.
    typed
        .into_iter()
        .for_each(|action| front_end.view.handle(front_end.now(), Input::Action(action)));
    front_end.work();
    assert_eq!((front_end.list().len(), front_end.view.draft()), (1, "hello"));
}

/// Leaves the room `hold`, and performs these actions before any response.
fn leaves_the_hold(then: impl IntoIterator<Item = Action>) -> TestFrontEnd {
    let mut front_end =
        TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0), listed("hold", 0, 0)], vec![]);
    front_end.act(Action::Open(room("hold")));
    for action in [Action::SetDraft("/leave".into()), Action::Submit].into_iter().chain(then) {
        front_end.view.handle(front_end.now(), Input::Action(action));
    }
    front_end.work();
    front_end
}

#[test]
fn rejoining_before_leave_completes_stays_in_room() {
    let join =
        [Action::SetDraft("/join hold".into()), Action::Submit, Action::SetDraft("hello".into())];
    let mut front_end = leaves_the_hold(join);
    assert_eq!(front_end.opens.pop(), Some(("hold".into(), Mode::Join)));
    front_end.act(Action::Submit);
    assert_eq!(front_end.sent[0].to, Target::Room("hold".into()));
}

#[test]
fn draft_in_room_being_left_is_not_sent_elsewhere() {
    let write = [Action::Open(room("hold")), Action::SetDraft("hello".into())];
    let mut front_end = leaves_the_hold(write);
    front_end.act(Action::Submit);
    let active = front_end.screen().active.unwrap();
    assert_eq!((active.id, active.draft.as_str()), (room("hold"), "hello"));
    assert_eq!(front_end.sent, []);
}

#[test]
fn draft_in_room_already_left_elsewhere_is_kept() {
    let mut front_end =
        TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0), listed("hold", 0, 0)], vec![]);
    front_end.outside = "hold";
    for action in
        [Action::Leave(room("hold")), Action::Open(room("hold")), Action::SetDraft("hello".into())]
    {
        front_end.view.handle(front_end.now(), Input::Action(action));
    }
    front_end.work();
    assert_eq!(
        (front_end.screen().active.unwrap().id, front_end.view.draft()),
        (room("hold"), "hello")
    );
}

#[test]
fn already_left_room_can_be_removed() {
    let mut front_end =
        TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0), listed("hold", 0, 0)], vec![]);
    front_end.outside = "hold";
    front_end.act(Action::Leave(room("hold")));
    assert_eq!(front_end.list(), [("deck".to_owned(), 0, 0)]);
}

#[test]
fn closed_room_is_unlisted_on_switch_unless_it_has_draft() {
    for (existing, left) in [("", vec!["hold"]), ("half a sentence", vec!["deck", "hold"])] {
        let mut front_end = TestFrontEnd::new(
            ServerAge::Now,
            vec![listed("deck", 0, 0), listed("hold", 0, 0)],
            vec![],
        );
        front_end.act(Action::Open(room("deck")));
        front_end.act(Action::SetDraft(existing.into()));
        let deck = RoomId::public("deck");
        let reason = ClosedWhy::Left;
        front_end.item(Item::RoomClosed(RoomClosed {
            room: deck,
            name: "deck".into(),
            why: reason,
        }));
        front_end.item(Item::Fact(
            ConversationsUpdate { gone: vec![deck], ..ConversationsUpdate::default() }.to_raw(),
        ));
        assert_eq!(front_end.list().len(), 2);
        front_end.act(Action::Open(room("hold")));
        let list = front_end.list().into_iter().map(|(name, ..)| name);
        assert_eq!(list.collect::<Vec<_>>(), left);
    }
}

#[test]
fn leaving_last_room_opens_landing_room() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("/leave");
    assert_eq!(front_end.screen().active.map(|active| active.id), Some(room("lobby")));
    front_end.types("/leave");
    let text = "This is your only conversation. /join another room first, or /quit.";
    assert_eq!(front_end.entries().pop(), Some((text.into(), DeliveryState::Replicated)));
}

#[test]
fn next_unread_without_target_keeps_lookup() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.held = Some(vec![]);
    front_end.types("/msg cook");
    front_end.act(Action::NextUnread);
    front_end.release_responses();
    assert_eq!(front_end.screen().active.unwrap().id, ConversationId::Person(COOK));
}

#[test]
fn muted_room_counts_only_mentions_and_muted_user_nothing() {
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let cook = Listing { room: RoomId::direct(ME, COOK), with, ..listed("cook", 2, 2) };
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 3, 1), cook], vec![]);
    front_end.view.handle(front_end.now(), Input::Visibility(Visibility::Hidden));
    assert_eq!(front_end.list(), [("deck".into(), 3, 1), ("cook".into(), 2, 2)]);
    let muted = [RoomId::public("deck"), RoomId::direct(ME, COOK)].map(Setting::Muted);
    front_end.item(Settings { settings: muted.to_vec() }.to_item());
    assert_eq!(front_end.list(), [("deck".into(), 0, 1), ("cook".into(), 0, 0)]);
}

#[test]
fn recreated_room_shows_no_old_messages() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 1));
    let reason = ClosedWhy::Kicked { by: "cook".into(), reason: DELETED_REASON.into() };
    let closed = RoomClosed { room: RoomId::public("deck"), name: "deck".into(), why: reason };
    front_end.item(Item::RoomClosed(closed));
    // Servers resolve the name to the new room, which has another ID.
    front_end.renamed = Some(("deck", "deck-2"));
    front_end.types("/join deck");
    let text = "cook deleted the room. /join deck creates a new one.";
    assert_eq!(front_end.screen().active.unwrap().id, room("deck-2"));
    assert_eq!(front_end.entries(), [(text.into(), DeliveryState::Replicated)]);
}

#[test]
fn offline_join_completes_on_reconnect() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end
        .view
        .handle(front_end.now(), Input::Net(Net::Disconnected(front_end.conn, "gone".into())));
    front_end.types("/join tea");
    front_end.pass(11_000);
    assert_eq!(front_end.opens.pop(), Some(("tea".into(), Mode::Join)));
}

#[test]
fn restored_active_room_left_elsewhere_can_be_rejoined() {
    let mut front_end = TestFrontEnd::new(
        ServerAge::Now,
        vec![listed("deck", 0, 0), listed("galley", 0, 0)],
        vec![],
    );
    front_end.act(Action::Open(room("galley")));
    front_end.pass(2000);
    let again =
        |saved| TestFrontEnd::before_any_server(ServerAge::Now, vec![listed("deck", 0, 0)], saved);
    let mut early = again(front_end.saved.clone());
    let mut late = again(front_end.saved);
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
    let list = names.iter().map(|name| listed(name, 0, 0)).collect();
    let mut front_end = TestFrontEnd::new(ServerAge::Now, list, vec![]);
    for name in &names {
        // No response is processed in between.
        front_end.view.handle(front_end.now(), Input::Action(Action::Open(room(name))));
    }
    front_end.work();
    front_end.types("/join tea");
    let open = |c: &&Conversation| c.status == ConversationStatus::Open;
    assert_eq!(front_end.view.conversations.iter().map(|(_, it)| it).filter(open).count(), 32);
}
