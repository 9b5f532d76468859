//! The owner sees the servers' problems in the web app.

use chatty_tests::{Browser, TestCluster};

use super::{PASSWORD, owner_link, registers};

const BANNER: &str = "The servers need attention.";

#[test]
fn only_the_owner_sees_a_problem_and_only_while_it_lasts() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(3);
    let owner = cluster.person("ann").on("s1");
    owner.ok(&["own", &owner_link(&cluster)]);
    registers(&cluster, &owner);
    let [ann, bob] = ["ann", "bob"].map(|name| browser.open(name, &cluster.web_address("s1")));
    ann.log_in("ann", PASSWORD);
    bob.join_as_guest("bob");

    cluster.ok(&["kill", "s3"]);
    ann.wait_for_text(BANNER);
    ann.wait_for_text("s3 is unreachable");
    assert!(!bob.screen().contains(BANNER), "{}", bob.screen());
    cluster.start_all();
    ann.wait_until("the banner is gone", |screen| !screen.contains(BANNER));
}
