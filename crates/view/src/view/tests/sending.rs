//! Outgoing messages and drafts.

use chatty_protocol::client::JournalRecord;
use chatty_protocol::features::moderation::removed::{Rejoin, Removed};
use chatty_protocol::features::room::naming::DELETED_REASON;
use chatty_protocol::session::{IDS_SINCE, Moved, by_id};

use super::*;
use crate::conversations::PAGE;

#[test]
fn message_reaches_account_despite_nick_change() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    front_end.types("/msg cook");
    front_end.names = vec![("cook", MATE), ("chef", COOK)];
    front_end.types("is there soup?");
    let to: Vec<_> = front_end.sent.iter().map(|send| &send.to).collect();
    assert_eq!(to, [&Target::Account(COOK)]);
}

#[test]
fn draft_is_kept_and_unsent_after_kick() {
    let mut front_end = TestFrontEnd::new(
        ServerAge::Now,
        vec![listed("deck", 0, 0), listed("galley", 0, 0)],
        vec![],
    );
    front_end.act(Action::Open(room("deck")));
    front_end.act(Action::SetDraft("half a sentence".into()));
    let reason = ClosedWhy::Kicked { by: "mate".into(), reason: String::new() };
    front_end.item(Item::RoomClosed(RoomClosed {
        room: RoomId::public("deck"),
        name: "deck".into(),
        why: reason,
    }));
    front_end.act(Action::Submit);
    assert_eq!(front_end.sent, []);
    let active = front_end.screen().active.unwrap();
    assert_eq!((active.id, active.draft.as_str()), (room("deck"), "half a sentence"));
    front_end.act(Action::Open(room("galley")));
    assert_eq!(front_end.screen().active.unwrap().draft, "");
}

#[test]
fn same_text_from_two_devices_gives_two_entries() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("ok");
    let list = front_end.sent[0].mid;
    assert_eq!(front_end.entries(), [("ok".into(), DeliveryState::Sending)]);
    front_end.receive_message(room("deck"), ME, "ok", Mid::at(MS, 77));
    front_end.receive_message(room("deck"), ME, "ok", list);
    front_end.receive_message(room("deck"), ME, "ok", list);
    assert_eq!(front_end.entries().len(), 2);
}

#[test]
fn own_message_keeps_position_through_acknowledgements() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("anchor is out");
    let id = front_end.screen().active.unwrap().entries[0].id;
    let request = front_end.sent[0].request;
    let mid = front_end.sent[0].mid;
    let key = Key { hlc: Hlc::at_ms(MS + 5), origin: Origin::new(9), seq: 3 };
    let sent = |level| {
        let room = RoomId::public("deck");
        Item::Sent(chatty_protocol::session::Sent {
            request,
            mid,
            room,
            key,
            level,
            replicas: 1,
            to: None,
        })
    };
    front_end.item(sent(Level::Stored));
    assert_eq!(front_end.entries(), [("anchor is out".into(), DeliveryState::Stored)]);
    front_end.item(Item::Replicated(chatty_protocol::session::Replicated { mids: vec![(mid, 2)] }));
    let entries = front_end.screen().active.unwrap().entries;
    assert_eq!(
        (entries.len(), entries[0].id, &entries[0].delivery),
        (1, id, &DeliveryState::Replicated)
    );
}

#[test]
fn own_message_uses_server_time_before_and_after_ack() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let time = |front_end: &TestFrontEnd| front_end.screen().active.unwrap().entries[0].time_ms;
    front_end.pass(1000);
    front_end.types("ok");
    assert_eq!(time(&front_end), MS + 1000);
    front_end.pass(100);
    front_end.receive_message(room("deck"), ME, "ok", front_end.sent[0].mid);
    assert_eq!((time(&front_end), front_end.entries().len()), (MS + 1100, 1));
}

#[test]
fn draft_and_active_conversation_survive_restart() {
    let mut front_end = TestFrontEnd::new(
        ServerAge::Now,
        vec![listed("deck", 0, 0), listed("galley", 0, 0)],
        vec![],
    );
    front_end.act(Action::Open(room("galley")));
    front_end.act(Action::SetDraft("is there".into()));
    front_end.pass(2000);
    let again = TestFrontEnd::new(
        ServerAge::Now,
        vec![listed("deck", 9, 9), listed("galley", 0, 0)],
        front_end.saved.clone(),
    );
    let active = again.screen().active.unwrap();
    assert_eq!((active.id, active.draft.as_str()), (room("galley"), "is there"));
}

#[test]
fn message_restored_after_crash_waits_in_its_group() {
    let group = RoomId::new(77);
    let to = Target::Room(by_id(group, "ann-bob"));
    let text = "soup?".into();
    let left = JournalRecord::Said { nth: 1, to, text, level: Level::Stored };
    let client = ClientConfig { journal: Some([left].into_iter().collect()), ..Default::default() };
    let view = View::new(Config { client, seed: 1, landing: "lobby".into(), kept: vec![] });
    let list = view.snapshot(&Viewport::new(0, None)).conversations.into_iter();
    let list: Vec<_> = list.map(|entry| (entry.id, entry.name)).collect();
    assert_eq!(list, [(ConversationId::Room(group), "ann-bob".to_owned())]);
}

