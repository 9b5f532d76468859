//! Changing messages, and keeping their copies current.

use chatty_core::chat::features::admin::identities::OwnIdentities;
use chatty_core::chat::features::timeline::annotations::{
    DeleteMessage, EditMessage, MessagesStale, React,
};
use chatty_core::chat::features::timeline::pins::{self, Pin};
use chatty_core::chat::features::timeline::typing::{StartTyping, Typing};
use chatty_core::client::Journal;

use super::*;
use crate::model::{ComposerMode, MessageStatus, TextSpan};

#[test]
fn edit_and_deletion_reach_timeline_quote_thread_and_pins() {
    let root = message(1, COOK, "soup", None);
    let reply = message(2, ME, "which?", Some(&root));
    let mut face = in_deck(&[root.clone(), reply.clone()]);
    face.act(Action::OpenThread(face.entry("which?").id));
    face.reads_back(std::slice::from_ref(&reply), false);
    face.view.show_pins(room("deck"), std::slice::from_ref(&root));

    face.updates(&root, edited(2, "**pea** soup"));
    face.updates(&reply, edited(2, "good"));
    assert_eq!(face.texts(), ["pea soup", "good", "pinned:\n  cook: **pea** soup"]);
    assert_eq!(face.entry("good").quote.unwrap().text, "pea soup");
    let thread = face.active().thread.unwrap();
    assert!(thread.root.unwrap().is_edited);
    assert_eq!((words(&thread.replies[0]), &thread.replies[0].quote), ("good".into(), &None));

    face.updates(&root, Annotations::deleted());
    assert!(!format!("{:?}", face.screen()).contains("pea"));
    assert_eq!(face.entry("good").quote.unwrap().state, MessageStatus::Deleted);
    assert_eq!(face.active().thread.unwrap().root_status, MessageStatus::Deleted);
    assert!(face.selections.is_empty());
}

#[test]
fn message_that_is_being_sent_hides_the_one_before_from_commands() {
    let mut face = in_deck(&[message(1, ME, "keep", None)]);
    assert!(face.view.last_editable().is_some());
    // The server doesn't respond.
    for action in [Action::SetDraft("oops".into()), Action::Submit] {
        face.view.handle(face.now(), Input::Action(action));
    }
    assert_eq!(face.view.last_editable(), None);
    assert!(face.view.message_to_delete(room("deck"), "").is_none());
    assert!(face.view.message_to_delete(room("deck"), "keep").is_some());
}

#[test]
fn lagging_server_undoes_neither_edit_nor_deletion() {
    let lines = numbered(1..=2);
    let mut face = in_deck(&lines);
    face.updates(&lines[0], edited(3, "new"));
    face.updates(&lines[1], Annotations::deleted());
    face.updates(&lines[0], edited(2, "old"));
    face.pages = vec![lines];
    face.view.load_page(room("deck"), None);
    face.pass(0);
    assert_eq!((face.texts(), face.pages.len()), (vec!["new".into()], 0));
}

#[test]
fn updates_neither_count_as_unread_nor_notify() {
    let lines = numbered(1..=1);
    let mut face = in_deck(&lines);
    face.view.handle(face.now(), Input::Visibility(Visibility::Hidden));
    face.updates(&lines[0], edited(1, "bosun!"));
    assert_eq!(face.texts(), ["bosun!"]);
    assert_eq!((face.calls.len(), face.list()[0].1), (0, 0));
}

#[test]
fn stale_messages_are_read_again_until_all_have_come() {
    let lines = numbered(1..=3);
    let mut face = in_deck(&lines);
    face.item(Item::Fact(MessagesStale::missed(None).to_fact()));
    face.updates(&lines[1], Annotations::deleted());
    // The page is cut by size.
    face.reads_back(&[with(&lines[2], &reacted("👍", &[(ME, "bosun")]))], true);
    let rest = face.reads_back(&[with(&lines[0], &edited(1, "one"))], false);
    assert_eq!(rest, Selection::These(vec![id(&lines[0]).into()]));
    assert_eq!(face.texts(), ["one", "3"]);
    assert!(face.entry("3").reactions[0].is_mine && face.selections.is_empty());
}

#[test]
fn reopened_room_reads_what_its_page_lacks() {
    let lines = numbered(1..=2);
    let mut face = in_deck(&lines);
    face.view.conversations.get_mut(&room("deck")).unwrap().status =
        crate::conversations::state::ConversationStatus::Listed;
    face.last = vec![with(&lines[1], &edited(1, "two"))];
    face.act(Action::Open(room("deck")));
    assert_eq!(face.selections[0].1, Selection::These(vec![id(&lines[0]).into()]));
    face.updates(&lines[0], Annotations::deleted());
    assert_eq!(face.texts(), ["two"]);
}

