//! Browsing, creating and moderating rooms in the web app, without slash commands.

use chatty_tests::{Browser, Page, TestCluster};

/// Fills in the form of the open "Browse or create" dialog, and submits it.
#[track_caller]
fn create(page: &Page<'_>, name: &str) {
    page.fills("Room name", name);
    page.clicks("Create room");
}

#[test]
fn rooms_are_created_by_name_and_only_public_ones_are_listed() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let [ann, bob] = ["ann", "bob"].map(|name| {
        let page = browser.open(name, &cluster.page("s1"));
        page.comes_in(name);
        page
    });
    ann.clicks("Browse or create");
    create(&ann, "tea time");
    ann.shows("Room names can't contain spaces. Try tea-time.");
    create(&ann, "tea-time");
    ann.shows("▏Message tea-time\n");
    ann.clicks("Browse or create");
    ann.runs("document.querySelectorAll('input[name=visibility]')[1].click()");
    create(&ann, "plans");
    ann.shows("plans ◇\n");
    ann.shows("▏Message plans\n");

    bob.clicks("Browse or create");
    bob.shows("tea-time");
    assert!(!bob.screen().contains("plans"), "{}", bob.screen());
    create(&bob, "plans");
    bob.shows("The name plans is taken. Choose another one.");
    bob.clicks("Join tea-time");
    bob.shows("▏Message tea-time\n");

    cluster.person("cid").ok(&["group", "bob", "--name", "crew"]);
    bob.clicks("crew private New");
    bob.shows("▏Message crew\n");
}

#[test]
fn moderator_can_toggle_read_only() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    ann.says("/new deck");
    ann.shows("▏Message deck\n");
    let bob = browser.open("bob", &format!("{}/#deck", cluster.page("s1")));
    bob.comes_in("bob");
    for (offer, composer) in
        [("Make read-only", "▏you can only read"), ("Allow posting again", "▏Message deck")]
    {
        ann.clicks("bob");
        ann.shows("Moderate");
        ann.runs("document.querySelector('dialog summary').click()");
        ann.clicks(offer);
        bob.shows(composer);
    }
}
