//! Edits, reactions, replies, deletions, search and links in the web app.

use super::*;

/// More messages than a conversation loads when it opens, so that a link has to fetch its own.
const LATER_MESSAGES: usize = 250;

/// Makes the page remember what it copies, since a headless browser denies access to the clipboard.
const RECORD_COPIES: &str =
    "void (navigator.clipboard.writeText = async (text) => void (globalThis.copied = text))";

/// The selector of the message with this text in the conversation.
fn message(text: &str) -> String {
    format!(".log .message:has(.text:has-text('{text}'))")
}

/// Clicks a button in the action bar of the message with this text.
#[track_caller]
fn act(page: &Page<'_>, text: &str, button: &str) {
    page.hover(&message(text));
    page.click_selector(&format!("{} [aria-label='{button}']", message(text)));
}

/// Succeeds if the conversation shows a linked message, and otherwise returns the screen.
fn shows_link(page: &Page<'_>) -> Result<(), String> {
    let has_link = page.evaluate("!!document.querySelector('.log .quotation')") == true;
    if has_link { Ok(()) } else { Err(page.screen()) }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn messages_are_changed_found_and_linked_while_a_server_is_killed() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up(3);
        let cid = cluster.user("cid").on("s3");
        registers(&cluster, &cid);
        let ann = browser.open("ann", &cluster.web_address("s1"));
        ann.join_as_guest("ann");
        let bob = browser.open("bob", &cluster.web_address("s2"));
        bob.join_as_guest("bob");
        ann.type_text("The **winch** slps");
        bob.wait_for_selector(".typing:has-text('ann is typing')");
        ann.press("Enter");
        ann.wait_for_text("ann The winch slps\n");
        bob.send("My password is hunter2");
        ann.wait_for_text("bob My password is hunter2\n");

        ann.press("ArrowUp");
        ann.wait_for_text("▏The **winch** slps\n");
        ann.fill("Edit message", "The **winch** slips");
        cluster.signal("s1", Signal::SIGKILL);
        ann.press("Enter");
        bob.wait_for_text("ann The winch slips (edited)\n");

        // The emoji have to come from another server than the one that served the page.
        act(&ann, "winch", "Add reaction");
        ann.fill("Search emoji", "anchor");
        ann.click_selector("[role=option][aria-label=anchor]");
        bob.click("⚓ 1: ann");

        // Reactions are ordered by their IDs, whose times each client estimates for itself.
        let both = ":is([aria-label='⚓ 2: ann and bob'], [aria-label='⚓ 2: bob and ann'])";
        ann.wait_for_selector(&format!("{both}[aria-pressed=true]"));

        act(&bob, "winch", "More actions");
        bob.click("Quote and reply");
        bob.send("Use gear two");
        ann.click("1 reply");
        ann.wait_for_selector(".thread .text:has-text('Use gear two')");
        ann.click_selector(".also-send");
        ann.fill("Reply in thread", "That works");
        ann.press("Enter");
        ann.click("Close thread");
        let quote = format!("{} .quote:has-text('ann The winch slips')", message("That works"));
        bob.wait_for_selector(&quote);

        act(&bob, "hunter2", "More actions");
        bob.click("Delete…");
        bob.click("Delete");
        ann.wait_until("the password is gone", |screen| !screen.contains("hunter2"));
        cid.wait_for_history(ROOM, &["The **winch** slips", "Use gear two", "That works"]);

        bob.evaluate(RECORD_COPIES);
        act(&bob, "winch", "More actions");
        bob.click("Copy link");
        let link = bob.evaluate("copied").as_str().expect("a link").to_owned();
        let later: String = (1..=LATER_MESSAGES).map(|n| format!("Entry {n}.\n")).collect();
        assert!(cid.run_with_input(&["send", ROOM, "--stdin"], later.as_bytes()).status.success());
        cid.send(ROOM, &link);
        let target = format!("{}.target", message("winch"));

        // A timeline stops following messages that arrive faster than anyone can read them.
        eventually("Ann reaches the message with the link", LONG, || {
            ann.evaluate("document.querySelector('.jump-to-newest button')?.click()");
            shows_link(&ann)
        });

        // The link names another server's address, but opens in the same tab.
        ann.click_selector(".quotation:has-text('The winch slips') a");
        ann.wait_for_selector(&target);

        let new_tab = browser.open("cid", &link);
        new_tab.log_in("cid", PASSWORD);
        new_tab.wait_for_selector(&target);
        new_tab.click("Jump to latest");
        new_tab.wait_for_text(&format!("cid Entry {LATER_MESSAGES}.\n"));

        new_tab.press("Control-f");
        new_tab.send("winc from:ann");
        new_tab.click_selector(".hit:has(mark:has-text('winc')) .hit-place a");
        new_tab.wait_for_selector(&target);
        // Scrolling down loads one page after another, up to the newest message.
        eventually("the history reaches the newest message", LONG, || {
            new_tab.evaluate("document.querySelector('.log').scrollBy(0, 100000)");
            shows_link(&new_tab)
        });
        new_tab.press("Control-f");
        new_tab.fill("Search messages", "hunter2");
        new_tab.press("Enter");
        new_tab.wait_for_selector(".panel-note:has-text('No messages found')");
    }
}
