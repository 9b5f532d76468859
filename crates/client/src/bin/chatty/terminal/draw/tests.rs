//! Hand-built screens, compared with the text snapshots in `snapshots/*.txt`. Set
//! `CHATTY_SNAPSHOTS=write` to update the snapshots instead.

mod attention;
mod messages;

use chatty_protocol::event::Rank;
use chatty_protocol::features::members::member_list::{Person, State as Where};
use chatty_protocol::id::{AccountId, RoomId, ServerName};
use chatty_view::{
    ActiveConversation, Author, ConversationSummary, DeliveryState, EntryId, EntryKind,
    HistoryState, Member, MemberList, Presence, Role, ServerStatus, TextSpan, TimelineEntry,
};
use jiff::tz::TimeZone;
use ratatui::buffer::CellWidth as _;
use ratatui::layout::Position;
use ratatui::style::Modifier;

use super::*;
use crate::terminal::clear::Cleared;
use crate::terminal::input::keys::QuitPrompt;
use crate::terminal::state::{
    ClickTarget, ComposerLayout, Focus, LocalZone, ScrollPosition, SwitcherMatch, SwitcherView,
};
use crate::terminal::theme::HyperlinkMode;
use crate::terminal::widgets::help::Help;

const MINUTE_MS: u64 = 60_000;
/// Friday, 18 December 2026, 00:00 UTC.
const FRIDAY_MS: u64 = 1_797_552_000_000;
/// 17:33 and some seconds on that day.
const NOW_MS: u64 = FRIDAY_MS + (17 * 60 + 33) * MINUTE_MS + 40_000;

static ZONE: LocalZone = LocalZone(TimeZone::UTC);

/// The screen as text, without trailing spaces.
fn picture(buffer: &Buffer) -> String {
    let mut picture = String::new();
    for y in buffer.area.top()..buffer.area.bottom() {
        let mut row = String::new();
        let mut x = buffer.area.left();
        while let Some(cell) = buffer.cell((x, y)) {
            row.push_str(cell.symbol());
            x += cell.symbol().cell_width().max(1);
        }
        picture.push_str(row.trim_end());
        picture.push('\n');
    }
    picture
}

fn snapshot(name: &str, buffer: &Buffer) {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/src/bin/chatty/terminal/snapshots");
    let file = format!("{folder}/{name}.txt");
    let seen = picture(buffer);
    if std::env::var_os("CHATTY_SNAPSHOTS").is_some_and(|wish| wish == "write") {
        std::fs::write(file, seen).unwrap();
        return;
    }
    let expected = std::fs::read_to_string(file).unwrap_or_default();
    assert!(seen == expected, "{name} is not as expected.\nSeen:\n{seen}\nExpected:\n{expected}");
}

/// Draws a screen and returns its buffer and layout.
fn drawn<'a>(
    size: (u16, u16),
    screen: &Snapshot,
    change: impl FnOnce(&mut UiState<'a>),
) -> (Buffer, FrameLayout) {
    painted(size, screen, &Theme { links: HyperlinkMode::Plain, ..Theme::DARK }, change)
}

fn painted<'a>(
    size: (u16, u16),
    screen: &Snapshot,
    theme: &Theme,
    change: impl FnOnce(&mut UiState<'a>),
) -> (Buffer, FrameLayout) {
    let area = Rect::new(0, 0, size.0, size.1);
    let mut buffer = Buffer::empty(area);
    let composer = ComposerLayout { rows: vec![String::new()], cursor: (0, 0) };
    let mut own = UiState {
        composer,
        emoji: &[],
        switcher: None,
        search: None,
        activity: None,
        focus: Focus::Composer,
        quit_prompt: QuitPrompt::No,
        rows_below: 0,
        has_shown_unread: false,
        has_skipped_unread: false,
        zone: &ZONE,
        sidebars: Sidebars::Shown,
        list_from: None,
        transfers: None,
        help: None,
    };
    change(&mut own);
    let drawn = draw(area, &mut buffer, screen, &own, theme);
    (buffer, drawn)
}

