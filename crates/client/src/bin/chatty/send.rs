//! `send` and `dm`: one message, or a message for each line of standard input.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use chatty_client::{Chat, Event, Events, Failure, Left, Level, MessageState, Target, Ticket, Why};
use chatty_core::client::DRAFTS_MAX;
use chatty_core::event::TEXT_BYTES_MAX;
use chatty_core::session::check_text;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use crate::Trouble;
use crate::args::Answers;
use crate::commands::{Run, target};
use crate::lines;
use crate::objects::{KeptObject, LeftObject, Receipt, RefusedObject, place};
use crate::out::{self, Out};

/// How long to wait for acknowledgements after the input ends.
const PATIENCE: Duration = Duration::from_secs(45);
/// How long to wait for messages that are only stored to be replicated.
const REPLICATION_PATIENCE: Duration = Duration::from_secs(3);
/// Explains what happens to an unacknowledged message that is in the outbox.
const SENT_LATER: &str = "; do not repeat the message: the next `send` with this --state sends it";

async fn start(run: &Run) -> Result<(Chat, Events), Trouble> {
    let options = run.args.options(Answers::Anywhere, PATIENCE)?;
    Ok(crate::patience::start(&run.cluster, options).await?)
}

fn put_receipt(out: Out, line: u64, state: &MessageState) -> Result<(), Trouble> {
    out.put(&Receipt::of(line, state), |paint| {
        let ms = state.elapsed.as_secs_f64() * 1e3;
        format!("{line} {} {}", words(state), paint.quiet(&format!("{ms:.1} ms")))
    })
}

fn words(state: &MessageState) -> String {
    match state.level {
        Level::Stored => format!("stored on {} ({} on disk)", state.server, state.replicas),
        Level::Replicated => format!("replicated ({} on disk)", state.replicas),
    }
}

/// The messages that earlier runs left in the outbox, and their progress.
struct Leftover {
    chat: Chat,
    /// Not acknowledged yet.
    open: BTreeMap<Ticket, Left>,
    /// Acknowledged as stored only.
    stored: BTreeMap<Ticket, Left>,
    refused: usize,
}

impl Leftover {
    fn of(chat: &Chat) -> Self {
        let left: Vec<Left> = chat.left().to_vec();
        if !left.is_empty() {
            out::note(&format!("{} sent again from last time", out::messages(left.len() as u64)));
        }
        let open = left.into_iter().map(|left| (left.ticket, left)).collect();
        Self { chat: chat.clone(), open, stored: BTreeMap::new(), refused: 0 }
    }

    /// Handles an event if it concerns a restored message, and returns whether it did.
    fn on_event(&mut self, out: Out, event: &Event) -> Result<bool, Trouble> {
        match event {
            Event::State(state) if state.ticket.is_restored() => {
                let open = self.open.remove(&state.ticket);
                let Some(left) = open.or_else(|| self.stored.remove(&state.ticket)) else {
                    return Ok(true);
                };
                out.put(&LeftObject::of(&left, state), |_| {
                    let text = chatty_client::safe::one_line(&left.text);
                    format!("from last time: {} {text}", words(state))
                })?;
                if state.level == Level::Stored {
                    self.stored.insert(left.ticket, left);
                }
                Ok(true)
            }
            Event::Failed { ticket, failure } if ticket.is_restored() => {
                if let Some(left) = self.open.remove(ticket) {
                    self.refused += 1;
                    let (text, room) = (&left.text, place(&left.to));
                    out::complain(&format!("from last time, to {room}: {failure} ({text:?})"));
                    let why = self.chat.why(*ticket, failure);
                    out.put_json(&LeftObject::refused(&left, failure, why))?;
                }
                Ok(true)
            }
            _ => Ok(false),
        }
    }
}

