//! Changing messages, and keeping their copies current.

use chatty_protocol::client::Journal;
use chatty_protocol::features::admin::identities::OwnIdentities;
use chatty_protocol::features::restore::ChatRestored;
use chatty_protocol::features::timeline::annotations::{
    DeleteMessage, EditMessage, MessagesExpired, MessagesStale, React,
};
use chatty_protocol::features::timeline::pins::{self, Pin};
use chatty_protocol::features::timeline::typing::{StartTyping, Typing};

use super::*;
use crate::model::{ComposerMode, MessageStatus, TextSpan};

#[test]
fn edit_and_deletion_reach_timeline_quote_thread_and_pins() {
    let root = message(1, COOK, "soup", None);
    let reply = message(2, ME, "which?", Some(&root));
    let mut front_end = in_deck(&[root.clone(), reply.clone()]);
    front_end.act(Action::OpenThread(front_end.entry("which?").id));
    front_end.reads_back(std::slice::from_ref(&reply), false);
    let View { messages, files, conversations, session, .. } = &mut front_end.view;
    messages.show_pins(
        room("deck"),
        std::slice::from_ref(&root),
        &mut files.tickets,
        conversations,
        session,
    );

    front_end.updates(&root, edited(2, "**pea** soup"));
    front_end.updates(&reply, edited(2, "good"));
    assert_eq!(front_end.texts(), ["pea soup", "good", "pinned:\n  cook: pea soup"]);
    assert_eq!(front_end.entry("good").quote.unwrap().text, "pea soup");
    let thread = front_end.active().thread.unwrap();
    assert!(thread.root.unwrap().is_edited);
    assert_eq!((words(&thread.replies[0]), &thread.replies[0].quote), ("good".into(), &None));

    front_end.updates(&root, Annotations::deleted());
    assert!(!format!("{:?}", front_end.screen()).contains("pea"));
    assert_eq!(front_end.entry("good").quote.unwrap().state, MessageStatus::Deleted);
    assert_eq!(front_end.active().thread.unwrap().root_status, MessageStatus::Deleted);
    assert!(front_end.selections.is_empty());
}

#[test]
fn list_of_pins_labels_an_external_author() {
    use crate::view::tests::people::{profile, show};

    let pin = message(1, COOK, "soup", None);
    let rooms = vec![listed("deck", 0, 0)];
    let mut front_end = TestFrontEnd::before_any_server(ServerAge::Now, rooms, vec![]);
    front_end.minor = chatty_protocol::session::ACTIVITY_SINCE;
    front_end.profiles = vec![profile(COOK, "cook", "")];
    front_end.profiles[0].is_external = true;
    front_end.pass(0);
    front_end.act(show(&[COOK], &[]));
    front_end.pass(1000);

    let View { messages, files, conversations, session, .. } = &mut front_end.view;
    messages.show_pins(room("deck"), &[pin], &mut files.tickets, conversations, session);
    assert_eq!(front_end.texts().last().unwrap(), "pinned:\n  cook (external): soup");
}

#[test]
fn message_that_is_being_sent_hides_the_one_before_from_commands() {
    let mut front_end = in_deck(&[message(1, ME, "keep", None)]);
    assert!(front_end.view.last_editable().is_some());
    // The server doesn't respond.
    for action in [Action::SetDraft("oops".into()), Action::Submit] {
        front_end.view.handle(front_end.now(), Input::Action(action));
    }
    assert_eq!(front_end.view.last_editable(), None);
    let View { messages, preferences, conversations, session, .. } = &front_end.view;
    let target = |words: &str| {
        crate::commands::messages::message_to_delete(
            room("deck"),
            words,
            messages,
            preferences,
            conversations,
            session,
        )
    };
    assert!(target("").is_none());
    assert!(target("keep").is_some());
}

#[test]
fn lagging_server_undoes_neither_edit_nor_deletion() {
    let entries = numbered(1..=2);
    let mut front_end = in_deck(&entries);
    front_end.updates(&entries[0], edited(3, "new"));
    front_end.updates(&entries[1], Annotations::deleted());
    front_end.updates(&entries[0], edited(2, "old"));
    front_end.pages = vec![entries];
    front_end.view.conversations.load_page(room("deck"), None, &mut front_end.view.session);
    front_end.pass(0);
    assert_eq!((front_end.texts(), front_end.pages.len()), (vec!["new".into()], 0));
}

