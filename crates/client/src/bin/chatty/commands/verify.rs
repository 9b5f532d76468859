//! `verify`: checks that every server's disk is healthy and that all servers have the same data.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_client::query::{self, Route};
use chatty_client::{Cluster, sanitize};
use chatty_protocol::features::admin::file_status::FileStatus;
use chatty_protocol::session::Status;
use serde::Serialize;

use crate::Trouble;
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
    events: u64,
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
    equal: bool,
    servers: usize,
    rooms: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a str>,
}

/// What is wrong with the cluster as a whole.
#[derive(Debug, Default)]
struct Verdict {
    /// The first difference between two servers that answered.
    difference: Option<String>,
    /// Servers that did not answer, and why.
    unreachable: BTreeMap<String, String>,
    /// Servers that answered but whose disks are not healthy.
    damaged: Vec<String>,
    /// The files of each server that has any.
    files: BTreeMap<String, FileStatus>,
}

impl Verdict {
    /// Describes the problems, given the total number of servers. Returns `None` if there are none.
    fn describe(&self, servers: usize) -> Option<String> {
        let mut problems = Vec::new();
        if self.difference.is_some() {
            problems.push("the servers' data differs".to_owned());
        }

        if self.unreachable.len() == servers {
            problems.push("not verified: no server of the cluster answers".to_owned());
        } else if !self.unreachable.is_empty() {
            let names: Vec<&str> = self.unreachable.keys().map(String::as_str).collect();
            problems.push(format!("not verified: no answer from {}", names.join(", ")));
        }

        if !self.damaged.is_empty() {
            let names = self.damaged.join(", ");
            problems.push(format!("not verified: the disk of {names}"));
        }
        if problems.is_empty() { None } else { Some(problems.join("; ")) }
    }
}

/// Compares the servers' data, then makes each reread its disk.
pub async fn run(cluster: &Cluster, out: Printer) -> Result<(), Trouble> {
    let mut routes = Routes::default();
    let mut verdict = agreement(cluster, out, &mut routes).await?;
    for (name, addr) in targets(cluster) {
        let mut scan_progress = ScanProgress::default();
        let verified = match verdict.unreachable.get(&name) {
            Some(cause) => Err(cause.clone()),
            None => {
                let progress = |events| scan_progress.report(&name, events);
                let (route, timeout) =
                    routes.through(&name).unwrap_or((Route::Direct(&addr), TIMEOUT));
                query::verify_by(cluster, route, timeout, progress).await
            }
        };

        let (events, reason) = match &verified {
            Ok(verified) => (verified.events, verified.damage.as_deref()),
            Err(cause) => (0, Some(cause.as_str())),
        };
        let is_healthy = reason.is_none();
        let files = verdict.files.get(&name).copied();
        let object =
            DiskObject { kind: "disk", server: &name, events, sound: is_healthy, reason, files };
        out.print(&object, |_| match reason {
            None => format!("{name}: {}", describe_intact(events, files)),
            Some(cause) => format!("{name}: {}", sanitize::one_line(cause)),
        })?;
        if !is_healthy && !verdict.unreachable.contains_key(&name) {
            verdict.damaged.push(name);
        }
    }

    match verdict.describe(targets(cluster).len()) {
        Some(problems) => Err(Trouble::Say(problems)),
        None => Ok(()),
    }
}

fn describe_intact(events: u64, files: Option<FileStatus>) -> String {
    let Some(files) = files else { return format!("{events} events read, all intact") };
    let count = |files| printer::count(files, "file", "files");
    let read = format!("{events} events and {} read, all intact", count(files.whole()));
    match files.incomplete {
        0 => read,
        some => format!("{read}; {} not complete on any reachable server", count(some)),
    }
}

/// Names the servers that lack files which others have.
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

/// The progress that was reported for a server that is still reading.
#[derive(Default)]
struct ScanProgress {
    events: u64,
    has_reported_rooms: bool,
}

