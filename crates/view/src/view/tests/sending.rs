//! Outgoing messages and drafts.

use chatty_core::chat::features::moderation::removed::{Rejoin, Removed};
use chatty_core::chat::features::room::naming::DELETED_REASON;
use chatty_core::client::Note;
use chatty_core::session::{IDS_SINCE, Moved, by_id};

use super::*;

#[test]
fn message_reaches_account_despite_nick_change() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    face.types("/msg cook");
    face.names = vec![("cook", MATE), ("chef", COOK)];
    face.types("is there soup?");
    let to: Vec<_> = face.said.iter().map(|send| &send.to).collect();
    assert_eq!(to, [&Target::Account(COOK)]);
}

#[test]
fn draft_is_kept_and_unsent_after_kick() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    face.act(Action::SetDraft("half a sentence".into()));
    let why = ClosedWhy::Kicked { by: "mate".into(), reason: String::new() };
    face.item(Item::RoomClosed(RoomClosed {
        room: RoomId::public("deck"),
        name: "deck".into(),
        why,
    }));
    face.act(Action::Submit);
    assert_eq!(face.said, []);
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.draft.as_str()), (room("deck"), "half a sentence"));
    face.act(Action::Open(room("galley")));
    assert_eq!(face.screen().active.unwrap().draft, "");
}

#[test]
fn same_text_from_two_devices_gives_two_entries() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("ok");
    let mine = face.said[0].mid;
    assert_eq!(face.lines(), [("ok".into(), DeliveryState::Sending)]);
    face.hears(room("deck"), ME, "ok", Mid::at(MS, 77));
    face.hears(room("deck"), ME, "ok", mine);
    face.hears(room("deck"), ME, "ok", mine);
    assert_eq!(face.lines().len(), 2);
}

#[test]
fn own_message_keeps_position_through_acknowledgements() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("anchor is out");
    let id = face.screen().active.unwrap().entries[0].id;
    let (request, mid) = (face.said[0].request, face.said[0].mid);
    let key = Key { hlc: Hlc::at_ms(MS + 5), origin: Origin::new(9), seq: 3 };
    let sent = |level| {
        let room = RoomId::public("deck");
        Item::Sent(chatty_core::session::Sent {
            request,
            mid,
            room,
            key,
            level,
            replicas: 1,
            to: None,
        })
    };
    face.item(sent(Level::Stored));
    assert_eq!(face.lines(), [("anchor is out".into(), DeliveryState::Stored)]);
    face.item(Item::Replicated(chatty_core::session::Replicated { mids: vec![(mid, 2)] }));
    let lines = face.screen().active.unwrap().entries;
    assert_eq!((lines.len(), lines[0].id, &lines[0].delivery), (1, id, &DeliveryState::Replicated));
}

#[test]
fn own_message_uses_server_time_before_and_after_ack() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    let time = |face: &TestFrontEnd| face.screen().active.unwrap().entries[0].time_ms;
    face.pass(1000);
    face.types("ok");
    assert_eq!(time(&face), MS + 1000);
    face.pass(100);
    face.hears(room("deck"), ME, "ok", face.said[0].mid);
    assert_eq!((time(&face), face.lines().len()), (MS + 1100, 1));
}

#[test]
fn draft_and_active_conversation_survive_restart() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("galley")));
    face.act(Action::SetDraft("is there".into()));
    face.pass(2000);
    let again = TestFrontEnd::new(
        ServerAge::Now,
        vec![told("deck", 9, 9), told("galley", 0, 0)],
        face.kept.clone(),
    );
    let front = again.screen().active.unwrap();
    assert_eq!((front.id, front.draft.as_str()), (room("galley"), "is there"));
}

#[test]
fn message_restored_after_crash_waits_in_its_group() {
    let group = RoomId::new(77);
    let (to, text) = (Target::Room(by_id(group, "ann-bob")), "soup?".into());
    let left = Note::Said { nth: 1, to, text, level: Level::Stored };
    let client = ClientConfig { journal: Some([left].into_iter().collect()), ..Default::default() };
    let view = View::new(Config { client, seed: 1, landing: "lobby".into(), kept: vec![] });
    let list = view.snapshot(&Viewport::new(0, None)).conversations.into_iter();
    let list: Vec<_> = list.map(|entry| (entry.id, entry.name)).collect();
    assert_eq!(list, [(ConversationId::Room(group), "ann-bob".to_owned())]);
}

#[test]
fn message_before_first_connection_targets_restored_room() {
    let deck = || vec![told("deck", 0, 0)];
    let mut before = TestFrontEnd::new(ServerAge::Now, deck(), vec![]);
    before.pass(2000);
    let mut face = TestFrontEnd::before_any_server(ServerAge::Now, deck(), before.kept);
    face.minor = IDS_SINCE;
    face.types("soup?");
    face.pass(0);
    // By ID, whichever room is now called deck.
    let said = by_id(RoomId::public("deck"), "deck");
    assert_eq!(face.said[0].to, Target::Room(said.clone()));
    assert_eq!(face.opens, [(said, Mode::Watch)]);
}

