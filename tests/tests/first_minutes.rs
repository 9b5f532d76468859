//! A new chat's first minutes, in the web app alone: after `scripts/cluster up`, nobody uses a terminal or a slash
//! command.

use chatty_tests::{Browser, Page, TestCluster};
use nix::sys::signal::Signal;

const PASSWORD: &str = "correct horse";
const NEW_PASSWORD: &str = "battery staple";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Screen {
    Desktop,
    Phone,
}

#[test]
fn invite_only_chat_setup_on_desktop() {
    set_up_a_chat(Screen::Desktop);
}

#[test]
fn invite_only_chat_setup_on_phone() {
    set_up_a_chat(Screen::Phone);
}

fn set_up_a_chat(screen: Screen) {
    let Some(browser) = Browser::start() else { return };
    if screen == Screen::Phone {
        browser.emulate_phones();
    }
    let cluster = TestCluster::down(3);
    let port = cluster.base_port().to_string();
    let started = cluster.script(&["up", "--port", &port, "--guests", "no"]);
    let printed = String::from_utf8_lossy(&started.stderr);
    assert!(started.status.success(), "{printed}");
    let is_owner_link = |word: &&str| word.starts_with("http") && word.contains("#own/");
    let owner_link = printed.split_whitespace().find(is_owner_link).expect("the owner's link");
    let sidebar = |page: &Page<'_>, button: &str| {
        if screen == Screen::Phone {
            page.taps(".to-list");
        }
        page.clicks(button);
    };

    // Become the owner, and name the chat.
    let ann = browser.open("ann", owner_link);
    ann.fills("Nickname", "ann");
    ann.clicks("Become the owner");
    ann.fills("Chat name", "The Ship");
    ann.clicks("Save name");
    ann.shows("▏");

    // Create a private room.
    sidebar(&ann, "Browse or create");
    ann.fills("Room name", "bridge");
    ann.taps("label:has-text('Private')");
    ann.clicks("Create room");
    ann.shows("bridge ◇\n");
    send(&ann, "Crew only.");

    // Invite two people, one of them into that room.
    sidebar(&ann, "Invite people");
    let to_chat = create_link(&ann);
    ann.clicks("Create another link");
    ann.fills("Number of people", "1");
    ann.taps("label:has-text('Add them to bridge')");
    let to_room = create_link(&ann);
    let [bob, cid] = [("bob", &to_room), ("cid", &to_chat)].map(|(nick, link)| {
        let page = browser.open(nick, link);
        page.shows("The Ship");
        page.shows("ann invited you");
        page.accepts_invitation(nick);
        page
    });
    bob.shows("ann Crew only.\n");
    sidebar(&cid, "Browse or create");
    cid.shows("lobby");
    assert!(!cid.screen().contains("bridge"), "{}", cid.screen());

    // Revoke the link that has uses left.
    ann.clicks("Close");
    sidebar(&ann, "Invite people");
    ann.shows("1 of 5 used");
    ann.clicks("Revoke");
    ann.clicks("Revoke invitation");
    ann.looks("no invitation is active", |shown| !shown.contains("Active invitations"));
    ann.clicks("Close");
    browser.open("eve", &to_chat).shows("This invitation was revoked");

    // A guest is offered a password after their first message.
    send(&bob, "Aye.");
    bob.clicks("Set a password");
    bob.fills("New password (at least 8 characters)", PASSWORD);
    bob.clicks("Register");
    bob.shows("You are registered as bob");
    bob.clicks("Close");

    // Reset that password while a server is down.
    cluster.signal("s2", Signal::SIGKILL);
    sidebar(&ann, "ann profile and settings");
    ann.clicks("Manage people and rooms");
    ann.taps("summary:has-text('bob')");
    ann.clicks("Reset password…");
    ann.clicks("Create reset link");
    let laptop = browser.open("bob's laptop", &ann.value_of("Reset link"));
    laptop.fills("New password", NEW_PASSWORD);
    laptop.fills("Repeat the password", NEW_PASSWORD);
    laptop.clicks("Set password");
    laptop.shows("▏");
    bob.shows("with a link from ann");
    bob.fills("Nickname", "bob");
    bob.fills("Password", NEW_PASSWORD);
    bob.clicks("Log in");
    bob.shows("▏");
}

/// Creates a link in the open "Invite people" dialog.
#[track_caller]
fn create_link(page: &Page<'_>) -> String {
    page.clicks("Create link");
    page.value_of("Invitation link")
}

/// Sends a message, and waits until it is replicated.
#[track_caller]
fn send(page: &Page<'_>, text: &str) {
    page.taps(".box textarea");
    page.says(text);
    page.shows(&format!(" {text}\n"));
}