#[test]
fn message_before_first_connection_targets_restored_room() {
    let deck = || vec![listed("deck", 0, 0)];
    let mut before = TestFrontEnd::new(ServerAge::Now, deck(), vec![]);
    before.pass(2000);
    let mut front_end = TestFrontEnd::before_any_server(ServerAge::Now, deck(), before.saved);
    front_end.minor = IDS_SINCE;
    front_end.types("soup?");
    front_end.pass(0);
    // By ID, whichever room is now called deck.
    let sent = by_id(RoomId::public("deck"), "deck");
    assert_eq!(front_end.sent[0].to, Target::Room(sent.clone()));
    assert_eq!(front_end.opens, [(sent, Mode::Watch)]);
}

#[test]
fn message_while_joining_new_room_does_not_target_deleted_namesake() {
    let mut front_end =
        TestFrontEnd::before_any_server(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.minor = IDS_SINCE;
    front_end.pass(0);
    let reason = ClosedWhy::Kicked { by: "cook".into(), reason: DELETED_REASON.into() };
    let room = RoomId::public("deck");
    let name = "deck".to_owned();
    front_end.item(Item::RoomClosed(RoomClosed { room, name, why: reason }));
    for text in ["/join deck", "soup?"] {
        // No response is processed in between.
        for action in [Action::SetDraft(text.into()), Action::Submit] {
            front_end.view.handle(front_end.now(), Input::Action(action));
        }
    }
    front_end.work();
    assert_eq!(front_end.sent[0].to, Target::Room("deck".into()));
}

#[test]
fn restored_message_has_sender_and_recipient_names() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("/msg cook");
    front_end.act(Action::Open(room("deck")));
    front_end.pass(2000);
    let to = Target::Account(COOK);
    let text = "soup?".into();
    let left = JournalRecord::Said { nth: 1, to, text, level: Level::Stored };
    let client = ClientConfig { journal: Some([left].into_iter().collect()), ..Default::default() };
    let config = Config { client, seed: 1, landing: "lobby".into(), kept: front_end.saved };
    let mut view = View::new(config);
    view.handle(Time::default(), Input::Action(Action::Open(ConversationId::Person(COOK))));
    let active = view.snapshot(&Viewport::new(1, None)).active.unwrap();
    let who = active.entries[0].author.as_ref().unwrap();
    assert_eq!((active.name.as_str(), who.nick.as_str(), who.is_me), ("cook", "bosun", true));
}

#[test]
fn rejected_message_can_be_retried_or_dismissed() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("soup?");
    front_end.item(refused(front_end.sent[0].request, Code::Forbidden));
    assert_eq!(front_end.entries(), [("soup?".into(), DeliveryState::Rejected("no".into()))]);
    let id = front_end.screen().active.unwrap().entries[0].id;
    front_end.act(Action::Retry(id));
    assert_eq!(front_end.sent.len(), 2);
    front_end.item(refused(front_end.sent[1].request, Code::Forbidden));
    let id = front_end.screen().active.unwrap().entries[0].id;
    front_end.act(Action::Dismiss(id));
    assert_eq!(front_end.entries(), []);
}

#[test]
fn rejection_after_closing_is_shown_in_active_conversation() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    ["/msg cook soup?", "/q"].into_iter().for_each(|entry| front_end.types(entry));
    front_end.item(refused(front_end.sent[0].request, Code::Forbidden));
    let text = "no. This message was not sent to cook: soup?";
    assert_eq!(front_end.entries(), [(text.into(), DeliveryState::Replicated)]);
}

#[test]
fn held_message_shows_why_it_waits() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("soup?");
    front_end.item(refused(front_end.sent[0].request, Code::Storage));
    let reason = "s1: no. No other server is accepting messages, so yours are queued.";
    assert_eq!(
        front_end.entries(),
        [(reason.into(), DeliveryState::Replicated), ("soup?".into(), DeliveryState::Sending)]
    );
}

#[test]
fn unconfirmed_message_appears_once_when_its_server_returns() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("soup?");
    front_end.fails_over();
    front_end.item(refused(front_end.sent[1].request, Code::Forbidden));
    let reason = "no (an earlier server may still have accepted it)";
    assert_eq!(front_end.entries(), [("soup?".into(), DeliveryState::Unconfirmed(reason.into()))]);
    front_end.receive_message(room("deck"), ME, "soup?", front_end.sent[0].mid);
    assert_eq!(front_end.entries(), [("soup?".into(), DeliveryState::Replicated)]);
}

#[test]
fn oversized_text_stays_in_recipients_composer() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let long = "x".repeat(2 << 20);
    for (typed, conv, left) in [
        (format!("/me {long}"), room("deck"), format!("/me {long}")),
        (format!("/msg cook {long}"), ConversationId::Person(COOK), long.clone()),
    ] {
        front_end.types(&typed);
        let active = front_end.screen().active.unwrap();
        assert!(active.id == conv && active.draft == left, "{:?}", active.id);
    }
    assert_eq!(front_end.sent, []);
}