#[test]
fn message_while_joining_new_room_does_not_target_deleted_namesake() {
    let mut face =
        TestFrontEnd::before_any_server(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.minor = IDS_SINCE;
    face.pass(0);
    let why = ClosedWhy::Kicked { by: "cook".into(), reason: DELETED_REASON.into() };
    let (room, name) = (RoomId::public("deck"), "deck".to_owned());
    face.item(Item::RoomClosed(RoomClosed { room, name, why }));
    for text in ["/join deck", "soup?"] {
        // No response is processed in between.
        for act in [Action::SetDraft(text.into()), Action::Submit] {
            face.view.handle(face.now(), Input::Action(act));
        }
    }
    face.work();
    assert_eq!(face.said[0].to, Target::Room("deck".into()));
}

#[test]
fn restored_message_has_sender_and_recipient_names() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/msg cook");
    face.act(Action::Open(room("deck")));
    face.pass(2000);
    let (to, text) = (Target::Account(COOK), "soup?".into());
    let left = Note::Said { nth: 1, to, text, level: Level::Stored };
    let client = ClientConfig { journal: Some([left].into_iter().collect()), ..Default::default() };
    let config = Config { client, seed: 1, landing: "lobby".into(), kept: face.kept };
    let mut view = View::new(config);
    view.handle(Time::default(), Input::Action(Action::Open(ConversationId::Person(COOK))));
    let front = view.snapshot(&Viewport::new(1, None)).active.unwrap();
    let who = front.entries[0].author.as_ref().unwrap();
    assert_eq!((front.name.as_str(), who.nick.as_str(), who.is_me), ("cook", "bosun", true));
}

#[test]
fn rejected_message_can_be_retried_or_dismissed() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("soup?");
    face.item(refused(face.said[0].request, Code::Forbidden));
    assert_eq!(face.lines(), [("soup?".into(), DeliveryState::Rejected("no".into()))]);
    let id = face.screen().active.unwrap().entries[0].id;
    face.act(Action::Retry(id));
    assert_eq!(face.said.len(), 2);
    face.item(refused(face.said[1].request, Code::Forbidden));
    let id = face.screen().active.unwrap().entries[0].id;
    face.act(Action::Dismiss(id));
    assert_eq!(face.lines(), []);
}

#[test]
fn rejection_after_closing_is_shown_in_active_conversation() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    ["/msg cook soup?", "/q"].into_iter().for_each(|line| face.types(line));
    face.item(refused(face.said[0].request, Code::Forbidden));
    let told = "no. This message was not sent to cook: soup?";
    assert_eq!(face.lines(), [(told.into(), DeliveryState::Replicated)]);
}

#[test]
fn held_message_shows_why_it_waits() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("soup?");
    face.item(refused(face.said[0].request, Code::Storage));
    let why = "s1: no. No other server is accepting messages, so yours are queued.";
    assert_eq!(
        face.lines(),
        [(why.into(), DeliveryState::Replicated), ("soup?".into(), DeliveryState::Sending)]
    );
}

#[test]
fn unconfirmed_message_appears_once_when_its_server_returns() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("soup?");
    face.fails_over();
    face.item(refused(face.said[1].request, Code::Forbidden));
    let why = "no (an earlier server may still have accepted it)";
    assert_eq!(face.lines(), [("soup?".into(), DeliveryState::Unconfirmed(why.into()))]);
    face.hears(room("deck"), ME, "soup?", face.said[0].mid);
    assert_eq!(face.lines(), [("soup?".into(), DeliveryState::Replicated)]);
}

#[test]
fn oversized_text_stays_in_recipients_composer() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    let long = "x".repeat(2 << 20);
    for (typed, conv, left) in [
        (format!("/me {long}"), room("deck"), format!("/me {long}")),
        (format!("/msg cook {long}"), ConversationId::Person(COOK), long.clone()),
    ] {
        face.types(&typed);
        let front = face.screen().active.unwrap();
        assert!(front.id == conv && front.draft == left, "{:?}", front.id);
    }
    assert_eq!(face.said, []);
}

#[test]
fn password_being_typed_is_never_saved() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    for (text, is_kept) in [("/login bosun correct", false), ("correct", true)] {
        face.act(Action::SetDraft(text.into()));
        face.pass(2000);
        let has = face.kept.windows(7).any(|bytes| bytes == b"correct");
        assert_eq!(has, is_kept, "{text}");
    }
}

#[test]
fn run_command_leaves_draft_unchanged() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    face.act(Action::SetDraft("half a sentence".into()));
    face.act(Action::RunCommand("/me waves".into()));
    assert_eq!(face.said.len(), 1);
    assert_eq!(face.view.draft(), "half a sentence");
}

