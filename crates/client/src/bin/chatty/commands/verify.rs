//! `verify`: checks that all servers have the same data, and that every server's disk is healthy.
//!
//! 1. The servers are compared. Each reports a message count and a digest for every room, and how
//!    many files it has yet to fetch. They *agree* if the counts and digests are equal and no files
//!    are missing. Replication may be under way, so the comparison is repeated for a while.
//! 2. One server after another rereads its whole disk, and reports any damage.
//! 3. Files that no server has any more are reported as lost. Unfinished uploads are no problem.
//!
//! A server in another location may be behind NAT, so it is queried through a server that is linked
//! to it. [`Routes`] learns these routes from the answers of the first step.

mod lost_files;

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_client::query::{self, Route};
use chatty_client::{Cluster, sanitize};
use chatty_protocol::features::admin::file_status::{FileStatus, IncompleteFiles};
use chatty_protocol::session::Status;
use serde::Serialize;

use crate::Trouble;
use crate::args::Args;
use crate::commands::routes::Routes;
use crate::commands::status::DIRECT_MESSAGES;
use crate::commands::waiting;
use crate::output::printer::{self, Printer};

/// The timeout for each answer or progress report.
const TIMEOUT: Duration = Duration::from_secs(15);
/// How long servers that are still replicating have to converge.
const AGREEMENT_TIMEOUT: Duration = Duration::from_secs(10);
/// The interval between comparisons.
const POLL_INTERVAL: Duration = Duration::from_millis(300);

/// The JSON output for the check of one server's disk.
#[derive(Serialize)]
struct DiskObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    server: &'a str,
    /// How many events the server read.
    events: u64,
    /// Whether the server finished reading, and found no damage.
    sound: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    files: Option<FileStatus>,
}

/// The JSON output for the comparison of the servers.
#[derive(Serialize)]
struct AgreeObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    /// Whether all servers answered, and agree.
    equal: bool,
    /// How many servers answered.
    servers: usize,
    rooms: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a str>,
}

/// What the steps have found out. Servers are identified by name.
#[derive(Debug, Default)]
struct Verdict {
    /// Why the servers that answered don't agree: the first room that differs, or missing files.
    difference: Option<String>,
    /// The servers that did not answer during the comparison, each with the error.
    unreachable: BTreeMap<String, String>,
    /// The other servers that reported damage on their disks, or did not finish reading them.
    damaged: Vec<String>,
    /// The file counts of each server that has any files.
    files: BTreeMap<String, FileStatus>,
    /// Why files are incomplete, according to each server that has such files and can tell.
    incomplete: BTreeMap<String, IncompleteFiles>,
}

impl Verdict {
    /// The report of the server that knows of the most lost files, or `None` if no file is lost. A
    /// server only calls a file lost once it has heard from all others, so one report is enough.
    fn loss(&self) -> Option<&IncompleteFiles> {
        self.incomplete.values().filter(|files| files.lost > 0).max_by_key(|files| files.lost)
    }

    /// Whether no server can tell yet if some files are lost, although all servers run. That is so
    /// for a moment after a restart.
    fn is_loss_undecided(&self) -> bool {
        self.unreachable.is_empty()
            && !self.incomplete.is_empty()
            && self.incomplete.values().all(|files| files.undecided > 0)
    }

    /// Describes the problems in a cluster of this size. Returns `None` if there are none.
    fn describe(&self, server_count: usize) -> Option<String> {
        let mut problems = Vec::new();
        if self.difference.is_some() {
            problems.push("the servers' data differs".to_owned());
        }

        if self.unreachable.len() == server_count {
            problems.push("not verified: no server of the cluster answers".to_owned());
        } else if !self.unreachable.is_empty() {
            let names: Vec<&str> = self.unreachable.keys().map(String::as_str).collect();
            problems.push(format!("not verified: no answer from {}", names.join(", ")));
        }

        if !self.damaged.is_empty() {
            let names = self.damaged.join(", ");
            problems.push(format!("not verified: the disk of {names}"));
        }

        if let Some(files) = self.loss() {
            problems.push(format!("{} lost", printer::count(files.lost, "file is", "files are")));
        }
        if problems.is_empty() { None } else { Some(problems.join("; ")) }
    }
}

