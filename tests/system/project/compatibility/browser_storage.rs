//! Today's web app opens what a released one stored in the same browser profile, at the same origin.

use chatty_tests::{Browser, LONG, Page, Release, TestCluster, eventually};

use super::ROOM;

/// Otherwise the service worker would show the released app again if the server is slow.
const UNCACHE_PAGE: &str = "caches.keys().then((names) =>
    Promise.all(names.map(async (name) => (await caches.open(name)).delete('/index.html'))))";

/// Uses the web app of 0.2.0, and stops its server. [`Page::screen`] only knows today's markup, so
/// this has its own selectors.
fn use_released_app(page: Page<'_>, cluster: &TestCluster) {
    page.fill("Choose a nickname", "ann");
    page.press("Enter");
    page.wait_for_selector(".box textarea[placeholder*=lobby]");
    page.evaluate("navigator.serviceWorker.ready.then(() => null)");
    page.click_selector(".list .me bdi");
    page.click_selector("role=switch[name='Play a sound']");
    page.click_selector("label:has-text('Dark')");
    page.press("Escape");
    page.click_selector(".box textarea");
    page.send("Sent before.");
    cluster.user("bob").wait_for_history(ROOM, &["Sent before."]);

    cluster.server("s1").stop_background();
    page.send("Not sent yet.");
    page.type_text("Half a sen");
    // What survives a reload has been stored.
    page.reload();
    page.wait_for_selector(".log .line:has-text('Not sent yet.')");
    eventually("the draft is back", LONG, || {
        let draft = page.evaluate("document.querySelector('.box textarea')?.value");
        if draft == "Half a sen" { Ok(()) } else { Err(draft.to_string()) }
    });
    page.evaluate(UNCACHE_PAGE);
    page.close();
}

#[test]
fn login_draft_unsent_message_and_settings_survive_an_upgrade() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::down(1);
    let Some(released) = Release::Third.programs(cluster.folder()) else { return };
    cluster.start_with_roster_of(&released);
    use_released_app(browser.open("ann", &cluster.web_address("s1")), &cluster);

    cluster.start_all();
    let page = browser.open("ann", &cluster.web_address("s1"));

    page.wait_for_text("ann Not sent yet.\n▏Half a sen\n");
    cluster.user("bob").wait_for_history(ROOM, &["Sent before.", "Not sent yet."]);
    let history = cluster.history("s1", ROOM);
    assert_eq!(history[0]["account"], history[1]["account"]);
    page.click_selector("role=button[name=/profile and settings/]");
    page.wait_for_selector("role=switch[name='Play a sound'][checked]");
    page.wait_for_selector("label:has-text('Dark'):has(:checked)");
}
