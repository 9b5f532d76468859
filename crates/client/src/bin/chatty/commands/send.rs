//! `send` and `dm`: send one message, or with `--stdin` a message for each line of standard input.
//!
//! Submitting a message gives it a `Ticket`, which later events use to refer to it. A server then
//! refuses the message, or acknowledges it at a `Level`: stored or replicated. The command prints
//! an acknowledgement as a *receipt*. A message that is only stored can still be replicated, or
//! fail. If its server is cut off, the client looks for a server with a majority and *moves* there,
//! so the command waits a little before it ends.
//!
//! With `--outbox FILE`, pending messages are saved in that file. The next run sends these
//! *restored* messages again, and reports on them alongside its own.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use chatty_client::{
    Chat, ErrorReason, Event, Events, Extras, Failure, Left, Level, MessageState, Reply, Target,
    Ticket,
};
use chatty_protocol::client::DRAFTS_MAX;
use chatty_protocol::event::TEXT_BYTES_MAX;
use chatty_protocol::features::majority::CUT_OFF_NOTICE;
use chatty_protocol::session::check_text;
use chatty_protocol::types::content::Kind;
use chatty_protocol::types::mentioned;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use crate::Trouble;
use crate::args::{Answers, ExtrasArgs};
use crate::commands::line_reader::{self, InputLine};
use crate::commands::messages;
use crate::commands::run::{CommandContext, target};
use crate::output::json::{PersistedObject, Receipt, RefusedObject, RestoredObject, target_name};
use crate::output::printer::{self, Printer};

/// How long to wait for a server, and for acknowledgements after the input ends.
pub const ACK_TIMEOUT: Duration = Duration::from_secs(45);
/// How long `--stdin` waits for the replication of messages that are only stored.
const REPLICATION_TIMEOUT: Duration = Duration::from_secs(3);
/// How long to wait for replication while the client may still move to a server with a majority.
/// A move can take ten seconds, of which two have passed when a message is reported as stored.
const MOVE_TIMEOUT: Duration = Duration::from_secs(8);
/// How many lines of standard input can wait to be submitted.
const INPUT_CHANNEL_CAPACITY: usize = 64;
/// The line number in the receipt of a message that was sent without `--stdin`.
const SINGLE_MESSAGE_LINE: u64 = 1;
/// Ends the error about an unacknowledged message that is in the outbox. `--state` is an alias of
/// `--outbox`.
const SENT_LATER: &str = "; do not repeat the message: the next `send` with this --state sends it";

/// Starts a session without waiting for a server, so that messages can enter the outbox even if no
/// server answers.
async fn start_session(context: &CommandContext) -> Result<(Chat, Events), Trouble> {
    let options = context.args.options(Answers::Anywhere, ACK_TIMEOUT)?;
    let (chat, events) = crate::commands::waiting::start(&context.cluster, options).await?;
    context.adopt(&chat);
    Ok((chat, events))
}

/// Builds a message's extras from the arguments: what it replies to, whether it stays in its
/// thread, and whether it is urgent.
pub async fn resolve_extras(
    chat: &Chat,
    to: &Target,
    args: &ExtrasArgs,
) -> Result<Extras, Trouble> {
    let reply = find_parent(chat, to, args).await?;
    // `Kind::Text` keeps a text that only looks like a poll or a forward from being shown as one.
    let mut extras = Extras::new(reply, None).of_kind(Kind::Text);
    extras.is_thread_only = args.thread_only;
    extras.is_urgent = args.urgent;
    Ok(extras)
}

/// Looks up the message that `--reply-to` names, or returns `None` without that option. The lookup
/// needs a server, so a reply can't enter the outbox while no server answers.
async fn find_parent(
    chat: &Chat,
    to: &Target,
    args: &ExtrasArgs,
) -> Result<Option<Reply>, Trouble> {
    let Some(mid) = args.reply_to else { return Ok(None) };
    let found = match chat.attached().await {
        Ok(()) => messages::find(chat, to, mid, &args.author).await,
        Err(error) => Err(error.into()),
    };
    match found {
        Ok(parent) => Ok(Some(parent.as_parent())),
        Err(Trouble::Say(reason)) => Err(Trouble::Say(format!("the reply was not sent: {reason}"))),
        Err(problem) => Err(problem),
    }
}

