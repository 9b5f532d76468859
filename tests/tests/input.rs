//! What `send` and `dm` make of standard input: lines, or one message, in the encodings that files have.

use chatty_tests::{TestCluster, text};

#[track_caller]
fn texts(cluster: &TestCluster) -> Vec<String> {
    cluster.history("s1", "room").iter().map(|message| text(message).to_owned()).collect()
}

#[test]
fn a_file_of_windows_is_said_line_by_line_without_its_mark_and_its_blank_lines() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    let lines = ["send", "room", "--stdin", "--json"];
    let done = ann.feed(&lines, b"\xef\xbb\xbffirst\r\n\r\nlast\r\n");
    assert!(done.status.success(), "{done:?}");
    assert_eq!(texts(&cluster), ["first", "last"]);
    let receipts = String::from_utf8_lossy(&done.stdout).into_owned();
    assert!(receipts.contains("\"line\":3,") && !receipts.contains("\"line\":2,"), "{receipts}");

    let utf16: Vec<u8> = "\u{feff}größer\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let done = ann.feed(&lines, &utf16);
    assert!(done.status.success(), "{done:?}");
    assert_eq!(texts(&cluster), ["first", "last", "größer"]);

    let done = ann.feed(&lines, b"good\ncaf\xe9\nafter it\n");
    let why = String::from_utf8_lossy(&done.stderr).into_owned();
    assert!(!done.status.success() && why.contains("line 2: the text is not UTF-8"), "{why}");
    assert_eq!(texts(&cluster)[3..], ["good", "after it"], "the others go through");
}

#[test]
fn a_dash_says_all_of_standard_input_as_one_message() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    let done = ann.feed(&["send", "room", "-"], b"one\n\ntwo\n");
    assert!(done.status.success(), "{done:?}");
    assert_eq!(texts(&cluster), ["one\n\ntwo"]);

    cluster.person("bob").ok(&["join", "room"]);
    let done = ann.feed(&["dm", "bob", "-"], b"for you\n");
    assert!(done.status.success(), "{done:?}");
    let talk = cluster.person("bob").ok(&["history", "@ann"]);
    assert_eq!(talk.iter().map(text).collect::<Vec<_>>(), ["for you"]);

    let done = ann.feed(&["send", "room", "-"], &[b'x'; 100_000]);
    let why = String::from_utf8_lossy(&done.stderr).into_owned();
    assert!(!done.status.success() && why.contains("16384 bytes"), "{why}");
    assert_eq!(texts(&cluster).len(), 1, "nothing of it was said");
}

#[test]
fn lines_of_only_whitespace_are_skipped_and_a_room_may_start_with_a_hash() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    ann.ok(&["join", "#room"]);
    let done = ann.feed(&["send", "#room", "--stdin"], b"first\n   \n\t \r\n  indented\n");
    assert!(done.status.success(), "{done:?}");
    assert_eq!(texts(&cluster), ["first", "  indented"]);
    ann.ok(&["rename", "#room", "#hall"]);
    assert_eq!(ann.ok(&["history", "#hall"])[0]["room"], "hall");
}
