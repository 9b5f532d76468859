//! `send` and `dm`: one message, or a message for each line of standard input.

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
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use crate::Trouble;
use crate::args::{Answers, ExtrasArgs};
use crate::commands::run::{CommandContext, target};
use crate::commands::{line_reader, messages};
use crate::output::json::{PersistedObject, Receipt, RefusedObject, RestoredObject, target_name};
use crate::output::printer::{self, Printer};

/// How long to wait for acknowledgements after the input ends.
pub const ACK_TIMEOUT: Duration = Duration::from_secs(45);
/// How long to wait for messages that are only stored to be replicated.
const REPLICATION_TIMEOUT: Duration = Duration::from_secs(3);
/// How long to wait for them while the client may still move to a server with a majority. With the two seconds before
/// a `stored` receipt, that covers the ten which a move can take.
const MOVE_TIMEOUT: Duration = Duration::from_secs(8);
/// Explains what happens to an unacknowledged message that is in the outbox.
const SENT_LATER: &str = "; do not repeat the message: the next `send` with this --state sends it";

async fn start(context: &CommandContext) -> Result<(Chat, Events), Trouble> {
    let options = context.args.options(Answers::Anywhere, ACK_TIMEOUT)?;
    Ok(crate::commands::waiting::start(&context.cluster, options).await?)
}

/// The extras that the arguments ask for.
pub async fn resolve_extras(
    chat: &Chat,
    to: &Target,
    args: &ExtrasArgs,
) -> Result<Extras, Trouble> {
    let mut extras = Extras::new(find_parent(chat, to, args).await?, None).of_kind(Kind::Text);
    extras.is_thread_only = args.thread_only;
    extras.is_urgent = args.urgent;
    Ok(extras)
}

/// Looks up what the messages reply to. Without a server, a reply can't enter the outbox.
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

/// Checks the text of a message. `-` means all of standard input.
pub async fn read_text(argument: &str) -> Result<String, Trouble> {
    let text = match argument {
        "-" => line_reader::read_all(TEXT_BYTES_MAX).await?,
        text => text.to_owned(),
    };
    check_text(&text).map_err(Trouble::Say)?;
    Ok(text)
}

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

/// The messages that earlier runs left in the outbox, and their progress.
struct RestoredMessages {
    chat: Chat,
    /// Not acknowledged yet.
    open: BTreeMap<Ticket, Left>,
    /// Acknowledged as stored only.
    stored: BTreeMap<Ticket, Left>,
    refused: usize,
}

impl RestoredMessages {
    fn of(chat: &Chat) -> Self {
        let left: Vec<Left> = chat.left().to_vec();
        if !left.is_empty() {
            printer::note(&format!(
                "{} sent again from last time",
                printer::messages(left.len() as u64)
            ));
        }
        let open = left.into_iter().map(|left| (left.ticket, left)).collect();
        Self { chat: chat.clone(), open, stored: BTreeMap::new(), refused: 0 }
    }

    /// Handles an event if it concerns a restored message, and returns whether it did.
    fn on_event(&mut self, out: Printer, event: &Event) -> Result<bool, Trouble> {
        match event {
            Event::State(state) if state.ticket.is_restored() => {
                let open = self.open.remove(&state.ticket);
                let Some(left) = open.or_else(|| self.stored.remove(&state.ticket)) else {
                    return Ok(true);
                };

                out.print(&RestoredObject::of(&left, state), |_| {
                    let text = chatty_client::sanitize::one_line(&left.text);
                    format!("from last time: {} {text}", describe_state(state))
                })?;
                if state.level == Level::Stored {
                    self.stored.insert(left.ticket, left);
                }
                Ok(true)
            }
            Event::Failed { ticket, failure } if ticket.is_restored() => {
                if let Some(left) = self.open.remove(ticket).or_else(|| self.stored.remove(ticket))
                {
                    self.refused += 1;
                    let text = &left.text;
                    let room = target_name(&left.to);
                    printer::print_error(&format!(
                        "from last time, to {room}: {failure} ({text:?})"
                    ));
                    let reason = self.chat.why(*ticket, failure);
                    out.print_json(&RestoredObject::refused(&left, failure, reason))?;
                }
                Ok(true)
            }
            _ => Ok(false),
        }
    }

