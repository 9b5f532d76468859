//! Group conversations and notes to self.

use super::*;

fn group_of(team: &Team, user: usize) -> Option<ConversationId> {
    team.snapshot(user).conversations.iter().map(|it| it.id).find(|it| it.is_group_conversation())
}

#[test]
fn group_notifies_like_direct_messages_and_returns_after_it_is_closed() {
    let mut team = Team::new();
    team.add("cid", Vec::new(), true);
    team.types(ANN, "/group bob cid");
    team.types(ANN, "lunch?");
    assert_eq!(team.notified(BOB), ["lunch?"]);
    let group = group_of(&team, BOB).unwrap();
    team.types(BOB, "/group cid ann");
    let active = team.active(BOB);
    assert_eq!((active.id, active.group.unwrap().len()), (group, 2));

    team.look_at(BOB, "lunch?");
    team.types(BOB, "/leave");
    assert_eq!(group_of(&team, BOB), None);
    let bob = team.restart(BOB);
    assert_eq!(group_of(&team, bob), None);
    team.types(ANN, "now");
    assert_eq!(team.notified(bob), ["now"]);
    team.act(bob, Action::Open(group));
    assert_eq!(team.timeline(bob), ["lunch?", "now"]);
}

#[test]
fn reply_in_a_thread_reopens_a_closed_conversation() {
    for (bob_opens, ann_opens) in [("/group ann cid", "/group bob cid"), ("/msg ann", "/msg bob")] {
        for is_offline in [false, true] {
            let mut team = Team::new();
            team.add("cid", Vec::new(), true);
            team.types(BOB, bob_opens);
            team.types(BOB, "lunch?");
            let conv = team.active(BOB).id;
            let badge = |team: &Team| {
                let rows = team.snapshot(BOB).conversations;
                rows.iter().find(|row| row.id == conv).map(|row| row.mentions)
            };
            team.types(BOB, "/leave");
            team.set_offline(BOB, is_offline);
            assert_eq!(badge(&team), None);

            for text in [ann_opens, "/thread lunch?", "yes"] {
                team.types(ANN, text);
            }
            if is_offline {
                team.set_offline(BOB, false);
            } else {
                assert_eq!(team.notified(BOB), ["yes"]);
            }
            assert_eq!(badge(&team), Some(1), "{bob_opens}, offline: {is_offline}");
        }
    }
}

#[test]
fn notes_to_self_reach_the_users_other_devices_without_notifying() {
    let mut team = Team::new();
    let phone = team.add_device(ANN);
    team.types(ANN, "/msg ann buy rope");
    team.types(phone, "/msg ann");
    assert_eq!(team.timeline(phone), ["buy rope"]);
    assert!(team.notified(phone).is_empty());
}
