//! The window and its keys: sizes, colours, pasting, and the ways to leave.

use chatty_tests::{Terminal, TestCluster};
use nix::sys::signal::Signal;

use super::{LOBBY, leave, opened};

/// Returns whether the output contains any color codes.
fn has_colours(painted: &str) -> bool {
    let codes = painted.split("\x1b[").skip(1).filter_map(|rest| rest.split_once('m'));
    let mut codes = codes.flat_map(|(codes, _)| codes.split(';'));
    codes.any(|code| matches!(code.parse::<u8>(), Ok(30..=38 | 40..=48 | 90..=107)))
}

#[test]
fn help_fits_narrow_window_and_next_key_is_typed() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    ann.send("/help");
    ann.wait_for_text("/join ROOM ");
    ann.resize(40, 20);
    ann.wait_for_text("\n /join ROOM [KEY]\n   join or create a room\n");
    ann.type_text("Hello");
    ann.wait_for_text("▏Hello");
}

#[test]
fn tab_cycles_through_matching_nicks() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    for nick in ["ben", "bob"] {
        cluster.user(nick).send("lobby", &format!("I am {nick}."));
    }
    ann.wait_for_text("I am bob.");
    ann.type_text("b");
    for name in ["bob", "ben", "bob"] {
        ann.press("Tab");
        ann.wait_for_text(&format!("▏{name}:"));
    }
}

#[test]
fn ctrl_d_and_double_ctrl_c_exit_cleanly() {
    let cluster = TestCluster::up(1);
    for keys in [["C-d"].as_slice(), &["C-c", "C-c"]] {
        let ann = opened(&cluster.user("ann"));
        keys.iter().for_each(|key| ann.press(key));
        ann.assert_clean_exit();
    }
}

#[test]
fn second_quit_stops_waiting_for_server() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    cluster.ok(&["down"]);
    ann.send("Is anybody here?");
    ann.wait_until("the session ends", |screen| {
        let is_over = screen.contains("1 of your messages were not acknowledged");
        if !is_over {
            ann.send("/quit");
        }
        is_over
    });
}

#[test]
fn ctrl_z_suspends_and_fg_resumes() {
    let cluster = TestCluster::up(1);
    let ann = Terminal::with_jobs(&cluster.user("ann"));
    ann.wait_for_text(LOBBY);
    ann.type_text("Good ");
    ann.press("C-z");
    ann.wait_for_text("the shell has its terminal as it was");
    ann.send("Who reads this?");
    ann.wait_for_text("▏Good");
    ann.send("evening.");
    leave(ann);
    assert_eq!(cluster.user("bob").history("lobby"), ["Good evening."]);
}

/// Depends on the release profile: with overflow checks, crossterm panics on these.
#[test]
fn reports_with_zero_coordinate_do_not_end_session() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    // A click in two encodings, and a cursor position.
    ann.type_text("\x1b[<0;0;5M\x1b[32;5;0M\x1b[0;0R");
    ann.send("Good evening.");
    leave(ann);
    assert_eq!(cluster.user("bob").history("lobby"), ["Good evening."]);
}

#[test]
fn deleting_flag_emoji_leaves_no_artifacts() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    ann.type_text("x🇩🇪🇩🇪");
    ann.wait_for_text("x🇩🇪🇩🇪");
    ann.press("BSpace");
    ann.press("BSpace");
    ann.type_text("y");
    ann.wait_for_text("▏xy");
    ann.wait_for_absence("🇪");
}

#[test]
fn signal_ends_session_and_restores_terminal() {
    let cluster = TestCluster::up(1);
    for signal in [Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP] {
        let ann = opened(&cluster.user("ann"));
        ann.signal(signal);
        ann.assert_clean_exit();
    }
}

#[test]
fn password_is_masked_and_not_recalled() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    ann.send("Good evening.");
    ann.type_text("/register ann correct horse");
    ann.wait_for_text("▏/register ann •••••••••••••");
    ann.press("Enter");
    ann.wait_for_text("You registered ann");
    ann.press("C-Up");
    ann.wait_for_text("▏Good evening.");
    assert!(!ann.screen().contains("horse"), "{}", ann.screen());
    ann.press("C-c");
    leave(ann);
}

#[test]
fn megabyte_paste_can_be_cleared() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    // If handled as keys, the three Ctrl-C characters would quit.
    ann.paste(&format!("{}\u{3}\u{3}\u{3}\nthe end", "word ".repeat(200_000)));
    ann.wait_for_text("▏the end");
    ann.press("C-c");
    ann.wait_for_text(LOBBY);
    ann.send("That was long.");
    leave(ann);
    assert_eq!(cluster.user("bob").history("lobby"), ["That was long."]);
}

#[test]
fn colors_can_be_disabled() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    assert!(has_colours(&ann.screen_with_colors()));
    let mut wants_none = cluster.user("bob").command(&[]);
    wants_none.env("NO_COLOR", "1");
    let bob = Terminal::run(&wants_none);
    bob.wait_for_text(LOBBY);
    assert!(!has_colours(&bob.screen_with_colors()), "{:?}", bob.screen_with_colors());
}

#[test]
fn works_in_40_columns_and_resize_keeps_input() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    ann.type_text("This is too long for a narrow window.");
    ann.resize(40, 20);
    ann.wait_for_text("▏This is too long for a narrow\n ▏window.");
    cluster.user("bob").send("lobby", "Good evening.");
    ann.wait_for_text("\n   Good evening.\n");
    ann.resize(60, 20);
    ann.resize(112, 24);
    ann.wait_for_text("▏This is too long for a narrow window.");
    ann.press("Enter");
    leave(ann);
    let lines = ["Good evening.", "This is too long for a narrow window."];
    assert_eq!(cluster.user("bob").history("lobby"), lines);
}
