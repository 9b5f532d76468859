//! Activity, thread summaries, urgent messages, and what counts as shown.

use chatty_view::{
    Action, ActivityFilter, ActivityItem, ActivityKind, ActivityPanel, ActivityState,
    AttentionAction, MessageStatus, RequestStatus, Thread, ThreadPreview, Urgency, Viewport,
};

use super::*;
use crate::terminal::thread::ThreadView;

const COLOURLESS: Theme = Theme { links: HyperlinkMode::Plain, ..Theme::PLAIN };

fn authors(nicks: &[&str]) -> Vec<Author> {
    nicks.iter().filter_map(|nick| message(nick, (0, 0), Vec::new()).author).collect()
}

fn attend(action: AttentionAction) -> ClickTarget {
    ClickTarget::Act(Action::Attention(action))
}

/// A thread without its first message, another thread, and an urgent message.
fn busy_deck() -> Snapshot {
    let gone = fixture!(TimelineEntry {
        kind: EntryKind::Event,
        author: None,
        is_placeholder: true,
        reply_count: 1,
        thread: Some(ThreadPreview::default()),
        ..message("", (9, 0), vec![text("This message was deleted.")])
    });
    let repliers = authors(&["cook", "bosun", "engineer"]);
    let last_reply_ms = NOW_MS - 5 * MINUTE_MS;
    let pump = fixture!(TimelineEntry {
        reply_count: 6,
        is_saved: true,
        thread: Some(fixture!(ThreadPreview { repliers, last_reply_ms, new_replies: 2 })),
        ..message("mate", (9, 12), vec![text("Pump service on Friday?")])
    });
    let urgency = fixture!(Urgency {
        acknowledged: authors(&["cook"]),
        waiting: authors(&["bosun", "engineer"]),
        needs_my_acknowledgement: true,
        missing_sites: vec!["harbour".to_owned()],
    });
    let urgent = fixture!(TimelineEntry {
        urgency: Some(urgency),
        link: Some("message/compressor".to_owned()),
        ..message("skipper", (17, 30), vec![text("Check the compressor now.")])
    });
    let activity = Some(fixture!(ActivityState { unread: 2 }));
    fixture!(Snapshot { activity, ..ship_with(vec![gone, pump, urgent]) })
}

fn with_panel(panel: ActivityPanel) -> Snapshot {
    let activity = Some(fixture!(ActivityState { unread: 2, panel: Some(panel) }));
    fixture!(Snapshot { activity, ..busy_deck() })
}

fn item(kind: ActivityKind, title: &str, nick: &str, content: &str) -> ActivityItem {
    fixture!(ActivityItem {
        kind,
        title: title.to_owned(),
        author: authors(&[nick]).remove(0),
        time_ms: NOW_MS,
        excerpt: vec![text(content)],
        is_unread: true,
    })
}

#[test]
fn threads_and_urgent_messages_are_readable_without_colours_at_all_sizes() {
    for size in [(80, 20), (40, 22)] {
        let (buffer, drawn) = painted(size, &busy_deck(), &COLOURLESS, |_| {});
        snapshot(&format!("attention-{}x{}", size.0, size.1), &buffer);
        for (text, target) in [
            ("Activity", ClickTarget::Activity),
            ("1 reply", ClickTarget::Act(Action::OpenThread(EntryId(1)))),
            ("2 new", ClickTarget::Act(Action::OpenThread(EntryId(2)))),
            ("[Acknowledge]", attend(AttentionAction::Acknowledge(EntryId(3)))),
        ] {
            assert_eq!(hit(&drawn, find(&buffer, text)), Some(&target));
        }
    }
}

#[test]
fn unsent_acknowledgement_replaces_the_button() {
    let urgency =
        fixture!(Urgency { needs_my_acknowledgement: true, is_acknowledgement_unsent: true });
    let urgent = fixture!(TimelineEntry {
        urgency: Some(urgency),
        ..message("skipper", (17, 30), vec![text("Check the compressor now.")])
    });

    let (buffer, _) = painted((80, 20), &ship_with(vec![urgent]), &COLOURLESS, |_| {});
    let seen = picture(&buffer);
    assert!(seen.contains("not sent yet") && !seen.contains("[Acknowledge]"), "{seen}");
}