#[test]
fn password_being_typed_is_never_saved() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    for (text, is_saved) in [("/login bosun correct", false), ("correct", true)] {
        front_end.act(Action::SetDraft(text.into()));
        front_end.pass(2000);
        let has = front_end.saved.windows(7).any(|bytes| bytes == b"correct");
        assert_eq!(has, is_saved, "{text}");
    }
}

#[test]
fn run_command_leaves_draft_unchanged() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    front_end.act(Action::SetDraft("half a sentence".into()));
    front_end.act(Action::RunCommand("/me waves".into()));
    assert_eq!(front_end.sent.len(), 1);
    assert_eq!(front_end.view.draft(), "half a sentence");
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
        let mut front_end =
            TestFrontEnd::before_any_server(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
        // After a reload, the question is known only from the outbox.
        let to = Target::Room("deck".into());
        let text = "soup?".into();
        let mid = resent[0].line.event.mid;
        let notes = [
            JournalRecord::Said { nth: 1, to, text, level: Level::Stored },
            JournalRecord::Named { nth: 1, mid },
        ];
        let client = ClientConfig {
            servers: front_end.view.client().servers(),
            journal: Some(notes.into_iter().collect()),
            ..Default::default()
        };
        front_end.view =
            View::new(Config { client, seed: 1, landing: "deck".into(), kept: vec![] });
        front_end.pass(0);
        resent.iter().rev().for_each(|shown| front_end.item(Item::Event(shown.clone())));
        let texts = |front_end: &TestFrontEnd| {
            front_end.entries().into_iter().map(|(text, _)| text).collect::<Vec<_>>()
        };
        assert_eq!(texts(&front_end), ["at seven", "soup?"]);

        if fails_over {
            front_end.fails_over();
        }
        for (shown, copy) in originals.iter().cloned().zip(&resent) {
            let from = copy.line.key();
            front_end.item(if fails_over {
                Item::Event(shown)
            } else {
                Item::Moved(Moved { shown, from })
            });
        }
        assert_eq!(texts(&front_end), ["soup?", "at seven"]);
        front_end.item(Item::Event(resent[0].clone()));
        assert_eq!(texts(&front_end), ["soup?", "at seven"], "a later copy moves nothing");
    }
}

#[test]
fn a_message_that_moves_above_the_loaded_page_leaves_no_gap() {
    let mut front_end =
        TestFrontEnd::before_any_server(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    let others =
        (0..u64::from(PAGE)).map(|n| accepted(1, 100 + n, AccountId::new((9 + n).into()), "x"));
    front_end.last = others.map(|shown| shown.line).collect();
    front_end.pass(0);
    let resent = accepted(1, 9000, COOK, "late");
    let from = resent.line.key();
    front_end.item(Item::Event(resent));
    assert_eq!(front_end.entries().last().unwrap().0, "late");
    front_end.item(Item::Moved(Moved { shown: accepted(3, 1, COOK, "late"), from }));
    assert_eq!(front_end.entries().last().unwrap().0, "x");
    let oldest = front_end.view.conversations.get(&room("deck")).unwrap().timeline.oldest();
    assert_eq!(oldest, Some(front_end.last[0].key()), "the next page is read from here");
}

#[test]
fn joining_is_suggested_only_where_it_would_work() {
    let kicked = ClosedWhy::Kicked { by: "mate".into(), reason: "spam".into() };
    let deleted = ClosedWhy::Kicked { by: "mate".into(), reason: DELETED_REASON.into() };
    let removed = "mate removed you from deck: spam. To return, ask a moderator to add you.";
    let left = "You left on another device. To return, ask a moderator to add you.";
    for (join_policy, rejoin, reason, expected) in [
        (Door::Open, None, &kicked, "mate removed you from deck: spam. Use /join deck to rejoin."),
        (Door::Open, Some(Rejoin::Banned), &kicked, "mate banned you from deck: spam."),
        // The room has just become private.
        (Door::Open, Some(Rejoin::NeedsInvitation), &kicked, removed),
        // An older server says nothing about rejoining.
        (Door::Invited, None, &kicked, removed),
        (Door::Invited, None, &ClosedWhy::Left, left),
        (Door::Invited, None, &deleted, "mate deleted the room. /new deck creates a new one."),
    ] {
        let name = "deck".to_owned();
        let room = RoomId::public("deck");
        let with = ConversationKind::Room {
            name: name.clone(),
            door: join_policy,
            rank: Rank::Member,
            silence: String::new(),
        };
        let mut front_end = TestFrontEnd::new(
            ServerAge::Now,
            vec![Listing { with, ..listed("deck", 0, 0) }],
            vec![],
        );
        if let Some(rejoin) = rejoin {
            front_end.item(Removed::new(room, rejoin).to_item());
        }
        front_end.item(Item::RoomClosed(RoomClosed { room, name, why: reason.clone() }));
        assert_eq!(front_end.entries().last().unwrap().0, expected);
        let placeholder = front_end.screen().active.unwrap().read_only_reason;
        assert_eq!(placeholder.as_deref(), Some("You are no longer in this room"));
    }
}
