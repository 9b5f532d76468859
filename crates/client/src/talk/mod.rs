//! A session line by line: for scripts, and with `--plain` for a person whose terminal or screen reader wants
//! no full screen. What scripts read here changes only with a reason.

mod asks;
mod echoes;
mod late;
mod look;
mod names;
mod orders;
mod outage;
mod people;
mod places;
mod reading;
mod talker;
mod words;

use std::time::Duration;

use chatty_client::{Chat, Cluster, Direct, Events};
use chatty_core::event::TEXT_BYTES_MAX;
use chatty_view::grammar::password_at;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::mpsc;
use tokio::time::Instant;
use unicode_width::UnicodeWidthStr as _;

use crate::Trouble;
use crate::args::{Answers, Args};
use crate::lines::NOT_UTF8;
use crate::out::{self, Paint, unacknowledged};
use places::NOWHERE;
use talker::{Talker, Unsaid};
use words::Said;

/// How long a question of the session waits for its answer.
const PATIENCE: Duration = Duration::from_secs(15);
/// The longest line, in bytes: a command and a text.
const LINE_BYTES_MAX: usize = TEXT_BYTES_MAX + 1024;
/// How many bytes of a line a terminal hands over. It drops the rest without a word.
const TYPED_BYTES_MAX: usize = 4095;
/// Said of a line that it may have cut.
const CUT: &str = "not said: your terminal hands over 4095 bytes of a line and drops the rest; `chatty send ROOM -` \
                   says a longer text";
/// How often late lines and an outage are told of, and servers what was shown.
const TICK: Duration = Duration::from_millis(400);

/// Who writes the lines, and reads the answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reader {
    /// Somebody at a terminal. He sees what became of each line before he writes the next one.
    Person,
    /// A program, which has written what follows already.
    Program,
}

impl Reader {
    /// On leaving, what was said and not acknowledged is waited for so long: for a program as in
    /// `send --stdin`.
    const fn goodbye(self) -> Duration {
        match self {
            Self::Person => Duration::from_secs(3),
            Self::Program => Duration::from_secs(45),
        }
    }

    /// The longest line, in bytes.
    const fn line_bytes_max(self) -> usize {
        match self {
            // One more would pass for a carriage return.
            Self::Person => TYPED_BYTES_MAX - 2,
            Self::Program => LINE_BYTES_MAX,
        }
    }

    /// What is wrong with a line that is no text.
    fn unread(self, why: String) -> String {
        if self == Self::Person && why != NOT_UTF8 { CUT.to_owned() } else { why }
    }
}

pub async fn run(args: &Args, cluster: &Cluster) -> Result<(), Trouble> {
    let mut options = args.options(Answers::Anywhere, PATIENCE)?;
    options.direct = Direct::Take;
    let (reader, (chat, events)) = if crate::has_person() {
        (Reader::Person, Chat::start(cluster, options).await?)
    } else {
        (Reader::Program, Chat::start_unattended(cluster, options).await?)
    };
    let mut talker = Talker::new(chat.clone(), cluster.clone(), reader);
    talker.greet_outbox();
    if reader == Reader::Person {
        talker.greet();
    }
    talk(chat, events, talker, reader).await
}

fn unsaid(unsaid: &Unsaid) -> String {
    let lines = match unsaid.count {
        1 => "1 line was not said".to_owned(),
        count => format!("{count} lines were not said, the first for this reason"),
    };
    let instead = if unsaid.why == NOWHERE { ", or use `chatty send ROOM --stdin`" } else { "" };
    format!("{lines}: {}{instead}", unsaid.why)
}

