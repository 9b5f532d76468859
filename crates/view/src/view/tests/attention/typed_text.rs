//! What a user has typed is not lost, and goes only where they typed it.

use super::{ANN, BOB, Team, deck};
use crate::view::tests::room;
use crate::{Action, DeliveryState, Input, PromptAction, Request, RoomAction};

/// Bob writes to `deck` while offline, and goes on to `galley`. Ann makes `deck` refuse him meanwhile.
fn refused_after(change: impl Fn(&mut Team)) -> Team {
    let mut team = Team::on_the_web();
    team.act(BOB, Action::Open(deck()));
    team.set_offline(BOB, true);
    team.types(BOB, "my report");
    team.act(BOB, Action::Open(room("galley")));
    change(&mut team);
    team.set_offline(BOB, false);
    team
}

#[test]
fn refused_message_is_pointed_out_and_survives_reloads_until_it_is_discarded() {
    let changes: [fn(&mut Team); 3] = [
        |team| team.act(ANN, Action::Rooms(RoomAction::SetArchived(true))),
        |team| team.types(ANN, "/quiet bob"),
        |team| {
            let ban = Request::Ban { nick: "bob".into(), duration_ms: 0, reason: String::new() };
            team.act(ANN, Action::Request(ban));
        },
    ];
    for change in changes {
        let mut team = refused_after(change);
        let mut bob = BOB;
        for _ in 0..2 {
            let failure = team.snapshot(bob).prompts.failures.remove(0);
            assert_eq!(failure.title, "Your message to deck was not sent.");
            assert_eq!(failure.conversation, Some(deck()));
            bob = team.restart(bob);
        }
        team.act(bob, Action::Open(deck()));
        assert_eq!(team.snapshot(bob).prompts.failures, []);
        let entry = team.entry(bob, "my report");
        assert!(matches!(entry.delivery, DeliveryState::Rejected(_)), "{entry:?}");

        team.act(bob, Action::Dismiss(entry.id));
        team.act(bob, Action::Open(room("galley")));
        let bob = team.restart(bob);
        assert_eq!(team.snapshot(bob).prompts.failures, []);
    }
}

#[test]
fn refused_message_of_a_closed_tab_is_sent_once_when_it_is_retried() {
    let mut team = refused_after(|team| team.types(ANN, "/quiet bob"));
    team.types(ANN, "/unquiet bob");
    let left = team.users[BOB].saved.clone();
    let tab = team.add_device(BOB);
    let rest = team.users[tab].view.adopt_state(&left).unwrap();
    assert_eq!(team.users[tab].view.adopt_state(&rest), None);
    team.act(tab, Action::Retry(team.entry(tab, "my report").id));
    let tab = team.restart(tab);
    assert_eq!(team.timeline(ANN), ["my report"]);
    let entries = team.active(tab).entries;
    assert_eq!(entries.iter().filter(|entry| entry.plain_text() == "my report").count(), 1);
}

#[test]
fn refused_message_outlasts_a_busy_room() {
    let mut team = refused_after(|team| team.types(ANN, "/quiet bob"));
    for _ in 0..21 {
        team.sends(ANN, 1..=10);
    }
    team.act(BOB, Action::Open(deck()));
    assert!(matches!(team.entry(BOB, "my report").delivery, DeliveryState::Rejected(_)));
}

#[test]
fn link_that_is_still_loading_does_not_take_a_typing_user_elsewhere() {
    let mut team = Team::on_the_web();
    team.types(ANN, "/join hold");
    team.types(ANN, "cargo");
    let link = team.entry(ANN, "cargo").link.unwrap();
    let now = team.servers.now.time;
    team.users[BOB].view.handle(now, Input::Action(Action::OpenMessage(link)));
    team.act(BOB, Action::SetDraft("a secr".into()));
    assert_eq!(team.active(BOB).name, "galley");

    let failure = team.snapshot(BOB).prompts.failures.remove(0);
    team.act(BOB, Action::Prompt(PromptAction::Retry(failure.id)));
    assert_eq!(team.focused(BOB).as_deref(), Some("cargo"));
    assert_eq!(team.active(BOB).draft, "");
}

#[test]
fn room_that_refuses_a_join_is_not_listed_or_reopened() {
    let mut team = Team::on_the_web();
    team.types(ANN, "/join cabin");
    team.act(ANN, Action::Request(Request::SetPrivate(true)));
    team.types(BOB, "/join cabin");
    assert!(team.active(BOB).read_only_reason.is_some());
    let names = |team: &Team, user| {
        Vec::from_iter(team.snapshot(user).conversations.into_iter().map(|row| row.name))
    };
    assert_eq!(names(&team, BOB), ["deck", "galley"]);
    let bob = team.restart(BOB);
    assert_eq!(names(&team, bob), ["deck", "galley"]);
    assert_ne!(team.active(bob).name, "cabin");
}
