//! Piped mode: `chatty` without a command, when standard input or output is not a terminal.
//!
//! It reads commands and messages line by line. Scripts depend on its grammar and output, so both only grow.
//! Each command finishes before the next line is read.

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

use chatty_client::{Chat, Cluster, Direct, Events};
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
/// The longest input line: a command and a message.
const LINE_BYTES_MAX: usize = TEXT_BYTES_MAX + 1024;
/// How long to wait for acknowledgements at the end of the input, as in `send --stdin`.
const EXIT_TIMEOUT: Duration = Duration::from_secs(45);
/// How often to print late messages and outages, and to send read markers.
const TICK: Duration = Duration::from_millis(400);

pub async fn run(args: &Args, cluster: &Cluster) -> Result<(), Trouble> {
    let mut options = args.options(Answers::Anywhere, REQUEST_TIMEOUT)?;
    options.direct = Direct::Take;
    let (chat, events) = Chat::start_unattended(cluster, options).await?;
    let mut session = Session::new(chat.clone(), cluster.clone());
    session.allows_files = args.allow_files;
    session.report_outbox();
    event_loop(chat, events, session).await
}

fn summarize(rejected: &Rejected) -> String {
    let lines = match rejected.count {
        1 => "1 line was not said".to_owned(),
        count => format!("{count} lines were not said, the first for this reason"),
    };
    let instead = if rejected.lacked_room { ", or use `chatty send ROOM --stdin`" } else { "" };
    format!("{lines}: {}{instead}", rejected.reason)
}

async fn event_loop(chat: Chat, mut events: Events, mut session: Session) -> Result<(), Trouble> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let (read, mut input) = mpsc::channel(1);
    tokio::spawn(crate::commands::line_reader::read(LINE_BYTES_MAX, read));

    let mut tick = tokio::time::interval(TICK);
    let mut exit_by: Option<Instant> = None;
    let mut failed = false;
    loop {
        session.resume();
        print(&mut session)?;
        if exit_by.is_some() && session.is_idle() && session.unacknowledged() == 0 {
            break;
        }

        let deadline = exit_by.unwrap_or_else(Instant::now);
        let reads = exit_by.is_none() && session.accepts_input();
        let keep_running = tokio::select! { biased;
            _ = interrupt.recv() => false,
            _ = terminate.recv() => false,
            () = session.next_outcome() => true,
            activity = events.next_activity() => match activity {
                Some(activity) => {
                    let keep_running = session.on_activity(activity);
                    failed |= !keep_running;
                    keep_running
                }
                None => false,
            },
            _ = tick.tick() => {
                session.tick();
                true
            }
            line = input.recv(), if reads => {
                let keep_running = match line.transpose()? {
                    Some(Ok(line)) => session.execute(parser::parse(&line)),
                    Some(Err(reason)) => session.execute(Command::Invalid(reason)),
                    None => session.execute(Command::Quit),
                };
                if !keep_running {
                    exit_by = Some(Instant::now() + EXIT_TIMEOUT);
                }
                true
            }
            () = tokio::time::sleep_until(deadline), if exit_by.is_some() => false,
        };

        if !keep_running {
            break;
        }
    }

    session.flush_late();
    print(&mut session)?;
    let missing = session.unacknowledged();
    let mut errors = Vec::new();
    if let Some(message) = session.uploading {
        errors.push(if delete_unfinished(&chat, message).await {
            "the upload was cancelled; its message is deleted".to_owned()
        } else {
            format!("the upload was cancelled; its message {} remains", message.mid)
        });
    }

    if missing > 0 {
        errors.push(unacknowledged(missing, session.saved_count()));
    }
    if session.rejected.count > 0 {
        errors.push(summarize(&session.rejected));
    }

    session.marks.finish(&chat).await;
    chat.leave_cluster().await;
    match errors.as_slice() {
        _ if failed => Err(Trouble::Silent),
        [] => Ok(()),
        errors => Err(Trouble::Say(errors.join("; "))),
    }
}

fn print(session: &mut Session) -> Result<(), Trouble> {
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
        let of = |count, reason: &str, lacked_room| {
            summarize(&Rejected { count, reason: reason.to_owned(), lacked_room })
        };
        assert_eq!(
            of(1, "you are in no room; /join ROOM first", true),
            "1 line was not said: you are in no room; /join ROOM first, or use `chatty send ROOM \
             --stdin`"
        );
        assert_eq!(of(2, "x", false), "2 lines were not said, the first for this reason: x");
    }
}
