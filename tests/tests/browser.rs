//! The web app on real servers: the scenarios of the terminal tests, and problems specific to
//! browsers.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Instant;

use chatty_tests::{Browser, LONG, Page, Person, Step, TestCluster, eventually, recorded, told};
use nix::sys::signal::Signal;
use serde_json::Value;

mod invitations;
mod rooms;
mod composer;
mod passwords;
mod slow;

const ROOM: &str = "lobby";
const PASSWORD: &str = "correct horse";

/// Advances the page's wall clock and monotonic clock by an hour, as when a laptop resumes. The
/// page must already be paused.
const AN_HOUR_LATER: &str = "(() => {
    const [before, now] = [Date, performance.now.bind(performance)];
    const asleep = now() + 3000;
    const slept = () => (now() < asleep ? 0 : 3_600_000);
    performance.now = () => now() + slept();
    globalThis.Date = class extends before {
        static now() { return before.now() + slept(); }
        constructor(...of) { super(...(of.length ? of : [before.now() + slept()])); }
    };
})()";

/// Sets a password on the user's account so that they can log in from a browser.
#[track_caller]
fn registers(cluster: &TestCluster, person: &Person) {
    let file = cluster.folder().join("password");
    std::fs::write(&file, PASSWORD).expect("a file");
    person.ok(&["register", "--password-file", file.to_str().expect("a readable path")]);
}

/// Creates a new owner link.
#[track_caller]
fn owner_link(cluster: &TestCluster) -> String {
    let dir = cluster.dir();
    let made = cluster.operate(&["owner", "--dir", dir.to_str().expect("a readable path")]);
    String::from_utf8_lossy(&made.stdout).trim().to_owned()
}

/// Fetches the `chatty status` data from the dashboard's endpoint, to avoid spawning a process for
/// every poll.
#[track_caller]
fn live(cluster: &TestCluster) -> Vec<Value> {
    let page = cluster.page("s1");
    let host = page.trim_start_matches("http://");
    let mut server = TcpStream::connect(host).expect("it listens there");
    write!(server, "GET /live.json HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n")
        .expect("it reads");
    let mut answer = String::new();
    server.read_to_string(&mut answer).expect("text");
    let (_, told) = answer.split_once("\r\n\r\n").expect("a head");
    serde_json::from_str(told).unwrap_or_else(|why| panic!("{why}: {answer}"))
}

/// Waits until no server has any clients.
#[track_caller]
fn is_missed(cluster: &TestCluster) {
    eventually("the servers miss her", LONG, || {
        let attached = |status: &Value| status["sessions"] != 0;
        let status = live(cluster);
        if status.iter().any(attached) { Err(format!("{status:?}")) } else { Ok(()) }
    });
}

/// Tests whether this tab can open a WebSocket to `address`.
#[track_caller]
fn attaches(page: &Page<'_>, address: &str) -> String {
    let address = address.replacen("http", "ws", 1);
    let script = format!(
        "new Promise((done) => {{
            const socket = new WebSocket('{address}/ws', 'chatty-c.1');
            socket.onopen = () => done('open');
            socket.onerror = () => done('refused');
        }})"
    );
    page.runs(&script).as_str().expect("a word").to_owned()
}

#[test]
fn recorded_session_matches_in_web_app_and_terminal() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(3);
    let mut face: Option<Page<'_>> = None;
    for step in recorded("evening") {
        let before = || face.as_ref().expect("the face is opened first");
        match step {
            Step::Joins { who, room } => drop(cluster.person(&who).ok(&["join", &room])),
            Step::Says { who, to, text } => drop(cluster.person(&who).ok(&["send", &to, &text])),
            Step::Opens { who, server } => {
                registers(&cluster, &cluster.person(&who));
                let page = browser.open(&who, &cluster.page(&server));
                page.logs_in(&who, PASSWORD);
                face = Some(page);
            }
            Step::Types(text) => before().says(&text),
            Step::Presses(name) => before().press(&name),
            Step::See(name) => {
                let told = told(&format!("evening-{name}"));
                before().looks(&format!("the page is as {name}:\n{told}"), |page| page == told);
            }
            Step::Kill(server) => drop(cluster.ok(&["kill", &server])),
        }
    }
}

#[test]
fn message_typed_during_server_crash_is_sent_once_and_survives_reload() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(3);
    let bob = cluster.person("bob").on("s2");
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    ann.runs("navigator.serviceWorker.ready.then(() => null)");
    ann.says("Is anybody here?");
    ann.shows("ann Is anybody here?\n");
    bob.say(ROOM, "I am.");
    ann.shows("bob I am.\n");
    ann.types("And n");
    cluster.signal("s1", Signal::SIGKILL);
    let killed = Instant::now();
    ann.says("ow?");
    ann.shows("ann And now?\n");
    println!("said {} ms after the server was killed", killed.elapsed().as_millis());

    // From here on, the user's server is down and no other server responds.
    let others = |signal| ["s2", "s3"].iter().for_each(|server| cluster.signal(server, signal));
    others(Signal::SIGSTOP);
    ann.says("Not said yet.");
    ann.types("Half a sen");
    ann.reloads();
    ann.shows("ann Not said yet.  sending\n▏Half a sen\n");
    others(Signal::SIGCONT);
    ann.shows("ann And now?\nann Not said yet.\n▏Half a sen\n");
    assert_eq!(bob.reads(ROOM), ["Is anybody here?", "I am.", "And now?", "Not said yet."]);
}

