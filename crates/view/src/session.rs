//! The session with the servers: the client state machine, its clock, and the view's pending requests.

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
    requests: BTreeMap<Ticket, (ConversationId, RequestPurpose)>,
    /// While this is set, requests with a single attempt don't reach the client, and the view fails them.
    pub(crate) withholds_requests: bool,
    connection: ConnectionTracker,
    server: Option<ServerSession>,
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

    /// The client's next output, which is already applied to the connection state.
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

    pub(crate) fn sites_away(&self) -> Vec<SiteAway> {
        let away = self.client.sites_away().iter();
        away.map(|(site, ms)| SiteAway {
            name: site.as_ref().map_or_else(
                || tr!("view-main-site", "the main site"),
                |site| site.as_str().to_owned(),
            ),
            since_ms: *ms,
        })
        .collect()
    }

    pub(crate) fn set_servers(&mut self, servers: Vec<ServerReachability>) {
        self.servers = servers;
    }

    /// Records the account of an attach, and returns whether it replaces another. That one's requests are dropped.
    pub(crate) fn attach_as(&mut self, account: AccountId) -> bool {
        let before = self.account.replace(account).or(self.previous_account.take());
        let is_other = before.is_some_and(|before| before != account);
        if is_other {
            self.requests.clear();
            self.imported = ImportedDirects::default();
            self.external = None;
        }
        is_other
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

    /// Records a request, and returns its ticket if it is to be sent.
    fn register(&mut self, conv: ConversationId, purpose: RequestPurpose) -> Option<Ticket> {
        let ticket = self.ticket();
        let is_withheld = self.withholds_requests && purpose.is_single_attempt();
        self.requests.insert(ticket, (conv, purpose));
        (!is_withheld).then_some(ticket)
    }

    /// The pending requests from this ticket on that have a single attempt.
    pub(crate) fn single_attempts_from(&self, first: Ticket) -> Vec<Ticket> {
        self.requests
            .range(first..)
            .filter(|(_, (_, purpose))| purpose.is_single_attempt())
            .map(|(ticket, _)| *ticket)
            .collect()
    }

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

    pub(crate) fn move_requests(&mut self, from: ConversationId, to: ConversationId) {
        self.requests
            .values_mut()
            .filter(|(conv, _)| *conv == from)
            .for_each(|(conv, _)| *conv = to);
    }

    /// Ignores the success of pending requests to leave a room, and returns whether there were any.
    pub(crate) fn ignore_leave(&mut self, conv: ConversationId) -> bool {
        let mut was_leaving = false;
        for (of, purpose) in self.requests.values_mut() {
            if *of == conv && *purpose == RequestPurpose::Leave {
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
        let before = self
            .requests
            .iter()
            .find(|(_, purpose)| **purpose == (conv, RequestPurpose::TopicAuthor));
        if let Some(ticket) = before.map(|(ticket, _)| *ticket) {
            self.take_request(ticket);
        }
    }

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
            return self.request_feature(conv, purpose, &ReadDirectHistory::new(peer, selection));
        }
        self.request_feature(
            conv,
            purpose,
            &ReadMessages::new(room_of(conv, self.me()), selection),
        );
    }

    pub(crate) fn server_statuses(&self) -> Vec<ServerStatus> {
        let list = self.client.server();
        if self.servers.is_empty() {
            // The server sends no list, so use the servers from its welcome, including itself.
            let named = self.client.servers().into_iter().map(|server| server.name);
            return named
                .map(|name| ServerStatus {
                    is_up: list.is_some(),
                    is_current: list == Some(&name),
                    name,
                })
                .collect();
        }

        let seen = |ServerReachability { name, is_up }: &ServerReachability| ServerStatus {
            name: name.clone(),
            is_up: (*is_up && !self.connection.is_server_list_stale()) || list == Some(name),
            is_current: list == Some(name),
        };
        self.servers.iter().map(seen).collect()
    }

    pub(crate) const fn ticket(&mut self) -> Ticket {
        self.last_ticket += 1;
        Ticket(self.last_ticket)
    }

    /// The ticket of the latest request.
    pub(crate) const fn last_ticket(&self) -> Ticket {
        Ticket(self.last_ticket)
    }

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

    /// Whether the current server knows edits, replies and typing.
    pub(crate) fn has_annotations(&self) -> bool {
        self.server().is_some_and(|session| session.minor >= ANNOTATIONS_SINCE)
    }

    pub(crate) const fn want_activity(&mut self) {
        self.wants_activity = true;
    }

    pub(crate) const fn wants_activity(&self) -> bool {
        self.wants_activity
    }

    /// Whether Activity is on: the front end can show it, and the last server, if there was one, supports it.
    pub(crate) fn has_activity(&self) -> bool {
        self.wants_activity && self.server.is_none_or(|session| session.minor >= ACTIVITY_SINCE)
    }

    /// Whether Activity is on, and a server is there to answer.
    pub(crate) fn can_use_activity(&self) -> bool {
        self.has_activity() && self.server().is_some()
    }

    fn server(&self) -> Option<ServerSession> {
        self.server.filter(|_| self.client.server().is_some())
    }
}

/// The room ID under which a conversation is stored.
pub(crate) fn room_of(conv: ConversationId, me: AccountId) -> RoomId {
    match conv {
        ConversationId::Room(room) => room,
        ConversationId::Person(other) => RoomId::direct(me, other),
    }
}

/// The conversation ID for requests that belong to no conversation.
pub(crate) const NO_CONVERSATION: ConversationId = ConversationId::Room(RoomId::cluster());
