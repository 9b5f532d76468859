//! The [`View`], which holds all the state behind a front end.
//!
//! A front end passes it inputs with [`View::handle`], takes its outputs with [`View::poll_output`], and draws
//! [`View::snapshot`]. This file has those entry points, the steps that follow every input, and the saving and
//! restoring of state between runs. The child modules add the methods that handle actions, events and responses.

mod attention;
mod execute;
mod external;
mod submit;
mod sending;
mod imported;
mod names;
mod navigation;
mod server_items;
mod client_events;
mod responses;
mod rooms;
mod pages;
mod people;
mod plans;
mod capabilities;
mod prompts;
mod refused;
mod unread;
mod drafts;
mod outgoing;
mod user_groups;
mod offline;
mod unsent;
mod render;

use std::collections::VecDeque;

use chatty_protocol::client::{self, Client, ClientEvent, Journal, Ticket};
use chatty_protocol::id::Mid;
use chatty_protocol::session::{Target, by_id};
use chatty_protocol::time::{Key, Time};
use chatty_protocol::types::file::Attachment;
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::secret_link::LinkPurpose;
use chatty_protocol::types::summary::labelled_name;

use crate::account::Account;
use crate::apps::Apps;
use crate::attention::Attention;
use crate::calls::Calls;
use crate::composer::Composer;
pub use crate::composer::Composers;
use crate::conversations::Conversations;
use crate::files::{Destination, Files};
use crate::follower::Follower;
use crate::messages::{Messages, link};
use crate::model::{
    AccountState, Action, AttentionAction, ConversationId, EntryId, EntryKind, PeopleAction,
    Upload, UserGroupsState, Visibility,
};
use crate::navigation::Navigation;
use crate::offline::cache::Cache;
pub use crate::output::Output;
use crate::paging::Paging;
use crate::people::People;
use crate::plans::Plans;
use crate::polls::Polls;
use crate::preferences::Preferences;
use crate::prompts::Prompts;
use crate::push::Push;
use crate::quotations::Quotations;
use crate::reading::Reading;
pub use crate::released::{Call, Sees};
use crate::reports::Reports;
use crate::requests::{PeopleRequest, RequestPurpose};
use crate::rooms::Rooms;
use crate::saved_state::SavedState;
use crate::search::Searcher;
use crate::session::Session;
use crate::shared_drafts::{SharedDrafts, take_drafts};
use crate::translation::translate_event;
use crate::typing::Typists;
use crate::unread::UnreadPage;
pub use capabilities::Capability;

/// An input to the view.
#[derive(Clone, Debug, PartialEq)]
pub enum Input {
    /// A network input for the client state machine.
    Net(client::Input),
    /// A user action.
    Action(Action),
    /// The front end became visible or hidden.
    Visibility(Visibility),
}

/// The configuration of a new view.
#[derive(Clone, Debug)]
pub struct Config {
    /// The configuration of the client state machine.
    pub client: client::Config,
    /// The seed for all its randomness.
    pub seed: u64,
    /// The room to join if the user is in none.
    pub landing: String,
    /// The bytes of the last [`Output::Keep`], or empty if there are none.
    pub kept: Vec<u8>,
}

/// The state behind a front end. See the crate documentation.
#[derive(Clone, Debug)]
pub struct View {
    session: Session,
    conversations: Conversations,
    follower: Follower,
    navigation: Navigation,
    reading: Reading,
    composer: Composer,
    preferences: Preferences,
    account: Account,
    messages: Messages,
    files: Files,
    attention: Attention,
    rooms: Rooms,
    people: People,
    search: Searcher,
    typists: Typists,
    push: Push,
    calls: Calls,
    apps: Apps,
    plans: Plans,
    polls: Polls,
    prompts: Prompts,
    unread: UnreadPage,
    /// `None` unless several views share their drafts.
    shared_drafts: Option<SharedDrafts>,
    reports: Reports,
    quotations: Quotations,
    user_groups: UserGroupsState,
    paging: Paging,
    outputs: VecDeque<Output>,
    /// `None` unless the front end works offline.
    cache: Option<Cache>,
    /// See [`Capability::Shortcodes`].
    converts_shortcodes: bool,
    /// See [`Self::completing_markup`].
    completes_markup: bool,
    /// Whether the snapshot has changed since the last [`Output::Changed`]. [`Conversations`] has a second such flag.
    changed: bool,
}