/// Returns the text of a message, if it is valid. The text is `argument` itself, or all of standard
/// input if `argument` is `-`.
pub async fn read_text(argument: &str) -> Result<String, Trouble> {
    let text = match argument {
        "-" => line_reader::read_all(TEXT_BYTES_MAX).await?,
        text => text.to_owned(),
    };
    check_text(&text).map_err(Trouble::Say)?;
    Ok(text)
}

/// Prints the receipt for the message on this line of the input.
fn print_receipt(out: Printer, line: u64, state: &MessageState) -> Result<(), Trouble> {
    out.print(&Receipt::of(line, state), |paint| {
        let ms = state.elapsed.as_secs_f64() * 1e3;
        format!("{line} {} {}", describe_state(state), paint.dim(&format!("{ms:.1} ms")))
    })
}

fn describe_state(state: &MessageState) -> String {
    match state.level {
        Level::Stored => format!("stored on {} ({} on disk)", state.server, state.replicas),
        Level::Replicated => format!("replicated ({} on disk)", state.replicas),
    }
}

/// Whether an event is the acknowledgement or failure of a restored message.
fn is_about_restored(event: &Event) -> bool {
    match event {
        Event::State(state) => state.ticket.is_restored(),
        Event::Failed { ticket, .. } => ticket.is_restored(),
        _ => false,
    }
}

/// Tracks the restored messages, which the session resends by itself. The library's type for such a
/// message is `Left`, because an earlier run left it in the outbox.
struct RestoredMessages {
    chat: Chat,
    unacknowledged: BTreeMap<Ticket, Left>,
    /// The messages that are stored, but not replicated yet.
    stored: BTreeMap<Ticket, Left>,
    /// How many messages have failed.
    refused: usize,
}

impl RestoredMessages {
    /// Tells the user how many messages were restored, and starts to track them.
    fn announce(chat: &Chat) -> Self {
        let messages: Vec<Left> = chat.left().to_vec();
        if !messages.is_empty() {
            let count = printer::messages(messages.len() as u64);
            printer::note(&format!("{count} sent again from last time"));
        }

        let unacknowledged =
            messages.into_iter().map(|message| (message.ticket, message)).collect();
        Self { chat: chat.clone(), unacknowledged, stored: BTreeMap::new(), refused: 0 }
    }

    /// Stops tracking a message, and returns it.
    fn remove(&mut self, ticket: Ticket) -> Option<Left> {
        self.unacknowledged.remove(&ticket).or_else(|| self.stored.remove(&ticket))
    }

    /// How many messages have failed or are still unacknowledged.
    fn unsent_count(&self) -> usize {
        self.unacknowledged.len() + self.refused
    }

    /// Records and prints the acknowledgement or failure of a restored message. Ignores any other
    /// event.
    fn on_event(&mut self, out: Printer, event: &Event) -> Result<(), Trouble> {
        match event {
            Event::State(state) if state.ticket.is_restored() => self.on_acknowledged(out, state),
            Event::Failed { ticket, failure } if ticket.is_restored() => {
                self.on_failed(out, *ticket, failure)
            }
            _ => Ok(()),
        }
    }

    /// Like [`Self::on_event`], but also reports the session's problems on standard error.
    fn on_any_event(&mut self, out: Printer, event: &Event) -> Result<(), Trouble> {
        if is_about_restored(event) {
            return self.on_event(out, event);
        }
        printer::note_event(event);
        Ok(())
    }

    fn on_acknowledged(&mut self, out: Printer, state: &MessageState) -> Result<(), Trouble> {
        let Some(message) = self.remove(state.ticket) else { return Ok(()) };
        out.print(&RestoredObject::of(&message, state), |_| {
            let text = chatty_client::sanitize::one_line(&message.text);
            format!("from last time: {} {text}", describe_state(state))
        })?;

        if state.level == Level::Stored {
            self.stored.insert(message.ticket, message);
        }
        Ok(())
    }

    fn on_failed(
        &mut self,
        out: Printer,
        ticket: Ticket,
        failure: &Failure,
    ) -> Result<(), Trouble> {
        let Some(message) = self.remove(ticket) else { return Ok(()) };
        self.refused += 1;

        let text = &message.text;
        let room = target_name(&message.to);
        printer::print_error(&format!("from last time, to {room}: {failure} ({text:?})"));
        let code = self.chat.why(ticket, failure);
        out.print_json(&RestoredObject::refused(&message, failure, code))
    }

