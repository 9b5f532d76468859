//! Where one goes, and what is new there.

use chatty_core::chat::features::names::DELETED_WHY;
use chatty_core::chat::features::people::Watch;
use chatty_core::chat::features::settings::Settings;

use super::*;
use crate::conversation::Standing;

#[test]
fn after_a_fail_over_the_people_of_each_room_are_asked_for_when_one_goes_there() {
    let mut face = Face::new(Age::Now, vec![told("deck", 1, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("galley")));
    face.act(Action::Open(room("deck")));
    face.fails_over();
    for conv in ["galley", "deck", "galley"] {
        face.act(Action::Open(room(conv)));
    }
    let watched = face.asked::<Watch>().into_iter().map(|watch| watch.room);
    let watched: Vec<RoomId> = watched.collect();
    // Once where each was opened, and once by the next server.
    assert_eq!(watched, ["deck", "galley", "deck", "galley"].map(RoomId::public));
}

#[test]
fn whoever_is_seen_can_be_gone_to_before_anything_was_said_to_him() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    face.act(Action::Open(ConversationId::Person(COOK)));
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.name.as_str()), (ConversationId::Person(COOK), "cook"));
    face.act(Action::Open(ConversationId::Person(MATE)));
    assert_eq!(
        face.screen().active.unwrap().id,
        ConversationId::Person(COOK),
        "nobody sees the mate"
    );
}

#[test]
fn one_goes_from_news_to_news_and_then_back_to_where_one_was() {
    let news = vec![told("deck", 0, 0), told("galley", 1, 0), told("hold", 1, 1)];
    let mut face = Face::new(Age::Now, news, vec![]);
    face.act(Action::Open(room("deck")));
    let mut next = || {
        face.act(Action::NextUnread);
        let front = face.screen().active.unwrap();
        // It was seen.
        face.view.conversations.get_mut(&front.id).unwrap().news.clear();
        front.name
    };
    assert_eq!([next(), next(), next(), next()], ["hold", "galley", "deck", "deck"]);
}

#[test]
fn nobody_is_taken_back_before_the_next_server_has_told_what_is_new() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("galley", 1, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    let next = |face: &mut Face| {
        face.act(Action::NextUnread);
        face.screen().active.unwrap().name
    };
    assert_eq!(next(&mut face), "galley");
    face.mine.conversations[1].unread = 0;
    face.mine.later = vec![RoomId::public("hold")];
    face.held = Some(vec![]);
    face.fails_over();
    assert_eq!(next(&mut face), "galley", "nothing is told");
    face.answers_come();
    assert_eq!(next(&mut face), "galley", "the hold is not");
    face.is_told(told("hold", 1, 0));
    assert_eq!(next(&mut face), "hold");
}

#[test]
fn what_is_typed_while_somebody_is_looked_for_is_for_him_alone() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.act(Action::SetDraft("half a sentence".into()));
    face.held = Some(vec![]);
    face.act(Action::OpenByName("@cook".into()));
    face.types("is there soup?");
    face.act(Action::SetDraft("or bre".into()));
    assert_eq!((face.said.len(), face.screen().active.unwrap().id), (0, room("deck")));
    face.answers_come();
    let said: Vec<_> = face.said.iter().map(|send| (&send.to, send.text.as_str())).collect();
    assert_eq!(said, [(&Target::Account(COOK), "is there soup?")]);
    assert_eq!(face.view.draft(), "or bre");
    face.act(Action::Open(room("deck")));
    assert_eq!(face.view.draft(), "half a sentence");
}

#[test]
fn what_is_for_somebody_who_is_looked_for_is_waited_for_and_known_as_unsaid_at_the_end() {
    for is_found in [true, false] {
        let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
        face.held = Some(vec![]);
        face.types("/msg cook good night");
        assert!(face.view.has_more_to_say());
        if is_found {
            face.answers_come();
        }
        assert_eq!(face.view.has_more_to_say(), !is_found);
        face.act(Action::Quit);
        face.pass(1000);
        let counts = (face.view.cut_short(), face.view.unsaid());
        assert_eq!(counts, if is_found { (1, 0) } else { (0, 1) });
    }
}

#[test]
fn what_is_half_said_to_somebody_stays_there_wherever_lines_typed_ahead_lead() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.names.push(("mate", MATE));
    face.types("/msg cook");
    face.act(Action::SetDraft("half a sentence".into()));
    face.act(Action::Open(room("deck")));
    face.held = Some(vec![]);
    face.types("/msg cook");
    face.types("/msg mate");
    face.act(Action::SetDraft("and you".into()));
    face.answers_come();
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.draft.as_str()), (ConversationId::Person(MATE), "and you"));
    face.act(Action::Open(ConversationId::Person(COOK)));
    assert_eq!(face.view.draft(), "half a sentence");
}

