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
    let ann = opened(&cluster.person("ann"));
    ann.says("/help");
    ann.shows("/join ROOM ");
    ann.resize(40, 20);
    ann.shows("\n /join ROOM\n   join or create a room\n");
    ann.types("Hello");
    ann.shows("▏Hello");
}

#[test]
fn tab_cycles_through_matching_nicks() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.person("ann"));
    for nick in ["ben", "bob"] {
        cluster.person(nick).say("lobby", &format!("I am {nick}."));
    }
    ann.shows("I am bob.");
    ann.types("b");
    for name in ["bob", "ben", "bob"] {
        ann.press("Tab");
        ann.shows(&format!("▏{name}:"));
    }
}

#[test]
fn ctrl_d_and_double_ctrl_c_exit_cleanly() {
    let cluster = TestCluster::up(1);
    for keys in [["C-d"].as_slice(), &["C-c", "C-c"]] {
        let ann = opened(&cluster.person("ann"));
        keys.iter().for_each(|key| ann.press(key));
        ann.ends_cleanly();
    }
}

#[test]
fn second_quit_stops_waiting_for_server() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.person("ann"));
    cluster.ok(&["down"]);
    ann.says("Is anybody here?");
    ann.looks("the session ends", |screen| {
        let is_over = screen.contains("1 of your messages were not acknowledged");
        if !is_over {
            ann.says("/quit");
        }
        is_over
    });
}

#[test]
fn ctrl_z_suspends_and_fg_resumes() {
    let cluster = TestCluster::up(1);
    let ann = Terminal::with_jobs(&cluster.person("ann"));
    ann.shows(LOBBY);
    ann.types("Good ");
    ann.press("C-z");
    ann.shows("the shell has its terminal as it was");
    ann.says("Who reads this?");
    ann.shows("▏Good");
    ann.says("evening.");
    leave(ann);
    assert_eq!(cluster.person("bob").reads("lobby"), ["Good evening."]);
}

/// Depends on the release profile: with overflow checks, crossterm panics on these.
#[test]
fn reports_with_zero_coordinate_do_not_end_session() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.person("ann"));
    // A click in two encodings, and a cursor position.
    ann.types("\x1b[<0;0;5M\x1b[32;5;0M\x1b[0;0R");
    ann.says("Good evening.");
    leave(ann);
    assert_eq!(cluster.person("bob").reads("lobby"), ["Good evening."]);
}

#[test]
fn deleting_flag_emoji_leaves_no_artifacts() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.person("ann"));
    ann.types("x🇩🇪🇩🇪");
    ann.shows("x🇩🇪🇩🇪");
    ann.press("BSpace");
    ann.press("BSpace");
    ann.types("y");
    ann.shows("▏xy");
    ann.hides("🇪");
}

#[test]
fn signal_ends_session_and_restores_terminal() {
    let cluster = TestCluster::up(1);
    for signal in [Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP] {
        let ann = opened(&cluster.person("ann"));
        ann.signal(signal);
        ann.ends_cleanly();
    }
}

#[test]
fn password_is_masked_and_not_recalled() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.person("ann"));
    ann.says("Good evening.");
    ann.types("/register ann correct horse");
    ann.shows("▏/register ann •••••••••••••");
    ann.press("Enter");
    ann.shows("You registered ann");
    ann.press("Up");
    ann.shows("▏Good evening.");
    assert!(!ann.screen().contains("horse"), "{}", ann.screen());
    ann.press("C-c");
    leave(ann);
}

#[test]
fn megabyte_paste_can_be_cleared() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.person("ann"));
    // If handled as keys, the three Ctrl-C characters would quit.
    ann.pastes(&format!("{}\u{3}\u{3}\u{3}\nthe end", "word ".repeat(200_000)));
    ann.shows("▏the end");
    ann.press("C-c");
    ann.shows(LOBBY);
    ann.says("That was long.");
    leave(ann);
    assert_eq!(cluster.person("bob").reads("lobby"), ["That was long."]);
}

#[test]
fn colors_can_be_disabled() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.person("ann"));
    assert!(has_colours(&ann.painted()));
    let mut wants_none = cluster.person("bob").command(&[]);
    wants_none.env("NO_COLOR", "1");
    let bob = Terminal::run(&wants_none);
    bob.shows(LOBBY);
    assert!(!has_colours(&bob.painted()), "{:?}", bob.painted());
}

#[test]
fn works_in_40_columns_and_resize_keeps_input() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.person("ann"));
    ann.types("This is too long for a narrow window.");
    ann.resize(40, 20);
    ann.shows("▏This is too long for a narrow\n ▏window.");
    cluster.person("bob").say("lobby", "Good evening.");
    ann.shows("\n   Good evening.\n");
    ann.resize(60, 20);
    ann.resize(112, 24);
    ann.shows("▏This is too long for a narrow window.");
    ann.press("Enter");
    leave(ann);
    let lines = ["Good evening.", "This is too long for a narrow window."];
    assert_eq!(cluster.person("bob").reads("lobby"), lines);
}