    /// Waits up to [`ACK_TIMEOUT`] until every restored message is acknowledged or has failed.
    async fn wait_for_answers(&mut self, out: Printer, events: &mut Events) -> Result<(), Trouble> {
        let deadline = Instant::now() + ACK_TIMEOUT;
        while !self.unacknowledged.is_empty() {
            match tokio::time::timeout_at(deadline, events.next()).await {
                Ok(Some(event)) => self.on_any_event(out, &event)?,
                Ok(None) | Err(_) => break,
            }
        }
        Ok(())
    }

    /// Ends the session, which writes the outbox. Meanwhile, prints the answers that still arrive
    /// for restored messages, and the session's problems.
    async fn end_session(&mut self, out: Printer, events: &mut Events) -> Result<(), Trouble> {
        let chat = self.chat.clone();
        let report = async {
            while let Some(event) = events.next().await {
                self.on_any_event(out, &event)?;
            }
            Ok(())
        };
        let (reported, ()) = tokio::join!(report, chat.leave_cluster());
        reported
    }
}

/// A single message that a server has acknowledged.
struct Acknowledged {
    state: MessageState,
    /// A warning if the message has created its room, whose name may be a typo.
    new_room_warning: Option<String>,
}

/// Sends a message and waits for its acknowledgement. Unless the message is a reply, also checks
/// whether its room is new.
async fn send_and_check_room(
    chat: &Chat,
    to: &Target,
    text: &str,
    level: Level,
    extras: Extras,
) -> Result<Acknowledged, (Failure, Option<ErrorReason>)> {
    if extras.reply.is_some() {
        let state = chat.say_with_reason(to.clone(), text, level, extras).await?;
        return Ok(Acknowledged { state, new_room_warning: None });
    }

    // Look the room up first, because sending creates it.
    let lookup = crate::commands::rooms::new_room_warning(chat, to);
    let (new_room_warning, sent) =
        tokio::join!(lookup, chat.say_with_reason(to.clone(), text, level, extras));
    Ok(Acknowledged { state: sent?, new_room_warning })
}

/// Warns if a message mentions more users than it can notify. A direct message mentions nobody.
pub fn mention_warning(to: &Target, text: &str) -> Option<String> {
    to.room_name().and_then(|_| mentioned::limit_warning(text))
}

/// Prints the JSON object for a single message that has failed, and returns the command's error.
fn refuse_single(
    out: Printer,
    reason: String,
    may_be_posted: bool,
    code: Option<ErrorReason>,
) -> Trouble {
    let refusal = RefusedObject::new(SINGLE_MESSAGE_LINE, &reason, may_be_posted, code);
    // The refusal matters more than a failure to print it.
    let _ = out.print_json(&refusal);
    Trouble::Say(reason)
}

