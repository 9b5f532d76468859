//! The state of a piped session: `chatty` reading lines from a script. It turns commands into
//! requests, and responses and events into output lines.
//!
//! It does no terminal I/O: the caller prints [`Session::output`].

mod commands;
mod events;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Instant;

use chatty_client::transfer::Source;
use chatty_client::{
    Chat, Cluster, Failure, Level, LostWhy, Message, MessageState, Target, Ticket, sanitize,
};
use chatty_protocol::event::Identity;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::{RoomOpened, id_and_name};
use chatty_protocol::time::Key;
use tokio::sync::mpsc;

use super::conversations::Conversations;
use super::echoes::Echoes;
use super::files::{self, Upload};
use super::format::{Span, error, failure_prefix, info, message, room_name};
use super::late_messages::LateMessages;
use super::messages::{Action, Which};
use super::outage_reasons::Outage;
use super::queries;
use super::room_names::RoomName;
use super::users::{User, Users};
use crate::commands::tail::Marks;
use crate::output::printer;

/// Backpressure: reading pauses at this many unacknowledged messages. That is twice the number in
/// flight to a server, and half of what `echoes.rs` remembers.
const UNACKNOWLEDGED_MAX: usize = 500;

/// Numbers the outgoing messages of a session.
type MessageId = u64;

/// The result of a background request.
enum Outcome {
    /// The name that was typed, and the result of joining that room.
    Joined(String, Result<RoomOpened, Failure>),
    /// The room to leave, for a name that matches no open room.
    Resolved(Result<String, Failure>),
    Left(String, Result<(), Failure>),
    /// Lines to print.
    Lines(Result<Vec<Vec<Span>>, Failure>),
    /// The name of the room to switch to. If the open room of that name has been renamed, its ID
    /// and new name follow.
    Refreshed(String, Option<RoomName>),
    /// A message was handed to the client, which identifies it by a ticket from now on.
    Submitted(MessageId, Result<Ticket, Failure>),
    /// The lookup of the other user of a direct conversation has finished.
    Found(Result<User, Failure>),
    /// A reply or a file was not sent.
    SendFailed(Failure),
    /// A file's message was sent, and its bytes are next.
    Announced(Identity, Source),
    Uploaded(Result<(), String>),
}

/// A command that waits for the earlier messages to be acknowledged. Otherwise `last` could mean an
/// older message, and a reply or a file could overtake them.
enum Deferred {
    OnMessage(Which, Action),
    Upload(Upload),
}

impl Deferred {
    const fn sends_message(&self) -> bool {
        matches!(self, Self::OnMessage(_, Action::Reply(_)) | Self::Upload(_))
    }
}

/// The messages that were rejected.
#[derive(Debug, Default)]
pub struct Rejected {
    pub count: u64,
    /// The reason for the first rejection.
    pub reason: String,
    /// Whether the first message was rejected because the user was in no room.
    pub lacked_room: bool,
}

impl Rejected {
    fn add(&mut self, reason: String) {
        if self.count == 0 {
            self.reason = reason;
        }
        self.count += 1;
    }
}

/// A piped session.
pub struct Session {
    chat: Chat,
    cluster: Cluster,
    /// Lines to print.
    pub output: VecDeque<Vec<Span>>,
    pub conversations: Conversations,
    users: Users,
    /// Both ends of the channel on which background requests report their results.
    outcomes: (mpsc::UnboundedSender<Outcome>, mpsc::UnboundedReceiver<Outcome>),
    /// Messages are submitted one at a time, in input order.
    outgoing: mpsc::UnboundedSender<(MessageId, Target, String)>,
    last_id: MessageId,
    echoes: Echoes,
    /// The ID of each submitted message, by its ticket.
    sent: BTreeMap<Ticket, MessageId>,
    /// Acknowledgements that arrived before their ticket was known.
    early: BTreeMap<Ticket, MessageState>,
    unacknowledged: BTreeSet<MessageId>,
    /// Unacknowledged messages restored from the outbox.
    restored: BTreeSet<Ticket>,
    pub rejected: Rejected,
    /// The number of background requests in progress. Submitting a message doesn't count as one.
    pending: usize,
    /// A command that waits, and since when.
    deferred: Option<(Instant, Deferred)>,
    /// Whether `/upload` and `/save` are enabled.
    pub allows_files: bool,
    /// The message whose file is being uploaded.
    pub uploading: Option<Identity>,
    /// The server that was lost and the reason, until the session has attached again.
    lost: Option<(String, LostWhy)>,
    late: LateMessages,
    outage: Outage,
    /// Read markers for the direct messages that were printed.
    pub marks: Marks,
}

