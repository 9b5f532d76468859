//! The state of a session in piped mode, in which `chatty` reads its input from a script.
//!
//! The [`Session`] turns commands into requests (in `commands`), and the client's events into
//! output lines (in `events`). It does no terminal I/O: the event loop in `piped` prints
//! [`Session::output`].
//!
//! A command that needs a server runs as a background task, which reports an [`Outcome`]. This file
//! handles the outcomes. No input is read while such a request is pending.
//!
//! A typed message doesn't stop the input. It goes through these steps:
//!
//! 1. The session gives it a [`MessageNumber`], prints it, and queues it for [`submit_in_order`].
//! 2. That task submits it to the client ([`Chat`]), which identifies it by a [`Ticket`].
//! 3. The client reports by ticket that it is stored, and so *acknowledged*, or that it failed.

mod commands;
mod events;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Instant;

use chatty_client::transfer::Source;
use chatty_client::{
    Chat, Cluster, Failure, Level, LostWhy, Message, MessageId, MessageState, Target, Ticket,
    sanitize,
};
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

/// Reading input pauses at this many unacknowledged messages. That is about twice as many as the
/// client has in flight to a server, and half as many as [`Echoes`] remembers.
const UNACKNOWLEDGED_MAX: usize = 500;

/// The session's own serial number for a typed message, starting at 1. Servers never see it.
type MessageNumber = u64;

/// A typed message on its way to [`submit_in_order`].
struct OutgoingMessage {
    number: MessageNumber,
    target: Target,
    text: String,
}

/// The result of a background task.
///
/// A *qualified* name has the form `#ID name`, and means the same room even after a rename.
enum Outcome {
    /// The request to join a room has finished.
    Joined { typed_name: String, result: Result<RoomOpened, Failure> },
    /// `/leave` named no open room, so a server was asked. This is the name of the room to leave,
    /// which is qualified if the server has responded.
    FoundRoomToLeave(Result<String, Failure>),
    /// The request to leave a room has finished. The name in `room` may be qualified.
    Left { room: String, result: Result<(), Failure> },
    /// A command has finished with these lines to print.
    Lines(Result<Vec<Vec<Span>>, Failure>),
    /// `/join` named an open room, so a server was asked whether another room has taken that name.
    /// If so, `renamed` has the open room's ID and new name.
    CheckedName { typed_name: String, renamed: Option<RoomName> },
    /// A typed message was handed to the client, which identifies it by a ticket from now on.
    Submitted { number: MessageNumber, result: Result<Ticket, Failure> },
    /// The lookup of the other user of a direct conversation has finished.
    FoundUser(Result<User, Failure>),
    /// A reply or a file's message was not sent.
    SendFailed(Failure),
    /// A file's message was sent. The file's bytes have to be uploaded next.
    Announced { message: MessageId, source: Source },
    /// The upload of a file's bytes has finished. The error is a text for the user.
    Uploaded(Result<(), String>),
}

/// A command that waits for the earlier messages to be acknowledged. Otherwise `last` could mean an
/// older message, and a reply or a file could overtake them.
enum Deferred {
    OnMessage(Which, Action),
    Upload(Upload),
}

impl Deferred {
    /// Whether the command sends a new message, so that its failure counts in [`Rejected`].
    const fn sends_message(&self) -> bool {
        matches!(self, Self::OnMessage(_, Action::Reply(_)) | Self::Upload(_))
    }
}

/// A deferred command that is waiting.
struct WaitingCommand {
    since: Instant,
    command: Deferred,
}

/// The server to which the client has lost its connection.
struct LostServer {
    name: String,
    reason: LostWhy,
}