/// Sends one message and prints its receipt. The text `-` means all of standard input. Also fails
/// if a restored message is not acknowledged.
async fn send_text(
    context: &CommandContext,
    to: Target,
    text: &str,
    level: Level,
    extras: &ExtrasArgs,
) -> Result<(), Trouble> {
    let out = context.out;
    let text = match read_text(text).await {
        Err(Trouble::Say(reason)) => {
            let may_be_posted = false;
            return Err(refuse_single(out, reason, may_be_posted, Some(ErrorReason::Invalid)));
        }
        text => text?,
    };

    let (chat, mut events) = start_session(context).await?;
    let mut restored = RestoredMessages::announce(&chat);
    let extras = resolve_extras(&chat, &to, extras).await;
    let extras = extras.inspect_err(|_| printer::note_ready_events(&mut events))?;

    let sending = send_and_check_room(&chat, &to, &text, level, extras);
    let sending = tokio::time::timeout(ACK_TIMEOUT, sending);
    tokio::pin!(sending);

    // With `DRAFTS_MAX` restored messages ahead of it, the message may have to wait for space in
    // the outbox.
    let has_outbox = chat.keeps();
    let mut is_in_outbox = has_outbox && chat.left().len() < DRAFTS_MAX;

    // Handle the session's events until the message is answered or can no longer be.
    let answer: Result<Acknowledged, String> = loop {
        tokio::select! {
            outcome = &mut sending => match outcome {
                Ok(Ok(acknowledged)) => break Ok(acknowledged),
                // The session still runs, so only this message was refused. Ending the session
                // removes the message from the outbox file.
                Ok(Err((failure, code))) if chat.state().ended.is_none() => {
                    restored.end_session(out, &mut events).await?;
                    let may_be_posted = !failure.is_certain();
                    return Err(refuse_single(out, failure.to_string(), may_be_posted, code));
                }
                Ok(Err((failure, _))) => break Err(failure.to_string()),
                Err(_timed_out) => {
                    break Err(format!("the message was not acknowledged{}", chat.troubles()));
                }
            },
            Some(event) = events.next() => match event {
                Event::Ended(Some(failure)) => break Err(failure.to_string()),
                event => {
                    // `Unkept` means that the outbox could not be written, and was emptied.
                    if matches!(event, Event::Unkept(_)) {
                        is_in_outbox = false;
                    }
                    restored.on_any_event(out, &event)?;
                }
            },
        }
    };

    let Acknowledged { mut state, new_room_warning } = match answer {
        Ok(acknowledged) => acknowledged,
        Err(error) if is_in_outbox => {
            // The outbox is fully written once the session has ended, which requires dropping its
            // event stream.
            drop(events);
            chat.leave_cluster().await;
            return Err(Trouble::Say(format!("{error}{SENT_LATER}")));
        }
        Err(error) => return Err(Trouble::Say(error)),
    };

    // The message is only stored, although the user asked for it to be replicated.
    if state.level < level {
        state = wait_until_replicated(out, state, &mut restored, &mut events).await?;
    }
    print_receipt(out, SINGLE_MESSAGE_LINE, &state)?;
    if let Some(warning) = &new_room_warning {
        printer::note(warning);
    }
    if let Some(warning) = mention_warning(&to, &text) {
        printer::note(&warning);
    }

    restored.wait_for_answers(out, &mut events).await?;
    printer::note_ready_events(&mut events);
    chat.leave_cluster().await;
    match restored.unsent_count() {
        0 => Ok(()),
        count => Err(Trouble::Say(format!(
            "{} from last time not acknowledged",
            printer::messages(count as u64)
        ))),
    }
}

/// Waits for the next event. Returns `None` if the deadline passes, the session has ended, or the
/// client finds no server with a majority to move to.
async fn next_during_move(chat: &Chat, events: &mut Events, deadline: Instant) -> Option<Event> {
    tokio::select! { biased;
        event = events.next() => event,
        () = chat.majority_ruled_out() => None,
        () = sleep_until(deadline) => None,
    }
}

/// Notifies the user if the server is cut off, which explains why messages are not replicated.
fn note_if_cut_off(chat: &Chat) {
    if chat.is_cut_off() {
        printer::note(CUT_OFF_NOTICE);
    }
}

/// Waits up to [`MOVE_TIMEOUT`] for a stored message to be replicated, and returns its latest
/// state. The server may just have been cut off, and the client can only take the message to
/// another server while this program runs.
async fn wait_until_replicated(
    out: Printer,
    stored: MessageState,
    restored: &mut RestoredMessages,
    events: &mut Events,
) -> Result<MessageState, Trouble> {
    let deadline = Instant::now() + MOVE_TIMEOUT;
    while let Some(event) = next_during_move(&restored.chat, events, deadline).await {
        match event {
            Event::State(state)
                if state.ticket == stored.ticket && state.level == Level::Replicated =>
            {
                return Ok(state);
            }
            Event::Failed { ticket, failure } if ticket == stored.ticket => {
                let code = restored.chat.why(ticket, &failure);
                let may_be_posted = !failure.is_certain();
                return Err(refuse_single(out, failure.to_string(), may_be_posted, code));
            }
            event => restored.on_any_event(out, &event)?,
        }
    }
    note_if_cut_off(&restored.chat);
    Ok(stored)
}

/// Runs `send ROOM TEXT`.
pub async fn one(
    context: &CommandContext,
    room: &str,
    text: &str,
    level: Level,
    extras: &ExtrasArgs,
) -> Result<(), Trouble> {
    send_text(context, target(room)?, text, level, extras).await
}

