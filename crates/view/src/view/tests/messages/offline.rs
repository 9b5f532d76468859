//! The offline cache, and the queue of changes.

mod compare;
mod imported;
mod private_names;
mod restore;

use std::collections::BTreeMap;

use chatty_protocol::features::account::favourites::Favourites;
use chatty_protocol::features::admin::offline::OfflinePolicy;
use chatty_protocol::features::members::member_list::{MembersUpdate, Person, State};
use chatty_protocol::features::room::flags::ArchiveStatus;
use chatty_protocol::features::room::group::GroupMembers;
use chatty_protocol::features::timeline::annotations::{
    DeleteMessage, EditMessage, MessagesStale, React,
};
use chatty_protocol::session::{ACTIVITY_SINCE, RawRequest};

use super::*;
use crate::change_queue::QUEUED_MAX;
use crate::model::PendingChange;
use crate::offline::{CacheWrite, OfflineData};
use crate::view::tests::outsiders::external_status;
use crate::view::tests::people::{profile, show};

/// A front end that works offline, with its storage.
struct Device {
    app: TestFrontEnd,
    cache: BTreeMap<String, Vec<u8>>,
}

impl Device {
    /// Starts in `deck` without a network.
    fn start(cache: BTreeMap<String, Vec<u8>>, changes: Vec<u8>) -> Self {
        let rooms = vec![listed("deck", 0, 0), listed("galley", 1, 0)];
        let active = Some((room("deck"), "deck".to_owned()));
        let saved = SavedState { active, ..SavedState::default() }.write();
        let mut app = TestFrontEnd::before_any_server(ServerAge::Now, rooms, saved);
        app.minor = ACTIVITY_SINCE;
        let data = OfflineData::new(cache.values().cloned().collect(), Some(vec![changes]));
        app.view = app.view.with_offline_data(&data);
        Self { app, cache }
    }

    /// A device that has fetched these messages of `deck`, and one of `galley`.
    fn filled(deck: &[Sent]) -> Self {
        let mut device = Self::start(BTreeMap::new(), Vec::new());
        device.connect(deck);
        device.serve(deck);
        device.serve(&[in_galley("soup")]);
        // Additions are stored together.
        device.app.pass(1000);
        device
    }

    fn restart(mut self) -> Self {
        self.store();
        Self::start(self.cache, self.app.view.queued_changes())
    }

    fn connect(&mut self, deck: &[Sent]) {
        self.app.last = deck.to_vec();
        self.app.pass(0);
        // Opening reads the messages that were shown from the cache.
        while !self.app.selections.is_empty() {
            self.app.reads_back(deck, false);
        }
    }

    /// Answers the one request for a page, and waits for the next.
    fn serve(&mut self, lines: &[Sent]) {
        assert_eq!(self.app.reads.len(), 1, "one page at a time");
        self.app.deliver_page(lines.to_vec());
        assert_eq!(self.app.reads, [], "a pause follows each page");
        self.app.pass(200);
    }

    /// Acts without letting the view reach a server.
    fn act_offline(&mut self, action: Action) {
        self.app.view.handle(self.app.now(), Input::Action(action));
    }

    fn store(&mut self) {
        while let Some(write) = self.app.view.poll_cache_write() {
            match write {
                CacheWrite::Put { key, bytes, .. } => drop(self.cache.insert(key, bytes)),
                CacheWrite::Retain(keys) => self.cache.retain(|key, _| keys.contains(key)),
            }
        }
    }

    fn stores(&mut self, text: &str) -> bool {
        self.store();
        self.cache.values().any(|bytes| String::from_utf8_lossy(bytes).contains(text))
    }

    /// Confirms that the queue is stored, and returns the requests that this releases, unanswered.
    fn store_changes(&mut self) -> Vec<RawRequest> {
        let now = self.app.now();
        let version = self.app.view.changes_version();
        self.app.view.on_changes_stored(now, Some(version));
        let outputs = std::iter::from_fn(|| self.app.view.poll_output());
        let requests = outputs.filter_map(|output| match output {
            Output::Net(NetOutput::Request(_, Request::Feature(request))) => Some(request),
            _ => None,
        });
        requests.collect()
    }
}