/// Sends one message. The text `-` means all of standard input.
async fn say(run: &Run, to: Target, text: &str, level: Level) -> Result<(), Trouble> {
    let out = run.out;
    let input;
    let text = if text == "-" {
        input = lines::whole(TEXT_BYTES_MAX).await?;
        input.as_str()
    } else {
        text
    };
    check_text(text).map_err(Trouble::Say)?;
    let (chat, mut events) = start(run).await?;
    let mut leftover = Leftover::of(&chat);
    let said = async {
        // Look the room up first, because sending creates it.
        let new_room = crate::names::new_room(&chat, &to);
        let (new_room, said) = tokio::join!(new_room, chat.say(to.clone(), text, level));
        said.map(|state| (state, new_room))
    };
    let said = tokio::time::timeout(PATIENCE, said);
    tokio::pin!(said);
    // Behind this many restored messages, it may not be in the outbox yet.
    let mut is_kept = chat.keeps() && chat.left().len() < DRAFTS_MAX;
    let answer = loop {
        tokio::select! {
            said = &mut said => match said {
                // A message that is refused individually is removed from the outbox.
                Ok(Err(failure)) if chat.state().ended.is_none() => return Err(failure.into()),
                Ok(said) => break said.map_err(|failure| failure.to_string()),
                Err(_) => {
                    break Err(format!("the message was not acknowledged{}", chat.troubles()));
                }
            },
            Some(event) = events.next() => match event {
                Event::Ended(Some(failure)) => break Err(failure.to_string()),
                event => {
                    is_kept &= !matches!(event, Event::Unkept(_));
                    if !leftover.on_event(out, &event)? {
                        out::note_event(&event);
                    }
                }
            },
        }
    };
    let (state, new_room) = match answer {
        Ok(said) => said,
        Err(why) if is_kept => {
            // The outbox is fully written once the session has ended, which requires dropping its
            // event stream.
            drop(events);
            chat.leave_cluster().await;
            return Err(Trouble::Say(format!("{why}{SENT_LATER}")));
        }
        Err(why) => return Err(Trouble::Say(why)),
    };
    put_receipt(out, 1, &state)?;
    new_room.iter().for_each(|new| out::note(new));
    let until = Instant::now() + PATIENCE;
    while !leftover.open.is_empty() {
        match tokio::time::timeout_at(until, events.next()).await {
            Ok(Some(event)) if leftover.on_event(out, &event)? => {}
            Ok(Some(event)) => out::note_event(&event),
            Ok(None) | Err(_) => break,
        }
    }
    chat.leave_cluster().await;
    match leftover.open.len() + leftover.refused {
        0 => Ok(()),
        count => Err(Trouble::Say(format!(
            "{} from last time not acknowledged",
            out::messages(count as u64)
        ))),
    }
}

pub async fn one(run: &Run, room: &str, text: &str, level: Level) -> Result<(), Trouble> {
    say(run, target(room)?, text, level).await
}

pub async fn dm(run: &Run, nick: &str, text: &str) -> Result<(), Trouble> {
    let nick = nick.strip_prefix('@').unwrap_or(nick);
    say(run, Target::Nick(nick.to_owned()), text, Level::Replicated).await
}

type Submitting = Pin<Box<dyn Future<Output = Result<Ticket, Failure>>>>;

/// The input lines that are in flight.
struct Lines {
    leftover: Leftover,
    /// The error, if the outbox could not be written.
    unkept: Option<String>,
    read: u64,
    refused: u64,
    /// Not acknowledged yet.
    open: BTreeMap<Ticket, u64>,
    /// Acknowledged as stored only.
    stored: BTreeMap<Ticket, u64>,
}

impl Lines {
    /// Reports a failed line. `ticket` is set if it was submitted.
    fn fail(
        &mut self,
        out: Out,
        line: u64,
        ticket: Option<Ticket>,
        failure: &Failure,
    ) -> Result<(), Trouble> {
        let why = self.leftover.chat.why(ticket.unwrap_or_default(), failure);
        let (reason, unsure) = (failure.to_string(), !failure.is_certain());
        self.refuse(out, &RefusedObject::new(line, &reason, unsure, why))
    }

    fn refuse(&mut self, out: Out, refused: &RefusedObject<'_>) -> Result<(), Trouble> {
        self.refused += 1;
        let RefusedObject { line, reason, .. } = refused;
        out::complain(&format!("line {line}: {reason}"));
        out.put(refused, |_| format!("{line} refused"))
    }