/// Runs `dm NICK TEXT`.
pub async fn dm(
    context: &CommandContext,
    nick: &str,
    text: &str,
    extras: &ExtrasArgs,
) -> Result<(), Trouble> {
    let nick = nick.strip_prefix('@').unwrap_or(nick);
    send_text(context, Target::Nick(nick.to_owned()), text, Level::Replicated, extras).await
}

/// An input line that is being handed to the session. That takes time while the session has too
/// many unacknowledged messages.
struct Submission {
    line_number: u64,
    future: Pin<Box<dyn Future<Output = Result<Ticket, Failure>>>>,
}

impl Submission {
    fn new(
        line_number: u64,
        chat: &Chat,
        to: &Target,
        text: String,
        level: Level,
        extras: &Extras,
    ) -> Self {
        let chat = chat.clone();
        let to = to.clone();
        let extras = extras.clone();
        let future = async move { chat.submit_with(to, &text, level, extras).await };
        Self { line_number, future: Box::pin(future) }
    }
}

/// Tracks what becomes of the lines of standard input, and prints their receipts and refusals.
struct InputProgress {
    restored: RestoredMessages,
    /// The error, if the outbox could not be written.
    outbox_error: Option<String>,
    /// How many lines were read, which is also the number of the latest line.
    lines_read: u64,
    /// How many lines were invalid or have failed.
    refused: u64,
    /// The line number of each submitted message that is not acknowledged yet.
    unacknowledged: BTreeMap<Ticket, u64>,
    /// The line number of each message that is stored, but not replicated yet.
    stored: BTreeMap<Ticket, u64>,
}

impl InputProgress {
    const fn new(restored: RestoredMessages) -> Self {
        Self {
            restored,
            outbox_error: None,
            lines_read: 0,
            refused: 0,
            unacknowledged: BTreeMap::new(),
            stored: BTreeMap::new(),
        }
    }

    /// Whether every submitted or restored message is acknowledged or has failed.
    fn is_all_answered(&self) -> bool {
        self.unacknowledged.is_empty() && self.restored.unacknowledged.is_empty()
    }

    /// Whether any submitted or restored message is stored, but not replicated yet.
    fn awaits_replication(&self) -> bool {
        !self.stored.is_empty() || !self.restored.stored.is_empty()
    }

    /// Stops tracking a message, and returns its line number.
    fn remove(&mut self, ticket: Ticket) -> Option<u64> {
        self.unacknowledged.remove(&ticket).or_else(|| self.stored.remove(&ticket))
    }

    /// Counts a line of the input, and returns the text to send. Returns `None` if the line is
    /// blank, or if it is invalid, which is reported.
    fn on_line(&mut self, out: Printer, line: InputLine) -> Result<Option<String>, Trouble> {
        // A blank line is counted too, so that receipts match the input's line numbers.
        self.lines_read += 1;

        let reason = match line {
            Ok(text) if text.trim().is_empty() => return Ok(None),
            Ok(text) => match check_text(&text) {
                Ok(()) => return Ok(Some(text)),
                Err(reason) => reason,
            },
            Err(reason) => reason,
        };

        let may_be_posted = false;
        let code = Some(ErrorReason::Invalid);
        let refusal = RefusedObject::new(self.lines_read, &reason, may_be_posted, code);
        self.report_refusal(out, &refusal)?;
        Ok(None)
    }

    /// Reports a line whose message has failed. `ticket` is `None` if submitting it failed.
    fn report_failure(
        &mut self,
        out: Printer,
        line_number: u64,
        ticket: Option<Ticket>,
        failure: &Failure,
    ) -> Result<(), Trouble> {
        // The default ticket stands for the session as a whole.
        let code = self.restored.chat.why(ticket.unwrap_or_default(), failure);
        let reason = failure.to_string();
        let may_be_posted = !failure.is_certain();
        self.report_refusal(out, &RefusedObject::new(line_number, &reason, may_be_posted, code))
    }