#[test]
fn two_tabs_survive_server_pause_and_laptop_suspend_without_loss_or_duplicates() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(3);
    let bob = cluster.person("bob").on("s2");
    let tabs = [(); 2].map(|()| browser.open("ann", &cluster.page("s1")));
    tabs[0].comes_in("ann");
    tabs[1].reloads(); // where somebody is known by now
    tabs[1].shows("▏");
    let mut lines = Vec::new();
    let mut talk = |when: &str| {
        for nth in 1..=3 {
            for (tab, name) in tabs.iter().zip(["left", "right"]) {
                lines.push(format!("{name} {when} {nth}"));
                tab.says(&lines[lines.len() - 1]);
            }
        }
        // No pending indicator is shown.
        let all = |page: &str| lines.iter().all(|line| page.contains(&format!("ann {line}\n")));
        tabs.iter().for_each(|tab| tab.looks(&format!("all lines {when}"), all));
    };
    cluster.signal("s1", Signal::SIGSTOP);
    talk("without a server");
    cluster.signal("s1", Signal::SIGCONT);

    tabs.iter().for_each(|tab| drop(tab.runs(AN_HOUR_LATER)));
    browser.stands_still();
    is_missed(&cluster);
    bob.say(ROOM, "She sleeps.");
    browser.goes_on();
    tabs.iter().for_each(|tab| tab.shows("bob She sleeps.\n"));
    talk("awake");

    let said = bob.reads(ROOM);
    for name in ["left", "right"] {
        let of = |all: &[String]| -> Vec<String> {
            all.iter().filter(|line| line.starts_with(name)).cloned().collect()
        };
        assert_eq!(of(&said), of(&lines), "each once, and in its order");
    }
    // Join notices go to connected users and aren't part of the history.
    let seen = |tab: &Page<'_>| tab.screen().replace("ann joined\n", "");
    eventually("both tabs show the same", LONG, || {
        let [left, right] = tabs.each_ref().map(seen);
        if left == right { Ok(()) } else { Err(format!("\n{left}\n{right}")) }
    });
}

#[test]
fn user_content_is_escaped_and_cross_origin_access_is_denied() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    let eve = cluster.person("<img/src=x>");
    for line in ["<img src=x onerror=alert(1)>", "javascript:alert(1)", "\u{202e}gnp.exe"] {
        eve.say(ROOM, line);
        // Bidi controls don't affect adjacent text.
        let line = line.trim_start_matches('\u{202e}');
        ann.shows(&format!("<img/src=x> {line}\n"));
    }
    let made = "document.querySelectorAll('main img, main script, a[href^=javascript]').length";
    assert_eq!(ann.runs(made), 0);
    // Even if markup were injected, the content security policy would block it.
    let caught = "new Promise((done) => {
        addEventListener('securitypolicyviolation', (event) => done(event.violatedDirective));
        document.body.insertAdjacentHTML('beforeend', '<img src=\"/none\" onerror=\"alert(1)\">');
    })";
    assert_eq!(ann.runs(caught), "script-src-attr");

    let other = browser.open("eve", &browser.other_site());
    let page = cluster.page("s1");
    assert_eq!([attaches(&ann, &page), attaches(&other, &page)], ["open", "refused"]);
}

#[test]
fn paste_of_100_kb_is_sent_intact() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    let long = vec!["soup"; 20_000].join(" ");
    ann.fills("Message to lobby", &long);
    ann.press("Enter");
    ann.shows("will be sent as 7 messages");
    ann.press("Enter");
    ann.says("That was long.");
    ann.shows("ann That was long.\n");
    let said = cluster.person("bob").reads(ROOM).join(" ");
    assert!(said == format!("{long} That was long."), "{} bytes", said.len());
}

