//! Input that is easy to submit by mistake: long pastes, irreversible commands, and lone hashtags.

use chatty_core::event::TEXT_BYTES_MAX;

use super::*;
use crate::released::{Act, Kind, Screen, Standing, State};

/// The number of questions in the timeline.
fn questions(face: &TestFrontEnd) -> usize {
    face.lines().iter().filter(|(text, _)| text.contains("Press Enter again to confirm")).count()
}

#[test]
fn a_text_that_becomes_many_messages_is_sent_on_the_second_submit() {
    for command in ["", "/me ", "/msg cook ", "/msg #galley "] {
        let mut face = begun();
        let draft = format!("{command}{}", "x".repeat(3 * TEXT_BYTES_MAX + 1));
        face.types(&draft);
        assert_eq!((face.said.len(), questions(&face)), (0, 1), "{command}");
        assert!(face.lines()[0].0.contains("as 4 messages") && face.view.draft() == draft);
        face.types(&draft);
        assert_eq!(face.said.len(), 4, "{command}");
    }
    let mut face = begun();
    face.types(&"x".repeat(3 * TEXT_BYTES_MAX));
    assert_eq!((face.said.len(), questions(&face)), (3, 0));
}

#[test]
fn an_irreversible_command_runs_on_the_second_submit() {
    for command in
        ["/delete hold", "/handover cook", "/appoint cook as owner", "/free cook", "/room open"]
    {
        let mut face = begun();
        face.types(command);
        assert_eq!((face.lines().len(), questions(&face)), (1, 1), "{command}");
        assert_eq!(face.view.draft(), command);
        let (asked, lines) = (face.asked.len(), face.lines().len());
        face.act(Action::Submit);
        assert_eq!((face.view.draft(), questions(&face)), ("", 1), "{command}");
        assert!(face.asked.len() > asked || face.lines().len() > lines, "{command} did not run");
    }
}

#[test]
fn a_confirmation_holds_for_one_draft_in_one_conversation() {
    let mut face = begun();
    face.types("/handover cook");
    face.act(Action::SetDraft(String::new()));
    face.types("/handover cook");
    assert_eq!(questions(&face), 2);
    face.act(Action::Open(room("galley")));
    face.types("/handover cook");
    assert_eq!(questions(&face), 1);
}

#[test]
fn deleting_a_room_needs_confirmation_once_it_has_a_message() {
    let mut face = begun();
    face.types("/delete deck");
    assert_eq!((face.view.draft(), questions(&face)), ("", 0));
    face.types("soup");
    face.types("/delete deck");
    assert_eq!((face.view.draft(), questions(&face)), ("/delete deck", 1));
}

#[test]
fn a_lone_hashtag_or_mention_is_sent_unless_it_names_a_room_in_the_list() {
    let mut face = begun();
    for text in ["#fail", "@cook", "#Galley"] {
        face.types(text);
    }
    let sent: Vec<&str> = face.said.iter().map(|send| send.text.as_str()).collect();
    assert_eq!(sent, ["#fail", "@cook"]);
    let snapshot = face.screen();
    assert_eq!(snapshot.conversations.len(), 2);
    assert_eq!(snapshot.active.unwrap().id, room("galley"));
}

#[test]
fn the_released_types_send_without_a_question_and_show_the_result() {
    let mut face = begun();
    face.act(Act::Draft("x".repeat(4 * TEXT_BYTES_MAX)).into());
    face.act(Act::Enter.into());
    assert_eq!(face.said.len(), 4);
    let screen = Screen::from(face.screen());
    assert_eq!(screen.standing, Standing::Attached);
    assert_eq!(screen.list.iter().map(|entry| entry.is_front).collect::<Vec<_>>(), [true, false]);
    let line = screen.front.unwrap().lines.remove(0);
    assert_eq!(
        (line.kind, line.state, line.who.unwrap().is_me),
        (Kind::Said, State::Sending, true)
    );
}
