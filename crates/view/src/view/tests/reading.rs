//! Reading: which lines are here, which of them are new, and what the servers are told of it.

use chatty_core::chat::features::mine::ReadUpto;
use chatty_core::chat::features::settings::Settings;

use super::*;
use crate::model::HistoryState;

/// Whether something is new above what is seen, and the lines with which that begins.
fn new(face: &Face) -> (bool, Vec<String>) {
    let front = face.screen().active.unwrap();
    let first = front.entries.iter().filter(|line| line.is_first_unread);
    (front.has_unread_above, first.map(words).collect())
}

#[test]
fn what_is_new_above_the_lines_that_are_here_is_told_and_fetched() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    let with = With::Person { account: COOK, nick: "cook".into() };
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

/// A room or a person with more new lines than are counted: all but the first line of it.
fn long(name: &str, room: RoomId, with: With) -> Item {
    let last = Key { hlc: Hlc::at_ms(MS + 99), origin: Origin::new(9), seq: 99 };
    let seen = [(last.event().log, 1)].into_iter().collect();
    let read_upto = vec![ReadUpto { room, since: Key::MIN, seen }];
    let conversations = vec![Told { room, with, first_unread: Some(last), ..told(name, 100, 0) }];
    Item::Fact(Mine { conversations, read_upto, ..Mine::default() }.fact())
}

/// The same line, said by somebody else.
fn by(account: AccountId, line: Sent) -> Sent {
    let event = Event { actor: account, ..(*line.event).clone() };
    Sent { event: Arc::new(event), ..line }
}

/// Where what is new begins after a long talk with the cook of which these pages are left.
fn new_in(pages: Vec<Vec<Sent>>) -> (bool, Vec<String>) {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    let with = With::Person { account: COOK, nick: "cook".into() };
    face.item(long("cook", RoomId::direct(ME, COOK), with));
    face.pages = pages;
    face.act(Action::Open(ConversationId::Person(COOK)));
    assert_eq!(new(&face), (true, vec![]));
    face.act(Action::LoadFirstUnread);
    new(&face)
}

#[test]
fn after_a_long_talk_what_is_new_begins_below_the_last_line_that_was_read() {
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
fn after_a_long_talk_what_is_new_begins_with_somebody_who_is_not_ignored() {
    let mut face = Face::new(Age::Now, vec![told("galley", 0, 0)], vec![]);
    let settings = vec![Setting::Ignored(MATE)];
    face.item(Item::Fact(Settings { settings }.fact()));
    face.item(long("deck", RoomId::public("deck"), open_room("deck")));
    let said = |seq, text| said_in("deck", 9, seq, text);
    face.last = vec![said(1, "read"), by(MATE, said(2, "psst")), said(3, "soup"), said(4, "tea")];
    face.act(Action::Open(room("deck")));
    assert_eq!(new(&face), (false, vec!["soup".to_owned()]));
}

#[test]
fn whoever_looks_again_sees_where_that_begins_which_came_meanwhile() {
    let mut face = Face::new(Age::FirstRelease, vec![], vec![]);
    face.hears(room("lobby"), COOK, "soup", Mid::at(MS, 1));
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    face.hears(room("lobby"), COOK, "and bread", Mid::at(MS, 2));
    assert_eq!(new(&face), (false, vec![]));
    face.view.handle(face.now(), Input::Visibility(Visibility::Visible));
    assert_eq!(new(&face), (false, vec!["and bread".to_owned()]));
}

/// The numbers of the lines up to which the servers were told that all is seen.
fn marked(face: &Face) -> Vec<u64> {
    face.marked.iter().map(|(_, key)| key.seq).collect()
}

#[test]
fn a_line_is_read_when_it_was_on_a_screen_that_somebody_saw() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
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
fn what_stands_above_a_word_of_this_program_is_seen_with_it() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.types("/joni");
    face.view.handle(face.now(), Input::Visibility(Visibility::Visible));
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[1].id));
    face.pass(1000);
    assert_eq!(marked(&face), [1]);
}

#[test]
fn what_comes_above_the_lowest_line_is_seen_though_no_face_tells_that_again() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("ok");
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.pass(1000);
    assert_eq!(marked(&face), [1]);
}

/// Something that the cook said in a room before all else.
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