/// Compares the servers' data, then makes each reread its disk.
pub async fn run(cluster: &Cluster, args: &Args, out: Printer) -> Result<(), Trouble> {
    let mut routes = Routes::default();
    let mut verdict = compare_servers(cluster, out, &mut routes).await?;

    for (name, address) in targets(cluster) {
        let mut scan_progress = ScanProgress::default();
        let scan = match verdict.unreachable.get(&name) {
            Some(error) => Err(error.clone()),
            None => {
                let on_progress = |events| scan_progress.report(&name, events);
                let (route, timeout) = route_to(&routes, &name, &address);
                query::verify_by(cluster, route, timeout, on_progress).await
            }
        };

        let (events, problem) = match &scan {
            Ok(verified) => (verified.events, verified.damage.as_deref()),
            Err(error) => (0, Some(error.as_str())),
        };
        let is_healthy = problem.is_none();
        let files = verdict.files.get(&name).copied();
        let object = DiskObject {
            kind: "disk",
            server: &name,
            events,
            sound: is_healthy,
            reason: problem,
            files,
        };
        out.print(&object, |_| match problem {
            None => {
                format!("{name}: {}", describe_intact(events, files, verdict.incomplete.get(&name)))
            }
            Some(problem) => format!("{name}: {}", sanitize::one_line(problem)),
        })?;

        if !is_healthy && !verdict.unreachable.contains_key(&name) {
            verdict.damaged.push(name);
        }
    }

    // The damage that the servers have just found may have been in the last copy of a file.
    if !verdict.damaged.is_empty() {
        query_statuses(cluster, &mut routes, &mut verdict).await;
    }
    if let Some(files) = verdict.loss() {
        let for_account = lost_files::list_with_account(cluster, args, &verdict, files).await;
        lost_files::print(for_account.as_ref().unwrap_or(files), out)?;
    }

    match verdict.describe(targets(cluster).len()) {
        Some(problems) => Err(Trouble::Say(problems)),
        None => Ok(()),
    }
}

/// The route to a server, and its timeout. A known route through another server is preferred.
fn route_to<'a>(routes: &'a Routes, name: &'a str, address: &'a str) -> (Route<'a>, Duration) {
    routes.through(name).unwrap_or((Route::Direct(address), TIMEOUT))
}

/// Describes a disk without damage.
fn describe_intact(
    events: u64,
    files: Option<FileStatus>,
    incomplete: Option<&IncompleteFiles>,
) -> String {
    let Some(files) = files else { return format!("{events} events read, all intact") };
    let complete = printer::count(files.whole(), "file", "files");
    let mut text = format!("{events} events and {complete} read, all intact");

    // An older server doesn't say why files are incomplete. Lost files are reported at the end.
    let unfinished = incomplete.map_or(0, |incomplete| incomplete.unfinished);
    let undecided = incomplete.map_or(files.incomplete, |incomplete| incomplete.undecided);
    if unfinished > 0 {
        text += &format!("; {} not finished", printer::count(unfinished, "upload", "uploads"));
    }
    if undecided > 0 {
        let undecided = printer::count(undecided, "file", "files");
        text += &format!("; {undecided} not complete on any reachable server");
    }
    text
}

/// Names the servers that lack files which others have. Returns `None` if there are none.
fn missing_files(files: &BTreeMap<String, FileStatus>) -> Option<String> {
    let mut missing = Vec::new();
    for (name, status) in files {
        if status.to_fetch > 0 {
            let count = printer::count(status.to_fetch, "file", "files");
            missing.push(format!("{name} has yet to fetch {count}"));
        }
    }
    if missing.is_empty() { None } else { Some(missing.join(", ")) }
}