fn in_galley(text: &str) -> Sent {
    let line = message(1, COOK, text, None);
    let event = Event { room: RoomId::public("galley"), ..(*line.event).clone() };
    Sent { event: Arc::new(event), ..line }
}

fn only_in_thread(at: u64, text: &str, root: &Sent) -> Sent {
    let line = message(at, COOK, text, Some(root));
    let mut details = line.event.details();
    details.attention.is_thread_only = true;
    let body = details.encode_after(&line.event.body().unwrap(), &TrailingFields::default());
    Sent { event: Arc::new(Event { body, ..(*line.event).clone() }), ..line }
}

#[test]
fn message_that_fails_after_it_was_stored_leaves_the_cache() {
    let mut device = Device::filled(&[message(1, COOK, "tea", None)]);
    let mid = device.app.sends_to_one_server("between us");
    device.app.pass(1000);
    assert!(device.stores("between us"));

    device.app.holds_back(mid);
    device.app.pass(0);
    assert!(!device.stores("between us"));
}

#[test]
fn next_start_shows_the_list_the_members_and_rooms_that_were_never_opened() {
    let mut device = Device::filled(&[message(1, ME, "tea", None)]);
    let cook = Person { account: COOK, nick: "cook".into(), rank: Rank::Op, state: State::Here };
    let members =
        MembersUpdate { room: RoomId::public("deck"), count: 1, here: 1, people: vec![cook] };
    device.app.item(members.to_item());
    device.app.receives(&message(2, COOK, "live", None));
    device.app.pass(1000);
    assert_eq!((device.app.opens.len(), device.app.marked.len()), (1, 0));

    let mut device = device.restart();
    assert_eq!(device.app.list(), [("deck".into(), 0, 0), ("galley".into(), 1, 0)]);
    assert_eq!(device.app.texts(), ["tea", "live"]);
    assert!(device.app.entry("tea").can_edit && !device.app.entry("live").can_edit);
    let ActiveConversation { members, topic, .. } = device.app.active();
    assert_eq!((&*members.people[0].nick, members.online, &*topic), ("cook", 0, "soup"));
    device.act_offline(Action::Open(room("galley")));
    assert_eq!(device.app.texts(), ["soup"]);
}

#[test]
fn reading_the_cache_moves_neither_cursor_nor_marker() {
    let mut device = Device::filled(&numbered(1..=2)).restart();
    device.act_offline(Action::Open(room("galley")));
    device.act_offline(Action::MarkRead(device.app.entry("soup").id));
    device.act_offline(Action::LoadOlder);
    device.act_offline(Action::Open(room("deck")));
    assert_eq!(*device.app.view.client().cursor(), Default::default());
    device.connect(&[]);
    device.app.pass(500);
    assert_eq!((device.app.marked.len(), device.app.list()[1].1), (0, 1));
}

#[test]
fn connecting_replaces_the_cache_also_in_rooms_that_are_not_opened() {
    let lines = [message(1, COOK, "expired", None), message(2, COOK, "kept", None)];
    let mut device = Device::filled(&[&lines[..], &[message(3, COOK, "deleted", None)]].concat());
    device = device.restart();
    let id = device.app.entry("kept").id;
    device.connect(&lines[1..]);
    assert_eq!((device.app.texts(), device.app.entry("kept").id), (vec!["kept".into()], id));
    device.serve(&lines[1..]);
    assert!(device.stores("kept") && device.stores("soup"));
    device.serve(&[]);
    assert_eq!(["expired", "deleted"].map(|text| device.stores(text)), [false; 2]);
    device = device.restart();
    device.act_offline(Action::Open(room("galley")));
    assert_eq!(device.app.texts(), [""; 0]);
}

#[test]
fn live_changes_reach_the_stored_cache() {
    let lines = [message(1, COOK, "first", None), message(2, ME, "second", None)];
    let mut device = Device::filled(&[&lines[..], &[message(3, ME, "third", None)]].concat());
    device.app.updates(&lines[1], Annotations::deleted());
    assert!(!device.stores("second") && device.stores("first"));
    device.app.item(MessagesStale::erased(COOK).to_item());
    assert!(!device.stores("first"));
    device.app.updates(&message(3, ME, "third", None), edited(1, "fourth"));
    device.app.pass(1000);
    assert!(!device.stores("third") && device.stores("fourth"));
}

