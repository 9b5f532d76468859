//! Input that is easy to enter by mistake on the full screen.

use super::*;

fn rooms(person: &Person) -> Vec<String> {
    person.ok(&["rooms"]).iter().filter_map(|room| room["room"].as_str().map(Into::into)).collect()
}

#[test]
fn long_paste_requires_second_enter() {
    let cluster = TestCluster::up(1);
    let (ann, bob) = (opened(&cluster.person("ann")), cluster.person("bob"));
    let paste = format!("{}\nthe end", "word ".repeat(14_000));
    ann.pastes(&paste);
    ann.press("Enter");
    ann.shows("will be sent as 5 messages");
    ann.shows("▏the end");
    assert_eq!(bob.reads("lobby").len(), 0);
    ann.press("Enter");
    ann.shows(LOBBY);
    leave(ann);
    assert_eq!(bob.reads("lobby").len(), 5);
}

#[test]
fn lone_hashtag_and_lone_mention_are_messages() {
    let cluster = TestCluster::up(1);
    let eve = cluster.person("eve");
    eve.ok(&["join", "lobby"]);
    let ann = opened(&cluster.person("ann"));
    ann.says("#hashtag");
    ann.says("@eve");
    leave(ann);
    assert_eq!(eve.reads("lobby"), ["#hashtag", "@eve"]);
    assert_eq!(rooms(&eve), ["lobby"]);
}

#[test]
fn jump_dialog_confirms_room_creation() {
    let cluster = TestCluster::up(1);
    let person = cluster.person("ann");
    let ann = opened(&person);
    ann.press("C-k");
    ann.says("gal");
    ann.shows("Press Enter to join or create #gal");
    ann.says("ley");
    ann.shows("Press Enter to join or create #galley");
    assert_eq!(rooms(&person), ["lobby"]);
    ann.press("Enter");
    ann.shows("Created the room galley");
    assert_eq!(rooms(&person), ["galley", "lobby"]);
}

#[test]
fn jump_dialog_completes_unjoined_room() {
    let cluster = TestCluster::up(1);
    let bob = cluster.person("bob");
    bob.ok(&["join", "galley"]);
    let ann = opened(&cluster.person("ann"));
    ann.press("C-k");
    ann.types("gal");
    ann.shows("› join #galley");
    ann.press("Enter");
    ann.shows("Message galley");
    assert_eq!(rooms(&bob), ["galley", "lobby"]);
}

#[test]
fn password_after_irc_command_is_neither_shown_nor_recalled() {
    let cluster = TestCluster::up(1);
    let ann = opened(&cluster.person("ann"));
    ann.says("Good evening.");
    for (command, error) in
        [("/identify", "Unknown command /identify"), ("/register", "Type your name")]
    {
        ann.types(&format!("{command} hunter2"));
        ann.shows(&format!("▏{command} •••••••"));
        ann.press("Enter");
        ann.shows(error);
        ann.press("C-u");
        ann.press("Up");
        ann.shows("▏Good evening.");
        assert!(!ann.screen().contains("hunter2"), "{}", ann.screen());
        ann.press("C-c");
    }
    leave(ann);
}
