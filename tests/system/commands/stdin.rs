//! How `send` and `dm` read standard input: as lines or as one message, in common file encodings.

use chatty_tests::{TestCluster, text};

#[track_caller]
fn texts(cluster: &TestCluster) -> Vec<String> {
    cluster.history("s1", "room").iter().map(|message| text(message).to_owned()).collect()
}

#[test]
fn windows_file_is_sent_without_bom_and_blank_lines() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let lines = ["send", "room", "--stdin", "--json"];
    let done = ann.run_with_input(&lines, b"\xef\xbb\xbffirst\r\n\r\nlast\r\n");
    assert!(done.status.success(), "{done:?}");
    assert_eq!(texts(&cluster), ["first", "last"]);
    let receipts = String::from_utf8_lossy(&done.stdout).into_owned();
    assert!(receipts.contains("\"line\":3,") && !receipts.contains("\"line\":2,"), "{receipts}");

    let utf16: Vec<u8> = "\u{feff}größer\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let done = ann.run_with_input(&lines, &utf16);
    assert!(done.status.success(), "{done:?}");
    assert_eq!(texts(&cluster), ["first", "last", "größer"]);

    let done = ann.run_with_input(&lines, b"good\ncaf\xe9\nafter it\n");
    let reason = String::from_utf8_lossy(&done.stderr).into_owned();
    assert!(!done.status.success() && reason.contains("line 2: the text is not UTF-8"), "{reason}");
    assert_eq!(texts(&cluster)[3..], ["good", "after it"], "the others go through");
}

#[test]
fn dash_sends_stdin_as_one_message() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let done = ann.run_with_input(&["send", "room", "-"], b"one\n\ntwo\n");
    assert!(done.status.success(), "{done:?}");
    assert_eq!(texts(&cluster), ["one\n\ntwo"]);

    cluster.user("bob").ok(&["join", "room"]);
    let done = ann.run_with_input(&["dm", "bob", "-"], b"for you\n");
    assert!(done.status.success(), "{done:?}");
    let talk = cluster.user("bob").ok(&["history", "@ann"]);
    assert_eq!(talk.iter().map(text).collect::<Vec<_>>(), ["for you"]);

    let done = ann.run_with_input(&["send", "room", "-"], &[b'x'; 100_000]);
    let reason = String::from_utf8_lossy(&done.stderr).into_owned();
    assert!(!done.status.success() && reason.contains("16384 bytes"), "{reason}");
    assert_eq!(texts(&cluster).len(), 1, "nothing of it was said");
}

#[test]
fn whitespace_lines_are_skipped_and_room_may_start_with_hash() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    ann.ok(&["join", "#room"]);
    let done =
        ann.run_with_input(&["send", "#room", "--stdin"], b"first\n   \n\t \r\n  indented\n");
    assert!(done.status.success(), "{done:?}");
    assert_eq!(texts(&cluster), ["first", "  indented"]);
    ann.ok(&["rename", "#room", "#hall"]);
    assert_eq!(ann.ok(&["history", "#hall"])[0]["room"], "hall");
}