/// What the user has been shown about a server that is reading its disk.
#[derive(Default)]
struct ScanProgress {
    /// The latest event count that was printed.
    events: u64,
    /// Whether the notice about checking the rooms and files was printed.
    has_reported_rooms: bool,
}

impl ScanProgress {
    /// Prints a server's progress report, which is the number of events that it has read. The
    /// server repeats the last number while it checks the rooms and files. That phase is announced
    /// only once.
    fn report(&mut self, name: &str, events: u64) {
        if events > self.events {
            self.events = events;
            printer::note(&format!("{name}: {events} events read"));
        } else if !self.has_reported_rooms {
            self.has_reported_rooms = true;
            printer::note(&format!("{name}: checking the rooms and files"));
        }
    }
}

/// The name and address of each server to check. If no server's name is known, the seed addresses
/// stand in for the names.
fn targets(cluster: &Cluster) -> Vec<(String, String)> {
    if cluster.servers.is_empty() {
        return cluster.seeds.iter().map(|addr| (addr.clone(), addr.clone())).collect();
    }
    cluster.servers.iter().map(|server| (server.name.to_string(), server.addr.clone())).collect()
}

/// Compares the reachable servers until they agree, or until [`AGREEMENT_TIMEOUT`] has passed since
/// the first comparison. Prints the result.
async fn compare_servers(
    cluster: &Cluster,
    out: Printer,
    routes: &mut Routes,
) -> Result<Verdict, Trouble> {
    let mut verdict = Verdict::default();
    // Set after the first round of queries, which an unreachable server can make slow.
    let mut deadline = None;
    loop {
        let statuses = query_statuses(cluster, routes, &mut verdict).await;
        let now = tokio::time::Instant::now();
        let has_time_left = now < *deadline.get_or_insert(now + AGREEMENT_TIMEOUT);

        verdict.difference = first_difference(&statuses).or_else(|| missing_files(&verdict.files));
        let is_unsettled = verdict.difference.is_some() || verdict.is_loss_undecided();
        if is_unsettled && has_time_left {
            tokio::time::sleep(POLL_INTERVAL).await;
            continue;
        }

        print_agreement(&verdict, &statuses, out)?;
        return Ok(verdict);
    }
}

/// Asks one server after another for its status, and returns the answers. Updates the verdict's
/// files and unreachable servers. A server that is already unreachable is not asked again.
async fn query_statuses(
    cluster: &Cluster,
    routes: &mut Routes,
    verdict: &mut Verdict,
) -> Vec<Status> {
    let mut statuses = Vec::new();
    verdict.files.clear();
    verdict.incomplete.clear();
    for (name, address) in targets(cluster) {
        if verdict.unreachable.contains_key(&name) {
            continue;
        }

        let (route, timeout) = route_to(routes, &name, &address);
        let response = query::short_status(cluster, route, timeout);
        match waiting::with_notice(&format!("{name} does not answer yet"), response).await {
            Ok(answer) => {
                // Only a server that was reached directly can pass queries on to others.
                let was_direct = routes.through(&name).is_none();
                if was_direct {
                    routes.learn(&address, &answer);
                }
                statuses.push(answer.status);
                if let Some(incomplete) = answer.incomplete_files {
                    verdict.incomplete.insert(name.clone(), incomplete);
                }
                if let Some(files) = answer.files {
                    verdict.files.insert(name, files);
                }
            }
            Err(error) => {
                verdict.unreachable.insert(name, error);
            }
        }
    }
    statuses
}

/// The summary for servers that have the same data.
fn describe_agreement(servers: usize, rooms: usize) -> String {
    // Even without any listed room, the direct messages and the unlisted rooms were compared.
    let rooms = match rooms {
        0 => "all messages".to_owned(),
        _ => printer::count(rooms as u64, "room", "rooms"),
    };
    match servers {
        1 => format!("1 server is consistent in {rooms}"),
        many => format!("{many} servers agree on {rooms}"),
    }
}

