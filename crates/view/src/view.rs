//! The view: inputs in, outputs out, and [`View::snapshot`] for what is on the screen.

mod type_ahead;
mod notifications;
mod removal;
mod divider;
mod drafts;
mod navigation;
mod client_events;
mod conversation_list;
mod server_items;
mod read_markers;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use chatty_core::chat::features::account::settings::Setting;
use chatty_core::chat::features::admin::server_list::ServerReachability;
use chatty_core::client::{self, Client, Command, Ticket};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::time::{Key, Time};
use chatty_core::types::file::Attachment;
use chatty_core::types::secret::Secret;
use chatty_core::types::secret_link::LinkPurpose;

use crate::connection::ConnectionTracker;
use crate::conversations::entry_text;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::ACTIVE_ENTRIES_MAX;
use crate::files::{Destination, Tickets, Uploads};
use crate::messages::copies::Deleted;
use crate::messages::jump::Jump;
use crate::messages::refresh::Refresher;
use crate::messages::search::OpenSearch;
use crate::messages::typing::Typists;
use crate::model::{
    AccountState, Action, ConversationId, EntryId, EntryKind, Focus, Notification, Visibility,
};
pub use crate::released::{Call, Sees};
use crate::requests::RequestPurpose;
use crate::saved_state::SavedState;
pub(crate) use divider::Divider;
pub(crate) use type_ahead::TypeAhead;

/// The number of entries per history page.
pub(crate) const PAGE: u32 = 50;
/// The maximum number of listed conversations, far more than any user has.
const CONVERSATIONS_MAX: usize = 20_000;
/// The first of the view's own tickets. Programs that use the client directly stay below it.
const FIRST_TICKET: u64 = 1 << 62;
/// The maximum number of notes held until the first conversation opens.
const EARLY_MAX: usize = 8;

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

