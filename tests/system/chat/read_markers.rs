//! Direct messages that a script received stay unread for the user.

use chatty_tests::{Terminal, TestCluster, TestUser, text};

/// Returns the texts of the direct messages shown to a script.
fn tails(user: &TestUser) -> Vec<String> {
    let shown = user.ok(&["tail", "lobby", "--until-idle", "1"]);
    shown.iter().filter(|object| object["type"] == "dm").map(|dm| text(dm).to_owned()).collect()
}

#[test]
fn script_output_does_not_mark_messages_read_but_session_does() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann").on("s1");
    let bob = cluster.user("bob");
    bob.on("s2").ok(&["join", "lobby"]); // and goes away
    cluster.wait_converged();
    ann.ok(&["dm", "bob", "call me"]);
    cluster.wait_converged();
    assert_eq!(tails(&bob.on("s2")), ["call me"]);
    assert_eq!(tails(&bob.on("s3")), [] as [&str; 0], "a script is shown it once");
    cluster.ok(&["kill", "s2"]);

    // The session opens where the user is mentioned, then switches to the lobby.
    let session = Terminal::start(&bob.on("s3"));
    session.wait_for_text("call me");
    session.wait_for_unread("ann", ""); // reading starts once the conversation has loaded
    session.press("M-1");
    session.wait_for_text("Message lobby");
    session.wait_for_unread("ann", "");
    session.send("/quit");
    session.assert_clean_exit();

    ann.ok(&["dm", "bob", "thank you"]);
    let session = Terminal::start(&bob.on("s1"));
    session.wait_for_unread("ann", "@1"); // and not 2: the first one is read
}
