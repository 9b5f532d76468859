//! Reading: loaded entries, unread messages, and the read markers sent to the servers.

use chatty_protocol::features::account::settings::Settings;
use chatty_protocol::features::timeline::conversations::ReadUpto;

use super::*;
use crate::model::HistoryState;

/// Whether there are unread entries above the viewport, and the entries marked as first unread.
fn new(front_end: &TestFrontEnd) -> (bool, Vec<String>) {
    let active = front_end.screen().active.unwrap();
    let first = active.entries.iter().filter(|entry| entry.is_first_unread);
    (active.has_unread_above, first.map(words).collect())
}

#[test]
fn unread_above_loaded_entries_is_reported_and_fetched() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let room = RoomId::direct(ME, COOK);
    let first_unread = Some(from_cook(2).key());
    let cook = Listing { room, with, first_unread, ..listed("cook", 100, 100) };
    front_end.receive_listing(cook);
    let page = |entries: &[u64]| entries.iter().copied().map(from_cook).collect();
    front_end.pages = vec![page(&[1, 2]), page(&[3]), page(&[4, 5])];
    front_end.act(Action::Open(ConversationId::Person(COOK)));
    assert_eq!(new(&front_end), (true, vec![]));
    front_end.act(Action::LoadFirstUnread);
    assert_eq!(new(&front_end), (false, vec!["2".to_owned()]));
}

/// A conversation whose unread count is saturated, with only its first entry read.
fn long(name: &str, room: RoomId, with: ConversationKind) -> Item {
    let last = Key { hlc: Hlc::at_ms(MS + 99), origin: Origin::new(9), seq: 99 };
    let seen = [(last.event().log, 1)].into_iter().collect();
    let read_upto = vec![ReadUpto { room, since: Key::MIN, seen }];
    let conversations =
        vec![Listing { room, with, first_unread: Some(last), ..listed(name, 100, 0) }];
    Item::Fact(
        ConversationsUpdate { conversations, read_upto, ..ConversationsUpdate::default() }.to_raw(),
    )
}

/// The same entry with another author.
fn by(account: AccountId, entry: Sent) -> Sent {
    let event = Event { actor: account, ..(*entry.event).clone() };
    Sent { event: Arc::new(event), ..entry }
}

/// Where the unread messages start in a long conversation with the cook that has these pages.
fn new_in(pages: Vec<Vec<Sent>>) -> (bool, Vec<String>) {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    front_end.item(long("cook", RoomId::direct(ME, COOK), with));
    front_end.pages = pages;
    front_end.act(Action::Open(ConversationId::Person(COOK)));
    assert_eq!(new(&front_end), (true, vec![]));
    front_end.act(Action::LoadFirstUnread);
    new(&front_end)
}

#[test]
fn saturated_unread_starts_after_last_read_entry() {
    let read = from_cook(1);
    let last = || vec![from_cook(4), from_cook(5)];
    let begins = |nth: &str| (false, vec![nth.to_owned()]);
    let all = vec![vec![read.clone(), from_cook(2)], vec![from_cook(3)], last()];
    assert_eq!(new_in(all), begins("2"));
    let list = vec![vec![read.clone(), by(ME, from_cook(2))], vec![from_cook(3)], last()];
    assert_eq!(new_in(list), begins("3"));
    assert_eq!(new_in(vec![vec![read], vec![from_cook(3)], last()]), begins("3"), "2 is deleted");
    assert_eq!(new_in(vec![vec![from_cook(3)], last()]), begins("3"), "so is what was read");
}

#[test]
fn saturated_unread_skips_ignored_users() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("galley", 0, 0)], vec![]);
    let settings = vec![Setting::Ignored(MATE)];
    front_end.item(Settings { settings }.to_item());
    front_end.item(long("deck", RoomId::public("deck"), open_room("deck")));
    let sent = |seq, text| sent_in("deck", 9, seq, text);
    front_end.last =
        vec![sent(1, "read"), by(MATE, sent(2, "psst")), sent(3, "soup"), sent(4, "tea")];
    front_end.act(Action::Open(room("deck")));
    assert_eq!(new(&front_end), (false, vec!["soup".to_owned()]));
}

