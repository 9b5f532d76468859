//! Prints the files that were uploaded in full, and of which no server has a good copy any more.

use chatty_client::sanitize;
use chatty_protocol::features::admin::file_status::{IncompleteFiles, LOST_LISTED_MAX};
use serde::Serialize;

use crate::Trouble;
use crate::output::printer::{self, Printer};

const ADVICE: &str = "Copy each lost file back from a backup, have its sender attach it again, or \
                      delete its message with `chatty delete-message ROOM ID`.";

/// The JSON output for the lost files.
#[derive(Serialize)]
struct LostObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    count: u64,
    /// The oldest of those in public rooms.
    files: Vec<LostFile<'a>>,
    action: &'static str,
}

#[derive(Serialize)]
struct LostFile<'a> {
    room: &'a str,
    mid: String,
}

/// Prints the lost files in a server's report, and what to do about them.
pub(super) fn print(report: &IncompleteFiles, out: Printer) -> Result<(), Trouble> {
    let files = report.listed.iter().map(|(room, mid)| LostFile { room, mid: mid.to_string() });
    let object =
        LostObject { kind: "lost", count: report.lost, files: files.collect(), action: ADVICE };
    out.print(&object, |_| describe(&object))
}

fn describe(lost: &LostObject<'_>) -> String {
    let mut lines = Vec::new();
    for LostFile { room, mid } in &lost.files {
        lines.push(sanitize::one_line(&format!("lost: the file of message {mid} in {room}")));
    }

    let unlisted = lost.count.saturating_sub(lost.files.len() as u64);
    if unlisted > 0 {
        let files = printer::count(unlisted, "file", "files");
        lines.push(format!(
            "lost: {files} not listed here; see the servers' logs. Anyone can run `verify`, so it \
             lists at most {LOST_LISTED_MAX} files, only in public rooms, and none if the chat has \
             external members."
        ));
    }

    lines.push(ADVICE.to_owned());
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unlisted_files_come_with_every_reason_and_where_to_find_them() {
        let lost = LostObject { kind: "lost", count: 4, files: Vec::new(), action: ADVICE };

        let text = describe(&lost);

        for part in ["4 files not listed", "servers' logs", "public rooms", "external members"] {
            assert!(text.contains(part), "{text}");
        }
    }
}
