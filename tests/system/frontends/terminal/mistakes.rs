//! Input that is easy to enter by mistake on the full screen.

use super::*;

fn rooms(user: &TestUser) -> Vec<String> {
    user.ok(&["rooms"]).iter().filter_map(|room| room["room"].as_str().map(Into::into)).collect()
}

#[test]
fn long_paste_requires_second_enter() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    let bob = cluster.user("bob");
    let paste = format!("{}\nthe end", "word ".repeat(14_000));
    ann.paste(&paste);
    ann.press("Enter");
    ann.wait_for_text("will be sent as 5 messages");
    ann.wait_for_text("▏the end");
    assert_eq!(bob.history("lobby").len(), 0);
    ann.press("Enter");
    ann.wait_for_text(LOBBY);
    leave(ann);
    assert_eq!(bob.history("lobby").len(), 5);
}

#[test]
fn lone_hashtag_and_lone_mention_are_messages() {
    let cluster = TestCluster::up(1);
    let eve = cluster.user("eve");
    eve.ok(&["join", "lobby"]);
    let ann = opened(&cluster.user("ann"));
    ann.send("#hashtag");
    ann.send("@eve");
    leave(ann);
    assert_eq!(eve.history("lobby"), ["#hashtag", "@eve"]);
    assert_eq!(rooms(&eve), ["lobby"]);
}

#[test]
fn jump_dialog_confirms_room_creation() {
    let cluster = TestCluster::up(1);
    let user = cluster.user("ann");
    let ann = opened(&user);
    ann.press("C-k");
    ann.send("gal");
    ann.wait_for_text("Press Enter to join or create #gal");
    ann.send("ley");
    ann.wait_for_text("Press Enter to join or create #galley");
    assert_eq!(rooms(&user), ["lobby"]);
    ann.press("Enter");
    ann.wait_for_text("Created the room galley");
    assert_eq!(rooms(&user), ["galley", "lobby"]);
}

#[test]
fn jump_dialog_completes_unjoined_room() {
    let cluster = TestCluster::up(1);
    let bob = cluster.user("bob");
    bob.ok(&["join", "galley"]);
    let ann = opened(&cluster.user("ann"));
    ann.press("C-k");
    ann.type_text("gal");
    ann.wait_for_text("› join #galley");
    ann.press("Enter");
    ann.wait_for_text("Message galley");
    assert_eq!(rooms(&bob), ["galley", "lobby"]);
}

#[test]
fn password_after_irc_command_is_neither_shown_nor_recalled() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.user("ann"));
    ann.send("Good evening.");
    for (command, error) in
        [("/identify", "Unknown command /identify"), ("/register", "Type your name")]
    {
        ann.type_text(&format!("{command} hunter2"));
        ann.wait_for_text(&format!("▏{command} •••••••"));
        ann.press("Enter");
        ann.wait_for_text(error);
        ann.press("C-u");
        ann.press("C-Up");
        ann.wait_for_text("▏Good evening.");
        assert!(!ann.screen().contains("hunter2"), "{}", ann.screen());
        ann.press("C-c");
    }
    leave(ann);
}
