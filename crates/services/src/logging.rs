//! The server's log: lines of text or JSON on standard error, each with the server's name.
//!
//! A write to standard error blocks if nobody reads it, which must not stall the server. So each
//! line goes into a bounded queue, and a separate *writer thread* writes it out. A running server
//! writes to standard error and standard output only through this module.
//!
//! Most lines come from the `tracing` macros, through the logger that `start` installs. Panics,
//! [`announce`] and `write_stderr` bypass that logger and its level, but use the same queue.

mod queue;

use std::backtrace::{Backtrace, BacktraceStatus};
use std::fmt;
use std::io::{self, IsTerminal, Write};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Duration;

use chatty_core::id::ServerName;
use serde::Serialize;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime, SystemTime};

use crate::config::{LogConfig, LogFormat};
use crate::system::systemd;
use queue::{Entry, Queue};

/// How long [`flush`] waits for the queued lines to be written.
const FLUSH_LIMIT: Duration = Duration::from_secs(1);

/// The log of this process, once [`start`] has run.
static LOG: OnceLock<Log> = OnceLock::new();

/// What the functions of this module need once logging has started.
struct Log {
    server: ServerName,
    format: LogFormat,
    /// The current log level, as the configuration gives it, such as
    /// `warn,chatty_server::links=debug`.
    level: Mutex<String>,
    set_filter: SetFilter,
    queue: Queue,
}

/// Replaces the logger's filter, and returns whether that succeeded.
type SetFilter = Box<dyn Fn(EnvFilter) -> bool + Send + Sync>;

/// Starts logging. A second call in a process changes nothing.
///
/// # Errors
/// The writer thread cannot be created.
pub(crate) fn start(name: &ServerName, config: &LogConfig) -> io::Result<()> {
    let server = name.clone();
    let format = config.format;
    let queue = Queue::start(move |entry| write_entry(&server, format, entry))?;
    let builder = tracing_subscriber::fmt()
        .with_env_filter(build_filter(&config.level))
        .with_target(false)
        // Otherwise the logger would report write errors on standard error, and panic when that
        // fails too.
        .log_internal_errors(false);

    // The two formats have different types, so each arm installs its own logger.
    let installed = match config.format {
        LogFormat::Human => {
            let builder = builder
                .with_ansi(io::stderr().is_terminal())
                .with_timer(NamedTimer(name.clone()))
                .with_writer(QueueWriter { queue: queue.clone(), json_head: None })
                .with_filter_reloading();
            let handle = builder.reload_handle();
            let set_filter: SetFilter = Box::new(move |filter| handle.reload(filter).is_ok());
            builder.try_init().map(|()| set_filter)
        }
        LogFormat::Json => {
            let builder = builder
                .json()
                .flatten_event(true)
                .with_writer(QueueWriter {
                    queue: queue.clone(),
                    json_head: Some(format!("{{\"server\":\"{name}\",")),
                })
                .with_filter_reloading();
            let handle = builder.reload_handle();
            let set_filter: SetFilter = Box::new(move |filter| handle.reload(filter).is_ok());
            builder.try_init().map(|()| set_filter)
        }
    };

    // An error means that a logger is already installed.
    let Ok(set_filter) = installed else { return Ok(()) };
    let level = Mutex::new(config.level.clone());
    let _ = LOG.set(Log { server: name.clone(), format, level, set_filter, queue });

    install_panic_hook();
    Ok(())
}

/// Sends panic messages through the queue. The default hook writes to standard error directly,
/// which can block.
fn install_panic_hook() {
    std::panic::set_hook(Box::new(|panic| {
        let thread = std::thread::current();
        let mut message = format!("thread '{}' {panic}", thread.name().unwrap_or("<unnamed>"));
        let backtrace = Backtrace::capture();
        if backtrace.status() == BacktraceStatus::Captured {
            message += &format!("\n{backtrace}");
        }
        write_stderr(json_line("ERROR", &message).unwrap_or(message));
    }));
}

/// Writes one entry of the queue, on the writer thread. Errors are ignored, because there is
/// nowhere to report them.
fn write_entry(server: &ServerName, format: LogFormat, entry: Entry) {
    let _ = match entry {
        Entry::Stderr(line) => write_unqueued(&line),
        Entry::Stdout(line) => io::stdout().write_all(&line),
        Entry::Dropped(count) => {
            let message =
                format!("{count} log lines were dropped: the log is not read fast enough");

            // This warning is formatted by hand, to look like the logger's lines.
            let line = match format {
                LogFormat::Human => {
                    timestamp().map(|now| format!("{now} {server}  WARN {message}"))
                }
                LogFormat::Json => format_json(server, "WARN", &message),
            };
            write_unqueued((line.unwrap_or(message) + "\n").as_bytes())
        }
    };
}

/// Writes a line directly to standard error, which may block. Under systemd, the line gets a prefix
/// that gives its priority, if it needs one.
fn write_unqueued(line: &[u8]) -> io::Result<()> {
    io::stderr().write_all(&[systemd::priority_prefix(line).as_bytes(), line].concat())
}

/// Prints a line on standard output, whatever the log level is. Does nothing before logging has
/// started.
pub fn announce(message: String) {
    let Some(log) = LOG.get() else { return };
    let line = json_line("INFO", &message).unwrap_or(message) + "\n";
    log.queue.push(Entry::Stdout(line.into_bytes()));
}