#[test]
fn becoming_visible_shows_divider_for_new_messages() {
    let mut front_end = TestFrontEnd::new(ServerAge::FirstRelease, vec![], vec![]);
    front_end.receive_message(room("lobby"), COOK, "soup", Mid::at(MS, 1));
    front_end.act(Action::MarkRead(front_end.screen().active.unwrap().entries[0].id));
    front_end.view.handle(front_end.now(), Input::Visibility(Visibility::Hidden));
    front_end.receive_message(room("lobby"), COOK, "and bread", Mid::at(MS, 2));
    assert_eq!(new(&front_end), (false, vec![]));
    front_end.view.handle(front_end.now(), Input::Visibility(Visibility::Visible));
    assert_eq!(new(&front_end), (false, vec!["and bread".to_owned()]));
}

/// The sequence numbers of the read markers sent.
fn marked(front_end: &TestFrontEnd) -> Vec<u64> {
    front_end.marked.iter().map(|(_, key)| key.seq).collect()
}

#[test]
fn entry_is_read_only_on_visible_screen() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.view.handle(front_end.now(), Input::Visibility(Visibility::Hidden));
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 1));
    let id = front_end.screen().active.unwrap().entries[0].id;
    front_end.act(Action::MarkRead(id));
    front_end.pass(1000);
    assert_eq!(front_end.marked, []);
    front_end.view.handle(front_end.now(), Input::Visibility(Visibility::Visible));
    front_end.act(Action::MarkRead(id));
    front_end.pass(1000);
    assert_eq!(
        front_end.marked.iter().map(|(room, _)| *room).collect::<Vec<_>>(),
        [RoomId::public("deck")]
    );
}

#[test]
fn entries_above_local_note_are_read_with_it() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.view.handle(front_end.now(), Input::Visibility(Visibility::Hidden));
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 1));
    front_end.types("/joni");
    front_end.view.handle(front_end.now(), Input::Visibility(Visibility::Visible));
    front_end.act(Action::MarkRead(front_end.screen().active.unwrap().entries[1].id));
    front_end.pass(1000);
    assert_eq!(marked(&front_end), [1]);
}

#[test]
fn entry_inserted_above_lowest_visible_is_read_automatically() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("ok");
    front_end.act(Action::MarkRead(front_end.screen().active.unwrap().entries[0].id));
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 1));
    front_end.pass(1000);
    assert_eq!(marked(&front_end), [1]);
}

/// A message from the cook that precedes all others in a room.
fn sent_in(name: &str, origin: u128, seq: u64, text: &str) -> Sent {
    let body: Body = Msg { nick: "cook".into(), text: text.into() }.into();
    let event = Event {
        seq,
        hlc: Hlc::at_ms(MS),
        wall_ms: MS,
        room: RoomId::public(name),
        actor: COOK,
        mid: Mid::at(MS, seq.into()),
        kind: body.kind(),
        body: body.encode(),
    };
    Sent { origin: Origin::new(origin), event: Arc::new(event) }
}

/// Such a message, arriving late.
fn late() -> Item {
    Item::Event(Shown { line: sent_in("deck", 8, 7, "late"), late: true })
}

#[test]
fn late_message_is_read_only_once_seen() {
    let mut front_end = TestFrontEnd::new(
        ServerAge::Now,
        vec![listed("deck", 1, 0), listed("galley", 0, 0)],
        vec![],
    );
    let read_all = |front_end: &mut TestFrontEnd| {
        front_end
            .act(Action::MarkRead(front_end.screen().active.unwrap().entries.last().unwrap().id));
        front_end.pass(1000);
    };
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 1));
    read_all(&mut front_end);
    front_end.act(Action::Open(room("galley")));
    front_end.item(late());
    front_end.receive_message(room("galley"), COOK, "bread", Mid::at(MS, 2));
    read_all(&mut front_end);
    assert_eq!(marked(&front_end), [1, 2]);
    front_end.act(Action::Open(room("deck")));
    read_all(&mut front_end);
    assert_eq!(marked(&front_end), [1, 2, 7, 1]);
}

