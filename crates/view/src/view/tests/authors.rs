//! Webhooks and imported users, whose names may be those of real users.

use chatty_core::chat::features::account::settings::{Setting, Settings};

use super::*;

#[test]
fn tagged_author_is_not_treated_as_the_user_with_that_name() {
    for (account, tag) in
        [(AccountId::of_webhook(7), "bot"), (AccountId::imported("slack", "U1"), "imported")]
    {
        let mut face = TestFrontEnd::new(ServerAge::Now, vec![told("deck", 0, 0)], vec![]);
        face.hears(room("deck"), account, "soup", Mid::new(1));
        let author = face.screen().active.unwrap().entries.pop().unwrap().author.unwrap();
        assert_eq!((author.tag, author.label()), (Some(tag), format!("cook ({tag})")));
        assert_eq!(face.view.complete("@co"), [""; 0]);
        face.act(Action::Open(ConversationId::Person(account)));
        assert_eq!(face.screen().active.unwrap().id, room("deck"));

        let settings = vec![Setting::Word("fire".into())];
        face.item(Item::Fact(Settings { settings }.to_fact()));
        face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
        face.hears(room("deck"), account, "fire", Mid::new(2));
        assert_eq!(face.calls, [format!("cook ({tag}): fire")]);

        face.hears(room("deck"), COOK, "soup", Mid::new(3));
        assert_eq!(face.view.complete("@co").len(), 1);
    }
}

#[test]
fn tag_replaces_the_suffix_of_a_webhook() {
    assert_eq!(crate::author_label(AccountId::of_webhook(7), "ci~hook"), "ci (bot)");
}