    /// Ends the session, which writes the outbox, and reports what has become of these messages until then.
    async fn end_session(&mut self, out: Printer, events: &mut Events) -> Result<(), Trouble> {
        let chat = self.chat.clone();
        let report = async {
            while let Some(event) = events.next().await {
                self.on_event(out, &event)?;
            }
            Ok(())
        };
        let (reported, ()) = tokio::join!(report, chat.leave_cluster());
        reported
    }
}

/// Sends one message. The text `-` means all of standard input.
async fn send_text(
    context: &CommandContext,
    to: Target,
    text: &str,
    level: Level,
    extras: &ExtrasArgs,
) -> Result<(), Trouble> {
    let out = context.out;
    let text = &read_text(text).await?;
    let (chat, mut events) = start(context).await?;
    let mut leftover = RestoredMessages::of(&chat);
    let extras = resolve_extras(&chat, &to, extras).await?;
    let sending = async {
        if extras.reply.is_some() {
            return chat.say_with(to.clone(), text, level, extras).await.map(|state| (state, None));
        }
        // Look the room up first, because sending creates it.
        let new_room = crate::commands::rooms::new_room_warning(&chat, &to);
        let (new_room, sending) =
            tokio::join!(new_room, chat.say_with(to.clone(), text, level, extras));
        sending.map(|state| (state, new_room))
    };
    let sending = tokio::time::timeout(ACK_TIMEOUT, sending);
    tokio::pin!(sending);

    // Behind this many restored messages, it may not be in the outbox yet.
    let mut is_stored = chat.keeps() && chat.left().len() < DRAFTS_MAX;
    let answer = loop {
        tokio::select! {
            sending = &mut sending => match sending {
                // A message that is refused individually is removed from the outbox.
                Ok(Err(failure)) if chat.state().ended.is_none() => {
                    leftover.end_session(out, &mut events).await?;
                    return Err(failure.into());
                }
                Ok(sending) => break sending.map_err(|failure| failure.to_string()),
                Err(_) => {
                    break Err(format!("the message was not acknowledged{}", chat.troubles()));
                }
            },
            Some(event) = events.next() => match event {
                Event::Ended(Some(failure)) => break Err(failure.to_string()),
                event => {
                    is_stored &= !matches!(event, Event::Unkept(_));
                    if !leftover.on_event(out, &event)? {
                        printer::note_event(&event);
                    }
                }
            },
        }
    };

    let (state, new_room) = match answer {
        Ok(sending) => sending,
        Err(error) if is_stored => {
            // The outbox is fully written once the session has ended, which requires dropping its
            // event stream.
            drop(events);
            chat.leave_cluster().await;
            return Err(Trouble::Say(format!("{error}{SENT_LATER}")));
        }
        Err(error) => return Err(Trouble::Say(error)),
    };

    let state = if state.level < level {
        follow_to_majority(out, state, &mut leftover, &mut events).await?
    } else {
        state
    };
    print_receipt(out, 1, &state)?;
    new_room.iter().for_each(|new| printer::note(new));

    let until = Instant::now() + ACK_TIMEOUT;
    while !leftover.open.is_empty() {
        match tokio::time::timeout_at(until, events.next()).await {
            Ok(Some(event)) if leftover.on_event(out, &event)? => {}
            Ok(Some(event)) => printer::note_event(&event),
            Ok(None) | Err(_) => break,
        }
    }

    chat.leave_cluster().await;
    match leftover.open.len() + leftover.refused {
        0 => Ok(()),
        count => Err(Trouble::Say(format!(
            "{} from last time not acknowledged",
            printer::messages(count as u64)
        ))),
    }
}

/// The next event, unless `until` passes or the client finds that it has no majority to move to.
async fn next_during_move(chat: &Chat, events: &mut Events, until: Instant) -> Option<Event> {
    tokio::select! { biased;
        event = events.next() => event,
        () = chat.majority_ruled_out() => None,
        () = sleep_until(until) => None,
    }
}

/// Explains why messages stay `stored`.
fn note_if_cut_off(chat: &Chat) {
    if chat.is_cut_off() {
        printer::note(CUT_OFF_NOTICE);
    }
}