impl View {
    /// Creates a view. The first [`Self::handle_timeout`] connects.
    pub fn new(config: Config) -> Self {
        let saved = SavedState::read(&config.kept);
        let journal = config.client.journal.clone();
        let mut view = Self {
            session: Session::new(Client::new(config.client, config.seed), saved.names.me.clone()),
            conversations: Conversations::default(),
            follower: Follower::default(),
            navigation: Navigation::new(config.landing),
            reading: Reading::default(),
            composer: Composer::default(),
            preferences: Preferences::default(),
            account: Account::default(),
            messages: Messages::default(),
            files: Files::default(),
            attention: Attention::default(),
            rooms: Rooms::default(),
            people: People::default(),
            search: Searcher::default(),
            typists: Typists::default(),
            push: Push::default(),
            calls: Calls::default(),
            apps: Apps::default(),
            plans: Plans::default(),
            polls: Polls::default(),
            prompts: Prompts::default(),
            unread: UnreadPage::default(),
            shared_drafts: None,
            reports: Reports::default(),
            quotations: Quotations::default(),
            user_groups: UserGroupsState::default(),
            paging: Paging::default(),
            outputs: VecDeque::new(),
            cache: None,
            converts_shortcodes: false,
            completes_markup: false,
            changed: true,
        };
        view.restore_state(saved, &journal.unwrap_or_default());
        view
    }

    /// Sets the name by which the user knows this device.
    #[must_use]
    pub fn on_device(mut self, name: String) -> Self {
        self.account.set_device(name);
        self
    }

    /// Whether this device is in a call, and so must notice a failure at once even if the front end is hidden.
    pub const fn is_in_call(&self) -> bool {
        self.calls.is_in_call()
    }

    /// Shows the user a response from the front end itself.
    pub fn answer(&mut self, text: String) {
        self.show_in_active(EntryKind::Info, text);
    }

    /// Shows the user an error from the front end itself.
    pub fn trouble(&mut self, text: String) {
        self.show_in_active(EntryKind::Error, text);
    }

    /// See [`Client::set_background`].
    pub fn set_background(&mut self, now: Time, is_background: bool) {
        self.session.set_background(now, is_background);
    }

    /// The client state machine, for queries.
    pub const fn client(&self) -> &Client {
        self.session.client()
    }

    /// The key and message ID of an entry of the active conversation or its thread. `None` for local notes.
    pub fn place(&self, id: EntryId) -> Option<(Key, Option<Mid>)> {
        let entry = self.conversations.active()?.entry(id)?;
        entry.key.map(|key| (key, entry.mid))
    }

    /// The outgoing messages, each with the ticket used in the client's events and its
    /// conversation.
    pub fn saying(&self) -> impl Iterator<Item = (Ticket, ConversationId)> {
        self.conversations.outbox.iter()
    }

    /// How many times the account got a password or a new name. Each time invalidates its older
    /// tokens, wherever they are stored.
    pub const fn renewals(&self) -> u64 {
        self.account.renewals()
    }

    /// How many messages were unacknowledged when the session ended, and so were abandoned by the
    /// client.
    pub const fn cut_short(&self) -> usize {
        self.conversations.outbox.abandoned()
    }

    /// How many texts were dropped because their recipient was still being looked up when the
    /// session ended.
    pub const fn unsaid(&self) -> usize {
        self.composer.dropped()
    }