/// A summary of the messages that were rejected or failed, for the error on exit.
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
    /// The lines that wait to be printed. Each line is a list of coloured spans.
    pub output: VecDeque<Vec<Span>>,
    pub conversations: Conversations,
    users: Users,
    /// Each background task gets a clone of this sender to report its outcome.
    outcome_sender: mpsc::UnboundedSender<Outcome>,
    outcome_receiver: mpsc::UnboundedReceiver<Outcome>,
    /// The queue of the task [`submit_in_order`].
    outgoing: mpsc::UnboundedSender<OutgoingMessage>,
    /// The number of the newest typed message.
    last_number: MessageNumber,
    /// The typed messages that are printed already, and must not be printed again on delivery.
    echoes: Echoes,
    /// The messages that the client has taken, until they are replicated or have failed.
    submitted: BTreeMap<Ticket, MessageNumber>,
    /// Acknowledgements that overtook their message's [`Outcome::Submitted`], so that the ticket
    /// was not known yet.
    early_acknowledgements: BTreeMap<Ticket, MessageState>,
    /// The typed messages that are neither acknowledged nor failed, whether submitted or not.
    unacknowledged: BTreeSet<MessageNumber>,
    /// The unacknowledged messages that an earlier run left in the outbox.
    restored: BTreeSet<Ticket>,
    pub rejected: Rejected,
    /// The number of background requests in progress. Submitting a message doesn't count as one.
    pending_requests: usize,
    /// The command that waits for earlier messages, if any. [`Self::resume`] starts it.
    deferred: Option<WaitingCommand>,
    /// Whether `/upload` and `/save` are enabled.
    pub allows_files: bool,
    /// The message whose file is being uploaded.
    pub uploading: Option<MessageId>,
    /// The server that was lost. It is reported once the session has attached again.
    lost_server: Option<LostServer>,
    /// The messages that arrived after newer ones, and wait to be printed as a batch.
    late: LateMessages,
    outage: Outage,
    /// The direct messages that were printed, and have yet to be reported to the server, so that it
    /// doesn't deliver them again.
    pub marks: Marks,
}

impl Session {
    pub fn new(chat: Chat, cluster: Cluster) -> Self {
        let (outcome_sender, outcome_receiver) = mpsc::unbounded_channel();
        let (outgoing, outgoing_receiver) = mpsc::unbounded_channel();
        tokio::spawn(submit_in_order(chat.clone(), outgoing_receiver, outcome_sender.clone()));

        // `Chat::left` lists the messages that an earlier run left in the outbox.
        let restored = chat.left().iter().map(|restored| restored.ticket).collect();
        Self {
            restored,
            chat,
            cluster,
            output: VecDeque::new(),
            conversations: Conversations::new(),
            users: Users::default(),
            outcome_sender,
            outcome_receiver,
            outgoing,
            last_number: 0,
            echoes: Echoes::default(),
            submitted: BTreeMap::new(),
            early_acknowledgements: BTreeMap::new(),
            unacknowledged: BTreeSet::new(),
            rejected: Rejected::default(),
            pending_requests: 0,
            deferred: None,
            allows_files: false,
            uploading: None,
            lost_server: None,
            late: LateMessages::default(),
            outage: Outage::default(),
            marks: Marks::default(),
        }
    }

    /// Whether no command is in progress.
    pub fn is_idle(&self) -> bool {
        self.pending_requests == 0 && self.deferred.is_none()
    }

    /// Whether the next line may be read.
    pub fn accepts_input(&self) -> bool {
        self.is_idle() && self.unacknowledged() < UNACKNOWLEDGED_MAX
    }

    /// The number of unacknowledged messages, including those from an earlier run.
    pub fn unacknowledged(&self) -> usize {
        self.unacknowledged.len() + self.restored.len()
    }

    /// How many of the unacknowledged messages are saved in the outbox, so that the next run sends
    /// them.
    pub fn saved_count(&self) -> usize {
        let has_outbox = self.chat.keeps();
        if !has_outbox {
            return 0;
        }

        // A typed message reaches the outbox only when it is submitted.
        let submitted: BTreeSet<_> = self.submitted.values().collect();
        let saved = self.unacknowledged.iter().filter(|number| submitted.contains(number));
        self.restored.len() + saved.count()
    }

    /// Queues a line for printing.
    fn push_line(&mut self, line: Vec<Span>) {
        self.output.push_back(line);
    }

    fn report_failure(&mut self, failure: &Failure) {
        self.push_line(error(sanitize::one_line(&failure.to_string())));
    }