/// An output that the front end must handle, in order.
#[derive(Clone, Debug, PartialEq)]
#[must_use]
pub enum Output {
    /// An output for the network. Client events are included for programs that store the account;
    /// the view has already processed them.
    Net(client::Output),
    /// Save these bytes for the next start, replacing the previous ones. They hold the drafts and
    /// the active conversation.
    Keep(Vec<u8>),
    /// The snapshot has changed.
    Changed,
    /// Notify the user of a mention or direct message.
    Notify(Notification),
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
    pub(crate) client: Client,
    pub(crate) now: Time,
    landing: String,
    last_ticket: u64,
    last_line: u64,
    visits: u64,
    pub(crate) conversations: BTreeMap<ConversationId, Conversation>,
    /// Direct conversations that the user closed, up to [`CONVERSATIONS_MAX`]. A new message
    /// reopens one.
    closed_directs: BTreeSet<AccountId>,
    /// Groups without messages that the user has opened, up to [`CONVERSATIONS_MAX`]. They are no longer new.
    pub(crate) opened_groups: BTreeSet<RoomId>,
    pub(crate) active: Option<ConversationId>,
    /// The conversation that was active before the user started stepping through unread ones.
    back_to: Option<ConversationId>,
    /// Input typed during a user lookup or login.
    type_ahead_buffer: Option<TypeAhead>,
    /// The conversation whose history is being fetched up to its first unread message.
    pub(crate) seeking_unread: Option<ConversationId>,
    /// The lowest entry on screen, as last reported by the front end.
    pub(crate) lowest: Option<EntryId>,
    /// The draft typed before there is a conversation.
    initial_draft: String,
    /// Notes held until the first conversation opens.
    early_notes: Vec<(EntryKind, String)>,
    /// The user's nickname in the previous run.
    pub(crate) previous_nick: String,
    pub(crate) visibility: Visibility,
    pub(crate) following: Following,
    /// The latest request to follow the account.
    pub(crate) follow: Ticket,
    /// Conversations whose unread counts the server is still loading, at most
    /// [`CONVERSATIONS_MAX`].
    awaited: BTreeSet<RoomId>,
    /// Sorted, because they are searched for every entry drawn or counted.
    pub(crate) settings: Vec<Setting>,
    /// The rooms in which the user wants to be notified of every message.
    pub(crate) notify_all: Vec<RoomId>,
    /// The imported identities whose messages are the user's own.
    pub(crate) own_identities: Vec<AccountId>,
    pub(crate) push: crate::push::Push,
    pub(crate) servers: Vec<ServerReachability>,
    pub(crate) connection: ConnectionTracker,
    /// The account at the last attach.
    account: Option<AccountId>,
    pub(crate) renewals: u64,
    /// This device's name in the account's device list.
    pub(crate) device: String,
    /// The away reason, if the user is away. It is sent again to the next server.
    pub(crate) away: Option<String>,
    /// Whether this server has listed the user as away since they set it.
    pub(crate) is_seen_away: bool,
    pub(crate) account_state: AccountState,
    /// The startup link, to be redeemed once a server has accepted this account.
    pub(crate) link: Option<(LinkPurpose, Secret)>,
    pub(crate) requests: BTreeMap<Ticket, (ConversationId, RequestPurpose)>,
    /// The conversation of each outgoing message.
    pub(crate) saying: BTreeMap<Ticket, ConversationId>,
    /// Outgoing messages whose conversation was closed, as its name, a colon and the text.
    pub(crate) orphaned: Vec<(Ticket, String)>,
    /// The number of messages that were unacknowledged when the session ended.
    pub(crate) cut_short: usize,
    /// The number of texts whose recipient was still being looked up when the session ended.
    unsaid: usize,
    session: Option<server_items::ServerSession>,
    /// The entry that the client reported for the current input, if any.
    last_reported: Option<Key>,
    pub(crate) deleted: Deleted,
    pub(crate) refresher: Refresher,
    pub(crate) jump: Option<Jump>,
    /// The entry of the active conversation that the last jump led to.
    pub(crate) focus: Option<Focus>,
    pub(crate) search: Option<OpenSearch>,
    pub(crate) utc_offset_minutes: i32,
    pub(crate) typists: Typists,
    pub(crate) file_tickets: Tickets,
    pub(crate) uploads: Uploads,
    mark_at: Option<Time>,
    save_at: Option<Time>,
    pub(crate) changed: bool,
    pub(crate) outputs: VecDeque<Output>,
}

/// Who computes the unread counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Following {
    /// No server has responded yet.
    Requested,
    /// The servers do.
    Yes,
    /// The servers are too old, so this session counts the messages that it receives.
    No,
}

impl View {
    /// Creates a view. The first [`Self::handle_timeout`] connects.
    pub fn new(config: Config) -> Self {
        let kept = SavedState::read(&config.kept);
        let journal = config.client.journal.clone();
        let mut view = Self {
            client: Client::new(config.client, config.seed),
            now: Time::default(),
            landing: config.landing,
            last_ticket: FIRST_TICKET,
            last_line: 0,
            visits: 0,
            conversations: BTreeMap::new(),
            closed_directs: BTreeSet::new(),
            opened_groups: BTreeSet::new(),
            active: None,
            back_to: None,
            type_ahead_buffer: None,
            seeking_unread: None,
            lowest: None,
            initial_draft: String::new(),
            early_notes: Vec::new(),
            previous_nick: String::new(),
            visibility: Visibility::Visible,
            following: Following::Requested,
            follow: Ticket::default(),
            awaited: BTreeSet::new(),
            settings: Vec::new(),
            notify_all: Vec::new(),
            own_identities: Vec::new(),
            push: Default::default(),
            servers: Vec::new(),
            connection: ConnectionTracker::default(),
            account: None,
            renewals: 0,
            device: "a chat window".to_owned(),
            away: None,
            is_seen_away: false,
            account_state: AccountState::default(),
            link: None,
            requests: BTreeMap::new(),
            saying: BTreeMap::new(),
            orphaned: Vec::new(),
            cut_short: 0,
            unsaid: 0,
            session: None,
            last_reported: None,
            deleted: Deleted::default(),
            refresher: Refresher::default(),
            jump: None,
            focus: None,
            search: None,
            utc_offset_minutes: 0,
            typists: Typists::default(),
            file_tickets: Tickets::default(),
            uploads: Uploads::default(),
            mark_at: None,
            save_at: None,
            changed: true,
            outputs: VecDeque::new(),
        };
        view.restore_state(kept, &journal.unwrap_or_default());
        view
    }