/// Writes a line on standard error, whatever the log level is, and waits until it is written. Once
/// logging has started, the wait lasts at most [`FLUSH_LIMIT`].
pub(crate) fn write_stderr(line: impl fmt::Display) {
    let Some(log) = LOG.get() else {
        let _ = write_unqueued(format!("{line}\n").as_bytes());
        return;
    };
    log.queue.push(Entry::Stderr(format!("{line}\n").into_bytes()));
    flush();
}

/// Waits up to [`FLUSH_LIMIT`] for queued lines to be written. Call it before the process exits.
pub(crate) fn flush() {
    if let Some(log) = LOG.get() {
        log.queue.flush(FLUSH_LIMIT);
    }
}

/// Sets the log level. Returns whether it changed.
pub(crate) fn set_level(level: &str) -> bool {
    let Some(log) = LOG.get() else { return false };
    let mut current = log.level.lock().unwrap_or_else(PoisonError::into_inner);
    if *current == level {
        return false;
    }

    let is_set = (log.set_filter)(build_filter(level));
    if is_set {
        level.clone_into(&mut current);
    }
    is_set
}

/// Converts a log level into the logger's filter. An invalid level gives the default filter.
fn build_filter(level: &str) -> EnvFilter {
    // quinn_udp logs failed sends. Such a failure only means that the peer is down, which is
    // logged elsewhere.
    EnvFilter::try_new(format!("quinn_udp=error,{}", for_all_crates(level))).unwrap_or_default()
}

/// Applies each directive for `chatty_server` in a log level to all three crates of the server. For
/// example, `chatty_server::links=debug` also yields `chatty_services::links=debug` and
/// `chatty_runtime::links=debug`.
fn for_all_crates(level: &str) -> String {
    let expand = |directive: &str| match directive.strip_prefix("chatty_server") {
        Some(rest) => format!("{directive},chatty_services{rest},chatty_runtime{rest}"),
        None => directive.to_owned(),
    };
    level.split(',').map(expand).collect::<Vec<_>>().join(",")
}

/// Formats a message that bypasses the logger as a JSON object, without a newline. Returns `None`
/// if the log format is text, or if logging has not started.
pub fn json_line(level: &str, message: &str) -> Option<String> {
    let log = LOG.get().filter(|log| log.format == LogFormat::Json)?;
    format_json(&log.server, level, message)
}

/// The fields of a JSON line that bypasses the logger. They are named as in the logger's lines.
#[derive(Serialize)]
struct JsonLine<'a> {
    server: &'a str,
    timestamp: String,
    level: &'a str,
    message: &'a str,
}

/// The current time, formatted as in the logger's lines. `SystemTime` is the logger's timer here,
/// and not the type from `std`.
fn timestamp() -> Option<String> {
    let mut timestamp = String::new();
    SystemTime.format_time(&mut Writer::new(&mut timestamp)).ok()?;
    Some(timestamp)
}

/// Formats a message as a JSON log line with the current time, without a newline.
fn format_json(server: &ServerName, level: &str, message: &str) -> Option<String> {
    let timestamp = timestamp()?;
    serde_json::to_string(&JsonLine { server: server.as_str(), timestamp, level, message }).ok()
}

/// Writes the time, followed by the server's name. That is how the name gets into each text line.
struct NamedTimer(ServerName);

impl FormatTime for NamedTimer {
    fn format_time(&self, to: &mut Writer<'_>) -> fmt::Result {
        SystemTime.format_time(to)?;
        write!(to, " {}", self.0)
    }
}

/// The logger's output, which passes each formatted line to the queue.
struct QueueWriter {
    queue: Queue,
    /// The text that replaces the opening brace of a JSON line, such as `{"server":"s1",`. It puts
    /// the server's name before the other fields. `None` if the log format is text.
    json_head: Option<String>,
}

impl<'a> MakeWriter<'a> for QueueWriter {
    type Writer = &'a Self;
    fn make_writer(&'a self) -> &'a Self {
        self
    }
}

impl Write for &QueueWriter {
    /// Each call receives one whole line.
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let bytes = if let Some(head) = &self.json_head
            && let Some(fields) = line.strip_prefix(b"{")
        {
            [head.as_bytes(), fields].concat()
        } else {
            line.to_vec()
        };
        self.queue.push(Entry::Stderr(bytes));
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn level_of_chatty_server_applies_to_all_its_crates() {
        let subscriber = tracing_subscriber::fmt()
            .with_env_filter(build_filter("warn,chatty_server::links=debug"));
        tracing::subscriber::with_default(subscriber.finish(), || {
            assert!(
                tracing::enabled!(target: "chatty_runtime::links::dial", tracing::Level::DEBUG)
            );
            assert!(tracing::enabled!(target: "chatty_services::links", tracing::Level::DEBUG));
            assert!(!tracing::enabled!(target: "chatty_runtime::driver", tracing::Level::INFO));
        });
    }

    #[test]
    fn direct_message_is_one_json_object_with_the_log_fields() {
        let text = "it \"failed\"\nand has two lines";
        let line = format_json(&ServerName::new("s1").unwrap(), "ERROR", text).unwrap();
        assert!(line.starts_with("{\"server\":\"s1\",\"timestamp\":\"2"), "{line}");
        assert!(!line.contains('\n'), "{line}");
        let object: serde_json::Value = serde_json::from_str(&line).unwrap();
        assert_eq!((&object["level"], &object["message"]), (&"ERROR".into(), &text.into()));
    }
}
