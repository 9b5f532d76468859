//! The session with the servers: the client state machine, its clock, and the view's pending requests.
//!
//! Each request gets a [`Ticket`], a number that the client repeats with the response. Under that ticket, the session
//! remembers the request's conversation and its [`RequestPurpose`], by which the view routes the response.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_protocol::client::{self, Client, Command, Conn, Failure, Ticket};
use chatty_protocol::event::{Body, Identity};
use chatty_protocol::features::admin::server_list::ServerReachability;
use chatty_protocol::features::room::imported_direct::ReadDirectHistory;
use chatty_protocol::features::timeline::read_messages::{ReadMessages, Selection};
use chatty_protocol::features::{Feature, Query};
use chatty_protocol::id::{AccountId, Mid, RoomId};
use chatty_protocol::session::{ACTIVITY_SINCE, ANNOTATIONS_SINCE, Item, Level, Target};
use chatty_protocol::time::Time;
use chatty_protocol::types::message::{Extras, MessageRef};

use crate::connection::ConnectionTracker;
use crate::imported::ImportedDirects;
use crate::tr;
use crate::translation::{translate_event, translate_failure};

use crate::change_queue::ChangeQueue;
use crate::model::{ConnectionState, ConversationId, ExternalTerms, ServerStatus, SiteAway};
use crate::requests::RequestPurpose;

/// The first of the view's own tickets. Programs that use the client directly stay below it.
const FIRST_TICKET: u64 = 1 << 62;

/// What every part of the view sends its requests through.
#[derive(Clone, Debug)]
pub(crate) struct Session {
    client: Client,
    now: Time,
    last_ticket: u64,
    /// The unanswered requests, each with the conversation on whose behalf it was sent.
    requests: BTreeMap<Ticket, (ConversationId, RequestPurpose)>,
    /// While this is set, [single-attempt](RequestPurpose::is_single_attempt) requests are recorded but not sent. The
    /// view sets it for an action that is taken offline, and then fails those requests itself.
    pub(crate) withholds_requests: bool,
    connection: ConnectionTracker,
    /// The current server, or the last one while the client has none.
    server: Option<ServerSession>,
    /// The cluster's servers as a server last reported them. Empty if none has.
    servers: Vec<ServerReachability>,
    /// The account at the last attach.
    account: Option<AccountId>,
    /// The user's nickname in the previous run.
    previous_nick: String,
    /// The account in the previous run, until the first attach.
    previous_account: Option<AccountId>,
    /// The unconfirmed changes to messages. `None` unless the front end works offline.
    pub(crate) changes: Option<ChangeQueue>,
    /// Whether the front end can show Activity.
    wants_activity: bool,
    /// The imported rooms to which requests about direct messages may have to go.
    pub(crate) imported: ImportedDirects,
    /// Set if the user is an external member.
    pub(crate) external: Option<ExternalTerms>,
}

/// The connection to the current or last server.
#[derive(Clone, Copy, Debug)]
struct ServerSession {
    conn: Conn,
    /// The server's minor version of the protocol.
    minor: u16,
}

impl Session {
    pub(crate) fn new(client: Client, previous_nick: String) -> Self {
        Self {
            client,
            now: Time::default(),
            last_ticket: FIRST_TICKET,
            requests: BTreeMap::new(),
            withholds_requests: false,
            connection: ConnectionTracker::default(),
            server: None,
            servers: Vec::new(),
            account: None,
            previous_nick,
            previous_account: None,
            changes: None,
            wants_activity: false,
            imported: ImportedDirects::default(),
            external: None,
        }
    }

    /// Configures the client before it connects.
    pub(crate) fn map_client(self, configure: impl FnOnce(Client) -> Client) -> Self {
        Self { client: configure(self.client), ..self }
    }

    pub(crate) const fn client(&self) -> &Client {
        &self.client
    }

    pub(crate) const fn now(&self) -> Time {
        self.now
    }

    pub(crate) const fn set_now(&mut self, now: Time) {
        self.now = now;
    }

    pub(crate) fn handle(&mut self, input: client::Input) {
        if let client::Input::Item(conn, Item::Welcome(welcome)) = &input
            && self.server().is_none()
        {
            self.server = Some(ServerSession { conn: *conn, minor: welcome.minor });
        }
        self.client.handle(self.now, input);
    }

    pub(crate) fn handle_timeout(&mut self, now: Time) {
        self.now = now;
        self.connection.begin(now);
        self.client.handle_timeout(now);
    }

