//! What counts as read: not what a script received, and still what was read before a power cut.

use std::fs;

use chatty_core::id::RoomId;
use chatty_tests::{IrcClient, LONG, Terminal, TestCluster, TestUser, eventually, text};

const PASSWORD: &str = "correct horse";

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

/// Whether a server's file of buffered read positions has one in this room.
fn has_saved_position(cluster: &TestCluster, server: &str, room: &str) -> bool {
    let saved = fs::read(cluster.server(server).data().join("read-positions")).unwrap_or_default();
    let id = RoomId::public(room).to_bytes();
    saved.windows(id.len()).any(|window| window == id)
}

fn log_in_as_ann(cluster: &TestCluster, server: &str) -> IrcClient {
    let mut irc = IrcClient::connect(cluster.irc_address(server));
    irc.log_in("ann", PASSWORD, "server-time draft/read-marker");
    irc.sync();
    irc
}

#[test]
fn read_position_survives_the_kill_of_all_servers_and_is_purged_with_its_room() {
    let cluster = TestCluster::up_with_irc(3);
    let ann = cluster.user("ann").on("s1");
    let bob = cluster.user("bob").on("s1");
    ann.ok(&["join", "den"]);
    bob.ok(&["join", "den"]);
    assert!(ann.run_with_input(&["register"], PASSWORD.as_bytes()).status.success());

    let mut irc = log_in_as_ann(&cluster, "s1");
    bob.send("den", "tea?");
    let message = irc.expect("PRIVMSG");
    let read_time = format!("timestamp={}", message.tag("time").expect("a time"));
    irc.command(&format!("MARKREAD #den {read_time}"));

    cluster.wait_converged();
    for server in cluster.names() {
        eventually(&format!("{server} has saved the position"), LONG, || {
            let is_saved = has_saved_position(&cluster, &server, "den");
            if is_saved { Ok(()) } else { Err("it is not in the file".into()) }
        });
    }
    cluster.ok(&["kill", "s1", "s2", "s3"]);

    // A damaged file must not keep its server from starting.
    fs::write(cluster.server("s3").data().join("read-positions"), "damaged").expect("a file");
    cluster.start_all();

    let mut irc = log_in_as_ann(&cluster, "s2");
    let replies = irc.command("MARKREAD #den");
    let marker = replies.iter().find(|reply| reply.command == "MARKREAD").expect("a read marker");
    assert_eq!(marker.text(), read_time);

    ann.ok(&["delete", "den"]);
    cluster.purge();
    for server in cluster.names() {
        assert!(!has_saved_position(&cluster, &server, "den"), "{server} still has it");
    }
}