    /// Counts a refused line, and reports it on both standard error and standard output.
    fn report_refusal(&mut self, out: Printer, refusal: &RefusedObject<'_>) -> Result<(), Trouble> {
        self.refused += 1;
        let RefusedObject { line, reason, .. } = refusal;
        printer::print_error(&format!("line {line}: {reason}"));
        out.print(refusal, |_| format!("{line} refused"))
    }

    fn on_event(&mut self, out: Printer, event: Event) -> Result<(), Trouble> {
        if is_about_restored(&event) {
            return self.restored.on_event(out, &event);
        }

        match event {
            // These messages are now saved in the outbox. Report the last of their lines.
            Event::Kept(tickets) => {
                let line_numbers =
                    tickets.iter().filter_map(|ticket| self.unacknowledged.get(ticket));
                let Some(&last) = line_numbers.max() else { return Ok(()) };
                out.print_json(&PersistedObject::new(last))
            }
            // The outbox can't be written. Sending continues without it.
            Event::Unkept(reason) => {
                printer::note_event(&Event::Unkept(reason.clone()));
                self.outbox_error = Some(reason);
                Ok(())
            }
            Event::State(state) => {
                let Some(line_number) = self.remove(state.ticket) else { return Ok(()) };
                if state.level == Level::Stored {
                    self.stored.insert(state.ticket, line_number);
                }
                print_receipt(out, line_number, &state)
            }
            Event::Failed { ticket, failure } => {
                let Some(line_number) = self.remove(ticket) else { return Ok(()) };
                self.report_failure(out, line_number, Some(ticket), &failure)
            }
            Event::Ended(Some(failure)) => Err(failure.into()),
            event => {
                printer::note_event(&event);
                Ok(())
            }
        }
    }

    /// The command's result. It is an error if any message was not acknowledged, or if the outbox
    /// could not be written. `is_submitting` says that one more line never reached the session.
    fn result(&self, is_submitting: bool) -> Result<(), Trouble> {
        let unsent_lines =
            self.unacknowledged.len() as u64 + u64::from(is_submitting) + self.refused;
        let unsent_restored = self.restored.unsent_count();
        if unsent_lines == 0 && unsent_restored == 0 {
            // An outbox error was already printed when it happened.
            return if self.outbox_error.is_some() { Err(Trouble::Silent) } else { Ok(()) };
        }

        let chat = &self.restored.chat;
        let mut text = format!("{unsent_lines} of {} lines were not acknowledged", self.lines_read);
        if unsent_restored > 0 {
            text += &format!(", nor were {unsent_restored} of earlier");
        }
        text += &chat.troubles();

        let has_working_outbox = chat.keeps() && self.outbox_error.is_none();
        let waiting = self.unacknowledged.len() + self.restored.unacknowledged.len();
        if has_working_outbox && waiting > 0 {
            text += &format!("; {waiting} of them are sent at the next start with this --state");
        }
        Err(Trouble::Say(text))
    }
}

/// Runs `send ROOM --stdin`. Lines are submitted in order, without waiting for their receipts.
pub async fn stdin(
    context: &CommandContext,
    room: &str,
    level: Level,
    extras: &ExtrasArgs,
) -> Result<(), Trouble> {
    let to = target(room)?;
    let out = context.out;
    let (chat, mut events) = start_session(context).await?;
    let extras = resolve_extras(&chat, &to, extras).await;
    let extras = extras.inspect_err(|_| printer::note_ready_events(&mut events))?;
    chat.keep_recipients().await;
    tokio::spawn(warn_if_room_is_new(chat.clone(), to.clone()));

    let (line_sender, mut input) = mpsc::channel(INPUT_CHANNEL_CAPACITY);
    tokio::spawn(line_reader::read(TEXT_BYTES_MAX, line_sender));

    let mut progress = InputProgress::new(RestoredMessages::announce(&chat));
    // The next line is only read once the previous one has been submitted.
    let mut submitting: Option<Submission> = None;
    // Set when the input ends.
    let mut ack_deadline: Option<Instant> = None;
    loop {
        let has_input_ended = ack_deadline.is_some();
        if has_input_ended && submitting.is_none() && progress.is_all_answered() {
            break;
        }

        let wants_line = !has_input_ended && submitting.is_none();
        let submit = async {
            match &mut submitting {
                Some(Submission { future, .. }) => future.await,
                None => std::future::pending().await,
            }
        };

        tokio::select! { biased;
            Some(event) = events.next() => progress.on_event(out, event)?,
            submitted = submit => {
                let Some(Submission { line_number, .. }) = submitting.take() else { continue };
                match submitted {
                    Ok(ticket) => {
                        progress.unacknowledged.insert(ticket, line_number);
                    }
                    Err(failure) => progress.report_failure(out, line_number, None, &failure)?,
                }
            }
            received = input.recv(), if wants_line => match received.transpose()? {
                None => ack_deadline = Some(Instant::now() + ACK_TIMEOUT),
                Some(line) => {
                    let Some(text) = progress.on_line(out, line)? else { continue };
                    let number = progress.lines_read;
                    if let Some(warning) = mention_warning(&to, &text) {
                        printer::note(&format!("line {number}: {warning}"));
                    }
                    submitting = Some(Submission::new(number, &chat, &to, text, level, &extras));
                }
            },
            // `select!` evaluates even a disabled branch's future, hence the placeholder.
            () = sleep_until(ack_deadline.unwrap_or_else(Instant::now)), if has_input_ended => {
                break;
            }
        }
    }

    wait_until_all_replicated(out, level, &mut progress, &mut events).await?;
    chat.leave_cluster().await;
    progress.result(submitting.is_some())
}