    /// The client's next output. If it is an event, the connection state already reflects it.
    pub(crate) fn poll_output(&mut self) -> Option<client::Output> {
        let output = self.client.poll_output()?;
        if let client::Output::Emit(event) = &output {
            self.connection.on_event(self.now, &translate_event(&self.client, event));
        }
        Some(output)
    }

    pub(crate) fn connection_state(&self) -> ConnectionState {
        self.connection.state(self.now)
    }

    pub(crate) const fn set_has_majority(&mut self, has_majority: bool) {
        self.connection.set_has_majority(has_majority);
    }

    pub(crate) const fn is_cut_off(&self) -> bool {
        self.connection.is_cut_off()
    }

    /// Whether this is the connection to the current server.
    pub(crate) fn is_current(&self, conn: Conn) -> bool {
        self.server().is_some_and(|server| server.conn == conn)
    }

    pub(crate) fn set_background(&mut self, now: Time, is_background: bool) {
        self.client.set_background(now, is_background);
    }

    /// The sites that the client reports as away, with their names for display.
    pub(crate) fn sites_away(&self) -> Vec<SiteAway> {
        let away = self.client.sites_away().iter();
        away.map(|(site, since_ms)| SiteAway {
            name: site.as_ref().map_or_else(
                || tr!("view-main-site", "the main site"),
                |site| site.as_str().to_owned(),
            ),
            since_ms: *since_ms,
        })
        .collect()
    }

    pub(crate) fn set_servers(&mut self, servers: Vec<ServerReachability>) {
        self.servers = servers;
    }

    /// Records the account of an attach, and returns whether it replaces a different account. If so, the requests of
    /// the old account are dropped.
    pub(crate) fn attach_as(&mut self, account: AccountId) -> bool {
        let attached = self.account.replace(account);
        let assumed = self.previous_account.take();
        let has_changed = attached.or(assumed).is_some_and(|old| old != account);
        if has_changed {
            self.requests.clear();
            self.imported = ImportedDirects::default();
            self.external = None;
        }
        has_changed
    }

    /// Takes this to be the user's account until a server reports it.
    pub(crate) const fn assume_account(&mut self, account: AccountId) {
        self.previous_account = Some(account);
    }

    /// The user's account, if it is known or assumed.
    pub(crate) fn account(&self) -> Option<AccountId> {
        self.client.account().or(self.previous_account)
    }

    /// Whether the front end works offline, and is waiting for a server.
    pub(crate) fn is_offline(&self) -> bool {
        self.changes.is_some() && self.client.server().is_none() && !self.client.is_ended()
    }

    /// See [`View::has_given_up_journal`](crate::View::has_given_up_journal).
    pub(crate) fn has_given_up_journal(&self) -> bool {
        self.changes.is_some()
            && self.client.end_reason() == Some(chatty_protocol::session::ErrorReason::Forbidden)
            && self.client.login_refusal().is_none()
            && !self.client.token().is_empty()
    }

    /// How long there has been no server.
    pub(crate) fn outage(&self) -> Duration {
        match self.connection_state() {
            ConnectionState::Connecting { elapsed_ms, .. } => Duration::from_millis(elapsed_ms),
            _ => Duration::ZERO,
        }
    }

    /// The current server's minor version of the protocol.
    pub(crate) fn server_minor(&self) -> Option<u16> {
        self.server().map(|server| server.minor)
    }

    pub(crate) fn rewrite_unsent(&mut self, ticket: Ticket, text: String) {
        self.client.rewrite_unsent(ticket, text);
    }

    pub(crate) fn adopt_journal(&mut self, journal: &client::Journal) -> Vec<Ticket> {
        self.client.adopt_journal(self.now, journal)
    }

    pub(crate) fn withdraw_unsent(&mut self, ticket: Ticket) {
        self.client.withdraw_unsent(ticket);
    }

    pub(crate) fn new_change_id(&mut self) -> Mid {
        self.client.new_change_id(self.now)
    }

    /// Like [`Self::request_feature`], for a change that may have its ID already.
    pub(crate) fn request_with_id(
        &mut self,
        conv: ConversationId,
        purpose: RequestPurpose,
        change: &impl Feature,
        id: Option<Mid>,
    ) {
        let Some(ticket) = self.register(conv, purpose) else { return };
        self.client.ask_with_id(self.now, ticket, change, id);
    }

