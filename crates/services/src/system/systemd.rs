//! What systemd expects of a service: see `sd_notify(3)` and `sd-daemon(3)`.

use std::ffi::OsString;
use std::io;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::sync::LazyLock;

/// The exit code for a wrong configuration under a unit of `Type=notify`, which then does not restart.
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
    if let Err(error) =
        address.and_then(|to| UnixDatagram::unbound()?.send_to_addr(b"READY=1", &to))
    {
        tracing::warn!("cannot tell systemd that the server has started: {error}");
    }
}

/// What must precede a line on standard error: its priority, if that leads to the journal.
pub(crate) fn priority_prefix(line: &[u8]) -> &'static str {
    static IS_JOURNAL: LazyLock<bool> = LazyLock::new(|| {
        let stream = nix::sys::stat::fstat(io::stderr())
            .map(|stat| format!("{}:{}", stat.st_dev, stat.st_ino));
        stream.is_ok_and(|stream| std::env::var("JOURNAL_STREAM") == Ok(stream))
    });
    if !*IS_JOURNAL {
        return "";
    }

    let priority = |word: &[u8]| PRIORITIES.iter().find(|(level, _)| level.as_bytes() == word);
    line.split(|byte| b" \"".contains(byte)).find_map(priority).map_or("", |(_, prefix)| prefix)
}