    fn on_event(&mut self, out: Out, event: Event) -> Result<(), Trouble> {
        if self.leftover.on_event(out, &event)? {
            return Ok(());
        }
        match event {
            Event::Kept(tickets) => {
                let line = tickets.iter().filter_map(|ticket| self.open.get(ticket)).max();
                line.map_or(Ok(()), |line| out.put_json(&KeptObject::new(*line)))
            }
            Event::Unkept(why) => {
                out::note_event(&Event::Unkept(why.clone()));
                self.unkept = Some(why);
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
                put_receipt(out, line, &state)
            }
            Event::Failed { ticket, failure } => match self.open.remove(&ticket) {
                Some(line) => self.fail(out, line, Some(ticket), &failure),
                None => Ok(()),
            },
            Event::Ended(Some(failure)) => Err(failure.into()),
            event => {
                out::note_event(&event);
                Ok(())
            }
        }
    }
}

pub async fn stdin(run: &Run, room: &str, level: Level) -> Result<(), Trouble> {
    let (to, out) = (target(room)?, run.out);
    let (chat, mut events) = start(run).await?;
    let (asker, room) = (chat.clone(), to.clone());
    tokio::spawn(async move {
        crate::names::new_room(&asker, &room).await.iter().for_each(|new| out::note(new));
    });
    let (read, mut input) = mpsc::channel(64);
    tokio::spawn(lines::read(TEXT_BYTES_MAX, read));
    let mut lines = Lines {
        leftover: Leftover::of(&chat),
        unkept: None,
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
                None => until = Some(Instant::now() + PATIENCE),
                // A blank line is not sent. It is still counted, so that receipts match the file's
                // line numbers.
                Some(Ok(text)) if text.trim().is_empty() => lines.read += 1,
                Some(line) => {
                    lines.read += 1;
                    match line.and_then(|text| check_text(&text).map(|()| text)) {
                        Err(reason) => {
                            let why = Some(Why::Invalid);
                            lines.refuse(out, &RefusedObject::new(lines.read, &reason, false, why))?;
                        }
                        Ok(text) => {
                            let (chat, to) = (chat.clone(), to.clone());
                            let submit = async move { chat.submit(to, &text, level).await };
                            submitting = Some((lines.read, Box::pin(submit)));
                        }
                    }
                }
            },
            () = sleep_until(until.unwrap_or_else(Instant::now)), if ended => break,
        }
    }
    wait_for_replication(out, &mut lines, &mut events).await?;
    let missing = lines.open.len() as u64 + u64::from(submitting.is_some()) + lines.refused;
    let left = lines.leftover.open.len() + lines.leftover.refused;
    chat.leave_cluster().await;
    if missing > 0 || left > 0 {
        let (read, troubles) = (lines.read, chat.troubles());
        let before = if left > 0 { format!(", nor were {left} of earlier") } else { String::new() };
        let waiting = lines.open.len() + lines.leftover.open.len();
        let next = if chat.keeps() && lines.unkept.is_none() && waiting > 0 {
            format!("; {waiting} of them are sent at the next start with this --state")
        } else {
            String::new()
        };
        return Err(Trouble::Say(format!(
            "{missing} of {read} lines were not acknowledged{before}{troubles}{next}"
        )));
    }
    lines.unkept.map_or(Ok(()), |_| Err(Trouble::Silent))
}

/// After everything is sent, waits briefly for messages that are still on only one disk.
async fn wait_for_replication(
    out: Out,
    lines: &mut Lines,
    events: &mut Events,
) -> Result<(), Trouble> {
    let until = Instant::now() + REPLICATION_PATIENCE;
    while !(lines.stored.is_empty() && lines.leftover.stored.is_empty()) {
        match tokio::time::timeout_at(until, events.next()).await {
            Ok(Some(event)) => lines.on_event(out, event)?,
            Ok(None) | Err(_) => break,
        }
    }
    Ok(())
}
