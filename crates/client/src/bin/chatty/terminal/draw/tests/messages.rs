//! Formatting, replies, reactions, threads and search.

use chatty_view::{
    Action, ComposerMode, MessageStatus, Quote, ReactionSummary, RequestStatus, SearchMatch,
    SearchState, Thread, Viewport,
};

use super::*;
use crate::terminal::input::search::SearchPanel;
use crate::terminal::input::selection::SelectionAction;
use crate::terminal::thread::ThreadView;

fn reaction(emoji: &str, names: &[&str]) -> ReactionSummary {
    fixture!(ReactionSummary {
        emoji: emoji.to_owned(),
        count: names.len() as u32,
        is_mine: names.contains(&"bosun"),
        names: names.iter().map(ToString::to_string).collect(),
    })
}

fn quote_of(entry: &TimelineEntry) -> Quote {
    fixture!(Quote {
        state: MessageStatus::Loaded,
        author: entry.author.clone(),
        text: entry.plain_text(),
        link: "message/wind".to_owned(),
    })
}

/// A message with reactions, and the user's edited reply to it.
fn discussion() -> Snapshot {
    let wind = fixture!(TimelineEntry {
        reactions: vec![reaction("👍", &["cook", "bosun", "radio"]), reaction("⚓", &["mate"])],
        reply_count: 2,
        ..message(
            "skipper",
            (16, 2),
            vec![text("Wind turns south-west tonight. Second anchor, please.")]
        )
    });
    let reply = fixture!(TimelineEntry {
        quote: Some(quote_of(&wind)),
        link: Some("message/chain".to_owned()),
        is_edited: true,
        can_edit: true,
        can_delete: true,
        can_react: true,
        can_reply: true,
        ..message("bosun", (16, 5), vec![text("Sixty metres of chain?")])
    });
    let mut screen = ship_with(vec![wind, reply]);
    active(&mut screen).typing = vec!["cook".to_owned()];
    screen
}

fn formatted() -> Snapshot {
    let styles = vec![
        TextSpan::Bold(vec![text("Gale "), TextSpan::Italic(vec![text("warning")])]),
        text(" for "),
        TextSpan::Strikethrough(vec![text("Monday")]),
        text(" tonight, see "),
        TextSpan::LabelledLink {
            label: vec![text("the forecast")],
            url: "https://example.org/gale".to_owned(),
        },
    ];
    let items = vec![
        vec![
            text("Lash everything on deck that could move in the night"),
            TextSpan::List { start: None, items: vec![vec![text("the dinghy")]] },
        ],
        vec![text("Use "), TextSpan::Code("gear 2".to_owned())],
    ];
    let blocks = vec![
        TextSpan::BlockQuote(vec![text("South-west 7 to 8, later 9, with a very rough sea")]),
        text("So:"),
        TextSpan::List { start: Some(9), items },
        TextSpan::CodeBlock("winch  --slow".to_owned()),
    ];
    ship_with(vec![message("radio", (16, 20), styles), message("mate", (16, 21), blocks)])
}

#[test]
fn formatted_text_is_styled_and_blocks_wrap_with_their_indent() {
    let (buffer, drawn) = drawn((80, 24), &formatted(), |_| {});
    snapshot("formatting", &buffer);
    let styles =
        ["Gale", "warning", "Monday", "tonight"].map(|it| buffer[find(&buffer, it)].modifier);
    let both = Modifier::BOLD | Modifier::ITALIC;
    assert_eq!(styles, [Modifier::BOLD, both, Modifier::CROSSED_OUT, Modifier::empty()]);
    let link = ClickTarget::Link("https://example.org/gale".to_owned());
    assert_eq!(hit(&drawn, find(&buffer, "https://")), Some(&link));
}

#[test]
fn replies_reactions_and_typing_render_at_all_sizes() {
    for size in [(80, 16), (60, 20), (30, 20)] {
        let name = format!("discussion-{}x{}", size.0, size.1);
        snapshot(&name, &drawn(size, &discussion(), |_| {}).0);
    }
}

#[test]
fn reactions_reply_count_and_quote_are_clickable() {
    let (buffer, drawn) = drawn((80, 16), &discussion(), |_| {});
    for (text, action) in [
        ("3]", Action::ToggleReaction(EntryId(1), "👍".to_owned())),
        ("2 replies", Action::OpenThread(EntryId(1))),
        ("skipper: Wind", Action::OpenMessage("message/wind".to_owned())),
    ] {
        assert_eq!(hit(&drawn, find(&buffer, text)), Some(&ClickTarget::Act(action)));
    }
}