    /// Sets the name by which the user knows this device.
    #[must_use]
    pub fn on_device(mut self, name: String) -> Self {
        self.device = name;
        self
    }

    /// Shows the user a response from the front end itself.
    pub fn answer(&mut self, text: String) {
        self.show_in_active(EntryKind::Info, text);
    }

    /// Shows the user an error from the front end itself.
    pub fn trouble(&mut self, text: String) {
        self.show_in_active(EntryKind::Error, text);
    }

    /// The client state machine, for queries.
    pub const fn client(&self) -> &Client {
        &self.client
    }

    /// The key and message ID of an entry of the active conversation or its thread. `None` for local notes.
    pub fn place(&self, line: EntryId) -> Option<(Key, Option<Mid>)> {
        let entry = self.conversations.get(&self.active?)?.entry(line)?;
        entry.key.map(|key| (key, entry.mid))
    }

    /// The outgoing messages, each with the ticket used in the client's events and its
    /// conversation.
    pub fn saying(&self) -> impl Iterator<Item = (Ticket, ConversationId)> {
        self.saying.iter().map(|(ticket, conv)| (*ticket, *conv))
    }

    /// How many times the account got a password or a new name. Each time invalidates its older
    /// tokens, wherever they are stored.
    pub const fn renewals(&self) -> u64 {
        self.renewals
    }

    /// How many messages were unacknowledged when the session ended, and so were abandoned by the
    /// client.
    pub const fn cut_short(&self) -> usize {
        self.cut_short
    }

    /// How many texts were dropped because their recipient was still being looked up when the
    /// session ended.
    pub const fn unsaid(&self) -> usize {
        self.unsaid
    }

    /// Handles an input.
    pub fn handle(&mut self, now: Time, input: Input) {
        self.now = now;
        match input {
            Input::Net(input) => self.on_net_input(input),
            Input::Action(act) => {
                // The composer already shows its text, and read markers change little on screen.
                self.changed |= !matches!(
                    act,
                    Action::SetDraft(_) | Action::Typing | Action::MarkRead(_) | Action::LoadOlder
                );
                self.act(act);
            }
            Input::Visibility(sees) => {
                self.set_visibility(sees);
                self.changed = true;
            }
        }
        self.drain();
    }

    /// Like [`Action::SendFile`], for a destination from [`Self::take_destination`].
    pub fn send_file(&mut self, now: Time, to: Destination, file: Attachment, caption: &str) {
        (self.now, self.changed) = (now, true);
        self.start_upload(to, file, caption);
        self.drain();
    }

    /// Fires every timer due at `now`. Calling early does nothing.
    pub fn handle_timeout(&mut self, now: Time) {
        self.now = now;
        self.connection.begin(now);
        self.client.handle_timeout(now);
        if self.mark_at.is_some_and(|at| at <= now) {
            self.mark_at = None;
            self.send_marks();
        }
        if self.save_at.is_some_and(|at| at <= now) {
            self.keep();
        }
        self.refresher.handle_timeout(now);
        self.changed |= self.typists.expire(now);
        self.drain();
    }

    /// When [`Self::handle_timeout`] is due.
    pub fn next_deadline(&self) -> Option<Time> {
        let own = [self.mark_at, self.save_at, self.refresher.deadline(), self.typists.deadline()];
        own.into_iter()
            .chain([self.file_tickets.deadline(), self.client.next_deadline()])
            .flatten()
            .min()
    }

    /// The next output to handle.
    pub fn poll_output(&mut self) -> Option<Output> {
        if let Some(output) = self.outputs.pop_front() {
            return Some(output);
        }
        std::mem::take(&mut self.changed).then_some(Output::Changed)
    }