#[test]
fn late_message_in_view_is_read_immediately() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 1));
    front_end.act(Action::MarkRead(front_end.screen().active.unwrap().entries[0].id));
    front_end.pass(1000);
    front_end.item(late());
    front_end.pass(1000);
    assert_eq!(marked(&front_end), [1, 7, 1]);
}

#[test]
fn older_direct_messages_from_other_server_are_read_on_scroll() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let older = Sent { origin: Origin::new(8), ..from_cook(1) };
    front_end.pages = vec![vec![older], vec![from_cook(2)]];
    front_end.types("/msg cook");
    front_end.act(Action::MarkRead(front_end.screen().active.unwrap().entries[0].id));
    front_end.pass(1000);
    front_end.act(Action::LoadOlder);
    front_end.pass(1000);
    assert_eq!(marked(&front_end), [2, 1, 2]);
}

#[test]
fn markers_before_long_outage_are_resent() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 1));
    front_end.act(Action::MarkRead(front_end.screen().active.unwrap().entries[0].id));
    front_end.pass(1000);
    front_end
        .view
        .handle(front_end.now(), Input::Net(Net::Disconnected(front_end.conn, "gone".into())));
    front_end.pass(600_000);
    front_end.pass(1000);
    assert_eq!(marked(&front_end), [1, 1]);
}

#[test]
fn ignored_user_causes_no_notification_or_unread() {
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let cook = Listing { room: RoomId::direct(ME, COOK), with, ..listed("cook", 1, 1) };
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let settings = vec![Setting::Ignored(COOK)];
    front_end.item(Settings { settings }.to_item());
    front_end.receive_listing(cook);
    assert_eq!(front_end.notifications, [""; 0]);
    assert_eq!(front_end.list(), [("deck".into(), 0, 0), ("cook".into(), 0, 0)]);
    front_end.receive_message(room("deck"), MATE, "soup", Mid::at(MS, 1));
    front_end.receive_message(room("deck"), COOK, "psst", Mid::at(MS, 2));
    front_end.act(Action::MarkRead(front_end.screen().active.unwrap().entries[0].id));
    front_end.pass(1000);
    assert_eq!(marked(&front_end), [2]);
}

#[test]
fn mentions_from_before_startup_never_notify() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let mut receive_message = |mentions| {
        front_end.receive_listing(listed("galley", 9, mentions));
        front_end.notifications.len()
    };
    assert_eq!([receive_message(2), receive_message(3)], [0, 1]);
}

#[test]
fn mention_during_failover_notifies_and_earlier_one_does_not_repeat() {
    let list = vec![listed("deck", 2, 2), listed("galley", 1, 1)];
    let mut front_end = TestFrontEnd::new(ServerAge::Now, list, vec![]);
    let mut receive_message = |mentions, seq| {
        let galley = &mut front_end.account_list.conversations[1];
        galley.mentions = mentions;
        galley.newest.as_mut().unwrap().key.seq = seq;
        front_end.fails_over();
        front_end.notifications.len()
    };
    assert_eq!([receive_message(0, 0), receive_message(1, 1), receive_message(2, 2)], [0, 0, 1]);
}

#[test]
fn live_message_during_open_follows_history() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("/msg cook");
    front_end.item(Item::Event(Shown { line: from_cook(2), late: false }));
    front_end.deliver_page(vec![from_cook(1)]);
    assert_eq!(
        front_end.entries(),
        ["1", "2"].map(|text| (text.into(), DeliveryState::Replicated))
    );
}

