//! Reading: loaded entries, unread messages, and the read markers sent to the servers.

use chatty_core::chat::features::account::settings::Settings;
use chatty_core::chat::features::timeline::conversations::ReadUpto;

use super::*;
use crate::model::HistoryState;

/// Whether there are unread entries above the viewport, and the entries marked as first unread.
fn new(face: &TestFrontEnd) -> (bool, Vec<String>) {
    let front = face.screen().active.unwrap();
    let first = front.entries.iter().filter(|line| line.is_first_unread);
    (front.has_unread_above, first.map(words).collect())
}

#[test]
fn unread_above_loaded_entries_is_reported_and_fetched() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let (room, first_unread) = (RoomId::direct(ME, COOK), Some(from_cook(2).key()));
    let cook = Told { room, with, first_unread, ..told("cook", 100, 100) };
    face.is_told(cook);
    let page = |lines: &[u64]| lines.iter().copied().map(from_cook).collect();
    face.pages = vec![page(&[1, 2]), page(&[3]), page(&[4, 5])];
    face.act(Action::Open(ConversationId::Person(COOK)));
    assert_eq!(new(&face), (true, vec![]));
    face.act(Action::LoadFirstUnread);
    assert_eq!(new(&face), (false, vec!["2".to_owned()]));
}

/// A conversation whose unread count is saturated, with only its first entry read.
fn long(name: &str, room: RoomId, with: ConversationKind) -> Item {
    let last = Key { hlc: Hlc::at_ms(MS + 99), origin: Origin::new(9), seq: 99 };
    let seen = [(last.event().log, 1)].into_iter().collect();
    let read_upto = vec![ReadUpto { room, since: Key::MIN, seen }];
    let conversations = vec![Told { room, with, first_unread: Some(last), ..told(name, 100, 0) }];
    Item::Fact(
        ConversationsUpdate { conversations, read_upto, ..ConversationsUpdate::default() }
            .to_fact(),
    )
}

/// The same entry with another author.
fn by(account: AccountId, line: Sent) -> Sent {
    let event = Event { actor: account, ..(*line.event).clone() };
    Sent { event: Arc::new(event), ..line }
}

/// Where the unread messages start in a long conversation with the cook that has these pages.
fn new_in(pages: Vec<Vec<Sent>>) -> (bool, Vec<String>) {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    face.item(long("cook", RoomId::direct(ME, COOK), with));
    face.pages = pages;
    face.act(Action::Open(ConversationId::Person(COOK)));
    assert_eq!(new(&face), (true, vec![]));
    face.act(Action::LoadFirstUnread);
    new(&face)
}

#[test]
fn saturated_unread_starts_after_last_read_entry() {
    let (read, last) = (from_cook(1), || vec![from_cook(4), from_cook(5)]);
    let begins = |nth: &str| (false, vec![nth.to_owned()]);
    let all = vec![vec![read.clone(), from_cook(2)], vec![from_cook(3)], last()];
    assert_eq!(new_in(all), begins("2"));
    let mine = vec![vec![read.clone(), by(ME, from_cook(2))], vec![from_cook(3)], last()];
    assert_eq!(new_in(mine), begins("3"));
    assert_eq!(new_in(vec![vec![read], vec![from_cook(3)], last()]), begins("3"), "2 is deleted");
    assert_eq!(new_in(vec![vec![from_cook(3)], last()]), begins("3"), "so is what was read");
}

#[test]
fn saturated_unread_skips_ignored_users() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("galley", 0, 0)], vec![]);
    let settings = vec![Setting::Ignored(MATE)];
    face.item(Item::Fact(Settings { settings }.to_fact()));
    face.item(long("deck", RoomId::public("deck"), open_room("deck")));
    let said = |seq, text| said_in("deck", 9, seq, text);
    face.last = vec![said(1, "read"), by(MATE, said(2, "psst")), said(3, "soup"), said(4, "tea")];
    face.act(Action::Open(room("deck")));
    assert_eq!(new(&face), (false, vec!["soup".to_owned()]));
}

#[test]
fn becoming_visible_shows_divider_for_new_messages() {
    let mut face = TestFrontEnd::new(ServerAge::FirstRelease, vec![], vec![]);
    face.hears(room("lobby"), COOK, "soup", Mid::at(MS, 1));
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    face.hears(room("lobby"), COOK, "and bread", Mid::at(MS, 2));
    assert_eq!(new(&face), (false, vec![]));
    face.view.handle(face.now(), Input::Visibility(Visibility::Visible));
    assert_eq!(new(&face), (false, vec!["and bread".to_owned()]));
}