    /// Handles an input.
    pub fn handle(&mut self, now: Time, input: Input) {
        self.session.set_now(now);
        match input {
            Input::Net(input) => self.on_net_input(input),
            Input::Action(action) => {
                self.changed |= needs_redraw(&action);
                self.attempt(action);
            }
            Input::Visibility(visibility) => {
                self.on_visibility_changing(visibility);
                self.reading.set_visibility(visibility, &mut self.conversations);
                self.changed = true;
            }
        }
        self.drain();
    }

    /// Like [`Action::SendFile`], for a destination from [`Self::take_destination`].
    pub fn send_file(&mut self, now: Time, to: Destination, file: Attachment, caption: &str) {
        self.session.set_now(now);
        self.changed = true;
        self.start_upload(to, file, caption);
        self.drain();
    }

    /// Fires every timer due at `now`. Calling early does nothing.
    pub fn handle_timeout(&mut self, now: Time) {
        self.session.handle_timeout(now);
        self.reading.handle_timeout(&mut self.conversations, &mut self.session);
        if self.composer.deadline().is_some_and(|deadline| deadline <= now) {
            self.keep();
        }

        self.messages.refresher.handle_timeout(now);
        self.changed |= self.typists.expire(now);
        self.changed |= self.apps.expire(now, &mut self.conversations, &self.session);
        self.changed |= self.plans.handle_timeout(&self.preferences, &mut self.session);
        self.drain();
    }

    /// When [`Self::handle_timeout`] is due.
    pub fn next_deadline(&self) -> Option<Time> {
        let deadlines = [
            self.reading.deadline(),
            self.composer.deadline(),
            self.messages.refresher.deadline(),
            self.typists.deadline(),
            self.apps.deadline(),
            self.plans.deadline(),
            self.attention.deadline(),
            self.people.deadline(&self.session),
            self.preferences.notifications.deadline(),
            self.files.tickets.deadline(),
            self.session.client().next_deadline(),
            self.offline_deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }

    /// The next output to handle. [`Output::Changed`] comes after all others.
    pub fn poll_output(&mut self) -> Option<Output> {
        if let Some(mut output) = self.outputs.pop_front() {
            if let Output::Notify(notification) = &mut output {
                self.rooms.apply_title(
                    notification.conversation,
                    &mut notification.name,
                    &self.session,
                );
            }
            return Some(output);
        }

        let view_changed = std::mem::take(&mut self.changed);
        let conversations_changed = self.conversations.take_changed();
        (view_changed || conversations_changed).then_some(Output::Changed)
    }

    /// The results of the user's [`AccountAction`](crate::AccountAction)s.
    pub const fn account(&self) -> &AccountState {
        self.account.state()
    }

    /// Starts from a link, such as an invitation. Its secret is presented to the server while the user has no account,
    /// and redeemed once they have one.
    #[must_use]
    pub fn by_link(mut self, purpose: LinkPurpose, secret: Secret) -> Self {
        self.session = self.session.map_client(|client| client.invited(secret.clone()));
        self.account.set_link(purpose, secret);
        self
    }

    /// Whether the user has been asked to confirm the draft by submitting it again.
    pub fn is_confirming(&self) -> bool {
        self.conversations.active().is_some_and(|conversation| conversation.is_confirming)
    }

    /// Whether the message with this link is known to be deleted, as opposed to merely not loaded.
    pub fn is_deleted(&self, link: &str) -> bool {
        link::parse(link).is_some_and(|message| self.messages.deleted().contains(&message))
    }

    /// Ends the session instead of making an account if the name is taken, so that the front end can offer to log in.
    #[must_use]
    pub fn checking_name(mut self) -> Self {
        self.session = self.session.map_client(Client::checking_name);
        self
    }

    /// Saves all drafts immediately, for a program that is exiting.
    pub fn keep(&mut self) {
        let mut saved = self.composer.save(
            self.attention.items.flags.unaccepted(),
            &self.conversations,
            &self.session,
        );
        saved.notified_reminders.extend(&self.plans.notified);
        if self.prompts.is_wanted {
            saved.refused = self.refused_messages();
        }

        // Shared drafts are stored one by one, apart from the rest of the state.
        if let Some(shared) = &mut self.shared_drafts {
            shared.save(take_drafts(&mut saved));
        }
        self.outputs.push_back(Output::Keep(saved.write()));
    }

    /// The user's unfinished uploads, oldest first.
    pub fn uploads(&self) -> Vec<Upload> {
        self.files.render_uploads()
    }

    /// The entry of the user's last loaded message in the active conversation, if they can edit it. While a thread is
    /// open, only its messages count.
    pub fn last_editable(&self) -> Option<EntryId> {
        self.last_unsent().or_else(|| {
            self.messages.last_editable(&self.preferences, &self.conversations, &self.session)
        })
    }

    /// Whether the user is a guest who has something to lose: they have sent a message, or own the chat.
    pub const fn should_offer_password(&self) -> bool {
        self.account.should_offer_password()
    }

    /// The composer's text, even while there is no conversation yet.
    pub fn draft(&self) -> &str {
        self.composer.draft(&self.conversations)
    }

    /// Where the main composer and the thread's composer send to, and their texts.
    ///
    /// When these change, a front end must redraw before it handles the next keystroke, which would otherwise carry the
    /// old text over.
    pub fn composers(&self) -> Composers<'_> {
        let active = self.conversations.active();
        let thread = active.and_then(|active| active.thread.as_ref()).map(|thread| thread.root);
        let thread_draft =
            active.zip(thread).and_then(|(active, root)| active.thread_drafts.get(root));
        Composers {
            conversation: self.conversations.active_id(),
            thread,
            draft: self.draft().into(),
            thread_draft: thread_draft.map_or("", |draft| &draft.text).into(),
        }
    }