#[test]
fn selection_shows_who_reacted_and_all_its_keys_in_a_small_window() {
    let with = |focus| drawn((60, 20), &discussion(), |own| own.focus = focus);
    let seen = picture(&with(Focus::Line(EntryId(1))).0);
    assert!(seen.contains("👍 cook, bosun, radio  ⚓ mate"), "{seen}");

    let (buffer, drawn) = with(Focus::Line(EntryId(2)));
    let seen = picture(&buffer);
    assert!(
        seen.ends_with(" r reply + react e edit d delete t thread p parent l link\n"),
        "{seen}"
    );
    let delete = ClickTarget::Selection(SelectionAction::ConfirmDelete);
    assert_eq!(hit(&drawn, find(&buffer, "delete")), Some(&delete));
    snapshot("confirm-delete", &with(Focus::ConfirmDelete(EntryId(2))).0);
}

#[test]
fn composer_says_what_it_edits_or_replies_to() {
    let mut screen = discussion();
    let quote = quote_of(&active(&mut screen).entries[0]);
    active(&mut screen).composer_mode = Some(ComposerMode::Reply(quote));
    let seen = picture(&drawn((80, 16), &screen, |_| {}).0);
    assert!(seen.contains("Replying to skipper: Wind turns"), "{seen}");

    active(&mut screen).composer_mode = Some(ComposerMode::Edit(EntryId(2)));
    let rows = vec!["Sixty metres of chain?".to_owned()];
    snapshot("editing", &drawn((80, 16), &screen, |own| own.composer.rows = rows).0);
}

#[test]
fn thread_replaces_the_timeline_and_keeps_new_errors_visible() {
    let mut screen = discussion();
    let conversation = active(&mut screen);
    let reply =
        fixture!(TimelineEntry { id: EntryId(12), quote: None, ..conversation.entries[1].clone() });
    conversation.thread = Some(fixture!(Thread {
        root: Some(fixture!(TimelineEntry { id: EntryId(11), ..conversation.entries[0].clone() })),
        root_status: MessageStatus::Loaded,
        replies: vec![reply],
    }));
    let error = message("", (17, 0), vec![text("Unknown command /jion.")]);
    let error =
        fixture!(TimelineEntry { id: EntryId(13), kind: EntryKind::Error, author: None, ..error });
    conversation.entries.push(error);

    let mut scrolled = conversation.clone();
    ThreadView::default().show(&mut scrolled, &Viewport::new(1, Some(EntryId(12))));
    let ids: Vec<_> = scrolled.entries.iter().map(|entry| entry.id).collect();
    assert_eq!(
        (ids, scrolled.history, scrolled.newer),
        (vec![EntryId(12)], HistoryState::Loaded, 1)
    );

    ThreadView::default().show(conversation, &Viewport::new(20, None));
    snapshot("thread", &drawn((80, 16), &screen, |_| {}).0);
}

#[test]
fn search_results_show_their_match_even_late_in_the_excerpt() {
    let result = |nick: &str, conversation, name: &str, before: &str| {
        let entry = message(nick, (16, 24), Vec::new());
        fixture!(SearchMatch {
            conversation,
            name: name.to_owned(),
            author: entry.author.unwrap(),
            time_ms: entry.time_ms,
            excerpt: vec![text(before), TextSpan::Highlight("winch".into()), text(" still slips.")],
        })
    };
    let hits = vec![
        result("engineer", ConversationId::default(), "deck", "The port "),
        result("mate", ConversationId::Person(account("mate")), "mate", &"very ".repeat(30)),
    ];
    let search = fixture!(SearchState { query: "winch".into(), status: RequestStatus::Done, hits });
    let screen = fixture!(Snapshot { search: Some(search), ..ship() });
    let panel = SearchPanel::for_query("winch");
    let (buffer, drawn) = drawn((60, 20), &screen, |own| own.search = Some(&panel));
    snapshot("search", &buffer);
    assert_eq!(Some(buffer[find(&buffer, "winch still")].fg), Theme::DARK.alert.fg);
    assert_eq!(hit(&drawn, find(&buffer, "in @mate")), Some(&ClickTarget::SwitcherMatch(1)));
    assert_eq!(drawn.lowest, None, "nothing is marked as read behind the results");
}