async fn warn_if_room_is_new(chat: Chat, to: Target) {
    if let Some(warning) = crate::commands::rooms::new_room_warning(&chat, &to).await {
        printer::note(&warning);
    }
}

/// Waits up to [`REPLICATION_TIMEOUT`] for the messages that are only stored to be replicated. If
/// `level` asks for replication and the client may still move, waits up to [`MOVE_TIMEOUT`].
async fn wait_until_all_replicated(
    out: Printer,
    level: Level,
    progress: &mut InputProgress,
    events: &mut Events,
) -> Result<(), Trouble> {
    let began = Instant::now();
    let replication_deadline = began + REPLICATION_TIMEOUT;
    let move_deadline = began + MOVE_TIMEOUT;

    while progress.awaits_replication() {
        let event = match tokio::time::timeout_at(replication_deadline, events.next()).await {
            Ok(event) => event,
            Err(_timed_out) if level == Level::Replicated => {
                next_during_move(&progress.restored.chat, events, move_deadline).await
            }
            Err(_timed_out) => None,
        };
        let Some(event) = event else {
            note_if_cut_off(&progress.restored.chat);
            break;
        };
        progress.on_event(out, event)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, UdpSocket};

    use chatty_client::{Cluster, IdentityAt, Options};
    use chatty_net::Authority;
    use chatty_protocol::id::ClusterId;

    use super::*;

    fn error_of(progress: &InputProgress, is_submitting: bool) -> Option<String> {
        match progress.result(is_submitting) {
            Ok(()) => None,
            Err(Trouble::Say(text)) => Some(text),
            Err(other) => Some(format!("{other:?}")),
        }
    }

    #[tokio::test]
    async fn stdin_fails_unless_every_line_is_at_least_stored() {
        let silent_server = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let cluster = Cluster {
            id: None,
            authority: Authority::generate(ClusterId::new(1)).unwrap().fingerprint(),
            servers: vec![],
            seeds: vec![silent_server.local_addr().unwrap().to_string()],
            folder: None,
        };
        let options = Options { identity: IdentityAt::Nowhere, ..Options::default() };
        let (chat, _events) = Chat::start(&cluster, options).await.unwrap();
        let mut progress = InputProgress::new(RestoredMessages::announce(&chat));
        progress.lines_read = 3;

        progress.stored.insert(Ticket(1), 1);
        assert_eq!(error_of(&progress, false), None);

        progress.outbox_error = Some("the disk is full".into());
        assert_eq!(error_of(&progress, false).unwrap(), "Silent");

        // A stored line is still tracked, because the next server may refuse it.
        assert_eq!(progress.remove(Ticket(1)), Some(1));
        progress.refused += 1;
        assert_eq!(error_of(&progress, false).unwrap(), "1 of 3 lines were not acknowledged");

        progress.unacknowledged.insert(Ticket(2), 2);
        assert_eq!(error_of(&progress, true).unwrap(), "3 of 3 lines were not acknowledged");
    }
}