/// The click target at a position.
fn hit(drawn: &FrameLayout, at: Position) -> Option<&ClickTarget> {
    drawn.hits.iter().rev().find(|(area, _)| area.contains(at)).map(|(_, hit)| hit)
}

fn active(screen: &mut Snapshot) -> &mut ActiveConversation {
    screen.active.as_mut().unwrap()
}

/// The position of the first cell of an ASCII text.
fn find(buffer: &Buffer, wanted: &str) -> Position {
    let starts = |at: &Position| {
        let mut cells = (at.x..).map(|x| buffer.cell((x, at.y)).map(|cell| cell.symbol()));
        wanted.chars().all(|c| cells.next().flatten() == Some(c.to_string().as_str()))
    };
    buffer.area.positions().find(starts).unwrap_or_else(|| panic!("{}", picture(buffer)))
}

fn account(nick: &str) -> AccountId {
    AccountId::new(nick.bytes().fold(0u128, |sum, byte| sum * 256 + u128::from(byte)))
}

fn text(text: &str) -> TextSpan {
    TextSpan::Text(text.to_owned())
}

/// A message sent at this time on that Friday. Entries get their IDs when the screen is built.
fn message(nick: &str, at: (u64, u64), spans: Vec<TextSpan>) -> TimelineEntry {
    fixture!(TimelineEntry {
        id: EntryId(0),
        kind: EntryKind::Message,
        author: Some(fixture!(Author {
            account: account(nick),
            nick: nick.to_owned(),
            is_me: nick == "bosun"
        })),
        time_ms: FRIDAY_MS + (at.0 * 60 + at.1) * MINUTE_MS,
        text: spans,
        delivery: DeliveryState::Replicated,
        mentions_me: false,
        is_first_unread: false,
    })
}

fn entry(conv: ConversationId, name: &str, unread: u8, calls: u8) -> ConversationSummary {
    let is_active = name == "deck";
    let name = name.to_owned();
    let is_closed = false;
    let is_muted = false;
    let has_draft = false;
    fixture!(ConversationSummary {
        id: conv,
        name,
        is_private: is_closed,
        unread,
        mentions: calls,
        is_muted,
        is_active,
        has_draft
    })
}

fn person(nick: &str, rank: Rank, state: Where) -> Member {
    Person { account: account(nick), nick: nick.to_owned(), rank, state }.into()
}

fn server(name: &str, is_up: bool, is_mine: bool) -> ServerStatus {
    ServerStatus::new(ServerName::new(name).unwrap(), is_up, is_mine)
}

fn deck(entries: Vec<TimelineEntry>) -> ActiveConversation {
    let number = |(at, entry)| fixture!(TimelineEntry { id: EntryId(at), ..entry });
    let gone = |minutes: u64| Where::Gone { since_ms: NOW_MS - minutes * MINUTE_MS };
    fixture!(ActiveConversation {
        id: ConversationId::Room(RoomId::public("deck")),
        name: "deck".to_owned(),
        is_private: false,
        role: Some(Role::Member),
        topic: "Anchor watch from eight. Harnesses on.".to_owned(),
        pins: 2,
        entries: (1..).zip(entries).map(number).collect(),
        history: HistoryState::Unloaded,
        newer: 0,
        first_unread: None,
        has_unread_above: false,
        members: fixture!(MemberList {
            total: 6,
            online: 4,
            people: vec![
                person("bosun", Rank::Member, Where::Here),
                person("cook", Rank::Member, Where::Here),
                person("radio", Rank::Member, Where::Here),
                person("skipper", Rank::Founder, Where::Here),
                person("engineer", Rank::Member, gone(20)),
                person("mate", Rank::Member, gone(180)),
            ],
        }),
        draft: String::new(),
        read_only_reason: None,
        is_draft_pending: false,
    })
}