#[test]
fn room_that_is_no_longer_listed_is_removed_even_if_it_is_shown() {
    let mut device = Device::filled(&[message(1, COOK, "plans", None)]).restart();
    device.app.account_list.conversations.clear();
    device.connect(&[]);
    assert!(!device.stores("plans") && !device.stores("galley"));
    assert_eq!((device.app.texts().len(), device.app.list().len()), (0, 1));
}

#[test]
fn page_that_is_refused_is_removed() {
    let mut device = Device::filled(&[message(1, COOK, "plans", None)]).restart();
    device.connect(&[]);
    let request = device.app.reads.remove(0);
    device.app.item(refused(request, Code::Forbidden));
    assert!(!device.stores("plans"));
}

#[test]
fn cache_is_cleared_by_the_setting_an_older_server_revocation_and_suspension() {
    let endings: [fn(&mut TestFrontEnd); 4] = [
        |app| app.item(OfflinePolicy::new(0).to_item()),
        |app| {
            app.minor = ANNOTATIONS_SINCE;
            app.fails_over();
        },
        |app| app.item(refused(RequestId(0), Code::BadToken)),
        |app| app.item(refused(RequestId(0), Code::Forbidden)),
    ];
    for (nth, end) in endings.into_iter().enumerate() {
        let mut device = Device::filled(&numbered(1..=1));
        assert!(device.stores("galley"));
        end(&mut device.app);
        device.app.receives(&message(2, COOK, "later", None));
        device.app.pass(1000);
        device.store();
        assert_eq!((device.cache.len(), device.app.reads.len()), (0, 0), "ending {nth}");
    }
}

#[test]
fn message_that_is_written_during_a_suspension_stays_a_draft() {
    let mut app = in_deck(&[]);
    app.item(refused(RequestId(0), Code::Forbidden));
    app.types("see you at three");

    assert_eq!(app.active().draft, "see you at three");
    assert!(app.texts().last().unwrap().starts_with("Not sent"), "{:?}", app.texts());
}

#[test]
fn blocked_users_stay_hidden_offline() {
    let mut device = Device::filled(&[message(1, COOK, "spam", None), message(2, ME, "tea", None)]);
    device.app.item(Settings { settings: vec![Setting::Ignored(COOK)] }.to_item());
    device.app.pass(1000);
    assert_eq!(device.restart().app.texts(), ["tea"]);
}

#[test]
fn stored_page_is_bounded_and_damaged_records_are_ignored() {
    let long: Vec<_> = (1..=9).map(|at| message(at, COOK, &"x".repeat(15_000), None)).collect();
    let mut device = Device::filled(&long).restart();
    assert_eq!(device.app.texts().len(), 4);
    device.cache.values_mut().for_each(|bytes| bytes.truncate(bytes.len() / 2));
    assert_eq!(Device::start(device.cache, vec![1, 9]).app.texts(), [""; 0]);
}

#[test]
fn thread_only_replies_are_shown_in_their_thread_and_do_not_displace_the_room() {
    let root = message(1, COOK, "soup?", None);
    let mut device = Device::start(BTreeMap::new(), Vec::new());
    device.connect(&[]);
    device.app.deliver_page(vec![only_in_thread(2, "pea", &root)]);
    let top_up = device.app.reads_back(std::slice::from_ref(&root), false);
    assert!(matches!(top_up, Selection::RoomBefore { limit: 1, .. }), "{top_up:?}");
    device.app.pass(1000);

    let mut device = device.restart();
    device.app.view = device.app.view.with_activity();
    assert_eq!(device.app.texts(), ["soup?"]);
    device.act_offline(Action::OpenThread(device.app.entry("soup?").id));
    device.act_offline(Action::SetDraft("leek".into()));
    device.act_offline(Action::SubmitInThread);
    let replies = device.app.active().thread.unwrap().replies;
    assert_eq!(replies.iter().map(words).collect::<Vec<_>>(), ["pea", "leek"]);
    assert_eq!(
        (device.app.texts(), device.app.entry("soup?").reply_count),
        (vec!["soup?".into()], 1)
    );
}