#[test]
fn what_is_typed_on_the_way_stands_below_what_was_half_said_there() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    face.act(Action::SetDraft("half a sentence".into()));
    face.act(Action::Open(room("hold")));
    face.renamed = Some(("bridge", "deck"));
    let typed = [
        Action::SetDraft("/join bridge".into()),
        Action::Submit,
        Action::SetDraft("and more".into()),
    ];
    typed.into_iter().for_each(|act| face.view.handle(face.now(), Input::Action(act)));
    face.work();
    assert_eq!(face.view.draft(), "half a sentence\nand more");
}

#[test]
fn what_is_typed_for_nobody_stands_in_no_box_from_which_it_could_be_said() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.held = Some(vec![]);
    face.types("/msg kook");
    face.types("psst");
    face.answers_come();
    assert_eq!((face.said.len(), face.view.draft()), (0, ""));
    let told = "What you typed to kook was not sent: psst";
    assert!(face.lines().contains(&(told.into(), DeliveryState::Replicated)), "{:?}", face.lines());
}

#[test]
fn what_was_to_be_said_to_nobody_is_shown_to_its_writer_wherever_he_is() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.act(Action::Open(room("deck")));
    face.types("/msg kook is there soup?");
    face.held = Some(vec![]);
    face.types("/msg kook psst");
    face.act(Action::Open(room("hold")));
    face.answers_come();
    assert_eq!(face.lines()[0].0, "Not sent: psst");
    face.act(Action::Open(room("deck")));
    assert_eq!(face.lines()[0].0, "What you typed to kook was not sent: is there soup?");
}

#[test]
fn whoever_went_elsewhere_is_not_taken_away_from_there() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.held = Some(vec![]);
    face.types("/msg cook is there soup?");
    face.act(Action::Open(room("hold")));
    face.answers_come();
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.is_draft_pending), (room("hold"), false));
    assert_eq!(face.said.len(), 1, "it is said all the same");
}

#[test]
fn whoever_leaves_a_room_is_elsewhere_at_once() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.act(Action::Open(room("hold")));
    let typed =
        [Action::SetDraft("/leave".into()), Action::Submit, Action::SetDraft("hello".into())];
    // No answer is taken in between.
    typed.into_iter().for_each(|act| face.view.handle(face.now(), Input::Action(act)));
    face.work();
    assert_eq!((face.list().len(), face.view.draft()), (1, "hello"));
}

/// Somebody leaves the hold, and does this before any answer comes.
fn leaves_the_hold(then: impl IntoIterator<Item = Action>) -> Face {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.act(Action::Open(room("hold")));
    for act in [Action::SetDraft("/leave".into()), Action::Submit].into_iter().chain(then) {
        face.view.handle(face.now(), Input::Action(act));
    }
    face.work();
    face
}

#[test]
fn whoever_joins_a_room_again_before_it_is_left_stays_there() {
    let join =
        [Action::SetDraft("/join hold".into()), Action::Submit, Action::SetDraft("hello".into())];
    let mut face = leaves_the_hold(join);
    assert_eq!(face.opens.pop(), Some(("hold".into(), Mode::Join)));
    face.act(Action::Submit);
    assert_eq!(face.said[0].to, Target::Room("hold".into()));
}

#[test]
fn what_is_written_in_a_room_while_it_is_left_is_said_in_no_other_one() {
    let write = [Action::Open(room("hold")), Action::SetDraft("hello".into())];
    let mut face = leaves_the_hold(write);
    face.act(Action::Submit);
    let front = face.screen().active.unwrap();
    assert_eq!((front.id, front.draft.as_str()), (room("hold"), "hello"));
    assert_eq!(face.said, []);
}

#[test]
fn what_is_written_in_a_room_that_was_left_elsewhere_before_is_not_lost_either() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.outside = "hold";
    for act in
        [Action::Leave(room("hold")), Action::Open(room("hold")), Action::SetDraft("hello".into())]
    {
        face.view.handle(face.now(), Input::Action(act));
    }
    face.work();
    assert_eq!((face.screen().active.unwrap().id, face.view.draft()), (room("hold"), "hello"));
}

#[test]
fn a_room_in_which_one_is_not_any_more_can_be_left() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
    face.outside = "hold";
    face.act(Action::Leave(room("hold")));
    assert_eq!(face.list(), [("deck".to_owned(), 0, 0)]);
}