fn ship_lines() -> Vec<TimelineEntry> {
    let link = TextSpan::Link("https://example.org/gale".to_owned());
    let forecast =
        TextSpan::CodeBlock("18:00  SW 6, sea 3 m\n00:00  SW 7 to 8, sea 4 m".to_owned());
    let topic = "skipper set the topic: Anchor watch from eight.";
    let soup = vec![TextSpan::Highlight("@bosun".to_owned()), text(" dinner at seven. It's soup.")];
    vec![
        message(
            "skipper",
            (16, 2),
            vec![text(
                "The wind turns to south-west tonight, 6 to 7. Second anchor before dinner, please.",
            )],
        ),
        message(
            "engineer",
            (16, 4),
            vec![text("On it. The port winch still slips, so I need a second pair of hands.")],
        ),
        message("engineer", (16, 4), vec![text("After that it comes apart. I have the parts.")]),
        message(
            "radio",
            (16, 20),
            vec![text("New forecast, more at "), link, text("\n"), forecast],
        ),
        fixture!(TimelineEntry {
            kind: EntryKind::Event,
            ..message("skipper", (16, 30), vec![text(topic)])
        }),
        fixture!(TimelineEntry {
            is_first_unread: true,
            mentions_me: true,
            ..message("cook", (17, 31), soup)
        }),
        message("bosun", (17, 33), vec![text("Anchor is out, sixty metres of chain.")]),
        fixture!(TimelineEntry {
            delivery: DeliveryState::Sending,
            ..message("bosun", (17, 33), vec![text("It holds.")])
        }),
    ]
}

/// The example chat, a ship's crew.
fn ship() -> Snapshot {
    let room = |name: &str| ConversationId::Room(RoomId::public(name));
    let human = |name: &str| ConversationId::Person(account(name));
    fixture!(Snapshot {
        me: "bosun".to_owned(),
        connection: ConnectionState::Connected,
        servers: vec![
            server("s1", true, false),
            server("s2", true, true),
            server("s3", false, false),
        ],
        conversations: vec![
            entry(room("deck"), "deck", 0, 0),
            entry(room("engine-room"), "engine-room", 12, 0),
            entry(room("watch-plan"), "watch-plan", 5, 2),
            entry(room("galley"), "galley", 0, 0),
            entry(room("lobby"), "lobby", 0, 0),
            entry(human("radio"), "radio", 1, 1),
            entry(human("cook"), "cook", 0, 0),
        ],
        active: Some(deck(ship_lines())),
        clock_ms: NOW_MS,
    })
}

/// The example chat with other entries.
fn ship_with(entries: Vec<TimelineEntry>) -> Snapshot {
    fixture!(Snapshot { active: Some(deck(entries)), ..ship() })
}

#[test]
fn example_renders_at_all_sizes() {
    for size in [(112, 24), (80, 24), (60, 20), (40, 20), (19, 5)] {
        snapshot(&format!("ship-{}x{}", size.0, size.1), &drawn(size, &ship(), |_| {}).0);
    }
}

#[test]
fn all_themes_show_the_same_text() {
    let seen = |theme| picture(&painted((112, 24), &ship(), &theme, |_| {}).0);
    let plain = |theme| Theme { links: HyperlinkMode::Plain, ..theme };
    assert_eq!(seen(plain(Theme::LIGHT)), seen(plain(Theme::DARK)));
    assert_eq!(seen(plain(Theme::PLAIN)), seen(plain(Theme::DARK)));
}