#[test]
fn start_without_an_active_conversation_opens_one_if_no_server_answers() {
    let mut device = Device::filled(&numbered(1..=1));
    device.store();
    let mut app = TestFrontEnd::before_any_server(ServerAge::Now, vec![], vec![]);
    let data = OfflineData::new(device.cache.into_values().collect(), None);
    app.view = app.view.with_offline_data(&data);
    app.view.handle_timeout(app.now());
    assert_eq!(app.screen().active, None);
    app.at = 2000;
    app.view.handle_timeout(app.now());
    assert_eq!(app.texts().len(), 1);
}

#[test]
fn changes_show_as_pending_survive_a_restart_and_are_sent_once_in_order() {
    let lines = [message(1, ME, "tee", None), message(2, ME, "oops", None)];
    let mut device = Device::filled(&lines).restart();
    let tea = device.app.entry("tee").id;
    let oops = device.app.entry("oops").id;
    for action in [
        Action::Edit(tea, "teas".into()),
        Action::Edit(tea, "tea".into()),
        Action::ToggleReaction(tea, "✅".into()),
        Action::Edit(oops, "never sent".into()),
        Action::DeleteMessage(oops),
    ] {
        device.act_offline(action);
    }
    let mut device = device.restart();
    let tea = device.app.entry("tea");
    let oops = device.app.entry("oops");
    assert_eq!(
        [tea.pending, oops.pending],
        [PendingChange::Edit, PendingChange::Deletion].map(Some)
    );
    assert!(tea.reactions[0].is_mine);

    device.connect(&lines);
    assert_eq!(device.app.requested::<EditMessage>(), [], "the IDs are not stored yet");
    let sent = device.store_changes();
    let numbers: Vec<_> = sent.iter().map(|request| request.number).collect();
    assert_eq!(numbers, [EditMessage::NUMBER, React::NUMBER, DeleteMessage::NUMBER]);
    assert!(sent.is_sorted_by_key(|request| request.mid) && sent[0].mid.unix_ms() == MS);

    // No answer arrived, so the next run sends the same requests.
    let mut device = device.restart();
    device.app.view.handle_timeout(device.app.now());
    let welcome =
        Item::Welcome(Welcome { minor: ACTIVITY_SINCE, clock_ms: MS + 5000, ..welcome() });
    for input in [Net::Connected(Conn(1)), Net::Item(Conn(1), welcome)] {
        device.app.view.handle(device.app.now(), Input::Net(input));
    }
    device.app.conn = Conn(1);
    let again = device.store_changes().into_iter().filter(|it| numbers.contains(&it.number));
    let again: Vec<_> = again.collect();
    let content =
        |all: &[RawRequest]| all.iter().map(|it| (it.mid, it.what.clone())).collect::<Vec<_>>();
    assert_eq!(content(&again), content(&sent));
    again.iter().for_each(|it| device.app.item(Item::Done(Plain { request: it.request })));
    assert_eq!(device.restart().app.entry("tee").pending, None);
}

#[test]
fn change_waits_for_earlier_messages_and_outlasts_a_timeout() {
    let mut device = Device::filled(&numbered(1..=1));
    device.app.types("first");
    device.app.act(Action::ToggleReaction(device.app.entry("1").id, "👍".into()));
    assert_eq!((device.store_changes(), device.app.sent.len()), (vec![], 1));
    device.app.pass(120_000);
    assert_eq!(device.app.texts(), ["1", "first"]);
    let send = device.app.sent.pop().unwrap();
    device.app.item(refused(send.request, Code::Forbidden));
    assert_eq!((device.app.requested::<React>().len(), device.app.entry("1").pending), (1, None));
}

