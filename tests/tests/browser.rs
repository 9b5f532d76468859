//! People before the page, on real servers: what the terminal's tests ask of the terminal, and what only a browser
//! can get wrong.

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

/// Lets a page's clocks go on an hour later, as on a laptop that wakes: that of the day, and that of the session. The
/// page must stand still by then.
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

/// Gives somebody's account a password, so that he comes to it in a browser.
#[track_caller]
fn registers(cluster: &TestCluster, person: &Person) {
    let file = cluster.folder().join("password");
    std::fs::write(&file, PASSWORD).expect("a file");
    person.ok(&["register", "--password-file", file.to_str().expect("a readable path")]);
}

/// A new link that makes an owner.
#[track_caller]
fn owner_link(cluster: &TestCluster) -> String {
    let dir = cluster.dir();
    let made = cluster.operate(&["owner", "--dir", dir.to_str().expect("a readable path")]);
    String::from_utf8_lossy(&made.stdout).trim().to_owned()
}

/// What `chatty status` tells, from where the page of the cluster has it: no program is started for each question.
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

/// Waits until the servers have no clients any more.
#[track_caller]
fn is_missed(cluster: &TestCluster) {
    eventually("the servers miss her", LONG, || {
        let attached = |status: &Value| status["sessions"] != 0;
        let status = live(cluster);
        if status.iter().any(attached) { Err(format!("{status:?}")) } else { Ok(()) }
    });
}

/// Whether a WebSocket opens there from this tab.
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
fn a_recorded_evening_shows_in_the_page_what_it_shows_in_the_terminal() {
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
fn what_is_typed_when_the_server_dies_is_said_once_and_a_reload_without_it_loses_nothing() {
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

    // From here on no server answers, and her own is dead.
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
fn two_tabs_lose_and_repeat_nothing_while_the_server_stands_still_and_then_the_laptop() {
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
        // Without a word that they are on their way.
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
    // That somebody joined is told to all who are there, and stands in no history.
    let seen = |tab: &Page<'_>| tab.screen().replace("ann joined\n", "");
    eventually("both tabs show the same", LONG, || {
        let [left, right] = tabs.each_ref().map(seen);
        if left == right { Ok(()) } else { Err(format!("\n{left}\n{right}")) }
    });
}

#[test]
fn whatever_people_write_stays_text_and_another_site_gets_nothing() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    let eve = cluster.person("<img/src=x>");
    for line in ["<img src=x onerror=alert(1)>", "javascript:alert(1)", "\u{202e}gnp.exe"] {
        eve.say(ROOM, line);
        // Nothing turns what stands beside it around.
        let line = line.trim_start_matches('\u{202e}');
        ann.shows(&format!("<img/src=x> {line}\n"));
    }
    let made = "document.querySelectorAll('main img, main script, a[href^=javascript]').length";
    assert_eq!(ann.runs(made), 0);
    // And if it were otherwise, the page's policy would let it do nothing.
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
fn a_paste_of_100_kb_is_said_whole_and_one_goes_on() {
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
fn ten_thousand_lines_are_read_back_and_the_page_does_not_grow() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    // One person alone may not say that much at once.
    let mut talk = ["bob", "cyn", "dan", "eve"].map(|nick| cluster.person(nick).flow(ROOM));
    for nth in 0..10_000 {
        talk[nth % 4].line(&format!("{nth} bottles"));
    }
    talk.iter_mut().for_each(|flow| assert!(flow.finish().success()));
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    // The lines are counted, and nobody looks at hundreds of pictures of them.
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
fn whoever_comes_back_to_a_long_talk_gets_to_its_first_new_line_by_a_click() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let ann = browser.open("ann", &cluster.page("s1"));
    ann.comes_in("ann");
    ann.says("/join deck");
    ann.shows("▏Message deck\n");
    let mut talk = cluster.person("bob").flow(ROOM);
    // More than are counted.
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
fn whoever_runs_the_cluster_watches_how_a_server_dies_and_comes_back() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(2);
    let live = browser.open("ann", &format!("{}/live", cluster.page("s1")));
    live.shows("All servers are healthy.");
    // The page's own: it asks the next one.
    cluster.ok(&["kill", "s1"]);
    live.shows("s1 is down. Only s2 is running.");
    cluster.ok(&["start", "s1"]);
    live.shows("s1 is back up");
    live.shows("All servers are healthy.");
}

#[test]
fn an_account_is_kept_with_a_password_and_a_lost_browser_is_out() {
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
fn whoever_logs_out_in_one_tab_is_out_in_all() {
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
fn where_no_guests_come_in_the_page_asks_newcomers_for_a_link_and_then_for_a_name() {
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
    // He pastes it where he is: nothing is loaded again.
    bob.runs(&format!("void (location.href = '{link}')"));
    bob.accepts_invitation("bob");
}

#[test]
fn a_notification_leads_to_whoever_called_also_when_he_has_another_name_by_now() {
    let Some(browser) = Browser::start() else { return };
    let cluster = TestCluster::up(1);
    let (bob, cid, page) = (cluster.person("bob"), cluster.person("cid"), cluster.page("s1"));
    browser.open("ann", &page).comes_in("ann");
    // By itself a new page opens where most lines call her: with cid.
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
