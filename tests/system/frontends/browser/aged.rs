//! The web app in a cluster whose servers have been restarted thousands of times.

use chatty_tests::OldLogs;

use super::*;

const LOGS: usize = 10_000;

#[test]
fn web_app_reconnects_and_shows_old_messages_with_ten_thousand_logs() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(3);
    cluster.age(LOGS);
    let bob = cluster.user("bob").on("s2");
    bob.ok(&["join", ROOM]);
    cluster.wait_converged();

    let ann = browser.open("ann", &cluster.web_address("s1"));
    ann.join_as_guest("ann");
    ann.send("Is anybody here?");
    ann.wait_for_text("ann Is anybody here?\n");
    bob.wait_for_history(ROOM, &["Is anybody here?"]);

    cluster.signal("s1", Signal::SIGKILL);
    bob.send(ROOM, "I am.");
    ann.wait_for_text("bob I am.\n");
    ann.send("And now?");
    let messages = ["Is anybody here?", "I am.", "And now?"];
    bob.wait_for_history(ROOM, &messages);
    ann.wait_until("each message is shown once", |screen| {
        messages.iter().all(|message| screen.matches(message).count() == 1)
    });

    ann.send(&format!("/join {}", OldLogs::ROOM));
    ann.wait_for_text(&OldLogs::text(LOGS - 1));
}