    /// Reports messages restored from the outbox, and warns if there is no outbox.
    pub fn report_outbox(&mut self) {
        match self.chat.left().len() {
            0 => {}
            1 => self.push_line(info("1 message from last time is sent again")),
            count => {
                self.push_line(info(format!("{count} messages from last time are sent again")))
            }
        }

        let has_outbox = self.chat.keeps();
        if !has_outbox {
            self.push_line(info(
                "another chatty of yours is open: if this one crashes, messages not sent yet are \
                 lost",
            ));
        }
    }

    /// Waits for the next outcome of a background task, and handles it. Cancel safe.
    pub async fn next_outcome(&mut self) {
        if let Some(outcome) = self.outcome_receiver.recv().await {
            self.on_outcome(outcome);
        }
    }

    fn on_outcome(&mut self, outcome: Outcome) {
        let ends_request = !matches!(outcome, Outcome::Submitted { .. });
        match outcome {
            Outcome::Submitted { number, result: Ok(ticket) } => {
                self.submitted.insert(ticket, number);
                if let Some(state) = self.early_acknowledgements.remove(&ticket) {
                    self.on_acknowledgement(&state);
                }
            }
            Outcome::Submitted { number, result: Err(failure) } => {
                self.on_message_failed(number, &failure);
            }
            Outcome::Joined { typed_name, result: Ok(opened) } => {
                self.conversations.set_joined_name(&typed_name, &opened.room.name);
                self.on_joined(&opened);
            }
            Outcome::Joined { typed_name, result: Err(failure) } => {
                self.on_join_failed(&typed_name, &failure);
            }
            Outcome::FoundRoomToLeave(Ok(room)) => self.request_leave(room),
            Outcome::Left { room, result: Ok(()) } => self.on_left(&room),
            Outcome::CheckedName { typed_name, renamed } => {
                if let Some((room, new_name)) = renamed {
                    self.conversations.rename_room(room, &new_name);
                }
                self.activate_or_join(typed_name);
            }
            Outcome::FoundUser(Ok(user)) => {
                self.conversations.set_account(Ok(user.account));
                self.learn_nick(user.account, None, &user.nick);
            }
            Outcome::FoundUser(Err(failure)) => {
                self.report_failure(&failure);
                self.conversations.set_account(Err(failure));
            }
            Outcome::SendFailed(failure) => {
                let reason = sanitize::one_line(&failure.to_string());
                self.push_line(error(format!("{}: {reason}", failure_prefix(&failure))));
                self.rejected.add(reason);
            }
            Outcome::Announced { message, source } => self.start_upload(message, source),
            Outcome::Uploaded(result) => self.on_uploaded(result),
            Outcome::Lines(Ok(lines)) => self.output.extend(lines),
            Outcome::FoundRoomToLeave(Err(failure))
            | Outcome::Left { result: Err(failure), .. }
            | Outcome::Lines(Err(failure)) => {
                self.report_failure(&failure);
            }
        }

        if ends_request {
            self.pending_requests -= 1;
        }
    }

    /// Records that a room is open, and prints its recent messages, its topic and its pins.
    fn on_joined(&mut self, opened: &RoomOpened) {
        let name = opened.room.name.clone();
        let was_open = self.conversations.is_open(opened.room.id);
        self.conversations.opened(opened.room.id, &name);
        if was_open {
            // The room was joined again under its new name. Its messages are already printed.
            return;
        }

        // `Message::of` skips the entries that are not messages, such as joins.
        let me = self.chat.state().account.unwrap_or_default();
        let is_late = false;
        for entry in &opened.lines {
            if let Some(received) = Message::of(entry, is_late, Some(&name), me) {
                self.learn_nick(received.account, Some(received.key), &received.nick);
                let label = self.room_label(&received);
                self.push_line(message(&received, label));
            }
        }

        // The pins need another request, so they are printed after the lines below.
        let chat = self.chat.clone();
        let qualified = self.conversations.qualified(&name);
        self.spawn_for_output(async move { queries::pins_on_joining(&chat, &qualified).await });

        let shown_name = sanitize::one_line(&name);
        self.push_line(info(match opened.room.topic.as_str() {
            "" => format!("you are in {shown_name}"),
            topic => format!("you are in {shown_name}: {}", sanitize::one_line(topic)),
        }));
        if let Some(warning) = printer::incomplete_line(opened.complete, &opened.unreachable) {
            self.push_line(info(warning));
        }
    }

