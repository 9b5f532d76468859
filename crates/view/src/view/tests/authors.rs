//! Webhooks and imported users, whose names may be those of real users.

use chatty_protocol::features::account::settings::{Setting, Settings};

use super::*;

#[test]
fn tagged_author_is_not_treated_as_the_user_with_that_name() {
    for (account, tag) in
        [(AccountId::of_webhook(7), "bot"), (AccountId::imported("slack", "U1"), "imported")]
    {
        let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![]);
        front_end.receive_message(room("deck"), account, "soup", Mid::new(1));
        let author = front_end.screen().active.unwrap().entries.pop().unwrap().author.unwrap();
        assert_eq!((author.tag, author.label()), (Some(tag), format!("cook ({tag})")));
        assert_eq!(front_end.view.complete("@co"), [""; 0]);
        front_end.act(Action::Open(ConversationId::Person(account)));
        assert_eq!(front_end.screen().active.unwrap().id, room("deck"));

        let settings = vec![Setting::Word("fire".into())];
        front_end.item(Settings { settings }.to_item());
        front_end.view.handle(front_end.now(), Input::Visibility(Visibility::Hidden));
        front_end.receive_message(room("deck"), account, "fire", Mid::new(2));
        assert_eq!(front_end.notifications, [format!("cook ({tag}): fire")]);

        front_end.receive_message(room("deck"), COOK, "soup", Mid::new(3));
        assert_eq!(front_end.view.complete("@co").len(), 1);
    }
}

#[test]
fn tag_replaces_the_suffix_of_a_webhook() {
    assert_eq!(crate::author_label(AccountId::of_webhook(7), "ci~hook"), "ci (bot)");
}