#[test]
fn outage_shows_duration_and_reasons() {
    let errors = vec!["s1: its process has exited".to_owned(), "s2: not responding".to_owned()];
    let servers = ["s1", "s2", "s3"].map(|name| server(name, false, false)).to_vec();
    let gone = |for_ms| {
        fixture!(Snapshot {
            connection: ConnectionState::Connecting { elapsed_ms: for_ms, errors: errors.clone() },
            servers: servers.clone(),
            ..ship()
        })
    };
    snapshot("no-server", &drawn((80, 24), &gone(25_000), |_| {}).0);
    let soon = picture(&drawn((80, 24), &gone(1999), |_| {}).0);
    assert!(!soon.contains("No server"), "a fail-over may take as long:\n{soon}");
}

#[test]
fn cut_off_server_is_announced_below_the_header() {
    let screen = fixture!(Snapshot { is_cut_off: true, ..ship() });
    snapshot("cut-off", &drawn((80, 24), &screen, |_| {}).0);
}

#[test]
fn delivery_problems_appear_beside_their_message() {
    let entry = |state, content| {
        fixture!(TimelineEntry {
            delivery: state,
            ..message("bosun", (17, 33), vec![text(content)])
        })
    };
    let here = |kind, query| {
        fixture!(TimelineEntry { kind, author: None, ..message("", (17, 33), vec![text(query)]) })
    };
    let entries = vec![
        entry(DeliveryState::Rejected("you are muted here".to_owned()), "Drop the anchor."),
        entry(DeliveryState::Unconfirmed("the server went away".to_owned()), "Drop it now."),
        fixture!(TimelineEntry {
            kind: EntryKind::Emote,
            ..message("cook", (17, 33), vec![text("stirs the soup.")])
        }),
        here(EntryKind::Info, "The topic is: Anchor watch from eight."),
        here(EntryKind::Error, "There is no command /jion. Did you mean /join?"),
    ];
    let mut screen = ship_with(entries);
    if let Some(active) = &mut screen.active {
        active.history = HistoryState::Complete;
    }
    snapshot("refused", &drawn((80, 16), &screen, |_| {}).0);
}

#[test]
fn private_room_has_mark_and_composer_shows_read_only_reason() {
    let mut screen = ship();
    screen.conversations[0].is_private = true;
    if let Some(active) = &mut screen.active {
        active.is_private = true;
        active.read_only_reason = Some("only the founder and ops write in deck".to_owned());
    }
    let seen = picture(&drawn((112, 24), &screen, |_| {}).0);
    let box_says = "▏only the founder and ops write in deck ";
    for part in [" 1 deck ◇ ", "│ deck ◇  Anchor watch", "private  2 pins", box_says] {
        assert!(seen.contains(part), "{part:?} is not in\n{seen}");
    }
}

#[test]
fn scrolling_back_shows_link_to_newest() {
    let mut screen = ship_with(ship_lines().into_iter().take(4).collect());
    if let Some(active) = &mut screen.active {
        active.newer = 4;
    }
    let (buffer, drawn) = drawn((80, 12), &screen, |own| own.rows_below = 1);
    snapshot("scrolled-back", &buffer);
    assert_eq!((drawn.highest, drawn.lowest), (Some(EntryId(2)), Some(EntryId(3))));
    assert_eq!(drawn.rows.first(), Some(&ScrollPosition { line: EntryId(2), rows_below: 0 }));
}

#[test]
fn every_script_keeps_to_its_column() {
    let entries = vec![
        message("דוד", (16, 2), vec![text("שלום לכולם, העוגן למטה ב 7")]),
        message("ليلى", (16, 3), vec![text("مرحبا، البحر هادئ اليوم")]),
        message(
            "船長",
            (16, 4),
            vec![text("今夜は南西の風が強くなるので、夕食の前に二つ目の錨を下ろしてください。")],
        ),
        message("zoe\u{308}", (16, 5), vec![text("ok 👍🏽👍🏽👍🏽 👩‍👩‍👧‍👦 thanks 🇳🇱")]),
    ];
    snapshot("scripts", &drawn((80, 16), &ship_with(entries), |_| {}).0);
}