    fn on_join_failed(&mut self, typed_name: &str, failure: &Failure) {
        let id = self.conversations.id_of(typed_name);
        // Joining again is worth a try after a timeout, for example, but not after a refusal.
        match failure {
            Failure::Refused(..) => self.conversations.forbid(id),
            _ => self.conversations.closed(id),
        }
        self.report_failure(failure);
    }

    /// Records and prints that the user has left a room, whose name may be qualified.
    fn on_left(&mut self, room: &str) {
        let (id, name) = id_and_name(room);
        let id = id.unwrap_or_else(|| self.conversations.id_of(name));
        self.conversations.left(id);
        self.push_line(info(format!("you left {}", room_name(room))));
    }

    /// Starts to upload the bytes of a file whose message has been sent.
    fn start_upload(&mut self, message: MessageId, source: Source) {
        self.uploading = Some(message);
        let chat = self.chat.clone();
        self.spawn_request(async move {
            Outcome::Uploaded(files::upload(&chat, message, &source).await)
        });
    }

    fn on_uploaded(&mut self, result: Result<(), String>) {
        self.uploading = None;
        if let Err(reason) = result {
            let reason = sanitize::one_line(&reason);
            self.push_line(error(&reason));
            self.rejected.add(reason);
        }
    }

    /// Records a user's nickname, and updates the active direct conversation if it is with that
    /// user. `seen_at` is the position of the timeline entry that has the nickname, or `None` if
    /// the nickname comes from a lookup.
    fn learn_nick(&mut self, account: AccountId, seen_at: Option<Key>, nick: &str) {
        // Room creation events have no nickname. A webhook, an app or an imported user, which are
        // the authors with a tag, shows a nickname without owning it.
        if !nick.is_empty() && chatty_view::author_tag(account).is_none() {
            self.users.learn(account, seen_at, nick);
        }
        if let Some(name) = self.users.name(account) {
            self.conversations.renamed(account, name);
        }
    }

    /// Does the periodic work: prints late messages, reports an outage, and tells the server which
    /// direct messages were printed.
    pub fn tick(&mut self) {
        if self.late.is_settled() {
            self.flush_late();
        }

        let state = self.chat.state();
        let cluster = &self.cluster;
        let tried_addresses = || {
            let servers = cluster.servers.iter().chain(&state.servers);
            let addresses = servers.map(|server| &server.addr).chain(&cluster.seeds);
            let distinct: BTreeSet<_> = addresses.map(String::as_str).collect();
            distinct.into_iter().collect::<Vec<_>>().join(", ")
        };
        if let Some(report) = self.outage.poll(Instant::now(), &state, tried_addresses) {
            self.push_line(info(sanitize::one_line(&report)));
        }

        self.marks.report(&self.chat);
    }

    /// Prints the late messages now.
    pub fn flush_late(&mut self) {
        let lines = self.late.take();
        let heading = match lines.len() {
            0 => return,
            1 => "1 earlier message arrived after a disconnect:".to_owned(),
            count => format!("{count} earlier messages arrived after a disconnect:"),
        };
        self.push_line(info(heading));
        self.output.extend(lines);
    }
}

/// Submits the typed messages to the client one at a time, so that they keep their order. It runs
/// as a task until the session is dropped.
async fn submit_in_order(
    chat: Chat,
    mut outgoing: mpsc::UnboundedReceiver<OutgoingMessage>,
    outcomes: mpsc::UnboundedSender<Outcome>,
) {
    while let Some(OutgoingMessage { number, target, text }) = outgoing.recv().await {
        let result = chat.submit(target, &text, Level::Stored).await;
        if outcomes.send(Outcome::Submitted { number, result }).is_err() {
            return;
        }
    }
}

#[cfg(test)]
mod tests;