#[test]
fn no_user_text_becomes_an_escape_sequence_at_any_size() {
    let bad = "\x1b[2J\u{9b}\x07";
    let link = TextSpan::LabelledLink { label: vec![text(bad)], url: format!("http://a/{bad}") };
    let mut spans = vec![TextSpan::Bold(vec![link]), TextSpan::CodeBlock(bad.to_owned())];
    for _ in 0..4 {
        spans = vec![TextSpan::BlockQuote(vec![TextSpan::List {
            start: Some(u32::MAX),
            items: vec![spans; 2],
        }])];
    }
    let mut entry = message(bad, (16, 2), spans);
    entry.quote = Some(quote_of(&entry));
    entry.reactions = vec![reaction(bad, &[bad]); 20];
    let mut screen = ship_with(vec![entry.clone()]);
    active(&mut screen).typing = vec![bad.to_owned()];
    active(&mut screen).composer_mode = entry.quote.map(ComposerMode::Reply);
    for size in [(20, 5), (20, 8), (42, 12), (80, 90)] {
        for focus in [Focus::Composer, Focus::Line(EntryId(1))] {
            let seen = picture(&drawn(size, &screen, |own| own.focus = focus).0);
            assert!(seen.contains('\u{fffd}'), "{seen}");
            assert!(!seen.contains(|c: char| c.is_control() && c != '\n'), "{seen:?}");
        }
    }
}

#[test]
fn file_is_shown_with_its_caption_and_state() {
    use chatty_protocol::types::file::{Attachment, PieceHashes};
    use chatty_view::{FileStatus, FileSummary, Upload};

    let running = fixture!(Upload { sent_bytes: 480_000 });
    let failed = fixture!(Upload { error: Some("no space".to_owned()) });
    for (state, upload, note) in [
        (FileStatus::Unknown, None, ""),
        (FileStatus::Uploading, None, "  uploading"),
        (FileStatus::Uploading, Some(running), "  uploading 40%"),
        (FileStatus::Incomplete, None, "  upload not finished"),
        (FileStatus::Unreachable, None, "  not available right now"),
        (FileStatus::Lost, None, "  lost"),
        (
            FileStatus::Incomplete,
            Some(failed),
            "  upload failed: no space; /upload the file again to continue",
        ),
        (FileStatus::Stored, None, "  on one server only"),
    ] {
        let attachment = Attachment::new("deck.jpg", 1_200_000, b"", &PieceHashes::default());
        let file = fixture!(FileSummary { state, upload, ..FileSummary::new(attachment.into()) });
        let entry = fixture!(TimelineEntry {
            file: Some(file),
            delivery: DeliveryState::Stored,
            ..message("bosun", (6, 2), vec![text("at dawn")])
        });
        let hide_sidebars = |own: &mut UiState<'_>| own.sidebars = Sidebars::Hidden;
        let (buffer, _) = painted((140, 12), &ship_with(vec![entry]), &Theme::PLAIN, hide_sidebars);
        let cells: String = buffer.content.iter().map(|cell| cell.symbol()).collect();
        assert!(cells.contains(&format!("[file: deck.jpg, 1.2 MB] at dawn{note}   ")), "{cells}");
    }
}

#[test]
fn bot_is_tagged_in_every_layout_and_cannot_be_messaged() {
    let bot = AccountId::of_webhook(7);
    let mut alert = message("cook", (16, 3), vec![text("Fire in the galley")]);
    let author = alert.author.as_mut().unwrap();
    author.account = bot;
    author.tag = Some("bot");
    let reply = fixture!(TimelineEntry {
        quote: Some(quote_of(&alert)),
        ..message("bosun", (16, 4), vec![text("On my way")])
    });
    let screen =
        ship_with(vec![message("cook", (16, 3), vec![text("Soup")]), alert.clone(), reply]);
    for (size, heading) in [((80, 20), "cook  (bot) Fire"), ((30, 20), "cook (bot)  16:03")] {
        let (buffer, layout) = drawn(size, &screen, |_| {});
        let seen = picture(&buffer);
        assert!(seen.contains(heading) && seen.contains("╭ cook (bot): Fire"), "{seen}");
        assert!(layout.hits.iter().all(|(_, target)| *target != ClickTarget::Person(bot)));
    }

    alert.text = vec![text(&"Fire\n".repeat(30))];
    let seen = picture(&drawn((80, 12), &ship_with(vec![alert]), |_| {}).0);
    assert!(seen.contains("bot  Fire") && !seen.contains("cook  Fire"), "{seen}");
}
