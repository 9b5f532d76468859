//! Piped mode: `chatty` without a subcommand, when standard input or output is not a terminal.
//!
//! A script writes one slash command or message on each line, such as `/join tea` and then `hello`.
//! Scripts depend on the grammar and the output, so both may be extended but never changed. Each
//! command finishes before the next line is read. Messages don't wait for each other's
//! acknowledgements.
//!
//! This file has the event loop. It passes input lines and the client's events to the [`Session`],
//! and prints the lines that the session produces. At the end of the input, it waits for the
//! remaining acknowledgements. The program fails if any message was rejected or is unacknowledged.

mod conversations;
mod echoes;
mod files;
mod format;
mod late_messages;
mod messages;
mod outage_reasons;
mod parser;
mod queries;
mod room_names;
mod session;
mod users;

use std::time::Duration;

use chatty_client::{Chat, Cluster, Direct, Events, MessageId};
use chatty_protocol::event::TEXT_BYTES_MAX;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::Trouble;
use crate::args::{Answers, Args};
use crate::commands::upload::delete_unfinished;
use crate::output::printer::{self, Paint, unacknowledged};
use parser::Command;
use session::{Rejected, Session};

/// How long a request waits for its response.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// The longest input line: the longest message, and space for a command before it.
const LINE_BYTES_MAX: usize = TEXT_BYTES_MAX + 1024;
/// How long to wait for acknowledgements at the end of the input, as `chatty send --stdin` does. A
/// command that waits for earlier messages gives up after the same time.
const EXIT_TIMEOUT: Duration = Duration::from_secs(45);
/// How often [`Session::tick`] runs.
const TICK: Duration = Duration::from_millis(400);

/// Runs piped mode until the input ends, a signal arrives or the client fails.
pub async fn run(args: &Args, cluster: &Cluster) -> Result<(), Trouble> {
    let mut options = args.options(Answers::Anywhere, REQUEST_TIMEOUT)?;
    // Receive the account's direct messages too.
    options.direct = Direct::Take;
    let (chat, events) = Chat::start_unattended(cluster, options).await?;
    let mut session = Session::new(chat.clone(), cluster.clone());
    session.allows_files = args.allow_files;
    session.report_outbox();
    let result = event_loop(chat.clone(), events, session).await;

    // The session still runs after an I/O error. Ending it saves what the next command needs.
    chat.leave_cluster().await;
    result
}

/// Describes the rejected messages for the final error.
fn describe_rejected(rejected: &Rejected) -> String {
    let summary = match rejected.count {
        1 => "1 line was not said".to_owned(),
        count => format!("{count} lines were not said, the first for this reason"),
    };
    let hint = if rejected.lacked_room { ", or use `chatty send ROOM --stdin`" } else { "" };
    format!("{summary}: {}{hint}", rejected.reason)
}

/// Handles input lines and events until the session is over, and then disconnects.
async fn event_loop(chat: Chat, mut events: Events, mut session: Session) -> Result<(), Trouble> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let (input_sender, mut input) = mpsc::channel(1);
    tokio::spawn(crate::commands::line_reader::read(LINE_BYTES_MAX, input_sender));

    let mut tick = tokio::time::interval(TICK);
    // When to stop waiting for acknowledgements. It is set by `/quit` or the end of the input.
    let mut exit_by: Option<Instant> = None;
    let mut has_client_ended = false;
    loop {
        // Start a command that has been waiting for earlier messages, if it is due.
        session.resume();
        print_output(&mut session)?;

        let is_exiting = exit_by.is_some();
        if is_exiting && session.is_idle() && session.unacknowledged() == 0 {
            break;
        }

        // `select!` evaluates the expression of a disabled branch too, so it always needs a value.
        let deadline = exit_by.unwrap_or_else(Instant::now);
        let wants_input = !is_exiting && session.accepts_input();
        tokio::select! { biased;
            _ = interrupt.recv() => break,
            _ = terminate.recv() => break,
            () = session.next_outcome() => {}
            activity = events.next_activity() => {
                let Some(activity) = activity else { break };
                let continues = session.on_activity(activity);
                if !continues {
                    has_client_ended = true;
                    break;
                }
            }
            _ = tick.tick() => session.tick(),
            line = input.recv(), if wants_input => {
                // An I/O error ends the program, but an unusable line is only reported.
                let command = match line.transpose()? {
                    Some(Ok(line)) => parser::parse(&line),
                    Some(Err(reason)) => Command::Invalid(reason),
                    None => Command::Quit,
                };
                let continues = session.execute(command);
                if !continues {
                    exit_by = Some(Instant::now() + EXIT_TIMEOUT);
                }
            }
            () = tokio::time::sleep_until(deadline), if is_exiting => break,
        }
    }

    session.flush_late();
    print_output(&mut session)?;

    let unacknowledged_count = session.unacknowledged();
    let mut errors = Vec::new();
    if let Some(message) = session.uploading {
        errors.push(cancel_upload(&chat, message).await);
    }
    if unacknowledged_count > 0 {
        errors.push(unacknowledged(unacknowledged_count, session.saved_count()));
    }
    if session.rejected.count > 0 {
        errors.push(describe_rejected(&session.rejected));
    }

    // Tell the server which direct messages were printed, so that they are not delivered again.
    session.marks.finish(&chat).await;
    chat.leave_cluster().await;

    if has_client_ended {
        // The session has already printed the reason.
        Err(Trouble::Silent)
    } else if errors.is_empty() {
        Ok(())
    } else {
        Err(Trouble::Say(errors.join("; ")))
    }
}

/// Tries to delete the message of a file that is not fully uploaded. Returns the error to report.
async fn cancel_upload(chat: &Chat, message: MessageId) -> String {
    let is_deleted = delete_unfinished(chat, message).await;
    if is_deleted {
        "the upload was cancelled; its message is deleted".to_owned()
    } else {
        format!("the upload was cancelled; its message {} remains", message.mid)
    }
}

/// Takes the lines that the session has queued, and prints them.
fn print_output(session: &mut Session) -> Result<(), Trouble> {
    let paint = Paint::of_stdout();
    while let Some(line) = session.output.pop_front() {
        let text: String = line.iter().map(|span| paint.text(span.colour, &span.text)).collect();
        printer::print(&text)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejected_lines_are_counted_with_the_first_reason() {
        let describe = |count, reason: &str, lacked_room| {
            describe_rejected(&Rejected { count, reason: reason.to_owned(), lacked_room })
        };
        assert_eq!(
            describe(1, "you are in no room; /join ROOM first", true),
            "1 line was not said: you are in no room; /join ROOM first, or use `chatty send ROOM \
             --stdin`"
        );
        assert_eq!(describe(2, "x", false), "2 lines were not said, the first for this reason: x");
    }
}