impl Session {
    pub fn new(chat: Chat, cluster: Cluster) -> Self {
        let outcomes = mpsc::unbounded_channel();
        let (outgoing, typed) = mpsc::unbounded_channel();
        tokio::spawn(send_in_order(chat.clone(), typed, outcomes.0.clone()));

        let restored = chat.left().iter().map(|restored| restored.ticket).collect();
        Self {
            restored,
            chat,
            cluster,
            output: VecDeque::new(),
            conversations: Conversations::new(),
            users: Users::default(),
            outcomes,
            outgoing,
            last_id: 0,
            echoes: Echoes::default(),
            sent: BTreeMap::new(),
            early: BTreeMap::new(),
            unacknowledged: BTreeSet::new(),
            rejected: Rejected::default(),
            pending: 0,
            deferred: None,
            allows_files: false,
            uploading: None,
            lost: None,
            late: LateMessages::default(),
            outage: Outage::default(),
            marks: Marks::default(),
        }
    }

    /// Whether no command is in progress.
    pub fn is_idle(&self) -> bool {
        self.pending == 0 && self.deferred.is_none()
    }

    /// Whether the next line may be read.
    pub fn accepts_input(&self) -> bool {
        self.is_idle() && self.unacknowledged() < UNACKNOWLEDGED_MAX
    }

    /// The number of unacknowledged messages.
    pub fn unacknowledged(&self) -> usize {
        self.unacknowledged.len() + self.restored.len()
    }

    /// How many unacknowledged messages are in the outbox.
    pub fn saved_count(&self) -> usize {
        if !self.chat.keeps() {
            return 0;
        }
        let sent: BTreeSet<_> = self.sent.values().collect();
        self.restored.len() + self.unacknowledged.iter().filter(|id| sent.contains(id)).count()
    }

    fn line(&mut self, line: Vec<Span>) {
        self.output.push_back(line);
    }

    fn report_failure(&mut self, failure: &Failure) {
        self.line(error(sanitize::one_line(&failure.to_string())));
    }

    /// Reports messages restored from the outbox, and warns if there is no outbox.
    pub fn report_outbox(&mut self) {
        match self.chat.left().len() {
            0 => {}
            1 => self.line(info("1 message from last time is sent again")),
            count => self.line(info(format!("{count} messages from last time are sent again"))),
        }
        if !self.chat.keeps() {
            self.line(info(
                "another chatty of yours is open: if this one crashes, messages not sent yet are \
                 lost",
            ));
        }
    }

    /// Waits for a background request to finish and handles its result. Cancel safe.
    pub async fn next_outcome(&mut self) {
        if let Some(outcome) = self.outcomes.1.recv().await {
            self.on_outcome(outcome);
        }
    }

    fn on_outcome(&mut self, outcome: Outcome) {
        match outcome {
            // These two return early, because submissions are not counted in `pending`.
            Outcome::Submitted(id, Ok(ticket)) => {
                self.sent.insert(ticket, id);
                if let Some(state) = self.early.remove(&ticket) {
                    self.on_state(&state);
                }
                return;
            }
            Outcome::Submitted(id, Err(failure)) => return self.refused(id, &failure),
            Outcome::Joined(typed, Ok(opened)) => {
                self.conversations.set_joined_name(&typed, &opened.room.name);
                self.joined(&opened);
            }
            Outcome::Joined(room, Err(failure)) => {
                let id = self.conversations.id_of(&room);
                match failure {
                    Failure::Refused(..) => self.conversations.forbid(id),
                    _ => self.conversations.closed(id),
                }
                self.report_failure(&failure);
            }
            Outcome::Resolved(Ok(room)) => self.leave(room),
            Outcome::Left(room, Ok(())) => {
                let (id, name) = id_and_name(&room);
                let id = id.unwrap_or_else(|| self.conversations.id_of(name));
                self.conversations.left(id);
                self.line(info(format!("you left {}", room_name(&room))));
            }
            Outcome::Refreshed(name, renamed) => {
                if let Some((room, new_name)) = renamed {
                    self.conversations.rename_room(room, &new_name);
                }
                self.enter(name);
            }
            Outcome::Found(Ok(user)) => {
                self.conversations.set_account(Ok(user.account));
                self.remember(user.account, None, &user.nick);
            }
            Outcome::Found(Err(failure)) => {
                self.report_failure(&failure);
                self.conversations.set_account(Err(failure));
            }
            Outcome::SendFailed(failure) => {
                let reason = sanitize::one_line(&failure.to_string());
                self.line(error(format!("{}: {reason}", failure_prefix(&failure))));
                self.rejected.add(reason);
            }
            Outcome::Announced(message, source) => {
                self.uploading = Some(message);
                let chat = self.chat.clone();
                self.run(
                    async move { Outcome::Uploaded(files::upload(&chat, message, &source).await) },
                );
            }
            Outcome::Uploaded(uploaded) => {
                self.uploading = None;
                if let Err(reason) = uploaded {
                    let reason = sanitize::one_line(&reason);
                    self.line(error(&reason));
                    self.rejected.add(reason);
                }
            }
            Outcome::Lines(Ok(lines)) => self.output.extend(lines),
            Outcome::Resolved(Err(failure))
            | Outcome::Left(_, Err(failure))
            | Outcome::Lines(Err(failure)) => {
                self.report_failure(&failure);
            }
        }
        self.pending -= 1;
    }