#[test]
fn switcher_renders_with_click_targets() {
    let found =
        |label: &str, unread, mentions| SwitcherMatch { label: label.to_owned(), unread, mentions };
    let found = vec![found("@cook", 3, 3), found("galley", 12, 0)];
    let switcher =
        SwitcherView { typed: "co".to_owned(), matches: found, ..SwitcherView::default() };
    let (buffer, drawn) = drawn((40, 12), &ship(), |own| own.switcher = Some(&switcher));
    snapshot("jump", &buffer);
    assert_eq!(drawn.cursor, Some(Position::new(4, 1)));
    assert_eq!(hit(&drawn, Position::new(5, 2)), Some(&ClickTarget::SwitcherMatch(0)));
}

#[test]
fn long_list_shows_page_of_active_room() {
    let room = |at: usize| {
        let name = format!("room{at:03}");
        let conv = ConversationId::Room(RoomId::public(&name));
        fixture!(ConversationSummary { is_active: at == 500, ..entry(conv, &name, 0, 0) })
    };
    let screen = fixture!(Snapshot { conversations: (0..1000).map(room).collect(), ..ship() });
    let seen = picture(&drawn((80, 12), &screen, |_| {}).0);
    let list: Vec<_> = seen
        .lines()
        .skip(1)
        .take(3)
        .filter_map(|row| row.split('│').next())
        .map(str::trim)
        .collect();
    assert_eq!(list, ["496 to 504 of 1000", "room495", "room496"]);
}

#[test]
fn wheel_scrolls_long_conversation_list() {
    let room = |at: usize| {
        entry(ConversationId::Room(RoomId::new(at as u128)), &format!("room{at:03}"), 0, 0)
    };
    let screen = fixture!(Snapshot { conversations: (0..100).map(room).collect(), ..ship() });
    let rows = |from| {
        let (buffer, drawn) = drawn((80, 12), &screen, |own| own.list_from = from);
        let second = picture(&buffer).lines().nth(2).map(|row| row[..10].trim().to_owned());
        (drawn.list_from, second.unwrap_or_default())
    };
    assert_eq!(rows(None), (0, "1 room000".to_owned()));
    assert_eq!(rows(Some(3)), (3, "4 room003".to_owned()));
    assert_eq!(rows(Some(500)), (91, "room091".to_owned()));
}

#[test]
fn off_screen_mention_is_shown_above_list() {
    let room = |at: usize| {
        let conv = ConversationId::Room(RoomId::new(at as u128));
        fixture!(ConversationSummary {
            is_active: at == 0,
            ..entry(conv, &format!("room{at:03}"), 0, u8::from(at > 97))
        })
    };
    let screen = fixture!(Snapshot { conversations: (0..100).map(room).collect(), ..ship() });
    let seen = picture(&drawn((80, 12), &screen, |_| {}).0);
    let row = seen.lines().nth(1).and_then(|row| row.split('│').next()).unwrap_or_default();
    assert_eq!(row.trim(), "1 to 9 of 100   @2");
}

#[test]
fn cleared_screen_shows_only_later_messages() {
    let mut screen = ship();
    let cleared = Cleared::of(&screen).unwrap();
    let soup = fixture!(TimelineEntry {
        id: EntryId(99),
        ..message("cook", (17, 34), vec![text("Soup.")])
    });
    screen.active.as_mut().unwrap().entries.push(soup);
    cleared.hide(&mut screen);
    let (buffer, drawn) = drawn((80, 24), &screen, |_| {});
    assert_eq!((drawn.highest, drawn.lowest), (Some(EntryId(99)), Some(EntryId(99))));
    assert!(!picture(&buffer).contains("Anchor is out"));
}