#[test]
fn updates_neither_count_as_unread_nor_notify() {
    let entries = numbered(1..=1);
    let mut front_end = in_deck(&entries);
    front_end.view.handle(front_end.now(), Input::Visibility(Visibility::Hidden));
    front_end.updates(&entries[0], edited(1, "bosun!"));
    assert_eq!(front_end.texts(), ["bosun!"]);
    assert_eq!((front_end.notifications.len(), front_end.list()[0].1), (0, 0));
}

#[test]
fn stale_messages_are_read_again_until_all_have_come() {
    let entries = numbered(1..=3);
    let mut front_end = in_deck(&entries);
    front_end.item(MessagesStale::missed(None).to_item());
    front_end.updates(&entries[1], Annotations::deleted());
    // The page is cut by size.
    front_end.reads_back(&[with(&entries[2], &reacted("👍", &[(ME, "bosun")]))], true);
    let rest = front_end.reads_back(&[with(&entries[0], &edited(1, "one"))], false);
    assert_eq!(rest, Selection::These(vec![id(&entries[0]).into()]));
    assert_eq!(front_end.texts(), ["one", "3"]);
    assert!(front_end.entry("3").reactions[0].is_mine && front_end.selections.is_empty());
}

#[test]
fn edits_and_reactions_that_a_restore_has_lost_disappear() {
    let entries = numbered(1..=3);
    let mut front_end = in_deck(&entries);
    front_end.updates(&entries[0], edited(2, "lost"));
    front_end.updates(&entries[1], edited(2, "lost too"));
    front_end.updates(&entries[2], reacted("👍", &[(ME, "bosun")]));

    front_end.item(ChatRestored::new(MS, vec![(Origin::new(8), 0)]).to_item());
    let restored = [entries[0].clone(), with(&entries[1], &edited(1, "two")), entries[2].clone()];
    front_end.reads_back(&restored, false);
    assert_eq!(front_end.texts()[..3], ["1", "two", "3"]);
    assert!(!front_end.entry("1").is_edited && front_end.entry("3").reactions.is_empty());

    // From now on, an older text is again that of a lagging server.
    front_end.updates(&entries[0], edited(3, "one"));
    front_end.item(MessagesStale::missed(None).to_item());
    front_end.reads_back(&restored, false);
    assert_eq!(front_end.texts()[0], "one");
}

#[test]
fn message_whose_deletion_a_restore_has_lost_is_shown_again() {
    let entries = numbered(1..=4);
    let mut front_end = in_deck(&entries);
    front_end.updates(&entries[1], Annotations::deleted());
    front_end.updates(&entries[2], Annotations::deleted());

    // The backup has only the second of the two deletions.
    front_end.item(ChatRestored::new(MS, vec![(Origin::new(8), 0)]).to_item());
    front_end.updates(&entries[2], Annotations::deleted());
    let restored = [entries[0].clone(), entries[1].clone(), entries[3].clone()];
    let selection = front_end.reads_back(&restored, false);

    assert!(matches!(selection, Selection::These(read) if read.contains(&id(&entries[1]).into())));
    assert_eq!(front_end.texts()[..3], ["1", "2", "4"]);
}

#[test]
fn reopened_room_reads_what_its_page_lacks() {
    let entries = numbered(1..=2);
    let mut front_end = in_deck(&entries);
    front_end.view.conversations.get_mut(&room("deck")).unwrap().status =
        crate::conversations::state::ConversationStatus::Listed;
    front_end.last = vec![with(&entries[1], &edited(1, "two"))];
    front_end.act(Action::Open(room("deck")));
    assert_eq!(front_end.selections[0].1, Selection::These(vec![id(&entries[0]).into()]));
    front_end.updates(&entries[0], Annotations::deleted());
    assert_eq!(front_end.texts(), ["two"]);
}

#[test]
fn erased_account_loses_its_messages_at_once() {
    let mut front_end = in_deck(&[message(1, COOK, "soup", None), message(2, ME, "tea", None)]);
    front_end.item(MessagesStale::erased(COOK).to_item());
    front_end.receives(&message(3, COOK, "late", None));
    assert_eq!(front_end.texts(), ["tea"]);
}

