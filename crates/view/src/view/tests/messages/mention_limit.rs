//! The note about the users whom a message has not notified, because it mentions too many.

use chatty_protocol::event::MENTIONS_MAX;
use chatty_protocol::features::members::member_list::{MembersUpdate, Person, State};

use super::*;

/// The number of members of `deck`, who are called `kid1`, `kid2` and so on.
const KIDS: usize = 20;

fn kid(number: usize) -> AccountId {
    AccountId::new(1000 + number as u128)
}

/// The text that mentions the first `count` members.
fn names(count: usize) -> String {
    let names: Vec<String> = (1..=count).map(|number| format!("@kid{number}")).collect();
    names.join(" ")
}

/// A front end in `deck`, whose member list has only the first `listed_count` members.
fn in_class(listed_count: usize) -> TestFrontEnd {
    let mut app = in_deck(&[]);
    let people = (1..=listed_count)
        .map(|number| Person {
            account: kid(number),
            nick: format!("kid{number}"),
            rank: Rank::Member,
            state: State::Here,
        })
        .collect();
    let count = KIDS as u32;
    let members = MembersUpdate { room: RoomId::public("deck"), count, here: count, people };
    app.item(members.to_item());
    app
}

/// A message that has notified as many members as the limit allows.
fn at_limit(author: AccountId, text: &str) -> Sent {
    let body: Body = Msg { nick: "bosun".into(), text: text.into() }.into();
    let mentions = (1..=MENTIONS_MAX).map(kid).collect();
    let fields = TrailingFields { mentions, ..TrailingFields::default() };

    let sent = message(1, author, text, None);
    let mut event = Event::clone(&sent.event);
    event.body = MessageDetails::new([0; 16], None).encode_after(&body, &fields);
    Sent { origin: sent.origin, event: Arc::new(event) }
}

/// The notes that follow a message in a front end with Activity, which receives it twice.
fn notes_after(listed_count: usize, author: AccountId, text: &str) -> Vec<String> {
    let mut app = in_class(listed_count);
    app.view = app.view.with_activity();
    let sent = at_limit(author, text);
    app.receives(&sent);
    app.receives(&sent);
    app.texts().split_off(1)
}

#[test]
fn sender_is_told_which_mentions_were_beyond_the_limit() {
    assert_eq!(
        notes_after(KIDS, ME, &format!("{}, @KID18!", names(18))),
        ["Not notified, because a message can mention at most 16 people: @kid17, @kid18. \
          Mention them in another message."]
    );
}

#[test]
fn sender_is_told_of_the_limit_although_the_member_list_is_incomplete() {
    assert_eq!(
        notes_after(3, ME, &names(17)),
        ["Only the first 16 people that you mentioned were notified. \
          Mention the others in another message."]
    );
}

#[test]
fn no_note_follows_mentions_within_the_limit_or_those_of_another_user() {
    let within_limit = format!("{} @kid16, @here `@kid17`", names(16));
    assert!(notes_after(KIDS, ME, &format!("{within_limit} @nobody")).is_empty());
    assert!(notes_after(3, ME, &within_limit).is_empty());
    assert!(notes_after(KIDS, COOK, &names(18)).is_empty());
}

#[test]
fn plain_mode_is_told_of_the_limit() {
    let mut app = in_class(KIDS);
    app.view = app.view.with_all_except(&[crate::Capability::Activity]);
    app.receives(&at_limit(ME, &names(17)));
    assert!(app.texts()[1].starts_with("Not notified"), "{:?}", app.texts());
}

#[test]
fn front_end_without_capabilities_gets_no_note_about_the_limit() {
    let mut app = in_class(KIDS);
    app.receives(&at_limit(ME, &names(18)));
    assert_eq!(app.texts(), [names(18)]);
}
