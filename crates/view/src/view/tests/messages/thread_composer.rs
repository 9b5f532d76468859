//! A thread's own composer.

use super::*;
use crate::model::{ComposerMode, Thread};

fn in_thread(saved: Vec<u8>) -> TestFrontEnd {
    let mut front_end =
        restarted_in_deck(&[message(1, COOK, "soup", None), message(2, ME, "mine", None)], saved);
    front_end.act(Action::OpenThread(front_end.entry("soup").id));
    front_end.reads_back(&[], false);
    front_end
}

fn write(front_end: &mut TestFrontEnd, text: &str) -> Thread {
    front_end.act(Action::InThread(Box::new(Action::SetDraft(text.into()))));
    front_end.active().thread.unwrap()
}

fn submit(front_end: &mut TestFrontEnd, text: &str) {
    write(front_end, text);
    front_end.act(Action::InThread(Box::new(Action::Submit)));
}

#[test]
fn commands_are_executed_and_never_posted() {
    let mut front_end = in_thread(Vec::new());
    front_end.act(Action::SetDraft("for the room".into()));
    submit(&mut front_end, "hello");
    submit(&mut front_end, "/logni ann secret");
    let thread = front_end.active().thread.unwrap();
    assert_eq!(thread.replies.iter().map(words).collect::<Vec<_>>(), ["hello"]);
    assert!(thread.draft_has_password && thread.notes.len() == 1, "{thread:?}");
    assert_eq!((front_end.view.draft(), front_end.active().composer_mode), ("for the room", None));
    submit(&mut front_end, "/msg cook private");
    let private = front_end.sent.iter().filter(|sent| sent.text.contains("private"));
    assert_eq!(private.map(|sent| &sent.to).collect::<Vec<_>>(), [&Target::Account(COOK)]);
}

#[test]
fn password_is_not_saved_as_an_edit() {
    let mut front_end = in_thread(Vec::new());
    front_end.act(Action::StartEdit(front_end.entry("mine").id));
    front_end.types("/login ann secret");
    assert!(matches!(front_end.active().composer_mode, Some(ComposerMode::Edit(_))));
}

#[test]
fn drafts_and_reply_targets_survive_a_restart_but_passwords_do_not() {
    for (typed, restored) in [("half a thought", "half a thought"), ("/login ann secret", "")] {
        let mut front_end = in_thread(Vec::new());
        front_end.act(Action::StartReply(front_end.entry("mine").id));
        assert_eq!(write(&mut front_end, typed).draft, typed);
        front_end.pass(1000);
        let active = in_thread(front_end.saved).active();
        assert_eq!(active.thread.unwrap().draft, restored);
        assert!(
            matches!(active.composer_mode, Some(ComposerMode::Reply(quote)) if quote.text == "mine")
        );
    }
}