/// How many rooms a server lists. Direct messages and rooms that are not visible to everyone are
/// combined in one entry, which doesn't count as a room.
fn room_count(status: &Status) -> usize {
    status.rooms.iter().filter(|room| room.room != DIRECT_MESSAGES).count()
}

/// Prints the result of the comparison. `statuses` are those of the servers that answered.
fn print_agreement(verdict: &Verdict, statuses: &[Status], out: Printer) -> Result<(), Trouble> {
    let servers = statuses.len();
    let rooms = statuses.first().map_or(0, room_count);

    let mut problems: Vec<String> = verdict.difference.iter().cloned().collect();
    for (name, error) in &verdict.unreachable {
        problems.push(format!("{name} does not answer: {error}"));
    }
    let reason = if problems.is_empty() { None } else { Some(problems.join("; ")) };
    let object = AgreeObject {
        kind: "agreement",
        equal: reason.is_none(),
        servers,
        rooms,
        reason: reason.as_deref(),
    };

    out.print(&object, |_| {
        let mut lines: Vec<_> =
            problems.iter().map(|problem| sanitize::one_line(problem)).collect();
        // If some servers are unreachable, the summary needs at least two that were compared.
        if verdict.difference.is_none() && (servers > 1 || problems.is_empty()) {
            lines.insert(0, describe_agreement(servers, rooms));
        }
        lines.join("\n")
    })?;
    Ok(())
}

/// Compares the first server with each of the others, and describes the first room that differs.
/// Returns `None` if all have the same rooms with the same contents.
fn first_difference(statuses: &[Status]) -> Option<String> {
    let (first, rest) = statuses.split_first()?;
    let first_rooms = room_contents(first);
    for other in rest {
        let other_rooms = room_contents(other);
        for room in first_rooms.keys().chain(other_rooms.keys()) {
            let in_first = first_rooms.get(room);
            let in_other = other_rooms.get(room);
            if in_first != in_other {
                // In a chat with external members, this entry stands for all rooms too.
                let what = match room.as_str() {
                    DIRECT_MESSAGES => "a direct conversation or an unlisted room".to_owned(),
                    room => format!("room {room}"),
                };
                return Some(format!(
                    "{what} differs: {} has {}, {} has {}",
                    first.server,
                    describe_contents(in_first),
                    other.server,
                    describe_contents(in_other)
                ));
            }
        }
    }
    None
}

/// What one server has of a room.
#[derive(PartialEq, Eq)]
struct RoomContents {
    messages: u64,
    /// A hash of the messages. Equal digests mean equal histories.
    digest: u64,
}

/// A server's rooms, by name.
fn room_contents(status: &Status) -> BTreeMap<String, RoomContents> {
    let mut rooms = BTreeMap::new();
    for room in &status.rooms {
        let contents = RoomContents { messages: room.messages, digest: room.digest };
        rooms.insert(room.room.clone(), contents);
    }
    rooms
}

