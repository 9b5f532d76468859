//! A room's key and masks in the web app.

use chatty_tests::{Browser, TestCluster};

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn moderator_sets_key_and_another_user_joins_with_it() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up(1);
        let [ann, bob] = ["ann", "bob"].map(|nick| {
            let page = browser.open(nick, &cluster.web_address("s1"));
            page.join_as_guest(nick);
            page
        });
        ann.send("/join vault");
        ann.wait_for_text("▏Message vault");
        ann.send("/room ban-mask spam*");
        ann.wait_for_text("ban-mask spam*!*@*");
        ann.click("About vault");
        ann.click("Room settings");
        ann.click("Key, limit and bans");
        ann.fill("New key", "two words");
        ann.click("Save");
        ann.wait_for_text("A key must be one word");
        ann.fill("New key", "hardtack");
        ann.click("Save");
        ann.wait_for_selector("[aria-label='Remove key hardtack']");
        ann.click("Remove ban spam*!*@*");
        ann.wait_for_selector("dialog li:only-child");

        bob.send("/join tea time");
        bob.wait_for_text("There is no room tea.");
        bob.send("/join vault");
        bob.wait_for_text("vault needs a key");
        bob.send("/join vault hardtack");
        bob.wait_for_text("▏Message vault");
        bob.click("About vault");
        bob.click("Room settings");
        bob.click("Key, limit and bans");
        bob.wait_for_selector("dialog li bdi:text('hardtack')");
        let left = "document.querySelectorAll('dialog li, dialog li button, dialog form').length";
        assert_eq!(bob.evaluate(left), 1, "only the key, which a member can't change");
    }
}
