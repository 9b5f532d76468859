//! Invitations and the owner's link in a browser, where guests are not allowed.

use chatty_tests::{Browser, Page, TestCluster};

use super::{PASSWORD, owner_link, registers};

const NO_GUESTS: [(&str, &str); 1] = [("# guests = \"yes\"", "guests = \"no\"")];

/// Creates a link in the open "Invite people" dialog.
#[track_caller]
fn creates_link(page: &Page<'_>) -> String {
    page.clicks("Create link");
    page.shows("Copy link");
    let link = page.runs("document.querySelector('dialog input[readonly]').value");
    link.as_str().expect("a link").to_owned()
}

#[test]
fn owner_names_chat_invites_to_private_room_and_revokes_link() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up_with(1, &NO_GUESTS);
    let link = owner_link(&cluster);
    let (_, secret) = link.rsplit_once('/').expect("a link");
    let ann = browser.open("ann", &format!("{}/#own/{secret}", cluster.page("s1")));
    ann.fills("Nickname", "ann");
    ann.clicks("Become the owner");
    ann.fills("Chat name", "The Ship");
    ann.clicks("Save name");
    ann.looks("the dialog is closed", |screen| !screen.contains("Name your chat"));
    ann.says("/join club");
    ann.shows("▏Message club");
    ann.says("/room private");
    ann.shows("club ◇\n");
    ann.clicks("About club");
    ann.clicks("Invite to this room");
    let link = creates_link(&ann);

    let bob = browser.open("bob", &link);
    bob.shows("ann invited you to join this chat.");
    bob.shows("The Ship");
    bob.accepts_invitation("bob");
    bob.shows("▏Message club\n");

    ann.clicks("Revoke");
    ann.clicks("Revoke invitation");
    ann.looks("the list is empty", |screen| !screen.contains("Active invitations"));
    browser.open("eve", &link).shows("This invitation was revoked");
    ann.press("Escape");
    ann.says("/quiet bob");
    bob.shows("▏you can only read in club; a moderator can change that\n");
}

#[test]
fn link_keeps_address_after_failover_and_applies_after_login() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(3);
    let eve = cluster.person("eve");
    registers(&cluster, &eve);
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    ann.says("/join club");
    ann.shows("▏Message club");
    cluster.ok(&["stop", "s1"]);
    ann.clicks("Invite people");
    let link = creates_link(&ann);
    assert!(link.starts_with(&format!("{}/#join/", cluster.page("s1"))), "{link}");

    cluster.ok(&["start", "s1"]);
    cluster.wait_converged();
    let page = browser.open("eve", &link.replace(&cluster.page("s1"), &cluster.page("s3")));
    page.clicks("I already have an account");
    page.fills("Nickname", "eve");
    page.fills("Password", PASSWORD);
    page.clicks("Log in");
    page.shows("▏Message club\n");
    let members = eve.ok(&["who", "club"]);
    let mut nicks: Vec<_> = members.iter().filter_map(|member| member["nick"].as_str()).collect();
    nicks.sort_unstable();
    assert_eq!(nicks, ["ann", "eve"]);
}