fn describe_contents(contents: Option<&RoomContents>) -> String {
    let Some(RoomContents { messages, digest }) = contents else { return "nothing".into() };
    format!("{} ({digest:016x})", printer::messages(*messages))
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::{Origin, RequestId, ServerId, ServerName};
    use chatty_protocol::session::{RoomDigest, ServerState};
    use chatty_protocol::types::disk_health::DiskHealth;
    use chatty_protocol::vector::Vector;

    use super::*;

    #[test]
    fn summary_uses_singular_for_one() {
        assert_eq!(describe_agreement(1, 1), "1 server is consistent in 1 room");
        assert_eq!(describe_agreement(3, 1), "3 servers agree on 1 room");
        assert_eq!(describe_agreement(2, 0), "2 servers agree on all messages");
    }

    /// A server's status with these rooms, message counts and digests.
    fn status_with(server: &str, rooms: &[(&str, u64, u64)]) -> Status {
        let room = |(room, messages, digest): &(&str, u64, u64)| RoomDigest {
            room: (*room).to_owned(),
            messages: *messages,
            digest: *digest,
        };
        Status {
            request: RequestId(1),
            server: ServerName::new(server).unwrap(),
            disk: ServerId::new(1),
            origin: Origin::new(1),
            state: ServerState::Ready,
            standing: DiskHealth::Sound,
            links: Vec::new(),
            vector: Vector::new(),
            rooms: rooms.iter().map(room).collect(),
            more: false,
            lag: 0,
            sessions: 0,
            uptime_s: 0,
            certificate_ends_ms: None,
        }
    }

    #[test]
    fn direct_messages_are_no_room() {
        let status = status_with("s1", &[("lobby", 2, 7), ("tea", 1, 9), (DIRECT_MESSAGES, 3, 1)]);
        assert_eq!(room_count(&status), 2);
    }

    #[test]
    fn difference_in_the_combined_entry_names_no_room() {
        let all = [("s1", 3), ("s2", 4)]
            .map(|(server, messages)| status_with(server, &[(DIRECT_MESSAGES, messages, 1)]));
        let difference = first_difference(&all).unwrap();
        assert!(difference.starts_with("a direct conversation or an unlisted room differs"));
    }

    #[test]
    fn servers_that_show_the_same_do_not_differ() {
        let rooms = [("lobby", 2, 7), ("tea", 1, 9)];
        let all = ["s1", "s2", "s3"].map(|server| status_with(server, &rooms));
        assert_eq!(first_difference(&all), None);
        assert_eq!(first_difference(&all[..1]), None);
        assert_eq!(first_difference(&[]), None);
    }

    #[test]
    fn the_first_room_that_two_servers_show_differently_is_named() {
        let first = status_with("s1", &[("lobby", 2, 7), ("tea", 1, 9)]);
        let differs = |rooms| {
            let all = [first.clone(), first.clone(), status_with("s3", rooms)];
            first_difference(&all).unwrap_or_default()
        };
        assert_eq!(
            differs(&[("lobby", 1, 6), ("tea", 1, 9)]),
            "room lobby differs: s1 has 2 messages (0000000000000007), s3 has 1 message \
             (0000000000000006)"
        );
        assert_eq!(
            differs(&[("lobby", 2, 8), ("tea", 1, 9)]),
            "room lobby differs: s1 has 2 messages (0000000000000007), s3 has 2 messages \
             (0000000000000008)",
            "equal counts with different digests are a difference"
        );
        assert_eq!(
            differs(&[("lobby", 2, 7)]),
            "room tea differs: s1 has 1 message (0000000000000009), s3 has nothing"
        );
        assert_eq!(
            differs(&[("lobby", 2, 7), ("tea", 1, 9), ("zoo", 3, 1)]),
            "room zoo differs: s1 has nothing, s3 has 3 messages (0000000000000001)"
        );
    }

    #[test]
    fn verdict_describes_each_problem() {
        let unreachable = |names: &[&str]| {
            names.iter().map(|name| ((*name).to_owned(), "no answer in 15 s".to_owned())).collect()
        };
        let describe = |verdict: Verdict| verdict.describe(3);
        assert_eq!(describe(Verdict::default()), None);
        let all = Verdict { unreachable: unreachable(&["s1", "s2", "s3"]), ..Verdict::default() };
        assert_eq!(describe(all).unwrap(), "not verified: no server of the cluster answers");
        let one = Verdict { unreachable: unreachable(&["s2"]), ..Verdict::default() };
        assert_eq!(describe(one).unwrap(), "not verified: no answer from s2");
        let both = Verdict {
            difference: Some("room lobby differs".into()),
            unreachable: unreachable(&["s2"]),
            damaged: vec!["s3".into()],
            ..Verdict::default()
        };
        assert_eq!(
            describe(both).unwrap(),
            "the servers' data differs; not verified: no answer from s2; not verified: the disk of s3"
        );
    }
}
