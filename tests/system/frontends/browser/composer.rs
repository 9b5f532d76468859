//! Input that is easy to enter by mistake in the web app's composer.

use super::*;

const TEXT: &str = "document.querySelector('textarea').value";
const MASK: &str = "getComputedStyle(document.querySelector('textarea')).webkitTextSecurity";

#[test]
fn composer_masks_passwords_and_confirms_long_paste() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let ann = browser.open("ann", &cluster.web_address("s1"));
    ann.join_as_guest("ann");
    ann.send("Good evening.");
    for (command, error) in
        [("/identify", "Unknown command /identify"), ("/register", "Type your name")]
    {
        ann.type_text(&format!("{command} hunter2"));
        assert_eq!(ann.evaluate(MASK), "disc", "{command}");
        ann.press("Enter");
        ann.wait_for_text(error);
        ann.fill("Message to lobby", "");
        ann.press("Control-ArrowUp");
        assert_eq!(
            [ann.evaluate(TEXT), ann.evaluate(MASK)],
            ["Good evening.", "none"],
            "{command}"
        );
        ann.fill("Message to lobby", "");
    }

    ann.fill("Message to lobby", &"word ".repeat(14_000));
    ann.press("Enter");
    ann.wait_for_text("will be sent as 5 messages");
    let bob = cluster.user("bob");
    assert_eq!(bob.history(ROOM), ["Good evening."]);
    ann.click("Continue");
    eventually("the paste arrives", LONG, || match bob.history(ROOM).len() {
        6 => Ok(()),
        count => Err(format!("{count} messages")),
    });
}
