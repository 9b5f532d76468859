//! Guests, logins and password resets in the web app.

use super::*;

const NEW_PASSWORD: &str = "battery staple";

#[track_caller]
fn sets_password(page: &Page<'_>, password: &str) {
    page.fills("New password", password);
    page.fills("Repeat the password", password);
    page.clicks("Set password");
}

#[track_caller]
fn shows_password_offer(page: &Page<'_>) -> bool {
    page.runs("document.querySelector('[aria-label=\"Password reminder\"]') !== null") == true
}

#[test]
fn password_reset_by_owner_is_attributed_in_old_browser() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let (address, owner) = (cluster.page("s1"), cluster.person("ann"));
    owner.ok(&["own", &owner_link(&cluster)]);
    registers(&cluster, &owner);
    registers(&cluster, &cluster.person("Zoë"));
    let [ann, old] = [("ann", "ann"), ("old", "Zoë")].map(|(profile, name)| {
        let page = browser.open(profile, &address);
        page.logs_in(name, PASSWORD);
        page
    });
    let laptop = browser.open("laptop", &address);
    laptop.shows("I have an account");
    ann.clicks("ann profile and settings");
    ann.clicks("Manage people and rooms");
    ann.shows("Zoë");
    ann.runs("document.querySelectorAll('dialog details').forEach((row) => (row.open = true))");
    ann.clicks("Reset password…");
    ann.clicks("Create reset link");
    let link = eventually("the link is shown", LONG, || {
        let link = ann.runs("document.querySelector('[aria-label=\"Reset link\"]')?.value ?? null");
        link.as_str().map(str::to_owned).ok_or_else(|| ann.screen())
    });

    // The link is pasted into a tab that is already open.
    laptop.runs(&format!("void (location.href = '{link}')"));
    laptop.shows("Choose a new password for Zoë");
    sets_password(&laptop, "short");
    laptop.shows("at least 8 characters\n");
    sets_password(&laptop, NEW_PASSWORD);
    laptop.shows("▏");
    assert_eq!(laptop.runs("location.hash"), "");
    laptop.clicks("Zoë profile and settings");
    laptop.clicks("My account");
    laptop.shows("Your password was reset with a link from ann");
    old.shows("with a link from ann");
    old.reloads();
    old.shows("with a link from ann");
    old.shows("Forgot your password? Ask the owner");

    let again = browser.open("old", &link);
    sets_password(&again, "another horse");
    again.shows("was already used");
}

#[test]
fn reset_link_works_while_logged_in_to_invite_only_chat() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up_with(1, &[("# guests = \"yes\"", "guests = \"no\"")]);
    let owner = cluster.person("ann");
    owner.ok(&["own", &owner_link(&cluster)]);
    registers(&cluster, &owner);
    let tab = browser.open("ann", &cluster.page("s1"));
    tab.fills("Nickname", "ann");
    tab.fills("Password", PASSWORD);
    tab.press("Enter");
    tab.shows("▏");

    let dir = cluster.dir();
    let made = cluster.operate(&["reset-password", "ann", "--dir", dir.to_str().expect("a path")]);
    let links = String::from_utf8_lossy(&made.stdout);
    let link = links.lines().find(|link| link.starts_with("http")).expect("a link for browsers");
    let page = browser.open("ann", link);
    sets_password(&page, NEW_PASSWORD);
    page.shows("▏");
    page.says("Back again.");
    // The other tab of this browser continues with the new token.
    tab.shows("ann Back again.\n");
    assert!(owner.refused(&["rooms"]).contains("with a link from a server operator"));
}

#[test]
fn guest_is_offered_password_and_warned_before_logout() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let [ann, bob] = ["ann", "bob"].map(|name| {
        let page = browser.open(name, &cluster.page("s1"));
        page.runs("void (navigator.storage.persist = async () => (window.askedToPersist = true))");
        page.comes_in(name);
        assert_eq!(page.runs("window.askedToPersist"), true);
        assert!(!shows_password_offer(&page));
        page.says("Hello.");
        page
    });
    ann.clicks("Set a password");
    ann.fills("New password (at least 8 characters)", PASSWORD);
    ann.clicks("Register");
    ann.shows("You are registered as ann");
    assert!(!shows_password_offer(&ann));

    for button in
        ["Not now", "bob profile and settings", "My account", "Log out of this browser…", "Log out"]
    {
        bob.clicks(button);
    }
    bob.shows("Choose a nickname");
}

#[test]
fn registered_name_in_new_browser_offers_login() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let bob = cluster.person("bob");
    registers(&cluster, &bob);
    let page = browser.open("bob", &cluster.page("s1"));
    page.fills("Choose a nickname", "Bob");
    page.press("Enter");
    page.shows("That name is taken. If it is yours, log in.");
    page.fills("Password", PASSWORD);
    page.press("Enter");
    page.shows("▏");
    page.says("Same account.");
    page.shows("bob Same account.\n");
}
