//! Tests of the editor's keys and layout.

use super::*;

fn press(editor: &mut Editor, code: KeyCode) -> Edited {
    editor.key(KeyEvent::new(code, KeyModifiers::NONE))
}

fn control(editor: &mut Editor, keys: &str) {
    for c in keys.chars() {
        editor.key(KeyEvent::new(KeyCode::Char(c), KeyModifiers::CONTROL));
    }
}

fn typed(text: &str) -> Editor {
    let mut editor = Editor::default();
    text.chars().for_each(|c| {
        press(&mut editor, KeyCode::Char(c));
    });
    editor
}

fn rows(rows: &[&str]) -> Vec<String> {
    rows.iter().map(|row| (*row).to_owned()).collect()
}

#[test]
fn text_is_typed_and_corrected() {
    let mut editor = typed("helo");
    for code in [KeyCode::Left, KeyCode::Char('l'), KeyCode::Home, KeyCode::Delete] {
        press(&mut editor, code);
    }
    for code in [KeyCode::Char('H'), KeyCode::End, KeyCode::Char('!'), KeyCode::Backspace] {
        press(&mut editor, code);
    }
    assert_eq!(editor.text(), "Hello");
}

#[test]
fn key_reports_text_or_cursor_change() {
    let mut editor = typed("a");
    assert_eq!(press(&mut editor, KeyCode::Backspace), Edited::Text);
    assert_eq!(press(&mut editor, KeyCode::Backspace), Edited::Cursor);
    assert_eq!(press(&mut editor, KeyCode::F(5)), Edited::Nothing);
}

#[test]
fn backspace_takes_an_emoji_with_its_skin_colour_and_joiners() {
    for sign in ["👍🏽", "👩🏽‍🚀", "🇩🇪", "e\u{301}", "漢"] {
        let mut editor = typed(&format!("a{sign}"));
        press(&mut editor, KeyCode::Backspace);
        assert_eq!(editor.text(), "a", "{sign}");
    }
}

#[test]
fn cursor_accounts_for_wide_characters() {
    assert_eq!(typed("ok 👍🏽👍🏽").view(34, 3).1, (7, 0));
    assert_eq!(typed("e\u{301}漢").view(34, 3).1, (3, 0));
    assert_eq!(typed("لا").view(34, 3).1, (2, 0));
}

#[test]
fn consecutive_word_cuts_paste_as_one() {
    let mut editor = typed("one two  three");
    control(&mut editor, "ww");
    assert_eq!(editor.text(), "one ");
    control(&mut editor, "y");
    assert_eq!(editor.text(), "one two  three");
    editor.key(KeyEvent::new(KeyCode::Left, KeyModifiers::CONTROL));
    editor.key(KeyEvent::new(KeyCode::Char('b'), KeyModifiers::ALT));
    control(&mut editor, "k");
    assert_eq!(editor.text(), "one ");
    editor.key(KeyEvent::new(KeyCode::Backspace, KeyModifiers::ALT));
    assert_eq!(editor.text(), "");
}

#[test]
fn a_line_is_cut_without_its_neighbours() {
    let mut editor = typed("");
    editor.insert("one\ntwo\nthree");
    press(&mut editor, KeyCode::Up);
    control(&mut editor, "u");
    assert_eq!(editor.text(), "one\n\nthree");
    control(&mut editor, "k");
    assert_eq!(editor.text(), "one\nthree");
}

#[test]
fn a_word_is_undone_as_one_and_a_cut_too() {
    let mut editor = typed("one two");
    control(&mut editor, "u_");
    assert_eq!(editor.text(), "one two");
    control(&mut editor, "7");
    assert_eq!(editor.text(), "one");
    control(&mut editor, "_");
    assert_eq!((editor.text(), editor.changes.len()), ("", 0));
}

#[test]
fn up_and_down_keep_their_column_across_a_short_line() {
    let mut editor = typed("");
    editor.insert("first line\n\nthird line");
    control(&mut editor, "b");
    for code in [KeyCode::Up, KeyCode::Up] {
        press(&mut editor, code);
    }
    assert_eq!(editor.view(80, 5).1, (9, 0));
    press(&mut editor, KeyCode::Down);
    assert_eq!(editor.view(80, 5).1, (0, 1));
}

#[test]
fn up_in_wrapped_line_moves_a_row_and_stops_at_the_top() {
    let mut editor = typed("hello world");
    editor.finish();
    editor.insert("good morning");
    assert_eq!(editor.view(8, 5), (rows(&["good ", "morning"]), (7, 1)));
    press(&mut editor, KeyCode::Up);
    assert_eq!(editor.view(8, 5).1, (4, 0));
    press(&mut editor, KeyCode::Up);
    assert_eq!(editor.text(), "good morning");
}

#[test]
fn history_recall_keeps_draft() {
    let mut editor = typed("first");
    editor.finish();
    editor.insert("second");
    editor.finish();
    editor.insert("dra");
    editor.key(KeyEvent::new(KeyCode::Up, KeyModifiers::CONTROL));
    assert_eq!(editor.text(), "second");
    control(&mut editor, "pp");
    assert_eq!(editor.text(), "first");
    control(&mut editor, "n");
    editor.key(KeyEvent::new(KeyCode::Down, KeyModifiers::CONTROL));
    assert_eq!(editor.text(), "dra");
}