#[test]
fn expired_messages_are_removed_up_to_the_cutoff() {
    let mut kept = message(2, COOK, "tea", None);
    Arc::make_mut(&mut kept.event).mid = Mid::at(MS + 1, 2);
    let mut front_end = in_deck(&[message(1, COOK, "soup", None), kept]);

    front_end.item(MessagesExpired::new(RoomId::public("galley"), MS).to_item());
    front_end.item(MessagesExpired::new(RoomId::public("deck"), MS - 1).to_item());
    assert_eq!(front_end.texts(), ["soup", "tea"]);

    front_end.item(MessagesExpired::new(RoomId::public("deck"), MS).to_item());
    assert_eq!(front_end.texts(), ["tea"]);
}

#[test]
fn quote_is_looked_up_and_asked_for_again_at_the_next_server() {
    let parent = message(1, COOK, "soup", None);
    let mut front_end = in_deck(&[message(2, ME, "which?", Some(&parent))]);
    let state = |front_end: &TestFrontEnd| front_end.entry("which?").quote.unwrap().state;
    assert_eq!(state(&front_end), MessageStatus::Loading);
    front_end.reads_back(&[], false);
    assert_eq!((state(&front_end), front_end.selections.len()), (MessageStatus::Unavailable, 0));
    front_end.fails_over();
    front_end.reads_back(std::slice::from_ref(&parent), false);
    front_end.updates(&parent, edited(1, "stew"));
    assert_eq!(front_end.entry("which?").quote.unwrap().text, "stew");
}

#[test]
fn imported_message_can_be_changed_while_its_identity_is_the_users() {
    let author = AccountId::imported("slack", "U1");
    let mut front_end = in_deck(&[message(1, author, "soup", None)]);
    for is_held in [true, false] {
        let mut own = OwnIdentities::default();
        own.identities.extend(is_held.then_some(author));
        front_end.item(own.to_item());
        let entry = front_end.entry("soup");
        assert_eq!([entry.can_edit, entry.can_delete], [is_held; 2]);
    }
}

#[test]
fn edit_of_a_message_that_gets_deleted_stays_a_draft_if_it_has_changes() {
    for (written, draft) in [("tea and cake", "tea and cake"), ("tea", "")] {
        let own = message(1, ME, "tea", None);
        let mut front_end = in_deck(std::slice::from_ref(&own));
        front_end.act(Action::StartEditLast);
        front_end.act(Action::SetDraft(written.into()));

        front_end.updates(&own, Annotations::deleted());
        assert_eq!((front_end.view.draft(), front_end.active().composer_mode), (draft, None));
    }
}

#[test]
fn editing_sets_the_draft_aside() {
    let list = message(1, ME, "tea", None);
    let mut front_end = in_deck(&[list.clone(), message(2, COOK, "soup", None)]);
    assert!(!front_end.entry("soup").can_edit && !front_end.entry("soup").can_delete);
    front_end.act(Action::SetDraft("half".into()));
    front_end.act(Action::StartEditLast);
    let editing = Some(ComposerMode::Edit(front_end.entry("tea").id));
    assert_eq!(
        (front_end.view.draft(), front_end.active().composer_mode),
        ("tea", editing.clone())
    );
    front_end.pass(1000);
    assert_eq!(SavedState::read(&front_end.saved).drafts[0].2, "half");
    front_end.types(" ");
    assert_eq!(front_end.active().composer_mode, editing);
    front_end.types("/quit the tea");
    assert_eq!(
        front_end.requested::<EditMessage>(),
        [EditMessage::new(id(&list), "/quit the tea".into())]
    );
    assert_eq!((front_end.view.draft(), front_end.active().composer_mode), ("half", None));

    front_end.act(Action::StartEditLast);
    front_end.updates(&list, Annotations::deleted());
    assert_eq!((front_end.view.draft(), front_end.active().composer_mode), ("half", None));
}

#[test]
fn pin_names_the_chosen_message_among_equal_texts() {
    let entries = [1, 2].map(|at| message(at, COOK, "soup", None));
    let mut front_end = in_deck(&entries);
    front_end.act(Action::Pin(front_end.entry("soup").id));
    let Identity { room, account: author, mid } = id(&entries[0]);
    assert_eq!(
        front_end.requested::<Pin>(),
        [Pin { room, author, line: mid, place: pins::Place::Up }]
    );
}

