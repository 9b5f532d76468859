//! Commands that users of other chat programs type out of habit.

use chatty_core::chat::features::members::away::SetAway;
use chatty_core::chat::features::members::member_list::{MembersUpdate, Person, State as Where};

use super::*;

/// The messages sent, with their targets.
fn said(face: &TestFrontEnd) -> Vec<(Target, String)> {
    face.said.iter().map(|send| (send.to.clone(), send.text.clone())).collect()
}

#[test]
fn message_for_other_room_is_sent_there_or_nowhere() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    face.types("/msg #tea psst");
    assert_eq!((face.said.len(), face.view.draft()), (0, "/msg #tea psst"));
    face.types("/msg #galley is there soup?");
    assert_eq!(said(&face), [(Target::Room("galley".into()), "is there soup?".to_owned())]);
    assert_eq!(face.screen().active.unwrap().id, room("galley"));
}

#[test]
fn notice_to_present_user_reaches_only_them() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/notice cook is a word");
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.types("/notice cook psst");
    let to_all = (Target::Room("deck".into()), "/notice cook is a word".to_owned());
    assert_eq!(said(&face), [to_all, (Target::Account(COOK), "/notice psst".to_owned())]);
}

#[test]
fn notice_to_other_room_is_sent_there() {
    let mut face =
        TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    face.types("/notice #1 is done");
    face.types("/notice #galley soup");
    let told = |room: &str, text: &str| (Target::Room(room.into()), text.to_owned());
    assert_eq!(said(&face), [told("deck", "/notice #1 is done"), told("galley", "/notice soup")]);
}

#[test]
fn bare_q_closes_direct_conversation_but_no_room() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/q cook");
    assert_eq!(face.screen().active.unwrap().id, ConversationId::Person(COOK));
    for _ in 0..2 {
        face.types("/q");
        assert_eq!(face.list(), [("deck".into(), 0, 0)]);
    }
    assert!(face.lines().pop().unwrap().0.starts_with("/q closes"));
}

#[test]
fn away_command_toggles() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
    ["/away", "/away", "/away lunch"].into_iter().for_each(|line| face.types(line));
    let told = face.asked::<SetAway>().into_iter().map(|away| away.why);
    let why = |why: &str| Some(why.to_owned());
    assert_eq!(told.collect::<Vec<_>>(), [why(""), None, why("lunch")]);
}

#[test]
fn return_on_other_device_is_not_undone_after_failover() {
    let away = Where::Away { since_ms: MS, why: "lunch".into() };
    for (states, said) in [(vec![Where::Here], 2), (vec![away, Where::Here], 1)] {
        let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
        face.types("/away lunch");
        for state in states {
            let (account, nick, rank) = (ME, "bosun".to_owned(), Rank::Member);
            let people = vec![Person { account, nick, rank, state }];
            let room = RoomId::public("deck");
            face.item(Item::Fact(MembersUpdate { room, count: 1, here: 1, people }.to_fact()));
        }
        face.fails_over();
        assert_eq!(face.asked::<SetAway>().len(), said);
    }
}