#[test]
fn refused_edit_is_undone_and_its_text_is_shown() {
    let line = message(1, ME, "tea", None);
    let mut device = Device::filled(std::slice::from_ref(&line));
    device.app.act(Action::Edit(device.app.entry("tea").id, "green tea".into()));
    let request = device.store_changes()[0].request;
    device.app.updates(&line, Annotations::deleted());
    device.app.item(refused(request, Code::Unknown));
    assert_eq!(device.app.texts(), ["Your edit was not saved (no): green tea"]);
    let drafts = SavedState::read(&device.app.saved).drafts;
    assert_eq!(drafts, [(room("deck"), "deck".into(), "green tea".into())], "stored at once");
    let timeline = &mut device.app.view.conversations.active_mut().unwrap().timeline;
    timeline.detach_at(line.key(), Default::default());
    assert!(device.app.texts().concat().contains("green tea"), "a jump keeps the text");
    assert!(!String::from_utf8_lossy(&device.app.view.queued_changes()).contains("green"));
}

#[test]
fn refused_edit_is_stored_during_a_reply_or_another_edit() {
    for is_editing in [false, true] {
        let mut device =
            Device::filled(&[message(1, ME, "tea", None), message(2, ME, "cake", None)]);
        device.app.act(Action::Edit(device.app.entry("tea").id, "green tea".into()));
        let request = device.store_changes()[0].request;
        let cake = device.app.entry("cake").id;
        device.app.act(if is_editing { Action::StartEdit(cake) } else { Action::StartReply(cake) });
        device.app.act(Action::SetDraft("more cake".into()));

        device.app.item(refused(request, Code::Unknown));
        let (in_composer, stored) = if is_editing {
            ("more cake", "green tea")
        } else {
            ("more cake\ngreen tea", "more cake\ngreen tea")
        };
        assert_eq!(device.app.view.draft(), in_composer);
        let drafts = SavedState::read(&device.app.saved).drafts;
        assert_eq!(drafts, [(room("deck"), "deck".into(), stored.into())]);
    }
}

#[test]
fn changes_outlast_a_revocation_but_are_not_sent_as_another_account() {
    let mut device = Device::filled(&[message(1, ME, "tea", None)]);
    device.app.act(Action::Edit(device.app.entry("tea").id, "green tea".into()));
    device.store_changes();
    device.app.item(refused(RequestId(0), Code::BadToken));
    let queue = device.app.view.queued_changes();
    for (account, sent) in [(ME, 1), (MATE, 0)] {
        let mut device = Device::start(BTreeMap::new(), queue.clone());
        device.app.me = account;
        device.connect(&[]);
        assert_eq!(device.app.requested::<EditMessage>().len(), sent);
    }
}

#[test]
fn full_queue_refuses_an_edit_and_leaves_it_in_the_composer() {
    let mut device = Device::filled(&[message(1, ME, "tea", None)]).restart();
    for line in numbered(2..=1 + QUEUED_MAX as u64) {
        let change = crate::requests::messages::Change::Delete;
        let session = &mut device.app.view.session;
        crate::messages::actions::change_in(room("deck"), id(&line), change, session);
    }
    for action in [Action::StartEditLast, Action::SetDraft("green tea".into()), Action::Submit] {
        device.act_offline(action);
    }
    assert_eq!(device.app.view.draft(), "green tea");
    assert!(device.app.texts()[1].contains("changes are waiting"));
}

#[test]
fn unsent_message_is_edited_or_deleted_in_place_and_edited_normally_once_it_is_sent() {
    let mut device = Device::filled(&[]).restart();
    for text in ["frist", "second", "third"] {
        device.act_offline(Action::SetDraft(text.into()));
        device.act_offline(Action::Submit);
    }
    let [first, second, third] = ["frist", "second", "third"].map(|text| device.app.entry(text));
    assert!(first.can_edit && second.can_delete);
    for action in [
        Action::StartEdit(first.id),
        Action::SetDraft("first".into()),
        Action::Submit,
        Action::DeleteMessage(second.id),
        Action::StartEdit(third.id),
    ] {
        device.act_offline(action);
    }
    assert_eq!(device.app.texts(), ["first", "third"]);
    device.connect(&[]);
    assert_eq!(device.app.sent.iter().map(|it| &it.text).collect::<Vec<_>>(), ["first", "third"]);

    device.app.types("last");
    assert_eq!(device.app.view.draft(), "last");
    device.app.receive_message(room("deck"), ME, "third", device.app.sent[1].mid);
    device.app.act(Action::Submit);
    assert_eq!(device.app.entry("last").pending, Some(PendingChange::Edit));
}