    /// Labels a notification's author if their profile is loaded, and is that of an external member.
    pub fn label_author(&self, notification: &mut crate::Notification) {
        if let Some(account) = notification.account
            && self.people.is_external(account)
        {
            notification.author = labelled_name(account, &notification.author, true).into();
        }
    }

    /// Whether profiles or quoted messages are on their way, which a front end that can't redraw should wait for.
    pub fn is_loading_details(&self) -> bool {
        if self.people.can_fetch(&self.session) && self.people.profiles.has_unrequested() {
            return true;
        }

        let has_server = self.session.client().server().is_some();
        has_server
            && self.session.pending().any(|(_, purpose)| {
                matches!(
                    purpose,
                    RequestPurpose::Quotation(_) | RequestPurpose::People(PeopleRequest::Profiles)
                )
            })
    }

    /// Whether any text will be sent as soon as its recipient is known.
    pub fn has_more_to_say(&self) -> bool {
        self.composer.has_waiting_text(&self.session)
    }

    /// Runs after every input and timeout. It handles the client's outputs, and lets each part take its next steps.
    fn drain(&mut self) {
        self.process_client_outputs();
        for notification in self.plans.take_notifications() {
            self.outputs.push_back(Output::Notify(notification));
            self.composer.save_later(&self.session);
        }

        self.advance_jump();
        if let Some(conv) = self.calls.take_linked(&self.conversations, &self.session) {
            self.changed = true;
            self.go_to(conv);
        }

        self.advance_attention();
        self.push.sync(self.follower.latest_request(), self.account.renewals(), &mut self.session);
        self.rooms.panel.advance(
            &mut self.messages.refresher,
            &mut self.conversations,
            &mut self.session,
        );

        self.messages.refresh(&mut self.conversations, &mut self.session);
        self.files.advance_uploads(&self.messages, &mut self.conversations, &mut self.session);
        self.files.refresh_tickets(self.quotations.files(), &self.conversations, &mut self.session);
        self.changed |= self.people.advance(&self.conversations, &mut self.session);
        self.advance_unread();
        self.advance_offline();

        // The steps above may have given the client new requests.
        self.process_client_outputs();
        self.reading.refresh_read_position(
            &self.navigation,
            &self.preferences,
            &mut self.conversations,
            &self.session,
        );
    }

