//! Prints the files that were uploaded in full, and of which no server has a good copy any more.

use chatty_client::identity::{IdentityFile, Kept, nick_in};
use chatty_client::{Cluster, query, sanitize};
use chatty_protocol::features::admin::file_status::{IncompleteFiles, LOST_LISTED_MAX};
use serde::Serialize;

use super::{TIMEOUT, Verdict, targets};
use crate::Trouble;
use crate::args::Args;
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

/// Asks again with the user's stored account, if the `anonymous` report lists no file. In a chat
/// with external members, servers list lost files only for full members. Returns `None` if there is
/// no such account, or no server has a report for it.
pub(super) async fn list_with_account(
    cluster: &Cluster,
    args: &Args,
    verdict: &Verdict,
    anonymous: &IncompleteFiles,
) -> Option<IncompleteFiles> {
    if !anonymous.listed.is_empty() {
        return None;
    }
    let account = load_account(cluster, args)?;

    for (name, address) in targets(cluster) {
        if verdict.incomplete.get(&name).is_none_or(|files| files.lost != anonymous.lost) {
            continue;
        }
        match query::incomplete_files_as(cluster, &address, TIMEOUT, &account).await {
            Ok(report) => return report.filter(|files| files.lost == anonymous.lost),
            Err(error) => {
                let error = sanitize::one_line(&error);
                printer::note(&format!(
                    "{name} did not list the lost files for your account: {error}"
                ));
            }
        }
    }
    None
}

/// The stored account that the arguments select, if there is one. `verify` never creates one.
fn load_account(cluster: &Cluster, args: &Args) -> Option<Kept> {
    let file = if let Some(path) = &args.identity {
        IdentityFile::new(path.clone())
    } else {
        let nick = args.nick.clone().unwrap_or_else(|| nick_in(cluster));
        IdentityFile::of(cluster, &nick).ok()?
    };
    file.load().ok().flatten()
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
             lists at most {LOST_LISTED_MAX} files, only in public rooms. If the chat has \
             external members, you must be logged in as a full member to see any."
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
