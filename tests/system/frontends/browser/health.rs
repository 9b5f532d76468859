//! The owner sees the servers' problems in the web app.

use chatty_tests::{Browser, LONG, Page, TestCluster, eventually};

use super::{PASSWORD, registers};

/// The text of the banner, if it is shown.
fn banner(page: &Page<'_>) -> Option<String> {
    let text = page.evaluate("document.querySelector('.health')?.textContent");
    text.as_str().map(str::to_owned)
}

#[test]
fn only_the_owner_sees_a_problem_and_only_while_it_lasts() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(3);
    let owner = cluster.user("ann").on("s1");
    owner.ok(&["own", &cluster.owner_link()]);
    registers(&cluster, &owner);
    let [ann, bob] = ["ann", "bob"].map(|name| browser.open(name, &cluster.web_address("s1")));
    ann.log_in("ann", PASSWORD);
    bob.join_as_guest("bob");

    cluster.ok(&["kill", "s3"]);
    let text = eventually("there is a banner", LONG, || banner(&ann).ok_or_else(|| ann.screen()));
    assert!(text.contains("s3 is unreachable") && text.contains("start on s3"), "{text}");
    assert_eq!(banner(&bob), None);
    cluster.start_all();
    eventually("the banner is gone", LONG, || banner(&ann).map_or(Ok(()), Err));
}