#[test]
fn older_page_for_inactive_conversation_leaves_no_gap() {
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let cook = Listing { room: RoomId::direct(ME, COOK), with, ..listed("cook", 0, 0) };
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0), cook], vec![]);
    let with_cook = ConversationId::Person(COOK);
    front_end.pages = vec![vec![], (2..=300).map(from_cook).collect()];
    front_end.act(Action::Open(with_cook));
    front_end.pages.clear();
    front_end.act(Action::LoadOlder);
    front_end.act(Action::Open(room("deck")));
    let oldest = |front_end: &TestFrontEnd| {
        front_end.view.conversations.get(&with_cook).unwrap().timeline.oldest()
    };
    let before = oldest(&front_end);
    front_end.deliver_page(vec![from_cook(1)]);
    assert_eq!((oldest(&front_end), before > Some(from_cook(2).key())), (before, true));
}

#[test]
fn scroll_position_survives_many_new_messages() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 0));
    let soup = front_end.screen().active.unwrap().entries[0].id;
    front_end.act(Action::MarkRead(soup));
    for nth in 1..=5000 {
        front_end.receive_message(room("deck"), COOK, "more", Mid::at(MS, nth));
    }
    let seen = front_end.view.snapshot(&Viewport::new(1, Some(soup))).active.unwrap();
    assert_eq!((seen.entries[0].id, seen.newer), (soup, 4999));
}

#[test]
fn returning_after_many_messages_shows_newest() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 0));
    front_end.act(Action::MarkRead(front_end.screen().active.unwrap().entries[0].id));
    front_end.view.handle(front_end.now(), Input::Visibility(Visibility::Hidden));
    for nth in 1..=5000 {
        front_end.receive_message(room("deck"), COOK, "more", Mid::at(MS, nth));
    }
    front_end.receive_message(room("deck"), COOK, "bread", Mid::at(MS, 5001));
    assert_eq!(front_end.entries().pop(), Some(("bread".into(), DeliveryState::Replicated)));
}

#[test]
fn own_message_accepted_long_ago_leaves_no_gap() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.pages = vec![vec![], vec![from_cook(10)]];
    front_end.types("/msg cook");
    front_end.types("is there soup?");
    front_end.item(Item::Sent(chatty_protocol::session::Sent {
        request: front_end.sent[0].request,
        mid: front_end.sent[0].mid,
        room: RoomId::direct(ME, COOK),
        key: from_cook(1).key(),
        level: Level::Stored,
        replicas: 1,
        to: None,
    }));
    assert_eq!(front_end.entries(), [("10".into(), DeliveryState::Replicated)]);
}

#[test]
fn short_page_of_long_messages_may_have_older_ones() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    for (length, above) in [(16, HistoryState::Complete), (16_000, HistoryState::Unloaded)] {
        let entry = |seq| sent_in(&format!("room{length}"), 9, seq, &"x".repeat(length));
        front_end.last = (1..=18).map(entry).collect();
        front_end.types(&format!("/join room{length}"));
        assert_eq!(front_end.screen().active.unwrap().history, above);
    }
}

#[test]
fn failed_page_is_retried_unless_forbidden() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.pages = vec![vec![], vec![from_cook(2)]];
    front_end.types("/msg cook");
    front_end.pages.clear();
    front_end.act(Action::LoadOlder);
    front_end.pass(10_000);
    assert_eq!(front_end.entries().len(), 1, "that a server is slow is told elsewhere");
    front_end.act(Action::LoadOlder);
    let request = front_end.reads.pop().unwrap();
    front_end.item(refused(request, Code::Forbidden));
    front_end.act(Action::LoadOlder);
    assert_eq!((front_end.entries().len(), front_end.reads.len()), (2, 1));
}

#[test]
fn active_conversation_is_retried_with_slow_server() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("/msg cook");
    front_end.pass(10_000);
    assert_eq!(front_end.reads.len(), 2);
}
