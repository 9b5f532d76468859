//! Input that is easy to submit by mistake: long pastes, irreversible commands, and lone hashtags.

use chatty_protocol::event::TEXT_BYTES_MAX;

use super::*;
use crate::released::{Act, Kind, Screen, Standing, State};

/// The number of questions in the timeline.
fn questions(front_end: &TestFrontEnd) -> usize {
    front_end
        .entries()
        .iter()
        .filter(|(text, _)| text.contains("Press Enter again to confirm"))
        .count()
}

#[test]
fn a_text_that_becomes_many_messages_is_sent_on_the_second_submit() {
    for command in ["", "/me ", "/msg cook ", "/msg #galley "] {
        let mut front_end = connected();
        let draft = format!("{command}{}", "x".repeat(3 * TEXT_BYTES_MAX + 1));
        front_end.types(&draft);
        assert_eq!((front_end.sent.len(), questions(&front_end)), (0, 1), "{command}");
        assert!(
            front_end.entries()[0].0.contains("as 4 messages") && front_end.view.draft() == draft
        );
        front_end.types(&draft);
        assert_eq!(front_end.sent.len(), 4, "{command}");
    }
    let mut front_end = connected();
    front_end.types(&"x".repeat(3 * TEXT_BYTES_MAX));
    assert_eq!((front_end.sent.len(), questions(&front_end)), (3, 0));
}

#[test]
fn an_irreversible_command_runs_on_the_second_submit() {
    for command in
        ["/delete hold", "/handover cook", "/appoint cook as owner", "/free cook", "/room open"]
    {
        let mut front_end = connected();
        front_end.types(command);
        assert_eq!((front_end.entries().len(), questions(&front_end)), (1, 1), "{command}");
        assert_eq!(front_end.view.draft(), command);
        let sent = front_end.requested.len();
        let entries = front_end.entries().len();
        front_end.act(Action::Submit);
        assert_eq!((front_end.view.draft(), questions(&front_end)), ("", 1), "{command}");
        assert!(
            front_end.requested.len() > sent || front_end.entries().len() > entries,
            "{command} did not run"
        );
    }
}

#[test]
fn a_confirmation_holds_for_one_draft_in_one_conversation() {
    let mut front_end = connected();
    front_end.types("/handover cook");
    front_end.act(Action::SetDraft(String::new()));
    front_end.types("/handover cook");
    assert_eq!(questions(&front_end), 2);
    front_end.act(Action::Open(room("galley")));
    front_end.types("/handover cook");
    assert_eq!(questions(&front_end), 1);
}

#[test]
fn deleting_a_room_needs_confirmation_once_it_has_a_message() {
    let mut front_end = connected();
    front_end.types("/delete deck");
    assert_eq!((front_end.view.draft(), questions(&front_end)), ("", 0));
    front_end.types("soup");
    front_end.types("/delete deck");
    assert_eq!((front_end.view.draft(), questions(&front_end)), ("/delete deck", 1));
}

#[test]
fn a_lone_hashtag_or_mention_is_sent_unless_it_names_a_room_in_the_list() {
    let mut front_end = connected();
    for text in ["#fail", "@cook", "#Galley"] {
        front_end.types(text);
    }
    let sent: Vec<&str> = front_end.sent.iter().map(|send| send.text.as_str()).collect();
    assert_eq!(sent, ["#fail", "@cook"]);
    let snapshot = front_end.screen();
    assert_eq!(snapshot.conversations.len(), 2);
    assert_eq!(snapshot.active.unwrap().id, room("galley"));
}

#[test]
fn the_released_types_send_without_a_question_and_show_the_result() {
    let mut front_end = connected();
    front_end.act(Act::Draft("x".repeat(4 * TEXT_BYTES_MAX)).into());
    front_end.act(Act::Enter.into());
    assert_eq!(front_end.sent.len(), 4);
    let screen = Screen::from(front_end.screen());
    assert_eq!(screen.standing, Standing::Attached);
    assert_eq!(screen.list.iter().map(|entry| entry.is_front).collect::<Vec<_>>(), [true, false]);
    let message = screen.front.unwrap().lines.remove(0);
    assert_eq!(
        (message.kind, message.state, message.who.unwrap().is_me),
        (Kind::Said, State::Sending, true)
    );
}

#[test]
fn last_member_is_asked_before_leaving_a_private_room() {
    for (join_policy, members, expected) in
        [(Door::Invited, 1, 1), (Door::Invited, 2, 0), (Door::Open, 1, 0)]
    {
        let mut front_end = connected();
        let room = front_end.view.conversations.active_mut().unwrap();
        room.join_policy = join_policy;
        room.members.total = members;
        front_end.types("/leave");
        assert_eq!(questions(&front_end), expected, "{join_policy:?}, {members}");
    }
}