#[test]
fn scrolling_back_ten_thousand_messages_keeps_page_bounded() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    // The rate limit doesn't allow one user to send that many messages at once.
    let mut talk = ["bob", "cyn", "dan", "eve"].map(|nick| cluster.person(nick).flow(ROOM));
    for nth in 0..10_000 {
        talk[nth % 4].line(&format!("{nth} bottles"));
    }
    talk.iter_mut().for_each(|flow| assert!(flow.finish().success()));
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    // Only count the messages. Hundreds of screenshots would be useless.
    ann.runs("void (document.querySelector('.log').style.opacity = 0)");
    let weights = [5000, 0].map(|nth| {
        let reads = format!(
            "new Promise((done) => {{
                const log = document.querySelector('.log');
                const up = () => {{
                    log.scrollTop = 0;
                    const lines = [...log.querySelectorAll('.line .text')];
                    if (lines.some((line) => line.textContent === '{nth} bottles')) done(lines.length);
                    else requestAnimationFrame(up);
                }};
                up();
            }})"
        );
        let drawn = ann.runs(&reads).as_u64().expect("a count");
        assert!(drawn <= 200, "{drawn} lines are in the page");
        ann.weighs()
    });
    println!("{weights:?} bytes after half of them, and after all");
    assert!(weights[1] < weights[0] + weights[0] / 4, "{weights:?}");
}

#[test]
fn click_jumps_to_first_unread_message() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    ann.says("/join deck");
    ann.shows("▏Message deck\n");
    let mut talk = cluster.person("bob").flow(ROOM);
    // Exceed the limit of the unread count.
    for nth in 0..300 {
        talk.line(&format!("{nth} bottles"));
    }
    assert!(talk.finish().success());
    ann.shows("lobby 99+\n");
    ann.says("/join lobby");
    ann.shows("bob 299 bottles\n");
    ann.clicks("Jump to first unread");
    ann.shows("new\nbob 0 bottles\n");
}

#[test]
fn dashboard_shows_server_failure_and_recovery() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(2);
    let live = browser.open("ann", &format!("{}/live", cluster.page("s1")));
    live.shows("All servers are healthy.");
    // This is the dashboard's own server, so it fails over to the next one.
    cluster.ok(&["kill", "s1"]);
    live.shows("s1 is down. Only s2 is running.");
    cluster.ok(&["start", "s1"]);
    live.shows("s1 is back up");
    live.shows("All servers are healthy.");
}

#[test]
fn password_preserves_account_and_lost_browser_can_be_logged_out() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let lost = browser.open("laptop", &cluster.page("s1"));
    lost.comes_in("ann");
    lost.says("From the laptop.");
    lost.clicks("ann profile and settings");
    lost.clicks("My account");
    lost.fills("New password (at least 8 characters)", PASSWORD);
    lost.clicks("Register");
    lost.shows("You are registered as ann. You can log in from any device.");

    let phone = browser.open("phone", &cluster.page("s1"));
    phone.logs_in("ann", PASSWORD);
    phone.shows("ann From the laptop.\n");
    phone.clicks("ann profile and settings");
    phone.clicks("My account");
    phone.clicks("Log out");
    lost.shows("this device was taken back (logged out); log in with the password");
}

#[test]
fn logout_applies_to_all_tabs() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    registers(&cluster, &cluster.person("ann"));
    let tabs = [(); 2].map(|()| browser.open("ann", &cluster.page("s1")));
    tabs[0].logs_in("ann", PASSWORD);
    tabs[1].reloads(); // where somebody is known by now
    tabs[1].shows("▏");
    for button in ["ann profile and settings", "My account", "Log out of this browser"] {
        tabs[0].clicks(button);
    }
    is_missed(&cluster);
}

#[test]
fn invite_only_chat_asks_for_link_then_name() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up_with(1, &[("# guests = \"yes\"", "guests = \"no\"")]);
    let bob = browser.open("bob", &cluster.page("s1"));
    bob.shows("New here? Ask a member for an invitation link.");
    assert!(!bob.screen().contains("Choose a nickname"), "{}", bob.screen());

    let ann = cluster.person("ann");
    ann.ok(&["own", &owner_link(&cluster)]);
    let made = ann.ok(&["invite"]);
    let mut links = made[0]["links"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let link = links.find(|link| link.starts_with("http")).expect("a link to the page");
    // Paste the link into the open page, without a reload.
    bob.runs(&format!("void (location.href = '{link}')"));
    bob.accepts_invitation("bob");
}

#[test]
fn notification_opens_conversation_after_sender_is_renamed() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let (bob, cid, page) = (cluster.person("bob"), cluster.person("cid"), cluster.page("s1"));
    browser.open("ann", &page).comes_in("ann");
    // By default, a new page opens the conversation with the most mentions, which is cid's.
    for friend in [&bob, &cid, &cid] {
        friend.ok(&["dm", "ann", "Are you there?"]);
    }
    bob.ok(&["join", ROOM]);
    let people = bob.ok(&["who", ROOM]);
    let account = people.iter().find(|one| one["nick"] == "bob").map(|bob| &bob["account"]);
    let account = account.and_then(Value::as_str).expect("he is there");
    bob.ok(&["nick", "rob"]);
    let link = format!("{page}/#person/{account}");
    browser.open("ann", &link).shows("▏Message rob\n");
}
