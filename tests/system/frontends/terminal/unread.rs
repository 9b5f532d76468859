//! Unread markers for other rooms, on one device and across several.

use chatty_tests::{Terminal, TestCluster, TestUser};

use super::{LOBBY, account_in, count, device};

/// Opens two devices for one user, both with everything read and the first room selected.
#[track_caller]
fn two_devices(cluster: &TestCluster, user: &TestUser, rooms: [&str; 2]) -> [Terminal; 2] {
    let account = account_in(cluster, user, &rooms);
    let copy = format!("{account}-copy");
    std::fs::copy(&account, &copy).expect("the account is kept");
    let devices = [device(&user.on("s1"), &account), device(&user.on("s2"), &copy)];
    for device in &devices {
        device.wait_for_unread(rooms[1], "");
        device.press("M-1");
        device.wait_for_text(&format!("Message {}", rooms[0]));
    }
    devices
}

/// Sends `count` messages that each span several rows: `line 1 of many words …`.
#[track_caller]
fn send_long_messages(user: &TestUser, room: &str, count: usize) {
    let mut sender = user.sender(room);
    for nth in 1..=count {
        sender.send_line(&format!("line {nth} {}", "of many words ".repeat(8)));
    }
    assert!(sender.finish().success(), "{}", sender.stderr());
}

#[test]
fn two_devices_agree_on_unread_counts_and_show_each_message_once() {
    let cluster = TestCluster::up(2);
    let ann = cluster.user("ann").on("s1");
    let bob = cluster.user("bob");
    let devices = two_devices(&cluster, &bob, ["lobby", "work"]);
    ann.send("work", "bob, are you there?");
    devices.iter().for_each(|device| device.wait_for_unread("work", "@1"));

    devices.iter().for_each(|device| device.send("ok"));
    ann.wait_for_history("lobby", &["ok", "ok"]);
    ann.send("lobby", "Good.");
    for device in &devices {
        device.wait_for_text("Good."); // implies all earlier messages from s1
        device.wait_until("ok stands there twice", |screen| count(screen, "ok") == 2);
    }

    devices[0].press("M-2");
    devices[0].wait_for_text("are you there?");
    devices[1].wait_for_unread("work", "");
}

#[test]
fn mute_syncs_between_devices_and_mentions_override_it() {
    let cluster = TestCluster::up(2);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    let [here, there] = two_devices(&cluster, &bob, ["lobby", "work"]);
    ann.send("work", "Good evening.");
    there.wait_for_unread("work", "1");
    here.send("/mute work");
    there.wait_for_unread("work", "");
    ann.send("work", "bob, are you there?");
    there.wait_for_unread("work", "@1");
}

#[test]
fn mention_in_other_room_rings_bell() {
    let cluster = TestCluster::up(1);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    let account = account_in(&cluster, &bob, &["lobby", "work"]);
    let bob = device(&bob, &account);
    bob.wait_for_unread("work", "");
    bob.press("M-1");
    bob.wait_for_text(LOBBY);
    for news in ["1", "2"] {
        ann.send("work", "Good evening.");
        bob.wait_for_unread("work", news);
    }
    // A bell for the first message would have rung before the second was counted.
    assert!(!bob.has_rung());
    ann.send("work", "bob, are you there?");
    bob.wait_for_bell();
}

#[test]
fn ignored_users_cause_no_unreads_and_keywords_notify() {
    let cluster = TestCluster::up(2);
    let ann = cluster.user("ann");
    let cyn = cluster.user("cyn");
    let [here, there] = two_devices(&cluster, &cluster.user("bob"), ["lobby", "work"]);
    ann.send("work", "bob, is there soup?");
    there.wait_for_unread("work", "@1");
    here.send("/ignore ann");
    there.wait_for_unread("work", "");
    cyn.send("work", "There is soup.");
    there.wait_for_unread("work", "1");
    here.send("/highlight soup");
    there.wait_for_unread("work", "@1");
}

#[test]
fn new_device_counts_unreads_after_full_restart() {
    let cluster = TestCluster::up(2);
    let ann = cluster.user("ann");
    let bob = cluster.user("bob");
    let account = account_in(&cluster, &bob, &["galley", "lobby", "work"]);
    cluster.wait_converged(); // or ann's server would not know bob
    for (room, line) in [
        ("galley", "bob, is there soup?"),
        ("galley", "Or bread, bob?"),
        ("lobby", "Good evening."),
        ("lobby", "Is anybody here?"),
        ("work", "bob, are you there?"),
    ] {
        ann.send(room, line);
    }
    ann.ok(&["dm", "bob", "psst"]);
    cluster.ok(&["down"]);
    cluster.start_all();

    let bob = device(&bob, &account);
    bob.wait_for_text("Message galley"); // the room with the most mentions
    bob.wait_for_unread("lobby", "2");
    bob.wait_for_unread("work", "@1");
    bob.wait_for_unread("ann", "@1");
}

#[test]
fn room_with_many_unreads_opens_at_first_unread_and_keeps_the_rest_unread() {
    let cluster = TestCluster::up(1);
    let bob = cluster.user("bob");
    let account = account_in(&cluster, &bob, &["lobby", "work"]);
    send_long_messages(&cluster.user("ann"), "work", 80);
    let bob = device(&bob, &account);
    bob.wait_for_text("Message work"); // the room with unread messages
    bob.wait_for_text("  line 1 of many");
    bob.wait_for_unread("work", "75"); // five fit on the screen
    bob.press("M-1");
    bob.wait_for_text(LOBBY);
    bob.wait_for_unread("work", "75");
    bob.press("M-2");
    bob.wait_for_text("  line 10 of many");
    bob.press("End");
    bob.wait_for_text("  line 80 of many");
    bob.wait_for_unread("work", "");
    bob.press("M-u");
    bob.wait_for_text("  line 6 of many");
}

#[test]
fn switching_rooms_resets_scroll_position() {
    let cluster = TestCluster::up(1);
    let bob = cluster.user("bob");
    let account = account_in(&cluster, &bob, &["lobby", "work"]);
    send_long_messages(&cluster.user("ann"), "work", 2);
    let bob = device(&bob, &account);
    bob.wait_for_text("  line 2 of many");
    bob.press("S-Up"); // part of the last message is off screen
    bob.wait_for_text("more below");
    bob.press("M-1");
    bob.wait_for_text(LOBBY);
    bob.wait_for_absence("more below");
}

mod long {
    mod timing {
        use std::time::{Duration, Instant};

        use super::super::*;

        #[test]
        #[ignore = "long"]
        fn read_state_syncs_between_devices_within_a_second() {
            let cluster = TestCluster::up(2);
            let ann = cluster.user("ann");
            let bob = cluster.user("bob");
            let [here, there] = two_devices(&cluster, &bob, ["lobby", "work"]);
            let takes = || {
                ann.send("work", "bob, are you there?");
                here.wait_for_unread("work", "@1");
                there.wait_for_unread("work", "@1");
                let read = Instant::now();
                here.press("M-2");
                there.wait_for_unread("work", "");
                let took = read.elapsed();
                here.press("M-1");
                here.wait_for_text(LOBBY);
                took
            };
            // Allow occasional delays on a busy machine.
            assert!((0..5).any(|_| takes() < Duration::from_secs(1)), "it is later each time");
        }
    }
}