    /// Processes the client state machine's outputs, and forwards those for the network. Returns the key of the last
    /// timeline entry among them, if there was one.
    fn process_client_outputs(&mut self) -> Option<Key> {
        let mut last_entry = None;
        while let Some(output) = self.session.poll_output() {
            match output {
                client::Output::Emit(event) => {
                    if let ClientEvent::Line { line, .. } | ClientEvent::Direct { line, .. } =
                        &event
                    {
                        last_entry = Some(line.key());
                    }
                    self.distribute_event(event);
                }
                client::Output::Tell(update) => {
                    if let Some(cache) = &mut self.cache {
                        cache.on_update(&update, &self.conversations, &self.session);
                    }
                    self.on_update(&update);
                }
                output => self.outputs.push_back(Output::Net(output)),
            }
        }
        last_entry
    }

    /// Passes a client event to the parts that follow events, and then on to the front end.
    fn distribute_event(&mut self, event: ClientEvent) {
        let translated = translate_event(self.session.client(), &event);
        self.on_event(translated.clone());
        self.account.observe(&translated, &self.session);

        self.people.on_event(&event, &self.session);
        if let Some(cache) = &mut self.cache {
            cache.on_event(&event, &mut self.session);
        }
        self.outputs.push_back(Output::Net(client::Output::Emit(event)));
    }

    /// Adds a local note to a conversation.
    fn show_note(&mut self, conv: ConversationId, kind: EntryKind, text: String) {
        self.conversations.show_note(conv, kind, text, &self.session);
    }

    fn show_in_active(&mut self, kind: EntryKind, text: String) {
        self.conversations.show_in_active(kind, text, &self.session);
    }

    /// Shows the messages in a journal, which is the client's stored outbox, as outgoing. `tickets` has one for each.
    fn show_journal(&mut self, journal: &Journal, tickets: impl Iterator<Item = Ticket>) {
        for ((&nth, message), ticket) in journal.messages().iter().zip(tickets) {
            let to = match (&message.to, journal.room(nth)) {
                (Target::Room(name), Some(room)) => Target::Room(by_id(room, name)),
                (to, _) => to.clone(),
            };
            self.restore(ticket, &to, &message.text, journal.extras(nth));
        }
    }

    /// Restores the previous run's state and its unsent messages.
    fn restore_state(&mut self, mut saved: SavedState, journal: &Journal) {
        let people = std::mem::take(&mut saved.names.people);
        for (room, change) in std::mem::take(&mut saved.flags) {
            self.attention.items.flags.set(room, change);
        }

        self.plans.notified.extend(&saved.notified_reminders);
        let refused = std::mem::take(&mut saved.refused);
        self.conversations.restore(saved);
        for message in refused {
            self.restore_refused(message);
        }

        let tickets = journal.messages().keys().map(|nth| Ticket::restored(*nth));
        self.show_journal(journal, tickets);

        for (account, name) in people {
            let conv = ConversationId::Person(account);
            if let Some(conversation) = self.conversations.get_mut(&conv) {
                conversation.name = name;
            }
        }
    }
}

/// Whether an action always leads to an [`Output::Changed`].
///
/// The composer already shows its own text, and read markers change little on screen.
fn needs_redraw(action: &Action) -> bool {
    !matches!(
        action,
        Action::SetDraft(_)
            | Action::Typing
            | Action::MarkRead(_)
            | Action::LoadOlder
            | Action::People(PeopleAction::Show { .. } | PeopleAction::Search(_))
            | Action::Attention(AttentionAction::Shown(_))
    )
}

#[cfg(test)]
mod tests;
