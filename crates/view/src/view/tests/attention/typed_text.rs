//! What a user has typed is not lost, and goes only where they typed it.

use super::{ANN, BOB, Team, deck};
use crate::view::tests::room;
use crate::{
    Action, AttentionAction, DeliveryState, Input, PlanAction, PromptAction, Request, RoomAction,
};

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
        team.snapshot(user).conversations.into_iter().map(|row| row.name).collect::<Vec<_>>()
    };
    assert_eq!(names(&team, BOB), ["deck", "galley"]);
    let bob = team.restart(BOB);
    assert_eq!(names(&team, bob), ["deck", "galley"]);
    assert_ne!(team.active(bob).name, "cabin");
}

#[test]
fn message_for_a_room_that_is_lost_during_a_reload_is_refused_and_kept() {
    let commands = ["/kick bob", "/delete deck"];
    for (command, has_id) in
        commands.into_iter().flat_map(|command| [(command, false), (command, true)])
    {
        let mut team = Team::on_the_web();
        team.act(BOB, Action::Open(deck()));
        if has_id {
            // The connection is dead, but Bob doesn't know yet, so he can't tell whether the message has arrived.
            let connections = std::mem::take(&mut team.users[BOB].connections);
            for action in [Action::SetDraft("my report".into()), Action::Submit] {
                team.users[BOB].view.handle(team.servers.now.time, Input::Action(action));
            }
            team.exchange();
            team.users[BOB].connections = connections;
            team.set_offline(BOB, true);
        } else {
            team.set_offline(BOB, true);
            team.types(BOB, "my report");
        }
        team.act(BOB, Action::Open(room("galley")));
        team.types(ANN, command);
        team.act(ANN, Action::Prompt(PromptAction::Confirm));
        let bob = team.restart(BOB);
        let failures = team.snapshot(bob).prompts.failures;
        assert_eq!(failures.len(), 1, "{command}, {has_id}");
        assert!(!failures[0].reason.contains("new room"), "{failures:?}");
        let bob = team.restart(bob);
        team.act(bob, Action::Open(deck()));
        assert!(team.entry(bob, "my report").author.unwrap().is_me);
    }
}

#[test]
fn draft_of_a_thread_opens_after_its_first_message_is_deleted() {
    let mut team = Team::on_the_web();
    team.types(ANN, "root");
    team.act(BOB, Action::Open(deck()));
    team.act(BOB, Action::OpenThread(team.entry(BOB, "root").id));
    team.act(BOB, Action::InThread(Box::new(Action::SetDraft("my answer".into()))));
    team.act(BOB, Action::Open(room("galley")));
    team.act(ANN, Action::DeleteMessage(team.entry(ANN, "root").id));
    let draft = team.snapshot(BOB).plans.unwrap().drafts.remove(0);
    let open = PlanAction::OpenThreadDraft(draft.conversation, draft.thread.unwrap());
    team.act(BOB, Action::Plans(open));
    assert_eq!(team.thread(BOB).draft, "my answer");
    assert!(team.snapshot(BOB).prompts.has_unsent_text);
    team.act(BOB, Action::InThread(Box::new(Action::SetDraft(String::new()))));
    assert!(!team.snapshot(BOB).prompts.has_unsent_text);
}

#[test]
fn urgent_draft_stays_urgent_after_a_reload() {
    let mut team = Team::on_the_web();
    team.act(ANN, Action::SetDraft("@bob fire".into()));
    team.attend(ANN, AttentionAction::SetUrgent(true));
    let ann = team.restart(ANN);
    assert!(team.active(ann).is_draft_urgent);
}

#[test]
fn scheduled_text_whose_confirmation_was_lost_is_no_draft_after_a_reload() {
    let mut team = Team::on_the_web();
    team.act(ANN, Action::SetDraft("later".into()));
    let later = Action::Plans(PlanAction::SendLater(team.snapshot(ANN).clock_ms + 3_600_000));
    team.users[ANN].view.handle(team.servers.now.time, Input::Action(later));
    team.send_requests(ANN);
    team.servers.settle();
    let ann = team.restart(ANN);
    assert_eq!(team.snapshot(ann).plans.unwrap().scheduled.len(), 1);
    assert_eq!(team.active(ann).draft, "");
}