    /// Records that a room is open, and prints its recent messages, its topic and its pins.
    fn joined(&mut self, opened: &RoomOpened) {
        let room = opened.room.name.clone();
        let was_open = self.conversations.is_open(opened.room.id);
        self.conversations.opened(opened.room.id, &room);
        if was_open {
            // The room was joined again under its new name. Its messages are already printed.
            return;
        }

        let me = self.chat.state().account.unwrap_or_default();
        for entry in &opened.lines {
            if let Some(received) = Message::of(entry, false, Some(&room), me) {
                self.remember(received.account, Some(received.key), &received.nick);
                let location = self.label_for(&received);
                self.line(message(&received, location));
            }
        }

        let chat = self.chat.clone();
        let joined = self.conversations.qualified(&room);
        self.lines(async move { queries::pins_on_joining(&chat, &joined).await });

        let room = sanitize::one_line(&room);
        self.line(info(match opened.room.topic.as_str() {
            "" => format!("you are in {room}"),
            topic => format!("you are in {room}: {}", sanitize::one_line(topic)),
        }));
        if let Some(reason) = printer::incomplete_line(opened.complete, &opened.unreachable) {
            self.line(info(reason));
        }
    }

    /// Records a user's nickname at a timeline position, or their current one.
    fn remember(&mut self, account: AccountId, at: Option<Key>, nick: &str) {
        // Room creation events have no nickname. A webhook or an imported user shows a nickname
        // without owning it.
        if !nick.is_empty() && chatty_view::author_tag(account).is_none() {
            self.users.learn(account, at, nick);
        }
        if let Some(name) = self.users.name(account) {
            self.conversations.renamed(account, name);
        }
    }

    /// Periodic work: late messages, outage reports and read markers.
    pub fn tick(&mut self) {
        if self.late.is_settled() {
            self.flush_late();
        }

        let state = self.chat.state();
        let cluster = &self.cluster;
        let tried_addresses = || {
            let named = cluster.servers.iter().chain(&state.servers).map(|server| &server.addr);
            let all: BTreeSet<_> = named.chain(&cluster.seeds).map(String::as_str).collect();
            all.into_iter().collect::<Vec<_>>().join(", ")
        };
        if let Some(news) = self.outage.poll(Instant::now(), &state, tried_addresses) {
            self.line(info(sanitize::one_line(&news)));
        }
        self.marks.report(&self.chat);
    }

    /// Prints the late messages now.
    pub fn flush_late(&mut self) {
        let lines = self.late.take();
        let head = match lines.len() {
            0 => return,
            1 => "1 earlier message arrived after a disconnect:".to_owned(),
            count => format!("{count} earlier messages arrived after a disconnect:"),
        };
        self.line(info(head));
        self.output.extend(lines);
    }
}

/// Submits the typed messages one at a time, so that they keep their order.
async fn send_in_order(
    chat: Chat,
    mut typed: mpsc::UnboundedReceiver<(MessageId, Target, String)>,
    outcomes: mpsc::UnboundedSender<Outcome>,
) {
    while let Some((id, recipient, text)) = typed.recv().await {
        let submitted = chat.submit(recipient, &text, Level::Stored).await;
        if outcomes.send(Outcome::Submitted(id, submitted)).is_err() {
            return;
        }
    }
}

#[cfg(test)]
mod tests;