#[test]
fn deletion_asks_again_if_its_target_changes() {
    let first = message(1, ME, "tea", None);
    let second = message(2, ME, "more tea", None);
    let mut front_end = in_deck(&[first]);
    front_end.types("/delete-message");
    front_end.receives(&second);
    front_end.act(Action::Submit);
    assert!(front_end.requested::<DeleteMessage>().is_empty());
    front_end.act(Action::Submit);
    assert_eq!(front_end.requested::<DeleteMessage>(), [DeleteMessage::new(id(&second))]);
    assert!(!front_end.texts().contains(&"more tea".to_owned()));
}

#[test]
fn reactions_toggle_and_are_named() {
    let entries = numbered(1..=2);
    let mut front_end = in_deck(&entries);
    front_end.updates(&entries[0], reacted("👍", &[(COOK, "cook"), (ME, "bosun")]));
    let entry = front_end.entry("1");
    assert_eq!(
        (entry.reactions[0].count, entry.reactions[0].names.join(" ")),
        (2, "cook bosun".into())
    );
    front_end.act(Action::ToggleReaction(entry.id, "👍".into()));
    front_end.types("/react :heart:");
    front_end.types("/unreact +1");
    front_end.types("/react nonsense");
    let react = |message, emoji: &str, add| React::new(id(message), emoji.into(), add);
    let removal = react(&entries[0], "👍", false);
    let heart = react(&entries[1], "\u{2764}\u{fe0f}", true);
    assert_eq!(front_end.requested::<React>(), [removal.clone(), heart, removal]);
    assert!(front_end.texts()[2].starts_with("A reaction must be one emoji"));
}

#[test]
fn reply_keeps_its_parent_when_retried() {
    let root = message(1, COOK, "soup", None);
    let parent = message(2, COOK, "or stew", Some(&root));
    let mut front_end = in_deck(&[root.clone(), parent.clone()]);
    front_end.act(Action::StartReply(front_end.entry("or stew").id));
    front_end.types("stew");
    assert_eq!((front_end.view.draft(), front_end.active().composer_mode), ("", None));
    front_end.item(refused(front_end.replies[0].0, Code::Forbidden));
    front_end.act(Action::Retry(front_end.entry("stew").id));
    assert_eq!(front_end.entry("stew").quote.unwrap().text, "or stew");
    let SendReply { reply, .. } = &front_end.replies[1].1;
    assert_eq!((reply.parent, reply.root), (id(&parent).into(), id(&root).into()));
}

#[test]
fn restored_reply_keeps_its_room_and_parent() {
    let parent = message(1, COOK, "soup", None);
    let group = RoomId::group(7);
    let reply = Reply::to(id(&parent).into(), None);
    let client = ClientConfig { journal: Some(Journal::default()), ..Default::default() };
    let config = |client| Config { client, seed: 1, landing: "lobby".into(), kept: vec![] };
    let mut view = View::new(config(client.clone()));
    view.conversations.get_or_insert(ConversationId::Room(group), "crew");
    view.send(ConversationId::Room(group), "yes", Some(reply));
    view.handle_timeout(Time::default());
    let mut journal = Journal::default();
    while let Some(output) = view.poll_output() {
        if let Output::Net(NetOutput::Keep(_, notes)) = output {
            notes.into_iter().for_each(|note| journal.apply(note));
        }
    }
    let view = View::new(config(ClientConfig { journal: Some(journal), ..client }));
    let timeline = &view.conversations.get(&ConversationId::Room(group)).unwrap().timeline;
    assert_eq!(timeline.replies().collect::<Vec<_>>(), [reply]);
}

#[test]
fn thread_pages_and_follows_live_replies() {
    let root = message(1, COOK, "soup", None);
    let replies = [2, 3, 4].map(|at| message(at, COOK, &at.to_string(), Some(&root)));
    let mut front_end = in_deck(std::slice::from_ref(&root));
    front_end.act(Action::OpenThread(front_end.entry("soup").id));
    front_end.reads_back(&replies[1..2], true);
    front_end.receives(&replies[2]);
    front_end.receives(&message(5, COOK, "elsewhere", None));
    front_end.act(Action::LoadOlderReplies);
    let older = front_end.reads_back(&replies[..1], false);
    assert!(matches!(older, Selection::Thread { before, .. } if before == Some(replies[1].key())));
    front_end.act(Action::SetDraft("mine".into()));
    front_end.act(Action::SubmitInThread);
    let shown = front_end.active().thread.unwrap().replies;
    assert_eq!(shown.iter().map(words).collect::<Vec<_>>(), ["2", "3", "4", "mine"]);
    assert_eq!(front_end.active().composer_mode, None);
}

