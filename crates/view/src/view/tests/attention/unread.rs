//! Where a conversation opens, and how far it becomes read.

use super::*;

#[test]
fn room_opens_at_the_first_unread_message_and_is_read_as_far_as_shown() {
    for count in [30, 70, 300] {
        let mut team = Team::new();
        team.sends(ANN, 1..=count);
        let phone = team.add_device(BOB);
        assert_eq!(team.focused(phone).unwrap(), "m1", "of {count}");
        assert!(team.entry(phone, "m1").is_first_unread);
        team.look_at(phone, "m10");
        team.look_at(phone, "m20");
        assert_eq!(usize::from(team.active(phone).unread), (count - 20).min(100));

        team.act(BOB, Action::Open(deck()));
        assert_eq!(team.focused(BOB).unwrap(), "m21", "of {count}");
        team.types(BOB, "/markread");
        assert_eq!(team.badges(phone), (0, 0));
    }
}

#[test]
fn position_far_back_covers_the_messages_of_every_server() {
    let mut team = Team::new();
    let cid = team.add("cid", Vec::new(), true);
    team.move_to(ANN, 0);
    team.move_to(cid, 1);
    team.sends(ANN, 1..=5);
    team.sends(cid, 6..=200);
    team.act(BOB, Action::Open(deck()));
    team.look_at(BOB, "m10");
    let phone = team.add_device(BOB);
    assert_eq!(team.focused(phone).unwrap(), "m11");
}

#[test]
fn reading_on_loads_the_following_pages() {
    let mut team = Team::new();
    team.sends(ANN, 1..=160);
    let phone = team.add_device(BOB);
    for number in (10..=160).step_by(10) {
        team.look_at(phone, &format!("m{number}"));
    }
    assert_eq!((team.timeline(phone).len(), team.badges(BOB)), (160, (0, 0)));
}

#[test]
fn screen_from_before_the_scroll_reads_nothing() {
    let mut team = Team::new();
    team.sends(ANN, 1..=29);
    team.types(ANN, "@bob tea");
    team.act(BOB, Action::Open(deck()));
    team.look_at(BOB, "@bob tea");
    assert_eq!(team.badges(BOB), (30, 1));
    team.attend(BOB, Shown(vec![team.entry(BOB, "m1").id]));
    assert_eq!(team.badges(BOB), (29, 1));
}

#[test]
fn jump_leaves_the_messages_before_it_unread() {
    let mut team = Team::new();
    team.sends(ANN, 1..=40);
    team.act(BOB, Action::Open(deck()));
    team.look_at(BOB, "m5");
    team.act(BOB, Action::OpenMessage(team.entry(ANN, "m35").link.unwrap()));
    team.look_at(BOB, "m40");
    assert_eq!(team.badges(BOB), (35, 0));
    team.look_at(BOB, "m15");
    assert_eq!(team.badges(BOB), (25, 0), "scrolling back to them resumes reading");
}

#[test]
fn marked_as_unread_stays_until_the_room_is_opened_and_read_again() {
    let mut team = Team::new();
    team.sends(ANN, 1..=5);
    team.act(BOB, Action::Open(deck()));
    team.look_at(BOB, "m5");
    team.types(BOB, "/markunread m3");
    team.look_at(BOB, "m5");
    assert_eq!(team.badges(BOB), (3, 0));

    team.types(BOB, "/join galley");
    let phone = team.add_device(BOB);
    assert_eq!((team.focused(phone).unwrap(), team.badges(BOB)), ("m3".into(), (3, 0)));
    team.look_at(phone, "m5");
    assert_eq!((team.badges(phone), team.badges(BOB)), ((0, 0), (0, 0)));
}

#[test]
fn user_who_returns_to_an_open_room_starts_at_the_first_unread_message() {
    let mut team = Team::new();
    team.act(BOB, Action::Open(deck()));
    team.sends(ANN, 1..=1);
    team.look_at(BOB, "m1");
    team.input(BOB, Input::Visibility(Visibility::Hidden));
    team.sends(ANN, 2..=30);
    team.look_at(BOB, "m30");
    team.input(BOB, Input::Visibility(Visibility::Visible));
    assert_eq!((team.focused(BOB).unwrap(), team.badges(BOB)), ("m2".into(), (29, 0)));

    team.look_at(BOB, "m10");
    team.look_at(BOB, "m30");
    team.set_offline(BOB, true);
    team.sends(ANN, 31..=60);
    team.pass(60_000);
    team.set_offline(BOB, false);
    team.look_at(BOB, "m60");
    assert_eq!((team.focused(BOB).unwrap(), team.badges(BOB)), ("m31".into(), (30, 0)));
}

#[test]
fn direct_conversation_opens_at_its_first_unread_message() {
    let mut team = Team::new();
    team.types(ANN, "/msg bob");
    team.sends(ANN, 1..=130);
    let phone = team.add_device(BOB);
    team.types(phone, "/msg ann");
    assert_eq!(team.focused(phone).unwrap(), "m1");
    team.look_at(phone, "m10");
    team.types(BOB, "/msg ann");
    assert_eq!(team.focused(BOB).unwrap(), "m11");
}

#[test]
fn marked_as_unread_restores_mentions_keeps_counting_and_survives_a_restart() {
    let mut team = Team::new();
    team.types(ANN, "first");
    team.types(ANN, "@bob second");
    team.act(BOB, Action::Open(deck()));
    team.look_at(BOB, "@bob second");
    assert_eq!(team.badges(BOB), (0, 0));
    team.types(BOB, "/markunread first");
    assert_eq!(team.badges(BOB), (2, 1));
    let bob = team.restart(BOB);
    team.pass(2000);
    team.look_at(bob, "@bob second");
    team.types(bob, "/join galley");
    team.types(ANN, "third");
    assert_eq!(team.badges(bob), (3, 1));
}
