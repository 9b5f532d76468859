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
        let listed = |names: Vec<&str>| names.join(", ");
        let mut what = Vec::new();
        if self.difference.is_some() {
            what.push("the servers' data differs".to_owned());
        }

        if self.unreachable.len() == servers {
            what.push("not verified: no server of the cluster answers".to_owned());
        } else if !self.unreachable.is_empty() {
            let names = listed(self.unreachable.keys().map(String::as_str).collect());
            what.push(format!("not verified: no answer from {names}"));
        }

        if !self.damaged.is_empty() {
            let names = listed(self.damaged.iter().map(String::as_str).collect());
            what.push(format!("not verified: the disk of {names}"));
        }
        (!what.is_empty()).then(|| what.join("; "))
    }
}

/// Compares the servers' data, then makes each reread its disk.
pub async fn run(cluster: &Cluster, to: Printer) -> Result<(), Trouble> {
    let mut routes = Routes::default();
    let mut verdict = agreement(cluster, to, &mut routes).await?;
    for (name, addr) in targets(cluster) {
        let mut scan_progress = ScanProgress::default();
        let verified = match verdict.unreachable.get(&name) {
            Some(cause) => Err(cause.clone()),
            None => {
                let progress = |events| scan_progress.report(&name, events);
                let (route, limit) =
                    routes.through(&name).unwrap_or((Route::Direct(&addr), TIMEOUT));
                query::verify_by(cluster, route, limit, progress).await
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
        to.print(&object, |_| match reason {
            None => format!("{name}: {}", describe_intact(events, files)),
            Some(cause) => format!("{name}: {}", sanitize::one_line(cause)),
        })?;
        if !is_healthy && !verdict.unreachable.contains_key(&name) {
            verdict.damaged.push(name);
        }
    }
    verdict.describe(targets(cluster).len()).map_or(Ok(()), |cause| Err(Trouble::Say(cause)))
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
    let lacks = |(name, files): (&String, &FileStatus)| {
        format!("{name} has yet to fetch {}", printer::count(files.to_fetch, "file", "files"))
    };
    let all: Vec<String> =
        files.iter().filter(|(_, status)| status.to_fetch > 0).map(lacks).collect();
    (!all.is_empty()).then(|| all.join(", "))
}

/// The progress that was reported for a server that is still reading.
#[derive(Default)]
struct ScanProgress {
    events: u64,
    rooms: bool,
}

impl ScanProgress {
    /// Reports each new event count once, then that the rooms and files are being checked.
    fn report(&mut self, name: &str, events: u64) {
        if events > self.events {
            self.events = events;
            printer::note(&format!("{name}: {events} events read"));
        } else if !std::mem::replace(&mut self.rooms, true) {
            printer::note(&format!("{name}: checking the rooms and files"));
        }
    }
}

fn targets(cluster: &Cluster) -> Vec<(String, String)> {
    let named = cluster.servers.iter().map(|s| (s.name.to_string(), s.addr.clone()));
    let seeds = cluster.seeds.iter().map(|addr| (addr.clone(), addr.clone()));
    let mut all: Vec<_> = named.collect();
    if all.is_empty() {
        all.extend(seeds);
    }
    all
}

/// Checks whether all reachable servers agree at some point within [`AGREEMENT_TIMEOUT`] of the
/// first comparison. A server that doesn't answer is not asked again.
async fn agreement(
    cluster: &Cluster,
    to: Printer,
    routes: &mut Routes,
) -> Result<Verdict, Trouble> {
    let mut verdict = Verdict::default();
    let mut until = None;
    loop {
        let mut all = Vec::new();
        verdict.files.clear();
        for (name, addr) in targets(cluster) {
            if verdict.unreachable.contains_key(&name) {
                continue;
            }

            let (route, limit) = routes.through(&name).unwrap_or((Route::Direct(&addr), TIMEOUT));
            let response = query::full_status(cluster, route, limit);
            match waiting::with_notice(&format!("{name} does not answer yet"), response).await {
                Ok(answer) => {
                    if routes.through(&name).is_none() {
                        routes.learn(&addr, &answer);
                    }
                    all.push(answer.status);
                    verdict.files.extend(answer.files.map(|files| (name, files)));
                }
                Err(error) => {
                    verdict.unreachable.insert(name, error);
                }
            }
        }

        let now = tokio::time::Instant::now();
        let until = *until.get_or_insert(now + AGREEMENT_TIMEOUT);
        verdict.difference = first_difference(&all).or_else(|| missing_files(&verdict.files));
        if verdict.difference.is_some() && now < until {
            tokio::time::sleep(POLL_INTERVAL).await;
            continue;
        }

        print_agreement(&verdict, &all, to)?;
        return Ok(verdict);
    }
}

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

fn print_agreement(verdict: &Verdict, all: &[Status], to: Printer) -> Result<(), Trouble> {
    let servers = all.len();
    let rooms = all.first().map_or(0, rooms_of);
    let silent = |(name, cause): (&String, &String)| format!("{name} does not answer: {cause}");
    let wrong: Vec<String> =
        verdict.difference.iter().cloned().chain(verdict.unreachable.iter().map(silent)).collect();
    let reason = (!wrong.is_empty()).then(|| wrong.join("; "));
    let object = AgreeObject {
        kind: "agreement",
        equal: reason.is_none(),
        servers,
        rooms,
        reason: reason.as_deref(),
    };

    to.print(&object, |_| {
        let mut lines: Vec<_> = wrong.iter().map(|cause| sanitize::one_line(cause)).collect();
        if verdict.difference.is_none() && (servers > 1 || wrong.is_empty()) {
            lines.insert(0, same(servers, rooms));
        }
        lines.join("\n")
    })?;
    Ok(())
}

/// Describes the first difference between two servers.
fn first_difference(all: &[Status]) -> Option<String> {
    let (first, rest) = all.split_first()?;
    let rooms = |status: &Status| -> BTreeMap<String, (u64, u64)> {
        status.rooms.iter().map(|r| (r.room.clone(), (r.messages, r.digest))).collect()
    };
    let ours = rooms(first);
    for other in rest {
        let theirs = rooms(other);
        for room in ours.keys().chain(theirs.keys()) {
            let a = ours.get(room);
            let b = theirs.get(room);
            if a != b {
                let describe = |held: Option<&(u64, u64)>| match held {
                    Some((count, digest)) => {
                        format!("{} ({digest:016x})", printer::messages(*count))
                    }
                    None => "nothing".into(),
                };
                return Some(format!(
                    "room {room} differs: {} has {}, {} has {}",
                    first.server,
                    describe(a),
                    other.server,
                    describe(b)
                ));
            }
        }
    }
    None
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
