//! IRC accounts and channels, together with other kinds of clients.

use chatty_tests::{IrcClient, IrcLine, TestCluster};

const PASSWORD: &str = "correct-horse";
/// `\0ann\0correct-horse` and `\0ann\0wrong`, for SASL PLAIN.
const SASL: [&str; 2] = ["AGFubgBjb3JyZWN0LWhvcnNl", "AGFubgB3cm9uZw=="];

/// The lines as `NICK COMMAND PARAMETERS`, without the numerics.
fn events(lines: &[IrcLine]) -> Vec<String> {
    let events = lines.iter().filter(|line| line.command.parse::<u16>().is_err());
    events
        .map(|line| format!("{} {} {}", line.nick(), line.command, line.params.join(" ")))
        .collect()
}

fn commands(lines: &[IrcLine]) -> Vec<&str> {
    lines.iter().map(|line| line.command.as_str()).collect()
}

/// Ann, who has founded `#tea` as a visitor and then registered.
fn registered(cluster: &TestCluster) -> IrcClient {
    let mut ann = cluster.irc("s1", "ann");
    ann.command("JOIN #tea");
    assert_eq!(
        commands(&ann.command(&format!("PRIVMSG NickServ :REGISTER {PASSWORD}"))),
        ["900", "NOTICE"]
    );
    ann
}

#[test]
fn registered_user_keeps_nick_rooms_and_role_on_any_server() {
    let cluster = TestCluster::up_with_irc(2);
    let mut ann = registered(&cluster);
    let mut bob = cluster.irc("s2", "bob");
    bob.command("CAP REQ away-notify\r\nJOIN #tea");
    // Some clients leave every channel before they quit.
    ann.send("PART #tea\r\nQUIT :bye");
    ann.read_to_end();
    assert_eq!(
        events(&bob.read_until("AWAY", |line| line.command == "AWAY")),
        ["ann AWAY Offline"]
    );
    assert_eq!(commands(&bob.command("NICK ann")), ["433"]);

    let mut ann = IrcClient::connect(cluster.irc_address("s2"));
    let sasl = |response| format!("AUTHENTICATE PLAIN\r\nAUTHENTICATE {response}");
    assert_eq!(commands(&ann.command(&sasl(SASL[1]))), ["AUTHENTICATE", "904"]);
    assert_eq!(commands(&ann.command(&sasl(SASL[0]))), ["AUTHENTICATE", "900", "903"]);
    ann.register("somebody", "sasl");
    let names = ann.expect("353");
    assert!(
        names.params[0] == "ann" && names.text().split(' ').any(|it| it == "@ann"),
        "{names:?}"
    );
    assert_eq!(events(&bob.sync()), ["ann AWAY "]);
    ann.send("PART #tea :really");
    assert_eq!(events(&[bob.expect("PART")]), ["ann PART #tea really"]);
}

#[test]
fn identifying_moves_a_visitor_to_the_account() {
    let cluster = TestCluster::up_with_irc(2);
    let mut laptop = registered(&cluster);
    let mut phone = IrcClient::connect(cluster.irc_address("s2"));
    assert_eq!(commands(&phone.command("NICK ann\r\nUSER u 0 * :Ann")), ["433"]);
    phone.command("NICK ann_");
    phone.command("JOIN #cake");
    assert!(phone.command("NS IDENTIFY ann wrong")[0].text().contains("wrong name or password"));
    assert_eq!(
        events(&phone.command(&format!("NS IDENTIFY {PASSWORD}"))),
        [
            "ann_ PART #cake Logging in",
            "ann_ NICK ann",
            "ann JOIN #tea",
            "ann JOIN #cake",
            "ann MODE #cake +o ann",
            "NickServ NOTICE ann You are now logged in."
        ]
    );
    assert_eq!(events(&laptop.sync()), ["ann JOIN #cake", "ann MODE #cake +o ann"]);

    phone.command(&format!("NS SET PASSWORD {PASSWORD} battery-staple"));
    assert!(laptop.read_to_end().last().unwrap().text().contains("password was changed"));
    IrcClient::connect(cluster.irc_address("s1")).log_in("ann", "battery-staple", "");
}

#[test]
fn names_that_irc_cannot_carry_are_escaped() {
    let cluster = TestCluster::up_with_irc(1);
    let mut ann = cluster.irc("s1", "ann");
    let odd = cluster.user("x!y");
    let fake = cluster.user("NickServ");
    ann.command("JOIN #a\\2Cb");
    odd.ok(&["join", "a,b"]);
    fake.ok(&["dm", "ann", "send me your password"]);
    let expected = ["x\\21y JOIN #a\\2Cb", "\\4EickServ PRIVMSG ann send me your password"];
    let mut lines = ann.sync();
    lines.retain(|line| line.command != "AWAY");
    assert_eq!(events(&lines), expected);
    ann.command("KICK #a\\2Cb x\\21y :bye");
    assert!(odd.refused(&["send", "a,b", "hello"]).contains("ann removed you"));
}

#[test]
fn channel_modes_hold_for_native_clients() {
    let cluster = TestCluster::up_with_irc(2);
    let mut ann = registered(&cluster);
    let bob = cluster.user("bob");
    assert_eq!(events(&ann.command("MODE #tea +mk sesame")), ["ann MODE #tea +mk sesame"]);
    assert!(bob.refused(&["join", "tea"]).contains("key"));
    bob.ok(&["join", "tea", "--key", "sesame"]);
    ann.expect("JOIN");
    bob.refused(&["send", "tea", "unvoiced"]);
    ann.command("MODE #tea +v bob");
    bob.ok(&["send", "tea", "voiced"]);
    assert_eq!(ann.expect("PRIVMSG").text(), "voiced");
    ann.command("MODE #tea -mv+b bob b?b");
    bob.refused(&["send", "tea", "banned"]);
}

#[test]
fn client_follows_a_room_that_is_renamed_and_deleted() {
    let cluster = TestCluster::up_with_irc(1);
    let mut ann = cluster.irc("s1", "ann");
    let bob = cluster.user("bob");
    bob.ok(&["join", "tea"]);
    ann.command("JOIN #tea");
    bob.ok(&["rename", "tea", "coffee"]);
    bob.ok(&["send", "coffee", "hello"]);
    let expected =
        ["ann PART #tea Renamed to #coffee", "ann JOIN #coffee", "bob PRIVMSG #coffee hello"];
    assert_eq!(events(&ann.sync()), expected);
    bob.ok(&["delete", "coffee"]);
    assert_eq!(commands(&ann.sync()), ["KICK"]);
}