#[test]
fn last_message_can_be_edited_while_it_waits_for_a_server() {
    let mut device = Device::filled(&[]).restart();
    for text in ["first", "secnod", "/edit second", "thrid"] {
        device.act_offline(Action::SetDraft(text.into()));
        device.act_offline(Action::Submit);
    }
    for action in [Action::StartEditLast, Action::SetDraft("third".into()), Action::Submit] {
        device.act_offline(action);
    }
    device.connect(&[]);
    let sent: Vec<_> = device.app.sent.iter().map(|message| &message.text).collect();
    assert_eq!(sent, ["first", "second", "third"]);
}

#[test]
fn sidebar_keeps_its_sections_offline_and_forgets_a_group_that_was_left() {
    let mut device = Device::filled(&[]);
    let galley = RoomId::conversation(&[ME, COOK, MATE].into());
    let mut listing = listed("crew", 0, 0);
    listing.room = galley;
    device.app.receive_listing(listing);
    for update in [
        Favourites::new(vec![galley]).to_raw(),
        ArchiveStatus::new(galley, true).to_raw(),
        GroupMembers::new(galley, vec![(MATE, "first-mate".into())]).to_raw(),
    ] {
        device.app.item(Item::Fact(update));
    }
    device.app.pass(1000);
    assert!(device.stores("first-mate"));
    let listed =
        Device::start(device.cache.clone(), Vec::new()).app.screen().conversations.pop().unwrap();
    assert!(listed.is_favourite && listed.is_archived && listed.group.is_some());
    let left = ConversationsUpdate { gone: vec![galley], ..ConversationsUpdate::default() };
    device.app.item(left.to_item());
    assert!(!device.stores("first-mate"));
}

#[test]
fn full_names_are_stored_until_their_accounts_are_deleted() {
    let mut profiles =
        vec![profile(COOK, "cook", "Cid Moreau"), profile(MATE, "mate", "Dana Weiß")];
    let mut device = Device::filled(&[]);
    device.app.profiles.clone_from(&profiles);
    device.app.act(show(&[COOK, MATE], &[]));
    device.app.stay_for(1200);

    let mut device = device.restart();
    device.act_offline(show(&[COOK], &[]));
    assert_eq!(device.app.full_names(), ["Cid Moreau"]);
    assert!(device.stores("Dana"));
    // That account is deleted while this device is offline, and is never shown again.
    profiles[1] = profile(MATE, "deleted", "");
    profiles[1].is_deleted = true;
    device.app.profiles = profiles;
    device.connect(&[]);
    device.app.stay_for(5200);
    assert!(device.stores("Cid Moreau") && !device.stores("Dana"));
}

#[test]
fn conversion_to_an_external_member_removes_hidden_rooms_and_people() {
    let mut device = Device::filled(&[]);
    device.app.profiles =
        vec![profile(COOK, "cook", "Cid Moreau"), profile(MATE, "mate", "Dana Weiß")];
    device.app.act(show(&[COOK, MATE], &[]));
    device.app.stay_for(1200);

    let mut device = device.restart();
    device.act_offline(show(&[COOK], &[]));
    assert!(device.stores("Dana") && device.stores("soup"));
    device.app.profiles = vec![profile(COOK, "cook", "Cid Moreau")];
    device.app.profiles[0].is_external = true;
    device.app.account_list.conversations.truncate(1);
    device.connect(&[]);
    device.app.item(external_status(true));
    device.app.stay_for(1200);
    assert!(!device.stores("Dana") && !device.stores("soup") && !device.stores("galley"));

    let mut device = device.restart();
    device.act_offline(show(&[COOK], &[]));
    assert!(device.app.screen().chat.external.is_some());
    assert_eq!(device.app.full_names(), ["Cid Moreau"]);
    assert!(device.app.view.people().profiles[0].is_external);
}