/// A message in `deck` as a server accepted it, `at` milliseconds after the start. Its id depends on its author alone.
fn accepted(server: u128, at: u64, actor: AccountId, text: &str) -> Shown {
    let body: Body = Msg { nick: "x".into(), text: text.into() }.into();
    let event = Event {
        seq: at,
        hlc: Hlc::at_ms(MS + at),
        wall_ms: MS + at,
        room: RoomId::public("deck"),
        actor,
        mid: Mid::at(MS, actor.bits()),
        kind: body.kind(),
        body: body.encode(),
    };
    Shown { line: Sent { origin: Origin::new(server), event: Arc::new(event) }, late: false }
}

#[test]
fn a_reply_that_was_resent_first_moves_below_its_question_when_their_server_returns() {
    let originals = [accepted(3, 1, ME, "soup?"), accepted(3, 2, COOK, "at seven")];
    let resent = [accepted(1, 9001, ME, "soup?"), accepted(1, 9000, COOK, "at seven")];
    // The client's server reports the moves, or the client fails over and the originals are replayed.
    for fails_over in [false, true] {
        let mut face =
            TestFrontEnd::before_any_server(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
        // After a reload, the question is known only from the outbox.
        let (to, text, mid) =
            (Target::Room("deck".into()), "soup?".into(), resent[0].line.event.mid);
        let notes =
            [Note::Said { nth: 1, to, text, level: Level::Stored }, Note::Named { nth: 1, mid }];
        let client = ClientConfig {
            servers: face.view.client.servers(),
            journal: Some(notes.into_iter().collect()),
            ..Default::default()
        };
        face.view = View::new(Config { client, seed: 1, landing: "deck".into(), kept: vec![] });
        face.pass(0);
        resent.iter().rev().for_each(|shown| face.item(Item::Event(shown.clone())));
        let texts = |face: &TestFrontEnd| {
            face.lines().into_iter().map(|(text, _)| text).collect::<Vec<_>>()
        };
        assert_eq!(texts(&face), ["at seven", "soup?"]);

        if fails_over {
            face.fails_over();
        }
        for (shown, copy) in originals.iter().cloned().zip(&resent) {
            let from = copy.line.key();
            face.item(if fails_over {
                Item::Event(shown)
            } else {
                Item::Moved(Moved { shown, from })
            });
        }
        assert_eq!(texts(&face), ["soup?", "at seven"]);
        face.item(Item::Event(resent[0].clone()));
        assert_eq!(texts(&face), ["soup?", "at seven"], "a later copy moves nothing");
    }
}

#[test]
fn a_message_that_moves_above_the_loaded_page_leaves_no_gap() {
    let mut face =
        TestFrontEnd::before_any_server(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    let others =
        (0..u64::from(PAGE)).map(|n| accepted(1, 100 + n, AccountId::new((9 + n).into()), "x"));
    face.last = others.map(|shown| shown.line).collect();
    face.pass(0);
    let resent = accepted(1, 9000, COOK, "late");
    let from = resent.line.key();
    face.item(Item::Event(resent));
    assert_eq!(face.lines().last().unwrap().0, "late");
    face.item(Item::Moved(Moved { shown: accepted(3, 1, COOK, "late"), from }));
    assert_eq!(face.lines().last().unwrap().0, "x");
    let oldest = face.view.conversations[&room("deck")].lines.oldest();
    assert_eq!(oldest, Some(face.last[0].key()), "the next page is read from here");
}

#[test]
fn joining_is_suggested_only_where_it_would_work() {
    let kicked = ClosedWhy::Kicked { by: "mate".into(), reason: "spam".into() };
    let deleted = ClosedWhy::Kicked { by: "mate".into(), reason: DELETED_REASON.into() };
    let removed = "mate removed you from deck: spam. To return, ask a moderator to add you.";
    let left = "You left on another device. To return, ask a moderator to add you.";
    for (door, rejoin, why, expected) in [
        (Door::Open, None, &kicked, "mate removed you from deck: spam. Use /join deck to rejoin."),
        (Door::Open, Some(Rejoin::Banned), &kicked, "mate banned you from deck: spam."),
        // The room has just become private.
        (Door::Open, Some(Rejoin::NeedsInvitation), &kicked, removed),
        // An older server says nothing about rejoining.
        (Door::Invited, None, &kicked, removed),
        (Door::Invited, None, &ClosedWhy::Left, left),
        (Door::Invited, None, &deleted, "mate deleted the room. /new deck creates a new one."),
    ] {
        let (name, room) = ("deck".to_owned(), RoomId::public("deck"));
        let with = ConversationKind::Room {
            name: name.clone(),
            door,
            rank: Rank::Member,
            silence: String::new(),
        };
        let mut face =
            TestFrontEnd::new(ServerAge::Now, vec![Told { with, ..told("deck", 0, 0) }], vec![]);
        if let Some(rejoin) = rejoin {
            face.item(Item::Fact(Removed::new(room, rejoin).to_fact()));
        }
        face.item(Item::RoomClosed(RoomClosed { room, name, why: why.clone() }));
        assert_eq!(face.lines().last().unwrap().0, expected);
    }
}