/// The sequence numbers of the read markers sent.
fn marked(face: &TestFrontEnd) -> Vec<u64> {
    face.marked.iter().map(|(_, key)| key.seq).collect()
}

#[test]
fn entry_is_read_only_on_visible_screen() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    let id = face.screen().active.unwrap().entries[0].id;
    face.act(Action::MarkRead(id));
    face.pass(1000);
    assert_eq!(face.marked, []);
    face.view.handle(face.now(), Input::Visibility(Visibility::Visible));
    face.act(Action::MarkRead(id));
    face.pass(1000);
    assert_eq!(
        face.marked.iter().map(|(room, _)| *room).collect::<Vec<_>>(),
        [RoomId::public("deck")]
    );
}

#[test]
fn entries_above_local_note_are_read_with_it() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.types("/joni");
    face.view.handle(face.now(), Input::Visibility(Visibility::Visible));
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[1].id));
    face.pass(1000);
    assert_eq!(marked(&face), [1]);
}

#[test]
fn entry_inserted_above_lowest_visible_is_read_automatically() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("ok");
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.pass(1000);
    assert_eq!(marked(&face), [1]);
}

/// A message from the cook that precedes all others in a room.
fn said_in(name: &str, origin: u128, seq: u64, text: &str) -> Sent {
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
    Item::Event(Shown { line: said_in("deck", 8, 7, "late"), late: true })
}

#[test]
fn late_message_is_read_only_once_seen() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 1, 0), told("galley", 0, 0)], vec![]);
    let sees_all = |face: &mut TestFrontEnd| {
        face.act(Action::MarkRead(face.screen().active.unwrap().entries.last().unwrap().id));
        face.pass(1000);
    };
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    sees_all(&mut face);
    face.act(Action::Open(room("galley")));
    face.item(late());
    face.hears(room("galley"), COOK, "bread", Mid::at(MS, 2));
    sees_all(&mut face);
    assert_eq!(marked(&face), [1, 2]);
    face.act(Action::Open(room("deck")));
    sees_all(&mut face);
    assert_eq!(marked(&face), [1, 2, 7, 1]);
}

#[test]
fn late_message_in_view_is_read_immediately() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.pass(1000);
    face.item(late());
    face.pass(1000);
    assert_eq!(marked(&face), [1, 7, 1]);
}

#[test]
fn older_direct_messages_from_other_server_are_read_on_scroll() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    let older = Sent { origin: Origin::new(8), ..from_cook(1) };
    face.pages = vec![vec![older], vec![from_cook(2)]];
    face.types("/msg cook");
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.pass(1000);
    face.act(Action::LoadOlder);
    face.pass(1000);
    assert_eq!(marked(&face), [2, 1, 2]);
}

#[test]
fn markers_before_long_outage_are_resent() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.pass(1000);
    face.view.handle(face.now(), Input::Net(Net::Disconnected(face.conn, "gone".into())));
    face.pass(600_000);
    face.pass(1000);
    assert_eq!(marked(&face), [1, 1]);
}

#[test]
fn ignored_user_causes_no_notification_or_unread() {
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let cook = Told { room: RoomId::direct(ME, COOK), with, ..told("cook", 1, 1) };
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    let settings = vec![Setting::Ignored(COOK)];
    face.item(Item::Fact(Settings { settings }.to_fact()));
    face.is_told(cook);
    assert_eq!(face.calls, [""; 0]);
    assert_eq!(face.list(), [("deck".into(), 0, 0), ("cook".into(), 0, 0)]);
    face.hears(room("deck"), MATE, "soup", Mid::at(MS, 1));
    face.hears(room("deck"), COOK, "psst", Mid::at(MS, 2));
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.pass(1000);
    assert_eq!(marked(&face), [2]);
}

#[test]
fn mentions_from_before_startup_never_notify() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    let mut hears = |mentions| {
        face.is_told(told("galley", 9, mentions));
        face.calls.len()
    };
    assert_eq!([hears(2), hears(3)], [0, 1]);
}

