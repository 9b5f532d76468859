//! Telling the user that their pages don't get through to ntfy.

use chatty_protocol::features::account::ntfy::{NtfyDelivery, NtfyFailure, NtfyStatus};

use super::*;

fn subscribed() -> TestFrontEnd {
    let rooms = vec![listed("deck", 0, 0)];
    let mut front_end = TestFrontEnd::before_any_server(ServerAge::Now, rooms, vec![]);
    front_end.minor = chatty_protocol::session::PAGE_RESULTS_SINCE;
    front_end.pass(0);
    front_end.act(Action::Open(room("deck")));
    front_end.item(NtfyStatus::new(Some("ntfy.example".into()), false, false).to_item());
    front_end
}

fn notes_about_ntfy(front_end: &TestFrontEnd) -> Vec<String> {
    let texts = front_end.entries().into_iter().map(|entry| entry.0);
    texts.filter(|text| text.contains("ntfy")).collect()
}

#[test]
fn failure_and_its_end_are_each_noted_once() {
    let mut front_end = subscribed();
    for failure in [None, Some(NtfyFailure::Refused), Some(NtfyFailure::Refused), None, None] {
        front_end.item(NtfyDelivery::new(failure).to_item());
    }

    let notes = notes_about_ntfy(&front_end);
    assert_eq!(notes.len(), 2, "{notes:?}");
    assert!(notes[0].contains("access token") && notes[1].contains("again"), "{notes:?}");
}

#[test]
fn only_a_user_with_a_topic_is_told_that_push_is_turned_off() {
    for (host, count) in [(Some("ntfy.example".to_owned()), 1), (None, 0)] {
        let mut front_end = subscribed();
        let has_ended = host.is_some();
        front_end.item(NtfyStatus::new(host, false, has_ended).to_item());
        front_end.item(NtfyDelivery::new(Some(NtfyFailure::TurnedOff)).to_item());

        let notes = notes_about_ntfy(&front_end);
        assert_eq!(notes.len(), count, "{notes:?}");
        assert!(notes.iter().all(|note| note.contains("turned off")), "{notes:?}");
    }
}

#[test]
fn front_end_with_a_banner_gets_the_failure_without_a_note() {
    let mut front_end = subscribed();
    front_end.view = front_end.view.clone().with_paging_banner();
    front_end.item(NtfyDelivery::new(Some(NtfyFailure::Unreachable)).to_item());

    let paging = front_end.view.snapshot(&Viewport::default()).paging;
    assert_eq!(paging.ntfy_failure, Some(NtfyFailure::Unreachable));
    assert!(notes_about_ntfy(&front_end).is_empty());
}

#[test]
fn ended_subscription_is_noted_once_unless_there_is_a_banner() {
    for has_banner in [false, true] {
        let mut front_end = subscribed();
        if has_banner {
            front_end.view = front_end.view.clone().with_paging_banner();
        }
        for _ in 0..2 {
            front_end.item(NtfyStatus::new(Some("ntfy.example".into()), false, true).to_item());
            front_end.item(NtfyDelivery::new(None).to_item());
        }

        let notes = notes_about_ntfy(&front_end);
        assert_eq!(notes.len(), usize::from(!has_banner), "{notes:?}");
        assert!(notes.iter().all(|note| note.contains("no longer go to ntfy")), "{notes:?}");
    }
}