impl ScanProgress {
    /// Reports each new event count once, then that the rooms and files are being checked.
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

/// Checks whether all reachable servers agree at some point within [`AGREEMENT_TIMEOUT`] of the
/// first comparison. A server that doesn't answer is not asked again.
async fn agreement(
    cluster: &Cluster,
    out: Printer,
    routes: &mut Routes,
) -> Result<Verdict, Trouble> {
    let mut verdict = Verdict::default();
    let mut deadline = None;
    loop {
        let mut all = Vec::new();
        verdict.files.clear();
        for (name, addr) in targets(cluster) {
            if verdict.unreachable.contains_key(&name) {
                continue;
            }

            let (route, timeout) = routes.through(&name).unwrap_or((Route::Direct(&addr), TIMEOUT));
            let response = query::full_status(cluster, route, timeout);
            match waiting::with_notice(&format!("{name} does not answer yet"), response).await {
                Ok(answer) => {
                    if routes.through(&name).is_none() {
                        routes.learn(&addr, &answer);
                    }
                    all.push(answer.status);
                    if let Some(files) = answer.files {
                        verdict.files.insert(name, files);
                    }
                }
                Err(error) => {
                    verdict.unreachable.insert(name, error);
                }
            }
        }

        let now = tokio::time::Instant::now();
        let deadline = *deadline.get_or_insert(now + AGREEMENT_TIMEOUT);
        verdict.difference = first_difference(&all).or_else(|| missing_files(&verdict.files));
        if verdict.difference.is_some() && now < deadline {
            tokio::time::sleep(POLL_INTERVAL).await;
            continue;
        }

        print_agreement(&verdict, &all, out)?;
        return Ok(verdict);
    }
}

/// The summary for servers that have the same data.
fn same(servers: usize, rooms: usize) -> String {
    // Rooms that a server doesn't name to anyone are compared as one entry.
    let rooms = match rooms {
        0 => "all messages".to_owned(),
        _ => printer::count(rooms as u64, "room", "rooms"),
    };
    match servers {
        1 => format!("1 server is consistent in {rooms}"),
        many => format!("{many} servers agree on {rooms}"),
    }
}

/// A server's number of rooms. All direct messages are compared as one entry, which doesn't count
/// as a room.
fn rooms_of(status: &Status) -> usize {
    status.rooms.iter().filter(|room| room.room != DIRECT_MESSAGES).count()
}

fn print_agreement(verdict: &Verdict, all: &[Status], out: Printer) -> Result<(), Trouble> {
    let servers = all.len();
    let rooms = all.first().map_or(0, rooms_of);

    let mut problems: Vec<String> = verdict.difference.iter().cloned().collect();
    for (name, cause) in &verdict.unreachable {
        problems.push(format!("{name} does not answer: {cause}"));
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
        let mut lines: Vec<_> = problems.iter().map(|cause| sanitize::one_line(cause)).collect();
        if verdict.difference.is_none() && (servers > 1 || problems.is_empty()) {
            lines.insert(0, same(servers, rooms));
        }
        lines.join("\n")
    })?;
    Ok(())
}

/// Describes the first difference between two servers.
fn first_difference(all: &[Status]) -> Option<String> {
    let (first, rest) = all.split_first()?;
    let first_rooms = room_contents(first);
    for other in rest {
        let other_rooms = room_contents(other);
        for room in first_rooms.keys().chain(other_rooms.keys()) {
            let in_first = first_rooms.get(room);
            let in_other = other_rooms.get(room);
            if in_first != in_other {
                return Some(format!(
                    "room {room} differs: {} has {}, {} has {}",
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
        assert_eq!(same(1, 1), "1 server is consistent in 1 room");
        assert_eq!(same(3, 1), "3 servers agree on 1 room");
        assert_eq!(same(2, 0), "2 servers agree on all messages");
    }

    /// A server's status with these rooms, message counts and digests.
    fn shows(server: &str, rooms: &[(&str, u64, u64)]) -> Status {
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
        let all = shows("s1", &[("lobby", 2, 7), ("tea", 1, 9), (DIRECT_MESSAGES, 3, 1)]);
        assert_eq!(rooms_of(&all), 2);
    }

    #[test]
    fn servers_that_show_the_same_do_not_differ() {
        let rooms = [("lobby", 2, 7), ("tea", 1, 9)];
        let all = ["s1", "s2", "s3"].map(|server| shows(server, &rooms));
        assert_eq!(first_difference(&all), None);
        assert_eq!(first_difference(&all[..1]), None);
        assert_eq!(first_difference(&[]), None);
    }

    #[test]
    fn the_first_room_that_two_servers_show_differently_is_named() {
        let first = shows("s1", &[("lobby", 2, 7), ("tea", 1, 9)]);
        let differs = |rooms| {
            let all = [first.clone(), first.clone(), shows("s3", rooms)];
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
            "as many, but others"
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
        let silent = |names: &[&str]| {
            names.iter().map(|name| ((*name).to_owned(), "no answer in 15 s".to_owned())).collect()
        };
        let describe = |verdict: Verdict| verdict.describe(3);
        assert_eq!(describe(Verdict::default()), None);
        let all = Verdict { unreachable: silent(&["s1", "s2", "s3"]), ..Verdict::default() };
        assert_eq!(describe(all).unwrap(), "not verified: no server of the cluster answers");
        let one = Verdict { unreachable: silent(&["s2"]), ..Verdict::default() };
        assert_eq!(describe(one).unwrap(), "not verified: no answer from s2");
        let both = Verdict {
            difference: Some("room lobby differs".into()),
            unreachable: silent(&["s2"]),
            damaged: vec!["s3".into()],
            ..Verdict::default()
        };
        assert_eq!(
            describe(both).unwrap(),
            "the servers' data differs; not verified: no answer from s2; not verified: the disk of s3"
        );
    }
}
