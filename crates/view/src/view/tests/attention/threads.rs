//! Threads that stay out of the room.

use super::*;
use crate::model::{DeliveryState, FileMessage, PreparedFile};

/// Bob has started a thread in `deck`, and Ann has it open.
fn with_thread() -> Team {
    let mut team = Team::new();
    team.act(BOB, Action::Open(deck()));
    team.types(BOB, "root");
    team.types(ANN, "/thread root");
    team
}

#[test]
fn replies_stay_in_their_thread_unless_they_are_also_sent_to_the_room() {
    let mut team = with_thread();
    team.types(ANN, "one");
    team.types(ANN, "/broadcast");
    team.types(ANN, "two");
    team.act(ANN, Action::InThread(Action::SetDraft("three".into()).into()));
    team.act(ANN, Action::InThread(Action::Submit.into()));
    team.act(ANN, Action::Reply(team.entry(ANN, "root").id, "four".into()));
    assert_eq!(texts(&team.thread(ANN).replies), ["one", "two", "three", "four"]);
    let phone = team.add_device(BOB);
    for user in [ANN, BOB, phone] {
        assert_eq!(team.timeline(user), ["root", "two", "four"]);
    }
    assert_eq!(team.entry(BOB, "root").thread.unwrap().new_replies, 4);
    team.look_at(BOB, "four");
    let preview = team.entry(BOB, "root").thread.unwrap();
    assert_eq!((preview.repliers[0].nick.as_str(), preview.new_replies), ("ann", 2));
    assert_eq!(preview.last_reply_ms, team.entry(BOB, "four").time_ms);
}

#[test]
fn thread_reports_that_it_hides_the_reply_of_a_blocked_user() {
    let mut team = with_thread();
    team.types(BOB, "/block ann");
    team.types(ANN, "one");
    team.types(BOB, "/thread root");
    assert!(team.thread(BOB).replies.is_empty());
    assert!(team.thread(BOB).has_blocked);
    assert!(!team.thread(ANN).has_blocked);
}

#[test]
fn mention_by_a_blocked_user_makes_nobody_follow_its_thread() {
    for (root, first_reply) in [("root for @bob", "one"), ("root", "one for @bob")] {
        let mut team = Team::new();
        let cid = team.add("cid", Vec::new(), true);
        team.types(BOB, "/block ann");
        team.types(ANN, root);
        team.act(ANN, Action::Reply(team.entry(ANN, root).id, first_reply.into()));
        team.act(cid, Action::Reply(team.entry(cid, root).id, "two".into()));
        team.pass(2000);
        assert_eq!((team.notified(BOB), team.unread_items(BOB)), (vec![], 0), "{root}");

        // The mention and the thread.
        team.types(BOB, "/unblock ann");
        assert_eq!(team.unread_items(BOB), 2, "{root}");
    }
}

#[test]
fn count_of_new_replies_includes_those_that_mention_the_user() {
    let mut team = with_thread();
    for (text, count) in [("@bob one", 1), ("two", 2), ("@bob three", 3)] {
        team.types(ANN, text);
        assert_eq!(team.entry(BOB, "root").thread.unwrap().new_replies, count, "{text}");
    }
}

#[test]
fn count_of_new_replies_includes_a_mention_that_is_not_loaded() {
    let mut team = with_thread();
    team.types(BOB, "/join galley");
    team.types(ANN, "@bob one");

    // More than a page of replies follows, so opening the room doesn't load the mention.
    team.sends(ANN, 1..=70);
    let phone = team.add_device(BOB);
    team.pass(2000);

    assert_eq!(team.entry(phone, "root").thread.unwrap().new_replies, 71);
}

#[test]
fn file_from_the_thread_stays_in_it() {
    let mut team = with_thread();
    let name = "plan.txt".to_owned();
    let hash = "ab".repeat(32);
    let file = PreparedFile { name, size: 4, hash, ..PreparedFile::default() };
    let message =
        FileMessage { conversation: deck(), in_thread: true, file, caption: String::new() };
    team.act(ANN, Action::SendFile(message));
    assert_eq!((team.timeline(BOB), team.entry(BOB, "root").reply_count), (vec!["root".into()], 1));
}

#[test]
fn thread_opens_at_its_first_unread_reply_and_is_read_as_far_as_shown() {
    let mut team = with_thread();
    team.types(BOB, "/join galley");
    team.sends(ANN, 1..=70);
    assert_eq!(team.badges(BOB), (0, 1));
    team.types(BOB, "/activity threads");
    assert_eq!(team.items(BOB), ["70 new replies in deck: m70"]);
    team.types(BOB, "/goto 1");
    let thread = team.thread(BOB);
    assert_eq!(thread.focus.unwrap().entry, team.entry(BOB, "m1").id);
    assert!(thread.is_following && thread.replies[0].is_first_unread);
    team.attend(BOB, Shown(ids(&thread.replies[..10])));
    team.pass(1000);
    assert_eq!(team.items(BOB), ["60 new replies in deck: m70"]);
    team.attend(BOB, Shown(ids(&thread.replies[60..])));
    assert_eq!(team.unread_items(BOB), 0);
}

#[test]
fn room_with_a_long_thread_opens_with_its_own_messages() {
    let mut team = with_thread();
    team.sends(ANN, 1..=120);
    let phone = team.add_device(BOB);
    assert_eq!(team.timeline(phone), ["root"]);
}