/// Gives a message that is only stored the time to be replicated, and returns its last state. Its server may just have been
/// cut off, and after the program has ended, nobody would take the message to another one.
async fn follow_to_majority(
    out: Printer,
    stored: MessageState,
    leftover: &mut RestoredMessages,
    events: &mut Events,
) -> Result<MessageState, Trouble> {
    let until = Instant::now() + MOVE_TIMEOUT;
    while let Some(event) = next_during_move(&leftover.chat, events, until).await {
        match event {
            Event::State(state)
                if state.ticket == stored.ticket && state.level == Level::Replicated =>
            {
                return Ok(state);
            }
            Event::Failed { ticket, failure } if ticket == stored.ticket => {
                return Err(failure.into());
            }
            event if leftover.on_event(out, &event)? => {}
            event => printer::note_event(&event),
        }
    }
    note_if_cut_off(&leftover.chat);
    Ok(stored)
}

pub async fn one(
    context: &CommandContext,
    room: &str,
    text: &str,
    level: Level,
    extras: &ExtrasArgs,
) -> Result<(), Trouble> {
    send_text(context, target(room)?, text, level, extras).await
}

pub async fn dm(
    context: &CommandContext,
    nick: &str,
    text: &str,
    extras: &ExtrasArgs,
) -> Result<(), Trouble> {
    let nick = nick.strip_prefix('@').unwrap_or(nick);
    send_text(context, Target::Nick(nick.to_owned()), text, Level::Replicated, extras).await
}

type Submitting = Pin<Box<dyn Future<Output = Result<Ticket, Failure>>>>;

/// The input lines that are in flight.
struct PendingLines {
    leftover: RestoredMessages,
    /// The error, if the outbox could not be written.
    outbox_error: Option<String>,
    read: u64,
    refused: u64,
    /// Not acknowledged yet.
    open: BTreeMap<Ticket, u64>,
    /// Acknowledged as stored only.
    stored: BTreeMap<Ticket, u64>,
}

impl PendingLines {
    /// Reports a failed line. `ticket` is set if it was submitted.
    fn fail(
        &mut self,
        out: Printer,
        line: u64,
        ticket: Option<Ticket>,
        failure: &Failure,
    ) -> Result<(), Trouble> {
        let code = self.leftover.chat.why(ticket.unwrap_or_default(), failure);
        let reason = failure.to_string();
        let unsure = !failure.is_certain();
        self.refuse(out, &RefusedObject::new(line, &reason, unsure, code))
    }

    fn refuse(&mut self, out: Printer, refused: &RefusedObject<'_>) -> Result<(), Trouble> {
        self.refused += 1;
        let RefusedObject { line, reason, .. } = refused;
        printer::print_error(&format!("line {line}: {reason}"));
        out.print(refused, |_| format!("{line} refused"))
    }

    fn on_event(&mut self, out: Printer, event: Event) -> Result<(), Trouble> {
        if self.leftover.on_event(out, &event)? {
            return Ok(());
        }
        match event {
            Event::Kept(tickets) => {
                let line = tickets.iter().filter_map(|ticket| self.open.get(ticket)).max();
                line.map_or(Ok(()), |line| out.print_json(&PersistedObject::new(*line)))
            }
            Event::Unkept(reason) => {
                printer::note_event(&Event::Unkept(reason.clone()));
                self.outbox_error = Some(reason);
                Ok(())
            }
            Event::State(state) => {
                let line = self.open.remove(&state.ticket);
                let Some(line) = line.or_else(|| self.stored.remove(&state.ticket)) else {
                    return Ok(());
                };
                if state.level == Level::Stored {
                    self.stored.insert(state.ticket, line);
                }
                print_receipt(out, line, &state)
            }
            Event::Failed { ticket, failure } => {
                // A line that only one server has stored can still fail.
                let line = self.open.remove(&ticket).or_else(|| self.stored.remove(&ticket));
                line.map_or(Ok(()), |line| self.fail(out, line, Some(ticket), &failure))
            }
            Event::Ended(Some(failure)) => Err(failure.into()),
            event => {
                printer::note_event(&event);
                Ok(())
            }
        }
    }
}