    /// Does what follows from an input.
    fn drain(&mut self) {
        self.process_client_outputs();
        self.advance_jump();
        self.sync_push();
        self.refresh_messages();
        self.advance_uploads();
        self.refresh_tickets();
        self.process_client_outputs();
        self.refresh_read_position();
    }

    /// Processes the client state machine's outputs, and forwards those for the network.
    fn process_client_outputs(&mut self) {
        while let Some(output) = self.client.poll_output() {
            match output {
                client::Output::Emit(event) => {
                    self.on_event(event.clone());
                    crate::passwords::observe(&mut self.account_state, &event, self.client.token());
                    self.outputs.push_back(Output::Net(client::Output::Emit(event)));
                }
                client::Output::Tell(fact) => self.on_update(&fact),
                output => self.outputs.push_back(Output::Net(output)),
            }
        }
    }

    // Helpers shared by child and sibling modules.

    pub(crate) const fn next_entry_id(&mut self) -> EntryId {
        self.last_line += 1;
        EntryId(self.last_line)
    }

    pub(crate) const fn ticket(&mut self) -> Ticket {
        self.last_ticket += 1;
        Ticket(self.last_ticket)
    }

    /// The ticket of the latest request.
    pub(crate) const fn last_ticket(&self) -> Ticket {
        Ticket(self.last_ticket)
    }

    /// How many entries a conversation retains.
    fn entries_max(&self, conv: ConversationId) -> usize {
        let inactive = self.conversations.get(&conv).filter(|_| self.active != Some(conv));
        inactive.map_or(ACTIVE_ENTRIES_MAX, |conversation| conversation.entries_max)
    }

    /// Returns a conversation, adding it to the list if necessary.
    pub(crate) fn conversation(&mut self, conv: ConversationId, name: &str) -> &mut Conversation {
        if let ConversationId::Person(account) = conv {
            self.closed_directs.remove(&account);
        }
        if self.conversations.len() >= CONVERSATIONS_MAX && !self.conversations.contains_key(&conv)
        {
            let idle = self.conversations.iter().filter(|(conv, _)| Some(**conv) != self.active);
            let idle = idle.min_by_key(|(_, c)| (!c.draft.is_empty(), c.visited));
            if let Some(idle) = idle.map(|(conv, _)| *conv) {
                self.forget(idle);
            }
        }
        self.conversations.entry(conv).or_insert_with(|| Conversation::new(name.to_owned()))
    }

    pub(crate) fn me(&self) -> AccountId {
        self.client.account().unwrap_or_default()
    }

    pub(crate) fn clock_ms(&self) -> u64 {
        self.client.clock_ms(self.now)
    }

    /// Sends a request on behalf of a conversation.
    pub(crate) fn request(
        &mut self,
        conv: ConversationId,
        asked: RequestPurpose,
        ask: client::Ask,
    ) {
        let ticket = self.ticket();
        self.requests.insert(ticket, (conv, asked));
        self.client.handle(self.now, client::Input::Command(Command::Ask { ticket, ask }));
    }

    /// Sends a numbered feature request on behalf of a conversation.
    pub(crate) fn request_feature<F>(
        &mut self,
        conv: ConversationId,
        asked: RequestPurpose,
        feature: &F,
    ) where
        F: chatty_core::chat::features::Feature,
    {
        let ticket = self.ticket();
        self.requests.insert(ticket, (conv, asked));
        self.client.ask(self.now, ticket, feature);
    }

    /// Adds a local note to a conversation.
    pub(crate) fn show_note(&mut self, conv: ConversationId, kind: EntryKind, text: String) {
        let entry = entry_text::note(self.next_entry_id(), kind, text, self.clock_ms());
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.lines.note(entry);
        }
        self.changed = true;
    }

    pub(crate) fn show_in_active(&mut self, kind: EntryKind, text: String) {
        match self.active {
            Some(front) => self.show_note(front, kind, text),
            None if self.early_notes.len() < EARLY_MAX => self.early_notes.push((kind, text)),
            None => {}
        }
    }
}

#[cfg(test)]
mod tests;