#[test]
fn link_to_a_reply_opens_its_thread_however_far_back_it_is() {
    let mut team = with_thread();
    team.types(ANN, "@bob here");
    team.sends(ANN, 1..=260);
    let link = team.entry(ANN, "@bob here").link.unwrap();
    for user in [BOB, team.add_device(BOB)] {
        team.act(user, Action::OpenMessage(link.clone()));
        let thread = team.thread(user);
        assert_eq!(thread.focus.unwrap().entry, team.entry(user, "@bob here").id);
        assert!(thread.has_unloaded_newer);
        team.attend(user, JumpToLatestReply);
        assert_eq!(team.thread(user).replies.last().unwrap().plain_text(), "m260");
    }
}

#[test]
fn unfollowed_thread_neither_notifies_nor_counts() {
    let mut team = with_thread();
    team.types(ANN, "one");
    assert_eq!(team.notified(BOB), ["one"], "although the room is on screen");
    team.types(BOB, "/thread root");
    team.types(BOB, "/unfollow");
    assert!(!team.thread(BOB).is_following);
    team.act(BOB, Action::CloseThread);
    team.types(ANN, "two");
    assert_eq!((team.notified(BOB), team.unread_items(BOB)), (vec![], 0));
}

#[test]
fn thread_stays_reachable_when_its_first_message_is_deleted() {
    let mut team = with_thread();
    team.sends(ANN, 1..=2);
    team.act(BOB, Action::DeleteMessage(team.entry(BOB, "root").id));
    for user in [BOB, team.add_device(BOB)] {
        assert_eq!(team.timeline(user), ["This message was deleted."]);
        team.look_at(user, "This message was deleted.");
        assert_eq!(team.entry(user, "This message was deleted.").reply_count, 2);
        team.types(user, "/thread");
        assert_eq!(texts(&team.thread(user).replies), ["m1", "m2"]);
    }
    for reply in team.thread(ANN).replies {
        team.act(ANN, Action::DeleteMessage(reply.id));
    }
    assert!(team.timeline(BOB).is_empty());
}

#[test]
fn failed_reply_stays_in_its_thread_and_is_retried_there() {
    let mut team = with_thread();
    team.types(BOB, "/thread root");
    team.set_offline(BOB, true);
    team.types(BOB, "late");
    assert_eq!(team.entry(BOB, "late").delivery, DeliveryState::Sending);
    team.act(ANN, Action::RunCommand("/quiet bob".into()));
    team.set_offline(BOB, false);
    let failed = team.thread(BOB).replies.remove(0);
    assert!(matches!(failed.delivery, DeliveryState::Rejected(_)));
    assert!(!texts(&team.active(BOB).entries).contains(&"late".to_owned()));
    team.act(ANN, Action::RunCommand("/unquiet bob".into()));
    team.act(BOB, Action::Retry(failed.id));
    assert_eq!(texts(&team.thread(ANN).replies), ["late"]);
    assert_eq!(team.timeline(ANN), ["root"]);
}

#[test]
fn offline_reply_makes_only_unseen_replies_unread() {
    for is_answered_meanwhile in [false, true] {
        let mut team = Team::new();
        for text in ["root", "/thread root", "seen"] {
            team.types(ANN, text);
        }
        team.act(BOB, Action::Open(deck()));
        team.types(BOB, "/thread root");

        team.set_offline(BOB, true);
        team.types(BOB, "late");
        team.act(BOB, Action::CloseThread);
        if is_answered_meanwhile {
            team.types(ANN, "unseen");
        }
        team.set_offline(BOB, false);

        let thread = team.entry(BOB, "root").thread.unwrap();
        assert_eq!(thread.new_replies, u8::from(is_answered_meanwhile));
        assert_eq!(team.unread_items(BOB), u32::from(is_answered_meanwhile));
    }
}

#[test]
fn reply_from_the_timeline_makes_no_earlier_reply_unread() {
    let mut team = Team::new();
    team.act(BOB, Action::Open(deck()));
    for text in ["root", "/thread root", "earlier"] {
        team.types(ANN, text);
    }

    team.act(BOB, Action::Reply(team.entry(BOB, "root").id, "inline".into()));
    team.pass(2000);
    assert_eq!(team.unread_items(BOB), 0);

    // Bob now follows the thread. If Bob replies again, the unseen replies stay unread.
    team.types(ANN, "unseen");
    team.act(BOB, Action::Reply(team.entry(BOB, "root").id, "again".into()));
    team.pass(2000);
    assert_eq!(team.entry(BOB, "root").thread.unwrap().new_replies, 1);
}

#[test]
fn mention_in_a_followed_thread_counts_and_is_listed_once() {
    let mut team = with_thread();
    team.types(BOB, "/join galley");
    team.types(ANN, "@bob look");
    team.types(BOB, "/activity");
    assert_eq!((team.unread_items(BOB), team.items(BOB).len()), (1, 1));
    team.types(ANN, "and this");
    team.pass(3000);
    assert_eq!(team.unread_items(BOB), 2);
    assert_eq!(team.panel(BOB).items[0].subject.as_deref(), Some("root"));
}

#[test]
fn reply_can_be_marked_as_unread() {
    let mut team = with_thread();
    team.sends(ANN, 1..=2);
    team.types(BOB, "/thread root");
    let read = |team: &mut Team| team.attend(BOB, Shown(ids(&team.thread(BOB).replies)));
    read(&mut team);
    assert_eq!(team.unread_items(BOB), 0);
    team.attend(BOB, MarkUnread(team.entry(BOB, "m2").id));
    assert_eq!((team.unread_items(BOB), team.badges(BOB).0), (1, 0));
    team.types(BOB, "/thread root");
    read(&mut team);
    assert_eq!(team.unread_items(BOB), 0);
}