#[test]
fn erased_account_loses_its_messages_at_once() {
    let mut face = in_deck(&[message(1, COOK, "soup", None), message(2, ME, "tea", None)]);
    face.item(Item::Fact(MessagesStale::erased(COOK).to_fact()));
    face.receives(&message(3, COOK, "late", None));
    assert_eq!(face.texts(), ["tea"]);
}

#[test]
fn quote_is_looked_up_and_asked_for_again_at_the_next_server() {
    let parent = message(1, COOK, "soup", None);
    let mut face = in_deck(&[message(2, ME, "which?", Some(&parent))]);
    let state = |face: &TestFrontEnd| face.entry("which?").quote.unwrap().state;
    assert_eq!(state(&face), MessageStatus::Loading);
    face.reads_back(&[], false);
    assert_eq!((state(&face), face.selections.len()), (MessageStatus::Unavailable, 0));
    face.fails_over();
    face.reads_back(std::slice::from_ref(&parent), false);
    face.updates(&parent, edited(1, "stew"));
    assert_eq!(face.entry("which?").quote.unwrap().text, "stew");
}

#[test]
fn imported_message_can_be_changed_while_its_identity_is_the_users() {
    let author = AccountId::imported("slack", "U1");
    let mut face = in_deck(&[message(1, author, "soup", None)]);
    for is_held in [true, false] {
        let mut own = OwnIdentities::default();
        own.identities.extend(is_held.then_some(author));
        face.item(Item::Fact(own.to_fact()));
        let entry = face.entry("soup");
        assert_eq!([entry.can_edit, entry.can_delete], [is_held; 2]);
    }
}

#[test]
fn editing_sets_the_draft_aside() {
    let mine = message(1, ME, "tea", None);
    let mut face = in_deck(&[mine.clone(), message(2, COOK, "soup", None)]);
    assert!(!face.entry("soup").can_edit && !face.entry("soup").can_delete);
    face.act(Action::SetDraft("half".into()));
    face.act(Action::StartEditLast);
    let editing = Some(ComposerMode::Edit(face.entry("tea").id));
    assert_eq!((face.view.draft(), face.active().composer_mode), ("tea", editing.clone()));
    face.pass(1000);
    assert_eq!(SavedState::read(&face.kept).drafts[0].2, "half");
    face.types(" ");
    assert_eq!(face.active().composer_mode, editing);
    face.types("/quit the tea");
    assert_eq!(face.asked::<EditMessage>(), [EditMessage::new(id(&mine), "/quit the tea".into())]);
    assert_eq!((face.view.draft(), face.active().composer_mode), ("half", None));

    face.act(Action::StartEditLast);
    face.updates(&mine, Annotations::deleted());
    assert_eq!((face.view.draft(), face.active().composer_mode), ("half", None));
}

#[test]
fn pin_names_the_chosen_message_among_equal_texts() {
    let lines = [1, 2].map(|at| message(at, COOK, "soup", None));
    let mut face = in_deck(&lines);
    face.act(Action::Pin(face.entry("soup").id));
    let Identity { room, account: author, mid: line } = id(&lines[0]);
    assert_eq!(face.asked::<Pin>(), [Pin { room, author, line, place: pins::Place::Up }]);
}

#[test]
fn deletion_asks_again_if_its_target_changes() {
    let (first, second) = (message(1, ME, "tea", None), message(2, ME, "more tea", None));
    let mut face = in_deck(&[first]);
    face.types("/delete-message");
    face.receives(&second);
    face.act(Action::Submit);
    assert!(face.asked::<DeleteMessage>().is_empty());
    face.act(Action::Submit);
    assert_eq!(face.asked::<DeleteMessage>(), [DeleteMessage::new(id(&second))]);
    assert!(!face.texts().contains(&"more tea".to_owned()));
}

#[test]
fn reactions_toggle_and_are_named() {
    let lines = numbered(1..=2);
    let mut face = in_deck(&lines);
    face.updates(&lines[0], reacted("👍", &[(COOK, "cook"), (ME, "bosun")]));
    let entry = face.entry("1");
    assert_eq!(
        (entry.reactions[0].count, entry.reactions[0].names.join(" ")),
        (2, "cook bosun".into())
    );
    face.act(Action::ToggleReaction(entry.id, "👍".into()));
    face.types("/react :heart:");
    face.types("/unreact +1");
    face.types("/react nonsense");
    let react = |line, emoji: &str, add| React::new(id(line), emoji.into(), add);
    let removal = react(&lines[0], "👍", false);
    let heart = react(&lines[1], "\u{2764}\u{fe0f}", true);
    assert_eq!(face.asked::<React>(), [removal.clone(), heart, removal]);
    assert!(face.texts()[2].starts_with("A reaction must be one emoji"));
}

