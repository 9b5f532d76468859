//! Whatever raises a badge can be found, notifies, and is cleared by reading it.

use super::{ANN, BOB, Team, deck, texts};
use crate::{Action, AttentionAction, PlanAction, ReportAction, ReportRecipients, RoomAction};

/// What Bob and then Ann type, and whether Ann's last message has a badge and notifies Bob.
const CASES: &[(&[&str], &[&str], bool)] = &[
    (&[], &["news"], false),
    (&[], &["@bob news"], true),
    (&[], &["@channel news"], true),
    (&[], &["/urgent @bob news"], true),
    (&[], &["/msg bob news"], true),
    (&[], &["/group bob cid", "news"], true),
    (&["/highlight news"], &["news"], true),
    (&["/mute deck"], &["noise", "@bob news"], true),
    (&["/join deck", "root", "/join galley"], &["/thread root", "news"], true),
];

#[test]
fn each_unread_message_is_on_the_page_until_it_is_read() {
    for (case @ (bobs, anns, is_for_bob), opens) in
        CASES.iter().flat_map(|case| [(case, false), (case, true)])
    {
        let mut team = Team::on_the_web();
        team.add("cid", Vec::new(), true);
        bobs.iter().for_each(|text| team.types(BOB, text));
        anns.iter().for_each(|text| team.types(ANN, text));
        let waiting = |team: &Team| {
            team.snapshot(BOB).conversations.into_iter().find(|row| row.unread + row.mentions > 0)
        };
        let row = waiting(&team).unwrap_or_else(|| panic!("{case:?}"));
        assert_eq!(row.mentions, u8::from(*is_for_bob), "{case:?}");
        assert_eq!(team.notified(BOB).len(), usize::from(*is_for_bob), "{case:?}");

        team.attend(BOB, AttentionAction::PreviewUnread(vec![row.id]));
        let (_, entries) = team.snapshot(BOB).unread.remove(0);
        assert!(
            matches!(&texts(&entries)[..], [text] if text.ends_with("news")),
            "{case:?}: {entries:?}"
        );
        assert_eq!(waiting(&team).as_ref(), Some(&row), "{case:?}");

        if opens {
            team.act(BOB, Action::OpenMessage(entries[0].link.clone().unwrap()));
            let active = team.active(BOB);
            let replies = active.thread.iter().flat_map(|thread| &thread.replies);
            team.attend(
                BOB,
                AttentionAction::Shown(
                    active.entries.iter().chain(replies).map(|entry| entry.id).collect(),
                ),
            );
            team.act(BOB, Action::MarkRead(active.entries.last().unwrap().id));
            team.types(BOB, "/join galley");
        } else {
            team.attend(BOB, AttentionAction::MarkConversationRead(row.id));
        }
        assert_eq!((waiting(&team), team.unread_items(BOB)), (None, 0), "{case:?}, {opens}");
    }
}

#[test]
fn covered_conversation_keeps_its_badge() {
    let mut team = Team::on_the_web();
    team.types(BOB, "/msg ann hello");
    team.act(BOB, Action::SetCovered(true));
    team.types(ANN, "/msg bob news");
    assert!(team.snapshot(BOB).conversations.iter().any(|row| row.is_active && row.mentions == 1));
}

#[test]
fn reminder_that_was_due_while_offline_waits_until_it_is_done() {
    let mut team = Team::on_the_web();
    team.types(ANN, "tea");
    let link = team.entry(ANN, "tea").link.unwrap();
    team.set_offline(ANN, true);
    team.act(
        ANN,
        Action::Plans(PlanAction::Remind(link.clone(), Some(team.snapshot(ANN).clock_ms + 1000))),
    );
    team.set_offline(ANN, false);
    assert_eq!(team.notified(ANN), ["Reminder: tea"]);
    assert_eq!(team.unread_items(ANN), 1);
    assert!(team.snapshot(ANN).plans.unwrap().reminders[0].is_due);
    team.act(ANN, Action::Plans(PlanAction::Remind(link, None)));
    assert_eq!(team.unread_items(ANN), 0);
}

#[test]
fn reminders_that_are_due_together_notify_once_and_not_again_after_a_restart() {
    let mut team = Team::on_the_web();
    let due_ms = team.snapshot(ANN).clock_ms + 20_000;
    for text in ["tea", "cake"] {
        team.types(ANN, text);
        let link = team.entry(ANN, text).link.unwrap();
        team.act(ANN, Action::Plans(PlanAction::Remind(link, Some(due_ms))));
    }
    team.pass(20_000);
    assert_eq!(team.notified(ANN), ["Reminder: tea · Reminder: cake"]);
    let ann = team.restart(ANN);
    assert_eq!(team.unread_items(ann), 2);
    assert_eq!(team.notified(ann), [""; 0]);
}

#[test]
fn failed_scheduled_message_waits_until_it_is_deleted() {
    let mut team = Team::on_the_web();
    team.act(BOB, Action::Open(deck()));
    team.act(BOB, Action::SetDraft("later".into()));
    team.act(BOB, Action::Plans(PlanAction::SendLater(team.snapshot(BOB).clock_ms + 10_000)));
    team.act(ANN, Action::Rooms(RoomAction::SetArchived(true)));
    team.pass(60_000);
    assert_eq!(team.notified(BOB), ["Your scheduled message was not sent."]);
    assert_eq!(team.unread_items(BOB), 1);
    let failed = team.snapshot(BOB).plans.unwrap().scheduled.remove(0);
    team.act(BOB, Action::Plans(PlanAction::Cancel(failed.link)));
    assert_eq!(team.unread_items(BOB), 0);
}

#[test]
fn report_waits_until_it_is_closed() {
    let mut team = Team::on_the_web();
    let cid = team.add("cid", Vec::new(), true);
    team.types(cid, "spam");
    team.act(BOB, Action::Reports(ReportAction::Prepare(team.entry(cid, "spam").link.unwrap())));
    team.act(BOB, Action::Reports(ReportAction::File(ReportRecipients::Moderators, "rude".into())));
    assert_eq!(team.notified(ANN), [""; 0], "a report only raises the badge");
    assert_eq!(team.unread_items(ANN), 1);
    let reported = team.snapshot(ANN).reports.unwrap().queue.remove(0);
    team.act(ANN, Action::Reports(ReportAction::Close(reported.link)));
    assert_eq!(team.unread_items(ANN), 0);
}

#[test]
fn only_a_moderator_sets_the_section_that_members_see() {
    let mut team = Team::on_the_web();
    let cid = team.add("cid", Vec::new(), true);
    for (user, typed, shown) in [
        (ANN, " Our  ship", "Our ship"),
        (cid, "Mine", "Our ship"),
        (ANN, &"x".repeat(41), "Our ship"),
        (ANN, "", ""),
    ] {
        team.act(user, Action::Rooms(RoomAction::SetSection(typed.into())));
        assert_eq!(team.snapshot(BOB).conversations[0].section, shown);
    }
}
