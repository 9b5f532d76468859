//! What systemd expects of a service: a notification when it is ready (`sd_notify(3)`), and a
//! priority before each log line (`sd-daemon(3)`).

use std::ffi::OsString;
use std::io;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::sync::LazyLock;

/// The exit code for a wrong configuration under a unit of `Type=notify`, which then does not
/// restart.
pub const EXIT_CONFIG: u8 = 78;

/// The words that give a log line its level, and their priorities.
const PRIORITIES: [(&str, &str); 6] = [
    ("ERROR", "<3>"),
    ("chatty-server:", "<3>"),
    ("WARN", "<4>"),
    ("INFO", "<6>"),
    ("DEBUG", "<7>"),
    ("TRACE", "<7>"),
];

/// The socket of a unit of `Type=notify`.
pub fn notify_socket() -> Option<OsString> {
    std::env::var_os("NOTIFY_SOCKET")
}

/// Tells systemd that the start has succeeded.
pub(crate) fn notify_ready() {
    let Some(path) = notify_socket() else { return };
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

/// The priority to write before a log line. It is empty unless standard error goes to the journal.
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
