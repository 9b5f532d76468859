//! Input that is easy to enter by mistake in the web app's composer.

use super::*;

const TEXT: &str = "document.querySelector('textarea').value";
const MASK: &str = "getComputedStyle(document.querySelector('textarea')).webkitTextSecurity";

#[test]
fn composer_masks_passwords_and_confirms_long_paste() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    ann.says("Good evening.");
    for (command, error) in
        [("/identify", "Unknown command /identify"), ("/register", "Type your name")]
    {
        ann.types(&format!("{command} hunter2"));
        assert_eq!(ann.runs(MASK), "disc", "{command}");
        ann.press("Enter");
        ann.shows(error);
        ann.fills("Message to lobby", "");
        ann.press("ArrowUp");
        assert_eq!([ann.runs(TEXT), ann.runs(MASK)], ["Good evening.", "none"], "{command}");
        ann.fills("Message to lobby", "");
    }

    ann.fills("Message to lobby", &"word ".repeat(14_000));
    ann.press("Enter");
    ann.shows("will be sent as 5 messages");
    let bob = cluster.person("bob");
    assert_eq!(bob.reads(ROOM), ["Good evening."]);
    ann.press("Enter");
    eventually("the paste arrives", LONG, || match bob.reads(ROOM).len() {
        6 => Ok(()),
        count => Err(format!("{count} messages")),
    });
}