pub async fn stdin(
    context: &CommandContext,
    room: &str,
    level: Level,
    extras: &ExtrasArgs,
) -> Result<(), Trouble> {
    let to = target(room)?;
    let out = context.out;
    let (chat, mut events) = start(context).await?;
    let extras = resolve_extras(&chat, &to, extras).await?;
    let asker = chat.clone();
    let room = to.clone();
    tokio::spawn(async move {
        crate::commands::rooms::new_room_warning(&asker, &room)
            .await
            .iter()
            .for_each(|new| printer::note(new));
    });
    let (read, mut input) = mpsc::channel(64);
    tokio::spawn(line_reader::read(TEXT_BYTES_MAX, read));

    let mut lines = PendingLines {
        leftover: RestoredMessages::of(&chat),
        outbox_error: None,
        read: 0,
        refused: 0,
        open: BTreeMap::new(),
        stored: BTreeMap::new(),
    };

    let mut submitting: Option<(u64, Submitting)> = None;
    let mut until: Option<Instant> = None;
    loop {
        let ended = until.is_some();
        let answered = lines.open.is_empty() && lines.leftover.open.is_empty();
        if ended && submitting.is_none() && answered {
            break;
        }

        let idle = !ended && submitting.is_none();
        let submit = async {
            match &mut submitting {
                Some((_, submit)) => submit.await,
                None => std::future::pending().await,
            }
        };

        tokio::select! { biased;
            Some(event) = events.next() => lines.on_event(out, event)?,
            submitted = submit => {
                let Some((line, _)) = submitting.take() else { continue };
                match submitted {
                    Ok(ticket) => {
                        lines.open.insert(ticket, line);
                    }
                    Err(failure) => lines.fail(out, line, None, &failure)?,
                }
            }
            line = input.recv(), if idle => match line.transpose()? {
                None => until = Some(Instant::now() + ACK_TIMEOUT),
                // A blank line is not sent. It is still counted, so that receipts match the file's
                // line numbers.
                Some(Ok(text)) if text.trim().is_empty() => lines.read += 1,
                Some(line) => {
                    lines.read += 1;
                    match line.and_then(|text| check_text(&text).map(|()| text)) {
                        Err(reason) => {
                            let code = Some(ErrorReason::Invalid);
                            lines.refuse(out, &RefusedObject::new(lines.read, &reason, false, code))?;
                        }
                        Ok(text) => {
                            let (chat, to, extras) = (chat.clone(), to.clone(), extras.clone());
                            let submit = async move { chat.submit_with(to, &text, level, extras).await };
                            submitting = Some((lines.read, Box::pin(submit)));
                        }
                    }
                }
            },
            () = sleep_until(until.unwrap_or_else(Instant::now)), if ended => break,
        }
    }

    wait_for_replication(out, level, &mut lines, &mut events).await?;
    let missing = lines.open.len() as u64 + u64::from(submitting.is_some()) + lines.refused;
    let left = lines.leftover.open.len() + lines.leftover.refused;
    chat.leave_cluster().await;

    if missing > 0 || left > 0 {
        let read = lines.read;
        let errors = chat.troubles();
        let before = if left > 0 { format!(", nor were {left} of earlier") } else { String::new() };
        let waiting = lines.open.len() + lines.leftover.open.len();
        let next = if chat.keeps() && lines.outbox_error.is_none() && waiting > 0 {
            format!("; {waiting} of them are sent at the next start with this --state")
        } else {
            String::new()
        };
        return Err(Trouble::Say(format!(
            "{missing} of {read} lines were not acknowledged{before}{errors}{next}"
        )));
    }
    lines.outbox_error.map_or(Ok(()), |_| Err(Trouble::Silent))
}

/// After everything is sent, waits briefly for messages that are still on only one disk.
async fn wait_for_replication(
    out: Printer,
    level: Level,
    lines: &mut PendingLines,
    events: &mut Events,
) -> Result<(), Trouble> {
    let began = Instant::now();
    while !(lines.stored.is_empty() && lines.leftover.stored.is_empty()) {
        let event = match tokio::time::timeout_at(began + REPLICATION_TIMEOUT, events.next()).await
        {
            Ok(event) => event,
            Err(_) if level == Level::Replicated => {
                next_during_move(&lines.leftover.chat, events, began + MOVE_TIMEOUT).await
            }
            Err(_) => None,
        };
        let Some(event) = event else {
            note_if_cut_off(&lines.leftover.chat);
            break;
        };
        lines.on_event(out, event)?;
    }
    Ok(())
}