#[test]
fn draft_survives_submitting_older_text() {
    let mut editor = typed("old");
    editor.finish();
    editor.insert("half");
    control(&mut editor, "p");
    editor.finish();
    control(&mut editor, "p");
    assert_eq!(editor.text(), "old");
    control(&mut editor, "p");
    assert_eq!(editor.text(), "half");
}

#[test]
fn undo_does_not_cross_conversations() {
    let mut editor = typed("secret");
    editor.set("draft");
    control(&mut editor, "_");
    assert_eq!(editor.text(), "draft");
}

#[test]
fn password_is_masked_with_cursor_after_it() {
    let editor = typed("/login ann s3cret é漢");
    assert_eq!(editor.view(80, 5), (rows(&["/login ann •••••••••"]), (20, 0)));
    // The mask reveals neither spaces nor wide characters.
    let narrow = rows(&["/login ", "ann ", "••••••••", "•"]);
    assert_eq!(editor.view(9, 5), (narrow, (1, 3)));
    assert_eq!(typed("/register s3cret").view(80, 5).0, rows(&["/register ••••••"]));
    assert_eq!(typed("/password a b").view(80, 5).0, rows(&["/password •••"]));
}

#[test]
fn click_and_arrows_move_within_password() {
    let mut editor = typed("/login ann a漢漢c");
    editor.view(80, 5);
    editor.click(12, 0);
    press(&mut editor, KeyCode::Delete);
    assert_eq!((editor.text(), editor.view(80, 5).1), ("/login ann a漢c", (12, 0)));
    press(&mut editor, KeyCode::Right);
    assert_eq!(editor.view(80, 5).1, (13, 0));
}

#[test]
fn a_line_with_a_password_is_in_no_history() {
    let mut editor = typed("hello");
    editor.finish();
    for line in [
        "/login ann s3cret",
        "/logni ann s3cret",
        "/register s3cret",
        "/identify s3cret",
        "/password s3cret horse",
    ] {
        editor.insert(line);
        editor.finish();
        control(&mut editor, "p");
        assert_eq!(editor.text(), "hello");
        control(&mut editor, "n");
        assert_eq!(editor.text(), "");
    }
    // Nor is one that was abandoned for a history entry.
    editor.insert("/register ann s3cret");
    control(&mut editor, "pn");
    assert_eq!(editor.text(), "");
}

#[test]
fn a_line_with_a_password_is_not_undone() {
    let mut editor = typed("/login ann s3cret");
    for _ in 0..7 {
        press(&mut editor, KeyCode::Backspace);
    }
    control(&mut editor, "__");
    assert_eq!((editor.text(), editor.changes.len()), ("/login ann", 0));
}

#[test]
fn password_line_never_reaches_cut_buffer() {
    let mut editor = typed("tea");
    control(&mut editor, "u");
    editor.insert("/login ann s3cret");
    control(&mut editor, "wu");
    assert_eq!(editor.text(), "");
    control(&mut editor, "y");
    assert_eq!(editor.text(), "tea");
    // Cut text that is pasted into a password is treated as one.
    control(&mut editor, "u");
    editor.insert("/login ann ");
    control(&mut editor, "yuy");
    assert_eq!(editor.text(), "");
}

#[test]
fn paste_strips_control_characters_and_keeps_lines() {
    let mut editor = typed("<>");
    press(&mut editor, KeyCode::Left);
    editor.insert("\u{feff}a\r\nb\rc\0\x1b[31m\u{9b}\td\u{2028}e");
    assert_eq!(editor.text(), "<a\nb\nc[31m\td\ne>");
    assert_eq!(editor.view(80, 9), (rows(&["<a", "b", "c[31m    d", "e>"]), (1, 3)));
}

#[test]
fn large_paste_lays_out_only_text_near_cursor() {
    let mut editor = typed("");
    editor.insert(&"line\r\n".repeat(200_000));
    assert_eq!(editor.text().len(), 1_000_000);
    assert_eq!(editor.view(80, 3), (rows(&["line", "line", ""]), (0, 2)));
    assert!(editor.rows(80).len() < 5000);
}

#[test]
fn lines_wrap_at_spaces_and_within_long_words() {
    assert_eq!(typed("hello world").view(8, 5), (rows(&["hello ", "world"]), (5, 1)));
    assert_eq!(typed("abcdefghij").view(5, 5), (rows(&["abcd", "efgh", "ij"]), (2, 2)));
    assert_eq!(typed("abcdefghij").view(5, 2), (rows(&["efgh", "ij"]), (2, 1)));
    assert_eq!(typed("abcd ").view(5, 5), (rows(&["abcd ", ""]), (0, 1)));
    assert_eq!(typed("漢字漢字").view(6, 5), (rows(&["漢字", "漢字"]), (4, 1)));
}

#[test]
fn a_click_puts_the_cursor_there() {
    let mut editor = typed("hello world");
    editor.view(8, 5);
    editor.click(1, 1);
    press(&mut editor, KeyCode::Char('_'));
    assert_eq!(editor.text(), "hello w_orld");
    editor.click(70, 0);
    press(&mut editor, KeyCode::Char('_'));
    assert_eq!(editor.text(), "hello_ w_orld");
}

#[test]
fn the_word_before_the_cursor_is_the_one_to_complete() {
    let editor = typed("hi ma");
    assert_eq!((editor.word(), editor.is_first_word()), ("ma", false));
    assert_eq!((typed("/jo").word(), typed("/jo").is_first_word()), ("/jo", true));
    assert_eq!(typed("hi ").word(), "");
}