/// Lines in, lines out.
async fn talk(
    chat: Chat,
    mut events: Events,
    mut talker: Talker,
    reader: Reader,
) -> Result<(), Trouble> {
    let mut ends = Ends::of(reader)?;
    let (read, mut input) = mpsc::channel(1);
    tokio::spawn(crate::lines::read(reader.line_bytes_max(), read));
    let mut tick = tokio::time::interval(TICK);
    let mut until: Option<Instant> = None;
    let mut failed = false;
    loop {
        print(&mut talker)?;
        if until.is_some() && talker.is_idle() && talker.unanswered() == 0 {
            break;
        }
        let deadline = until.unwrap_or_else(Instant::now);
        let reads = until.is_none() && talker.takes_more();
        let goes_on = tokio::select! { biased;
            said = ends.next() => said.is_some_and(|said| talker.said(said)),
            () = talker.answer() => true,
            event = events.next() => match event {
                Some(event) => {
                    let goes_on = talker.on_event(event);
                    failed |= !goes_on;
                    goes_on
                }
                None => false,
            },
            _ = tick.tick() => {
                talker.tick();
                true
            }
            line = input.recv(), if reads => {
                let goes_on = match line.transpose()? {
                    Some(Ok(line)) => {
                        if reader == Reader::Person && password_at(&line).is_some() {
                            erase_echo(&line)?;
                        }
                        let said = match reader {
                            Reader::Person => words::typed(&line),
                            Reader::Program => words::parse(&line),
                        };
                        // What a program has written for another place is not said in front.
                        if reader == Reader::Program && matches!(said, Said::Astray(_)) {
                            talker.places.go_astray();
                        }
                        talker.said(said)
                    }
                    Some(Err(why)) => talker.said(Said::Wrong(reader.unread(why))),
                    None => talker.said(Said::Quit),
                };
                if !goes_on {
                    until = Some(Instant::now() + reader.goodbye());
                }
                true
            }
            () = tokio::time::sleep_until(deadline), if until.is_some() => false,
        };
        if !goes_on {
            break;
        }
    }
    talker.show_late();
    print(&mut talker)?;
    let missing = talker.unanswered();
    let mut troubles = Vec::new();
    if missing > 0 {
        troubles.push(unacknowledged(missing, talker.kept()));
    }
    // A person was told at once.
    if reader == Reader::Program && talker.unsaid.count > 0 {
        troubles.push(unsaid(&talker.unsaid));
    }
    talker.tell_read().await;
    talker.marks.finish(&chat).await;
    chat.leave_cluster().await;
    match troubles.as_slice() {
        _ if failed => Err(Trouble::Silent),
        [] => Ok(()),
        troubles => Err(Trouble::Say(troubles.join("; "))),
    }
}

/// What ends the session at once.
struct Ends {
    terminate: Signal,
    interrupt: Signal,
    /// Of a program it is left to itself, or to `nohup`.
    hangup: Option<Signal>,
}

impl Ends {
    fn of(reader: Reader) -> std::io::Result<Self> {
        let hangup = match reader {
            Reader::Person => Some(signal(SignalKind::hangup())?),
            Reader::Program => None,
        };
        let terminate = signal(SignalKind::terminate())?;
        Ok(Self { terminate, interrupt: signal(SignalKind::interrupt())?, hangup })
    }

    /// Waits for one of them, and gives what it says, if somebody typed it. Cancelling loses nothing.
    async fn next(&mut self) -> Option<Said> {
        let Self { terminate, interrupt, hangup } = self;
        let hangup = async {
            match hangup {
                Some(hangup) => hangup.recv().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            _ = interrupt.recv() => Some(Said::Quit),
            _ = terminate.recv() => None,
            _ = hangup => None,
        }
    }
}

/// Erases a line that the user has just entered. The terminal echoes it before this program can read it.
fn erase_echo(line: &str) -> Result<(), Trouble> {
    let columns = crossterm::terminal::size().map_or(0, |(columns, _)| usize::from(columns));
    if columns == 0 || std::env::var("TERM").is_ok_and(|term| term == "dumb") {
        return Ok(());
    }
    // Move up over the line's rows, then erase to the end of the screen.
    out::print(&format!("\x1b[{}F\x1b[J(hidden)", line.width().div_ceil(columns)))
}

fn print(talker: &mut Talker) -> Result<(), Trouble> {
    let paint = Paint::of_stdout();
    while let Some(line) = talker.shows.pop_front() {
        let text: String = line.iter().map(|piece| paint.text(piece.colour, &piece.text)).collect();
        out::print(&text)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lines::Lines;

    #[test]
    fn lines_that_were_not_said_are_counted_and_the_first_reason_is_told() {
        let of = |count, why: &str| unsaid(&Unsaid { count, why: why.to_owned() });
        assert_eq!(
            of(1, NOWHERE),
            "1 line was not said: you are in no room; /join ROOM first, or use `chatty send ROOM \
             --stdin`"
        );
        assert_eq!(of(2, "x"), "2 lines were not said, the first for this reason: x");
    }

    #[tokio::test]
    async fn whoever_types_ctrl_c_is_there_and_whose_terminal_is_closed_need_not_be() {
        use nix::sys::signal::{Signal, raise};
        let sent = [(Signal::SIGINT, Some(Said::Quit)), (Signal::SIGHUP, None)];
        for (signal, said) in sent {
            let mut ends = Ends::of(Reader::Person).unwrap();
            raise(signal).unwrap();
            assert_eq!(ends.next().await, said);
        }
    }

    #[test]
    fn of_a_line_that_the_terminal_has_cut_nothing_is_said() {
        let read = |bytes: &[u8]| {
            let typed = [bytes, b"\n"].concat();
            let read = Lines::new(Reader::Person.line_bytes_max()).push(&typed).pop().unwrap();
            read.map_err(|why| Reader::Person.unread(why))
        };
        assert!(read(&[b'x'; TYPED_BYTES_MAX - 1]).is_ok());
        assert_eq!(read(&[b'x'; TYPED_BYTES_MAX]), Err(CUT.into()));
        assert_eq!(read(b"caf\xe9"), Err(NOT_UTF8.into()));
    }
}
