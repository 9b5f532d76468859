//! Commands that users of other chat programs type out of habit.

use chatty_protocol::features::members::away::SetAway;
use chatty_protocol::features::members::member_list::{MembersUpdate, Person, State as Where};

use super::*;

/// The messages sent, with their targets.
fn sent_messages(front_end: &TestFrontEnd) -> Vec<(Target, String)> {
    front_end.sent.iter().map(|send| (send.to.clone(), send.text.clone())).collect()
}

#[test]
fn message_for_other_room_is_sent_there_or_nowhere() {
    let mut front_end = TestFrontEnd::new(
        ServerAge::Now,
        vec![listed("deck", 0, 0), listed("galley", 0, 0)],
        vec![],
    );
    front_end.act(Action::Open(room("deck")));
    front_end.types("/msg #tea psst");
    assert_eq!((front_end.sent.len(), front_end.view.draft()), (0, "/msg #tea psst"));
    front_end.types("/msg #galley is there soup?");
    assert_eq!(
        sent_messages(&front_end),
        [(Target::Room("galley".into()), "is there soup?".to_owned())]
    );
    assert_eq!(front_end.screen().active.unwrap().id, room("galley"));
}

#[test]
fn notice_to_present_user_reaches_only_them() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("/notice cook is a word");
    front_end.receive_message(room("deck"), COOK, "soup", Mid::at(MS, 1));
    front_end.types("/notice cook psst");
    let to_all = (Target::Room("deck".into()), "/notice cook is a word".to_owned());
    assert_eq!(
        sent_messages(&front_end),
        [to_all, (Target::Account(COOK), "/notice psst".to_owned())]
    );
}

#[test]
fn notice_to_other_room_is_sent_there() {
    let mut front_end = TestFrontEnd::new(
        ServerAge::Now,
        vec![listed("deck", 0, 0), listed("galley", 0, 0)],
        vec![],
    );
    front_end.act(Action::Open(room("deck")));
    front_end.types("/notice #1 is done");
    front_end.types("/notice #galley soup");
    let sent_to = |room: &str, text: &str| (Target::Room(room.into()), text.to_owned());
    assert_eq!(
        sent_messages(&front_end),
        [sent_to("deck", "/notice #1 is done"), sent_to("galley", "/notice soup")]
    );
}

#[test]
fn bare_q_closes_direct_conversation_but_no_room() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    front_end.types("/q cook");
    assert_eq!(front_end.screen().active.unwrap().id, ConversationId::Person(COOK));
    for _ in 0..2 {
        front_end.types("/q");
        assert_eq!(front_end.list(), [("deck".into(), 0, 0)]);
    }
    assert!(front_end.entries().pop().unwrap().0.starts_with("/q closes"));
}

#[test]
fn away_command_toggles() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
    ["/away", "/away", "/away lunch"].into_iter().for_each(|entry| front_end.types(entry));
    let reasons = front_end.requested::<SetAway>().into_iter().map(|away| away.why);
    let reason = |reason: &str| Some(reason.to_owned());
    assert_eq!(reasons.collect::<Vec<_>>(), [reason(""), None, reason("lunch")]);
}

#[test]
fn return_on_other_device_is_not_undone_after_failover() {
    let away = Where::Away { since_ms: MS, why: "lunch".into() };
    for (states, sent) in [(vec![Where::Here], 2), (vec![away, Where::Here], 1)] {
        let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
        front_end.types("/away lunch");
        for state in states {
            let account = ME;
            let nick = "bosun".to_owned();
            let rank = Rank::Member;
            let people = vec![Person { account, nick, rank, state }];
            let room = RoomId::public("deck");
            front_end.item(MembersUpdate { room, count: 1, here: 1, people }.to_item());
        }
        front_end.fails_over();
        assert_eq!(front_end.requested::<SetAway>().len(), sent);
    }
}