    /// Records a request. Returns its ticket, or `None` if the request is withheld and must not be sent.
    fn register(&mut self, conv: ConversationId, purpose: RequestPurpose) -> Option<Ticket> {
        let ticket = self.ticket();
        let is_withheld = self.withholds_requests && purpose.is_single_attempt();
        self.requests.insert(ticket, (conv, purpose));
        (!is_withheld).then_some(ticket)
    }

    /// The pending [single-attempt](RequestPurpose::is_single_attempt) requests whose tickets are `first` or later.
    pub(crate) fn single_attempts_from(&self, first: Ticket) -> Vec<Ticket> {
        self.requests
            .range(first..)
            .filter(|(_, (_, purpose))| purpose.is_single_attempt())
            .map(|(ticket, _)| *ticket)
            .collect()
    }

    /// Whether the client has attached to any server during this run.
    pub(crate) const fn was_attached(&self) -> bool {
        self.account.is_some()
    }

    pub(crate) fn log_in(&mut self, login: &impl Feature) -> Result<(), Failure> {
        self.client
            .log_in_with(self.now, login)
            .map_err(|failure| translate_failure(&self.client, failure, None))
    }

    pub(crate) fn reauthenticate(&mut self, login: &impl Feature) -> Result<(), Failure> {
        self.client
            .reauthenticate(self.now, login)
            .map_err(|failure| translate_failure(&self.client, failure, None))
    }

    pub(crate) fn send_with(&mut self, ticket: Ticket, to: Target, text: String, extras: Extras) {
        self.client.send_with(self.now, ticket, (to, text, Level::Stored), extras);
    }

    /// The ticket that the next request will have.
    pub(crate) const fn next_ticket(&self) -> Ticket {
        Ticket(self.last_ticket + 1)
    }

    /// The unanswered requests, oldest first.
    pub(crate) fn pending(&self) -> impl Iterator<Item = &(ConversationId, RequestPurpose)> {
        self.requests.values()
    }

    pub(crate) fn take_request(
        &mut self,
        ticket: Ticket,
    ) -> Option<(ConversationId, RequestPurpose)> {
        self.requests.remove(&ticket)
    }

    /// Assigns the pending requests of one conversation to another.
    pub(crate) fn move_requests(&mut self, from: ConversationId, to: ConversationId) {
        for (conv, _) in self.requests.values_mut() {
            if *conv == from {
                *conv = to;
            }
        }
    }

    /// Ignores the success of pending requests to leave a room, and returns whether there were any.
    pub(crate) fn ignore_leave(&mut self, conv: ConversationId) -> bool {
        let mut was_leaving = false;
        for (request_conv, purpose) in self.requests.values_mut() {
            if *request_conv == conv && *purpose == RequestPurpose::Leave {
                *purpose = RequestPurpose::Nothing;
                was_leaving = true;
            }
        }
        was_leaving
    }

    /// The user's nickname, or the one from the last run until a server sends it.
    pub(crate) fn my_name(&self) -> &str {
        let name = self.client.called();
        if name.is_empty() { &self.previous_nick } else { name }
    }

    /// Drops a pending topic request, because its response would be older than the reopened room's
    /// state.
    pub(crate) fn cancel_topic_request(&mut self, conv: ConversationId) {
        let topic_request = (conv, RequestPurpose::TopicAuthor);
        let pending = self.requests.iter().find(|(_, request)| **request == topic_request);
        if let Some(ticket) = pending.map(|(ticket, _)| *ticket) {
            self.take_request(ticket);
        }
    }

    /// The full identity of a conversation's message. Its room is an imported one if the message is stored there.
    pub(crate) fn identity(&self, conv: ConversationId, message: MessageRef) -> Identity {
        let imported = self.imported.room_of(conv, message);
        message.in_room(imported.unwrap_or_else(|| room_of(conv, self.me())))
    }

    /// Requests messages of a conversation, including its imported history.
    pub(crate) fn read(
        &mut self,
        conv: ConversationId,
        purpose: RequestPurpose,
        selection: Selection,
    ) {
        if let ConversationId::Person(peer) = conv
            && self.imported.has_history(conv)
        {
            self.request_feature(conv, purpose, &ReadDirectHistory::new(peer, selection));
        } else {
            let room = room_of(conv, self.me());
            self.request_feature(conv, purpose, &ReadMessages::new(room, selection));
        }
    }