#[test]
fn unread_indicator_stays_until_seen() {
    let entry = |minute| {
        let first_unread = minute == 1;
        fixture!(TimelineEntry {
            is_first_unread: first_unread,
            ..message("cook", (16, minute), vec![text("Soup.")])
        })
    };
    let screen = ship_with((0..20).map(entry).collect());
    let render = |knows_new| {
        let (buffer, drawn) = drawn((80, 12), &screen, |own| own.has_shown_unread = knows_new);
        (picture(&buffer).contains("unread messages above, Alt-U to jump"), drawn.unread)
    };
    assert_eq!(
        [false, true].map(render),
        [(true, UnreadPosition::Above), (false, UnreadPosition::Above)]
    );
}

#[test]
fn help_covers_whole_screen() {
    let help = Help::keys();
    let (buffer, drawn) = drawn((80, 24), &ship(), |own| own.help = Some(&help));
    let seen = picture(&buffer);
    assert!(seen.starts_with(" Ctrl-K ") && seen.ends_with(" Esc back\n"), "{seen}");
    assert!(!seen.contains('│'), "{seen}");
    assert_eq!((drawn.lowest, drawn.cursor), (None, None), "nothing else is read or typed");
}

#[test]
fn selection_mode_hides_sidebars() {
    let (buffer, _) = drawn((112, 24), &ship(), |own| own.sidebars = Sidebars::Hidden);
    let seen = picture(&buffer);
    assert!(seen.contains("\n bosun  17:33\n   Anchor is out, sixty metres of chain.\n"), "{seen}");
    assert!(!seen.contains('│'), "{seen}");
}

#[test]
fn composer_scrolls_with_cursor() {
    let rows: Vec<_> = (0..20).map(|row| format!("row {row}")).collect();
    let (buffer, drawn) =
        drawn((80, 24), &ship(), |own| own.composer = ComposerLayout { rows, cursor: (3, 10) });
    let seen = picture(&buffer);
    let boxed: Vec<_> =
        seen.lines().filter_map(|row| row.split_once('▏')).map(|(_, row)| row).collect();
    assert_eq!((boxed.len(), boxed[0], boxed[7]), (8, "row 6", "row 13"));
    assert_eq!(drawn.cursor, Some(Position::new(26, 19)));
}

#[test]
fn away_user_sees_back_hint() {
    let help = |screen: &Snapshot| {
        let seen = picture(&drawn((80, 24), screen, |_| {}).0);
        seen.lines().next_back().map(str::to_owned)
    };
    let here = " Ctrl-K jump   Alt-A next unread   PgUp scroll   /help   Tab select";
    assert_eq!(help(&ship()).as_deref(), Some(here));
    let away = " You are away: /back   Ctrl-K jump   Alt-A next unread   PgUp scroll   /help";
    let mut screen = ship();
    let active = screen.active.as_mut().unwrap();
    let me = active.members.people.iter_mut().find(|person| person.nick == "bosun").unwrap();
    me.presence = Presence::Away { since_ms: NOW_MS, reason: String::new() };
    assert_eq!(help(&screen).as_deref(), Some(away));
}

#[test]
fn selected_entry_is_reversed_without_colours() {
    let (buffer, _) =
        painted((80, 24), &ship(), &Theme::PLAIN, |own| own.focus = Focus::Line(EntryId(7)));
    let reversed = |y: u16| buffer[(70, y)].modifier.contains(Modifier::REVERSED);
    assert_eq!((0..24).filter(|y| reversed(*y)).collect::<Vec<u16>>(), [19]);
}

#[test]
fn notice_looks_different_from_emote() {
    let entry = |kind, who, content| {
        fixture!(TimelineEntry { kind, ..message(who, (17, 33), vec![text(content)]) })
    };
    let does = entry(EntryKind::Emote, "cook", "stirs the soup.");
    let tells = entry(EntryKind::Notice, "backup", "all is stored.");
    let seen = picture(&drawn((80, 24), &ship_with(vec![does, tells]), |_| {}).0);
    assert!(seen.contains("*  cook stirs the soup."), "{seen}");
    assert!(seen.contains("-  backup: all is stored."), "{seen}");
}