#[test]
fn mention_during_failover_notifies_and_earlier_one_does_not_repeat() {
    let mine = vec![told("deck", 2, 2), told("galley", 1, 1)];
    let mut face = TestFrontEnd::new(ServerAge::Now, mine, vec![]);
    let mut hears = |mentions, seq| {
        let galley = &mut face.mine.conversations[1];
        galley.mentions = mentions;
        galley.newest.as_mut().unwrap().key.seq = seq;
        face.fails_over();
        face.calls.len()
    };
    assert_eq!([hears(0, 0), hears(1, 1), hears(2, 2)], [0, 0, 1]);
}

#[test]
fn live_message_during_open_follows_history() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/msg cook");
    face.item(Item::Event(Shown { line: from_cook(2), late: false }));
    face.page_comes(vec![from_cook(1)]);
    assert_eq!(face.lines(), ["1", "2"].map(|text| (text.into(), DeliveryState::Replicated)));
}

#[test]
fn older_page_for_inactive_conversation_leaves_no_gap() {
    let with = ConversationKind::Person { account: COOK, nick: "cook".into() };
    let cook = Told { room: RoomId::direct(ME, COOK), with, ..told("cook", 0, 0) };
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), cook], vec![]);
    let with_cook = ConversationId::Person(COOK);
    face.pages = vec![vec![], (2..=300).map(from_cook).collect()];
    face.act(Action::Open(with_cook));
    face.pages.clear();
    face.act(Action::LoadOlder);
    face.act(Action::Open(room("deck")));
    let oldest = |face: &TestFrontEnd| face.view.conversations[&with_cook].lines.oldest();
    let before = oldest(&face);
    face.page_comes(vec![from_cook(1)]);
    assert_eq!((oldest(&face), before > Some(from_cook(2).key())), (before, true));
}

#[test]
fn scroll_position_survives_many_new_messages() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 0));
    let soup = face.screen().active.unwrap().entries[0].id;
    face.act(Action::MarkRead(soup));
    for nth in 1..=5000 {
        face.hears(room("deck"), COOK, "more", Mid::at(MS, nth));
    }
    let seen = face.view.snapshot(&Viewport::new(1, Some(soup))).active.unwrap();
    assert_eq!((seen.entries[0].id, seen.newer), (soup, 4999));
}

#[test]
fn returning_after_many_messages_shows_newest() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 0));
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    for nth in 1..=5000 {
        face.hears(room("deck"), COOK, "more", Mid::at(MS, nth));
    }
    face.hears(room("deck"), COOK, "bread", Mid::at(MS, 5001));
    assert_eq!(face.lines().pop(), Some(("bread".into(), DeliveryState::Replicated)));
}

#[test]
fn own_message_accepted_long_ago_leaves_no_gap() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.pages = vec![vec![], vec![from_cook(10)]];
    face.types("/msg cook");
    face.types("is there soup?");
    face.item(Item::Sent(chatty_core::session::Sent {
        request: face.said[0].request,
        mid: face.said[0].mid,
        room: RoomId::direct(ME, COOK),
        key: from_cook(1).key(),
        level: Level::Stored,
        replicas: 1,
        to: None,
    }));
    assert_eq!(face.lines(), [("10".into(), DeliveryState::Replicated)]);
}

#[test]
fn short_page_of_long_messages_may_have_older_ones() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    for (length, above) in [(16, HistoryState::Complete), (16_000, HistoryState::Unloaded)] {
        let line = |seq| said_in(&format!("room{length}"), 9, seq, &"x".repeat(length));
        face.last = (1..=18).map(line).collect();
        face.types(&format!("/join room{length}"));
        assert_eq!(face.screen().active.unwrap().history, above);
    }
}

#[test]
fn failed_page_is_retried_unless_forbidden() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.pages = vec![vec![], vec![from_cook(2)]];
    face.types("/msg cook");
    face.pages.clear();
    face.act(Action::LoadOlder);
    face.pass(10_000);
    assert_eq!(face.lines().len(), 1, "that a server is slow is told elsewhere");
    face.act(Action::LoadOlder);
    let request = face.reads.pop().unwrap();
    face.item(refused(request, Code::Forbidden));
    face.act(Action::LoadOlder);
    assert_eq!((face.lines().len(), face.reads.len()), (2, 1));
}

#[test]
fn active_conversation_is_retried_with_slow_server() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/msg cook");
    face.pass(10_000);
    assert_eq!(face.reads.len(), 2);
}