    /// The cluster's servers, with whether each is up and whether the client is attached to it.
    pub(crate) fn server_statuses(&self) -> Vec<ServerStatus> {
        let current = self.client.server();
        if self.servers.is_empty() {
            // The server sends no list, so use the servers from its welcome, including itself.
            let names = self.client.servers().into_iter().map(|server| server.name);
            return names
                .map(|name| ServerStatus {
                    is_up: current.is_some(),
                    is_current: current == Some(&name),
                    name,
                })
                .collect();
        }

        let is_list_stale = self.connection.is_server_list_stale();
        self.servers
            .iter()
            .map(|ServerReachability { name, is_up }| {
                let is_current = current == Some(name);
                ServerStatus {
                    name: name.clone(),
                    is_up: is_current || (*is_up && !is_list_stale),
                    is_current,
                }
            })
            .collect()
    }

    /// Allocates a new ticket.
    pub(crate) const fn ticket(&mut self) -> Ticket {
        self.last_ticket += 1;
        Ticket(self.last_ticket)
    }

    /// The ticket of the latest request.
    pub(crate) const fn last_ticket(&self) -> Ticket {
        Ticket(self.last_ticket)
    }

    /// Like [`Self::account`], but the default ID while the account is unknown.
    pub(crate) fn me(&self) -> AccountId {
        self.account().unwrap_or_default()
    }

    pub(crate) fn clock_ms(&self) -> u64 {
        self.client.clock_ms(self.now)
    }

    /// Sends a request on behalf of a conversation.
    pub(crate) fn request(
        &mut self,
        conv: ConversationId,
        purpose: RequestPurpose,
        request: client::ClientRequest,
    ) {
        let Some(ticket) = self.register(conv, purpose) else { return };
        self.client.handle(self.now, client::Input::Command(Command::Ask { ticket, ask: request }));
    }

    /// Requests data for a dialog. Nobody waits for it: the dialog takes the response from the updates with
    /// [`Query::response_in`], and keeps what it has if the request fails.
    pub(crate) fn load(&mut self, query: &impl Query) {
        self.request_feature(NO_CONVERSATION, RequestPurpose::Background, query);
    }

    /// Sends a numbered feature request on behalf of a conversation.
    pub(crate) fn request_feature<F>(
        &mut self,
        conv: ConversationId,
        purpose: RequestPurpose,
        feature: &F,
    ) where
        F: Feature,
    {
        self.request_with_id(conv, purpose, feature, None);
    }

    /// The conversation that shows an entry, or `None` for a nickname change, which belongs to no
    /// room.
    pub(crate) fn conversation_of(
        &self,
        line: &chatty_protocol::session::Line,
    ) -> Option<ConversationId> {
        match line.event.body()? {
            Body::Direct(direct) if line.event.actor == self.me() => {
                Some(ConversationId::Person(direct.to))
            }
            Body::Direct(_) => Some(ConversationId::Person(line.event.actor)),
            Body::Nick(_) => None,
            Body::Msg(_) => Some(self.imported.conversation_of(line.event.room)),
            _ => Some(ConversationId::Room(line.event.room)),
        }
    }

    /// Whether the current server supports edits, replies and typing.
    pub(crate) fn has_annotations(&self) -> bool {
        self.server().is_some_and(|server| server.minor >= ANNOTATIONS_SINCE)
    }

    pub(crate) const fn want_activity(&mut self) {
        self.wants_activity = true;
    }

    pub(crate) const fn wants_activity(&self) -> bool {
        self.wants_activity
    }

    /// Whether Activity is on: the front end can show it, and the last server, if there was one, supports it.
    pub(crate) fn has_activity(&self) -> bool {
        self.wants_activity && self.server.is_none_or(|server| server.minor >= ACTIVITY_SINCE)
    }

    /// Whether Activity is on, and a server is there to answer.
    pub(crate) fn can_use_activity(&self) -> bool {
        self.has_activity() && self.server().is_some()
    }

    /// The current server. Unlike the field, this is `None` while the client has no server.
    fn server(&self) -> Option<ServerSession> {
        if self.client.server().is_some() { self.server } else { None }
    }
}

/// The room ID under which a conversation is stored.
pub(crate) fn room_of(conv: ConversationId, me: AccountId) -> RoomId {
    match conv {
        ConversationId::Room(room) => room,
        ConversationId::Person(peer) => RoomId::direct(me, peer),
    }
}

/// The conversation ID for requests that belong to no conversation.
pub(crate) const NO_CONVERSATION: ConversationId = ConversationId::Room(RoomId::cluster());