#[test]
fn a_room_that_one_was_put_out_of_is_gone_once_one_goes_elsewhere_unless_a_text_is_in_its_box() {
    for (half, left) in [("", vec!["hold"]), ("half a sentence", vec!["deck", "hold"])] {
        let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("hold", 0, 0)], vec![]);
        face.act(Action::Open(room("deck")));
        face.act(Action::SetDraft(half.into()));
        let (deck, why) = (RoomId::public("deck"), ClosedWhy::Left);
        face.item(Item::RoomClosed(RoomClosed { room: deck, name: "deck".into(), why }));
        face.item(Item::Fact(Mine { gone: vec![deck], ..Mine::default() }.fact()));
        assert_eq!(face.list().len(), 2);
        face.act(Action::Open(room("hold")));
        let list = face.list().into_iter().map(|(name, ..)| name);
        assert_eq!(list.collect::<Vec<_>>(), left);
    }
}

#[test]
fn whoever_leaves_his_last_room_is_where_everybody_begins() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.types("/leave");
    assert_eq!(face.screen().active.map(|front| front.id), Some(room("lobby")));
    face.types("/leave");
    let told = "This is your only conversation. /join another room first, or /quit.";
    assert_eq!(face.lines().pop(), Some((told.into(), DeliveryState::Replicated)));
}

#[test]
fn a_key_that_leads_to_no_news_leaves_the_search_for_somebody_alone() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.held = Some(vec![]);
    face.types("/msg cook");
    face.act(Action::NextUnread);
    face.answers_come();
    assert_eq!(face.screen().active.unwrap().id, ConversationId::Person(COOK));
}

#[test]
fn a_muted_room_calls_by_my_name_alone_and_a_muted_person_not_at_all() {
    let with = With::Person { account: COOK, nick: "cook".into() };
    let cook = Told { room: RoomId::direct(ME, COOK), with, ..told("cook", 2, 2) };
    let mut face = Face::new(Age::Now, vec![told("deck", 3, 1), cook], vec![]);
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    assert_eq!(face.list(), [("deck".into(), 3, 1), ("cook".into(), 2, 2)]);
    let muted = [RoomId::public("deck"), RoomId::direct(ME, COOK)].map(Setting::Muted);
    face.item(Item::Fact(Settings { settings: muted.to_vec() }.fact()));
    assert_eq!(face.list(), [("deck".into(), 0, 1), ("cook".into(), 0, 0)]);
}

#[test]
fn a_new_room_of_a_deleted_ones_name_shows_nothing_that_was_said_there() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.hears(room("deck"), COOK, "soup", Mid::at(MS, 1));
    let why = ClosedWhy::Kicked { by: "cook".into(), reason: DELETED_WHY.into() };
    let closed = RoomClosed { room: RoomId::public("deck"), name: "deck".into(), why };
    face.item(Item::RoomClosed(closed));
    // Servers find the new one under the name, and it has another id.
    face.renamed = Some(("deck", "deck-2"));
    face.types("/join deck");
    let told = "cook deleted the room. /join deck creates a new one.";
    assert_eq!(face.screen().active.unwrap().id, room("deck-2"));
    assert_eq!(face.lines(), [(told.into(), DeliveryState::Replicated)]);
}

#[test]
fn a_room_that_is_joined_while_no_server_answers_is_joined_as_soon_as_one_does() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0)], vec![]);
    face.view.handle(face.now(), Input::Net(Net::Disconnected(face.conn, "gone".into())));
    face.types("/join tea");
    face.pass(11_000);
    assert_eq!(face.opens.pop(), Some(("tea".into(), Mode::Join)));
}

#[test]
fn a_room_that_was_left_on_another_device_before_this_start_can_be_joined_where_it_is_in_front() {
    let mut face = Face::new(Age::Now, vec![told("deck", 0, 0), told("galley", 0, 0)], vec![]);
    face.act(Action::Open(room("galley")));
    face.pass(2000);
    let again = |kept| Face::before_any_server(Age::Now, vec![told("deck", 0, 0)], kept);
    let (mut early, mut late) = (again(face.kept.clone()), again(face.kept));
    late.pass(0);
    for again in [&mut early, &mut late] {
        again.types("/join galley");
        again.pass(0);
    }
    let opens = [Mode::Watch, Mode::Join].map(|mode| ("galley".to_owned(), mode));
    assert_eq!((early.opens.as_slice(), late.opens.as_slice()), (&opens[1..], &opens[..]));
}

#[test]
fn whoever_goes_through_a_hundred_rooms_at_once_has_few_of_them_open() {
    let names: Vec<String> = (0..100).map(|nth| format!("room{nth}")).collect();
    let mine = names.iter().map(|name| told(name, 0, 0)).collect();
    let mut face = Face::new(Age::Now, mine, vec![]);
    for name in &names {
        // No answer is taken in between.
        face.view.handle(face.now(), Input::Action(Action::Open(room(name))));
    }
    face.work();
    face.types("/join tea");
    let open = |c: &&Conversation| c.standing == Standing::Open;
    assert_eq!(face.view.conversations.values().filter(open).count(), 32);
}
