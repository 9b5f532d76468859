//! Activity, unread state, threads and urgent messages.

use chatty_tests::{Terminal, TestCluster, TestUser};
use nix::sys::signal::Signal;

use super::{LOBBY, opened, select};

/// A member of these rooms. They have a password, or else the offer of one would appear among the messages.
#[track_caller]
fn member(user: TestUser, rooms: &[&str]) -> TestUser {
    assert!(user.run_with_input(&["register"], b"correct horse").status.success());
    for room in rooms {
        user.ok(&["join", room]);
    }
    user
}

/// Sends `message 0.` and so on. The one with this number mentions bob.
#[track_caller]
fn send_numbered(user: &TestUser, room: &str, count: usize, mention: Option<usize>) {
    let mut sender = user.sender(room);
    for number in 0..count {
        let question = if Some(number) == mention { "@bob, is the pump on?" } else { "" };
        sender.send_line(&format!("message {number}. {question}"));
    }
    assert!(sender.finish().success(), "{}", sender.stderr());
}

#[test]
fn buried_mention_stays_in_activity_across_a_failover_until_it_is_shown() {
    let cluster = TestCluster::up(3);
    let bob = member(cluster.user("bob").on("s1"), &["lobby"]);
    bob.ok(&["activity"]); // mentions from before its first use follow the read marker
    cluster.wait_converged();
    send_numbered(&cluster.user("ann").on("s2"), "lobby", 300, Some(150));
    cluster.wait_converged();
    let bob = opened(&bob);
    bob.wait_for_text("message 0.");
    bob.wait_for_unread("Activity", "1");
    bob.press("End");
    bob.wait_for_text("message 299.");

    cluster.signal("s1", Signal::SIGKILL);
    bob.wait_for_text("○");
    bob.press("M-0");
    bob.wait_for_text("● Mention in lobby");
    bob.press("Enter");
    bob.wait_for_text("message 149.");
    bob.wait_for_text("is the pump on?");
    bob.wait_for_unread("Activity", "");
}

#[test]
fn items_are_dismissed_and_messages_are_saved_or_marked_as_unread() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = opened(&member(cluster.user("bob"), &["lobby"]));
    bob.send("/join work");
    bob.wait_for_text("Message work");
    ann.wait_sees("bob", "lobby");
    for text in ["@bob soup?", "@bob bread?", "@bob tea?"] {
        ann.send("lobby", text);
    }
    bob.wait_for_unread("Activity", "3");
    bob.send("/activity");
    bob.wait_for_text("ann: @bob tea?");
    bob.press("x");
    bob.wait_for_unread("Activity", "2");
    bob.press("Right");
    bob.wait_until("only the unread items are listed", |screen| {
        screen.contains("[Unread]") && screen.contains("bread?") && !screen.contains("tea?")
    });
    bob.press("M-r");
    bob.wait_for_text("You are all caught up.");

    bob.press("M-1");
    bob.wait_for_text("@bob tea?");
    select(&bob, 1);
    bob.press("b");
    bob.wait_for_text("bread?  (saved)");
    select(&bob, 0);
    bob.press("u");
    bob.press("M-2");
    // A mention that is marked as unread counts as a mention again.
    bob.wait_for_unread("lobby", "@1");
    bob.wait_for_unread("Activity", "1");
    bob.send("/saved");
    bob.wait_for_text("ann: @bob bread?");
    bob.press("x");
    bob.wait_for_text("To save a message for later");
}

#[test]
fn replies_stay_in_their_thread_unless_they_are_also_sent_to_the_room() {
    let cluster = TestCluster::up(1);
    let [ann, bob] = ["ann", "bob"].map(|nick| opened(&member(cluster.user(nick), &["lobby"])));
    ann.send("Pump service on Friday?");
    bob.wait_for_text("on Friday?");
    select(&bob, 0);
    bob.press("t");
    bob.wait_for_text("[ ] Also send to lobby");
    bob.send("If the parts arrive.");
    bob.wait_for_text("[x] Follow");
    ann.wait_for_text("1 reply · 1 new");
    ann.wait_for_unread("Activity", "1");
    assert!(!ann.screen().contains("If the parts"), "{}", ann.screen());

    ann.press("M-0");
    ann.wait_for_text("bob: If the parts arrive.");
    ann.press("Enter");
    ann.wait_for_text("bob  If the parts arrive.");
    ann.wait_for_unread("Activity", "");
    ann.press("M-t");
    ann.wait_for_text("[ ] Follow");
    ann.press("Escape");
    ann.wait_for_text(LOBBY);

    bob.press("M-o");
    bob.wait_for_text("[x] Also send to lobby");
    bob.send("They are here.");
    ann.wait_for_text("They are here.");
    ann.wait_for_text("2 replies");
}

#[test]
fn messages_that_arrive_behind_a_pane_or_before_command_output_stay_unread() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = opened(&member(cluster.user("bob"), &["lobby"]));
    ann.send("lobby", "Good evening.");
    bob.wait_for_text("Good evening.");
    bob.press("M-0");
    bob.wait_for_text("[All]");
    send_numbered(&ann, "lobby", 60, Some(59));
    bob.wait_for_text("is the pump on?");
    bob.press("Escape");
    bob.wait_for_text("message 0.");
    bob.wait_for_text("more below");

    bob.send("/topic");
    bob.wait_for_text("message 59.");
    bob.wait_for_text("Alt-R mark as read");
    bob.press("M-r");
    bob.wait_for_absence("Alt-R mark as read");
}

#[test]
fn urgent_message_rings_in_the_open_room_and_is_acknowledged_while_a_server_is_killed() {
    let cluster = TestCluster::up(3);
    let users = [("ann", "s1"), ("bob", "s2")]
        .map(|(nick, server)| member(cluster.user(nick).on(server), &["lobby"]));
    cluster.wait_converged();
    let [ann, bob]: [Terminal; 2] = users.each_ref().map(opened);
    ann.send("/urgent @bob check the compressor");
    ann.wait_for_text("Waiting for bob");
    bob.wait_for_text("[URGENT] @bob check the compressor");
    bob.wait_for_text("Waiting for you");
    bob.wait_for_bell();

    cluster.signal("s2", Signal::SIGKILL);
    bob.press("Tab");
    bob.wait_for_text("a acknowledge");
    bob.press("a");
    ann.wait_for_text("Acknowledged by bob");
    bob.wait_for_absence("[Acknowledge]");
}