#[test]
fn reply_keeps_its_parent_when_retried() {
    let root = message(1, COOK, "soup", None);
    let parent = message(2, COOK, "or stew", Some(&root));
    let mut face = in_deck(&[root.clone(), parent.clone()]);
    face.act(Action::StartReply(face.entry("or stew").id));
    face.types("stew");
    assert_eq!((face.view.draft(), face.active().composer_mode), ("", None));
    face.item(refused(face.replies[0].0, Code::Forbidden));
    face.act(Action::Retry(face.entry("stew").id));
    assert_eq!(face.entry("stew").quote.unwrap().text, "or stew");
    let SendReply { reply, .. } = &face.replies[1].1;
    assert_eq!((reply.parent, reply.root), (id(&parent).into(), id(&root).into()));
}

#[test]
fn restored_reply_keeps_its_room_and_parent() {
    let parent = message(1, COOK, "soup", None);
    let (group, reply) = (RoomId::group(7), Reply::to(id(&parent).into(), None));
    let client = ClientConfig { journal: Some(Journal::default()), ..Default::default() };
    let config = |client| Config { client, seed: 1, landing: "lobby".into(), kept: vec![] };
    let mut view = View::new(config(client.clone()));
    view.conversation(ConversationId::Room(group), "crew");
    view.send(ConversationId::Room(group), "yes", Some(reply));
    view.handle_timeout(Time::default());
    let mut journal = Journal::default();
    while let Some(output) = view.poll_output() {
        if let Output::Net(NetOutput::Keep(_, notes)) = output {
            notes.into_iter().for_each(|note| journal.apply(note));
        }
    }
    let view = View::new(config(ClientConfig { journal: Some(journal), ..client }));
    let lines = &view.conversations[&ConversationId::Room(group)].lines;
    assert_eq!(Vec::from_iter(lines.replies()), [reply]);
}

#[test]
fn thread_pages_and_follows_live_replies() {
    let root = message(1, COOK, "soup", None);
    let replies = [2, 3, 4].map(|at| message(at, COOK, &at.to_string(), Some(&root)));
    let mut face = in_deck(std::slice::from_ref(&root));
    face.act(Action::OpenThread(face.entry("soup").id));
    face.reads_back(&replies[1..2], true);
    face.receives(&replies[2]);
    face.receives(&message(5, COOK, "elsewhere", None));
    face.act(Action::LoadOlderReplies);
    let older = face.reads_back(&replies[..1], false);
    assert!(matches!(older, Selection::Thread { before, .. } if before == Some(replies[1].key())));
    face.act(Action::SetDraft("mine".into()));
    face.act(Action::SubmitInThread);
    let shown = face.active().thread.unwrap().replies;
    assert_eq!(Vec::from_iter(shown.iter().map(words)), ["2", "3", "4", "mine"]);
    assert_eq!(face.active().composer_mode, None);
}

#[test]
fn typing_is_announced_sparingly_and_not_for_commands() {
    let mut face = in_deck(&[]);
    for (ms, draft, announced) in
        [(0, "/join", 0), (0, "a", 1), (2999, "ab", 1), (1, "abc", 2), (3000, "", 2)]
    {
        face.at += ms;
        face.act(Action::SetDraft(draft.into()));
        assert_eq!(face.asked::<StartTyping>().len(), announced, "{draft}");
    }
}

#[test]
fn typing_shows_until_its_deadline_or_the_message() {
    let mut face = in_deck(&[]);
    let typing = |account, nick: &str| {
        Item::Fact(Typing::new(RoomId::public("deck"), account, nick.into()).to_fact())
    };
    face.item(typing(COOK, "cook"));
    face.item(typing(MATE, "mate"));
    assert_eq!(face.active().typing, ["cook", "mate"]);
    face.receives(&message(1, COOK, "soup", None));
    assert_eq!(face.active().typing, ["mate"]);
    face.pass(4999);
    assert_eq!(face.active().typing, ["mate"]);
    face.pass(1);
    assert!(face.active().typing.is_empty());
    face.view.settings = vec![Setting::Ignored(COOK)];
    face.item(typing(COOK, "cook"));
    assert!(face.active().typing.is_empty());
}

#[test]
fn released_types_keep_the_markup_and_notifications_drop_it() {
    let mut face = in_deck(&[message(1, COOK, "**soup**", None)]);
    let entry = face.entry("soup");
    assert_eq!(entry.text, [TextSpan::Bold(vec![TextSpan::Text("soup".into())])]);
    assert_eq!(crate::Line::from(entry).text, [crate::Span::Text("**soup**".into())]);
    face.hears(ConversationId::Person(COOK), COOK, "*now*", Mid::at(MS, 9));
    assert_eq!(face.calls, ["cook: now"]);
}

#[test]
fn scroll_position_survives_the_deletion_of_its_entry() {
    let lines = numbered(1..=3);
    let mut face = in_deck(&lines);
    let viewport = Viewport::new(1, Some(face.entry("2").id));
    face.updates(&lines[1], Annotations::deleted());
    assert_eq!(words(&face.view.snapshot(&viewport).active.unwrap().entries[0]), "1");
}
