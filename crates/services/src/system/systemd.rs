//! Lets the server cooperate with systemd, when it runs as a systemd service.
//!
//! - The server tells systemd when it has started (`sd_notify(3)`).
//! - A log line that goes to the journal gets a prefix with its syslog priority, such as `<4>` for
//!   a warning (`sd-daemon(3)`).
//! - A special exit code keeps systemd from restarting a server whose configuration is wrong.

use std::ffi::OsString;
use std::io;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::sync::LazyLock;

/// The exit code of a server that runs under systemd and has a wrong configuration. chatty's unit
/// lists this code in `RestartPreventExitStatus`, so systemd doesn't restart the server.
pub const EXIT_CONFIG: u8 = 78;

/// Each word that shows a log line's level, with the prefix for that syslog priority.
const PRIORITIES: [(&str, &str); 6] = [
    ("ERROR", "<3>"),
    // A fatal error starts with the program's name instead of a level.
    ("chatty-server:", "<3>"),
    ("WARN", "<4>"),
    ("INFO", "<6>"),
    ("DEBUG", "<7>"),
    ("TRACE", "<7>"),
];

/// The address of the socket on which systemd awaits notifications, as it does for a unit of
/// `Type=notify`. `None` if systemd has provided no socket.
pub fn notify_socket() -> Option<OsString> {
    std::env::var_os("NOTIFY_SOCKET")
}

/// Tells systemd that the server has started. Does nothing if there is no notification socket.
pub(crate) fn notify_ready() {
    let Some(path) = notify_socket() else { return };

    // A leading `@` stands for Linux's abstract namespace, whose sockets are not files.
    let address = match path.as_encoded_bytes().strip_prefix(b"@") {
        Some(name) => SocketAddr::from_abstract_name(name),
        None => SocketAddr::from_pathname(&path),
    };

    let sent = address.and_then(|to| UnixDatagram::unbound()?.send_to_addr(b"READY=1", &to));
    if let Err(error) = sent {
        tracing::warn!("cannot tell systemd that the server has started: {error}");
    }
}

/// Whether standard error goes to the journal. systemd puts the device and inode of the journal's
/// stream in `JOURNAL_STREAM`.
fn is_stderr_the_journal() -> bool {
    let Ok(stat) = nix::sys::stat::fstat(io::stderr()) else { return false };
    let stream = format!("{}:{}", stat.st_dev, stat.st_ino);
    std::env::var("JOURNAL_STREAM") == Ok(stream)
}

/// The priority prefix to write before a log line, chosen by the line's first word that is in
/// [`PRIORITIES`]. It is empty if there is no such word, or if standard error is not the journal.
pub(crate) fn priority_prefix(line: &[u8]) -> &'static str {
    static IS_JOURNAL: LazyLock<bool> = LazyLock::new(is_stderr_the_journal);
    if !*IS_JOURNAL {
        return "";
    }

    // Quotes separate words too, so that the level of a JSON line is found.
    for word in line.split(|byte| matches!(byte, b' ' | b'"')) {
        if let Some(&(_, prefix)) = PRIORITIES.iter().find(|(level, _)| level.as_bytes() == word) {
            return prefix;
        }
    }
    ""
}