#[test]
fn typing_is_announced_sparingly_and_not_for_commands() {
    let mut front_end = in_deck(&[]);
    for (ms, draft, announced) in
        [(0, "/join", 0), (0, "a", 1), (2999, "ab", 1), (1, "abc", 2), (3000, "", 2)]
    {
        front_end.at += ms;
        front_end.act(Action::SetDraft(draft.into()));
        assert_eq!(front_end.requested::<StartTyping>().len(), announced, "{draft}");
    }
}

#[test]
fn typing_shows_until_its_deadline_or_the_message() {
    let mut front_end = in_deck(&[]);
    let typing =
        |account, nick: &str| Typing::new(RoomId::public("deck"), account, nick.into()).to_item();
    front_end.item(typing(COOK, "cook"));
    front_end.item(typing(MATE, "mate"));
    assert_eq!(front_end.active().typing, ["cook", "mate"]);
    front_end.receives(&message(1, COOK, "soup", None));
    assert_eq!(front_end.active().typing, ["mate"]);
    front_end.pass(4999);
    assert_eq!(front_end.active().typing, ["mate"]);
    front_end.pass(1);
    assert!(front_end.active().typing.is_empty());
    front_end
        .view
        .preferences
        .on_update(&Settings { settings: vec![Setting::Ignored(COOK)] }.to_raw());
    front_end.item(typing(COOK, "cook"));
    assert!(front_end.active().typing.is_empty());
}

#[test]
fn status_shows_only_in_its_thread_until_the_answer() {
    let soup = message(1, ME, "soup?", None);
    let tea = message(2, ME, "tea?", None);
    let mut front_end = in_deck(&[soup.clone(), tea.clone()]);
    for (root, text) in [(&soup, "stirs"), (&tea, "brews")] {
        let mut typing = Typing::new(RoomId::public("deck"), COOK, "cook".into());
        typing.status = Some(text.into());
        typing.thread = Some(id(root).into());
        front_end.item(typing.to_item());
    }
    assert!(front_end.screen().apps.statuses.is_empty());
    assert!(front_end.active().typing.is_empty());

    front_end.act(Action::OpenThread(front_end.entry("soup?").id));
    front_end.receives(&message(3, COOK, "green", Some(&tea)));
    assert_eq!(front_end.screen().apps.thread_statuses, [("cook".to_owned(), "stirs".to_owned())]);

    front_end.receives(&message(4, COOK, "pea", Some(&soup)));
    assert!(front_end.screen().apps.thread_statuses.is_empty());
}

#[test]
fn released_types_keep_the_markup_and_notifications_drop_it() {
    let mut front_end = in_deck(&[message(1, COOK, "**soup**", None)]);
    let entry = front_end.entry("soup");
    assert_eq!(entry.text, [TextSpan::Bold(vec![TextSpan::Text("soup".into())])]);
    assert_eq!(crate::Line::from(entry).text, [crate::Span::Text("**soup**".into())]);
    front_end.receive_message(ConversationId::Person(COOK), COOK, "*now*", Mid::at(MS, 9));
    assert_eq!(front_end.notifications, ["cook: now"]);
}

#[test]
fn scroll_position_survives_the_deletion_of_its_entry() {
    let entries = numbered(1..=3);
    let mut front_end = in_deck(&entries);
    let viewport = Viewport::new(1, Some(front_end.entry("2").id));
    front_end.updates(&entries[1], Annotations::deleted());
    assert_eq!(words(&front_end.view.snapshot(&viewport).active.unwrap().entries[0]), "1");
}

#[test]
fn reactions_of_a_blocked_user_are_hidden() {
    let soup = message(1, ME, "soup", None);
    let mut front_end = in_deck(std::slice::from_ref(&soup));
    front_end.item(Settings { settings: vec![Setting::Ignored(COOK)] }.to_item());
    front_end.updates(&soup, reacted("👎", &[(COOK, "cook")]));
    assert_eq!(front_end.entry("soup").reactions, []);
    front_end.updates(&soup, reacted("👎", &[(COOK, "cook"), (ME, "bosun")]));
    let shown = front_end.entry("soup").reactions.remove(0);
    assert_eq!((shown.count, shown.names), (1, vec!["bosun".to_owned()]));
}