#[test]
fn activity_pane_covers_the_conversation_at_all_sizes() {
    let old = item(ActivityKind::Mention, "Mention in watch-plan", "radio", "@bosun 4 to 8?");
    let items = vec![
        item(ActivityKind::Urgent, "Urgent in deck", "skipper", "Check the compressor now."),
        item(
            ActivityKind::Thread,
            "2 new replies in the-long-engine-room",
            "cook",
            "Friday works if the parts arrive.",
        ),
        fixture!(ActivityItem { is_unread: false, time_ms: FRIDAY_MS - 1, ..old }),
    ];
    let screen = with_panel(fixture!(ActivityPanel { status: RequestStatus::Done, items }));
    for size in [(80, 14), (40, 14)] {
        let (buffer, drawn) = painted(size, &screen, &COLOURLESS, |own| own.activity = Some(1));
        snapshot(&format!("activity-{}x{}", size.0, size.1), &buffer);
        assert_eq!((drawn.lowest, drawn.shown.len()), (None, 0), "nothing is read behind it");
        for (text, target) in [
            ("Mention in", ClickTarget::SwitcherMatch(2)),
            ("Saved", attend(AttentionAction::OpenActivity(ActivityFilter::Saved))),
            ("Mark all", attend(AttentionAction::MarkActivityRead)),
        ] {
            assert_eq!(hit(&drawn, find(&buffer, text)), Some(&target));
        }
    }
}

#[test]
fn empty_activity_pane_says_why() {
    for (status, is_incomplete, reason) in [
        (RequestStatus::Done, false, "You are all caught up."),
        (RequestStatus::Done, true, "Some may be missing"),
        (RequestStatus::Pending, false, "Loading…"),
        (RequestStatus::Failed("No server answers.".into()), false, "No server answers."),
    ] {
        let filter = ActivityFilter::Unread;
        let screen = with_panel(fixture!(ActivityPanel { filter, status, is_incomplete }));
        let seen = picture(&drawn((80, 12), &screen, |own| own.activity = Some(0)).0);
        assert!(seen.contains("All [Unread] Mentions") && seen.contains(reason), "{seen}");
    }
}

#[test]
fn open_thread_has_its_divider_and_checkboxes() {
    let mut screen = busy_deck();
    let conversation = active(&mut screen);
    let reply = fixture!(TimelineEntry {
        id: EntryId(12),
        is_first_unread: true,
        ..message("cook", (17, 28), vec![text("Friday works.")])
    });
    conversation.thread = Some(fixture!(Thread {
        root: Some(conversation.entries[1].clone()),
        root_status: MessageStatus::Loaded,
        replies: vec![reply],
        is_following: true,
    }));
    ThreadView::default().show(conversation, &Viewport::new(20, None));
    let (buffer, drawn) = painted((40, 14), &screen, &COLOURLESS, |_| {});
    snapshot("thread-40x14", &buffer);
    assert_eq!(drawn.shown, [EntryId(12), EntryId(2)]);
    for (text, action) in [
        ("[ ] Also send to deck", AttentionAction::SetAlsoSendToRoom(true)),
        ("[x] Follow", AttentionAction::SetFollowing(false)),
    ] {
        assert_eq!(hit(&drawn, find(&buffer, text)), Some(&attend(action)));
    }
}

#[test]
fn entry_is_shown_only_if_enough_of_it_is_visible() {
    // The timeline has six rows. Each entry has this many, and the last has some below the edge.
    let shown = |heights: &[usize], rows_below: u16| -> Vec<u64> {
        let entry =
            |rows: &usize| message("cook", (16, 0), vec![text(&vec!["a"; *rows].join("\n"))]);
        let screen = ship_with(heights.iter().map(entry).collect());
        let (_, drawn) = drawn((80, 12), &screen, |own| own.rows_below = rows_below);
        assert_eq!(drawn.timeline_rows, 6);
        drawn.shown.iter().rev().map(|id| id.0).collect()
    };
    assert_eq!(shown(&[1, 1, 5], 0), [2, 3]);
    assert_eq!(shown(&[3, 5], 0), [2]);
    assert_eq!(shown(&[1, 3], 2), [1]);
    assert_eq!(shown(&[1, 3], 1), [1, 2]);
    assert_eq!(shown(&[1, 30], 10), [2]);

    let help = Help::keys();
    let switcher = SwitcherView::default();
    assert_eq!(drawn((80, 24), &ship(), |own| own.help = Some(&help)).1.shown, []);
    assert_eq!(drawn((80, 24), &ship(), |own| own.switcher = Some(&switcher)).1.shown, []);
}

#[test]
fn no_name_or_excerpt_becomes_an_escape_sequence_at_any_size() {
    let bad = "\x1b[2J\u{9b}\x07";
    let items = vec![item(ActivityKind::Mention, bad, bad, bad)];
    let mut screen = with_panel(fixture!(ActivityPanel { items }));
    let urgent = &mut active(&mut screen).entries[2];
    urgent.urgency = Some(fixture!(Urgency { waiting: authors(&[bad; 16]) }));
    urgent.thread = Some(fixture!(ThreadPreview { repliers: authors(&[bad]) }));
    for size in [(20, 5), (20, 8), (60, 5), (80, 40)] {
        for selected in [None, Some(0)] {
            let seen = picture(&drawn(size, &screen, |own| own.activity = selected).0);
            assert!(seen.contains('\u{fffd}'), "{seen}");
            assert!(!seen.contains(|c: char| c.is_control() && c != '\n'), "{seen:?}");
        }
    }
}