/// The same, and it comes only now.
fn late() -> Item {
    Item::Event(Shown { line: said_in("deck", 8, 7, "late"), late: true })
}

#[test]
fn a_line_that_comes_late_is_read_when_somebody_sees_it_and_no_sooner() {
    let mut face = Face::new(Age::Now, vec![told("deck", 1, 0), told("galley", 0, 0)], vec![]);
    let sees_all = |face: &mut Face| {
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
fn a_line_that_comes_late_where_somebody_looks_is_seen_at_once() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.pass(1000);
    face.item(late());
    face.pass(1000);
    assert_eq!(marked(&face), [1, 7, 1]);
}

#[test]
fn older_direct_messages_of_another_server_are_read_by_whoever_scrolls_up_to_them() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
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
fn what_was_read_just_before_a_long_outage_is_marked_again_after_it() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.act(Action::MarkRead(face.screen().active.unwrap().entries[0].id));
    face.pass(1000);
    face.view.handle(face.now(), Input::Net(Net::Disconnected(face.conn, "gone".into())));
    face.pass(600_000);
    face.pass(1000);
    assert_eq!(marked(&face), [1, 1]);
}

#[test]
fn whoever_is_ignored_neither_calls_nor_stays_unread() {
    let with = With::Person { account: COOK, nick: "cook".into() };
    let cook = Told { room: RoomId::direct(ME, COOK), with, ..told("cook", 1, 1) };
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    let settings = vec![Setting::Ignored(COOK)];
    face.item(Item::Fact(Settings { settings }.fact()));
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
fn what_called_before_this_start_calls_no_more_however_late_a_slow_disk_tells_it() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    let mut hears = |mentions| {
        face.is_told(told("galley", 9, mentions));
        face.calls.len()
    };
    assert_eq!([hears(2), hears(3)], [0, 1]);
}

#[test]
fn whoever_called_during_a_fail_over_is_heard_and_whoever_called_before_is_not_heard_again() {
    let mine = vec![told("deck", 2, 2), told("galley", 1, 1)];
    let mut face = Face::new(Age::Now, mine, vec![]);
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
fn what_is_said_while_a_conversation_opens_stands_below_what_was_said_before() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/msg cook");
    face.item(Item::Event(Shown { line: from_cook(2), late: false }));
    face.page_comes(vec![from_cook(1)]);
    assert_eq!(face.lines(), ["1", "2"].map(|text| (text.into(), DeliveryState::Replicated)));
}

#[test]
fn older_lines_that_come_when_one_is_elsewhere_leave_no_gap() {
    let with = With::Person { account: COOK, nick: "cook".into() };
    let cook = Told { room: RoomId::direct(ME, COOK), with, ..told("cook", 0, 0) };
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), cook], vec![]);
    let with_cook = ConversationId::Person(COOK);
    face.pages = vec![vec![], (2..=300).map(from_cook).collect()];
    face.act(Action::Open(with_cook));
    face.pages.clear();
    face.act(Action::LoadOlder);
    face.act(Action::Open(room("deck")));
    let oldest = |face: &Face| face.view.conversations[&with_cook].lines.oldest();
    let before = oldest(&face);
    face.page_comes(vec![from_cook(1)]);
    assert_eq!((oldest(&face), before > Some(from_cook(2).key())), (before, true));
}

#[test]
fn whoever_reads_far_above_goes_on_there_however_much_is_said_below() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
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
fn whoever_comes_back_after_much_was_said_sees_the_end_of_it() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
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
fn a_line_of_mine_that_a_server_took_long_ago_leaves_no_gap_below_it() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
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
fn above_a_few_long_lines_there_may_be_others() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    for (length, above) in [(16, HistoryState::Complete), (16_000, HistoryState::Unloaded)] {
        let line = |seq| said_in(&format!("room{length}"), 9, seq, &"x".repeat(length));
        face.last = (1..=18).map(line).collect();
        face.types(&format!("/join room{length}"));
        assert_eq!(face.screen().active.unwrap().history, above);
    }
}

#[test]
fn older_lines_that_do_not_come_are_asked_for_again_unless_one_may_not_read_them() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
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
fn a_slow_server_is_asked_again_for_the_lines_in_front() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/msg cook");
    face.pass(10_000);
    assert_eq!(face.reads.len(), 2);
}
