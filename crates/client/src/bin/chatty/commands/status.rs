//! `status`: queries each server separately, and prints its state and its links to the others.
//!
//! The queries need no account. A server that doesn't answer is reported as `down`, or as `not
//! reachable from here` if another server is linked to it. As text, a server's description starts
//! like this, and goes on with its traffic and its files:
//!
//! ```text
//! s1       127.0.0.1:7400         ready  up 5 s, 2 clients, 2 rooms, 9 events, 0 behind
//!   linked to s2 (0.40 ms), s3 (0.40 ms)
//! ```
//!
//! A *site* is a group of servers in one location. A site may be behind NAT, so that its servers
//! only answer through a server of another site. It may also be *away*, which means disconnected
//! in a way that is normal for it, as for a ship.

mod witnesses;

use std::time::Duration;

use chatty_client::query::{FullStatus, Route, full_status, short_status};
use chatty_client::{Cluster, sanitize};
use chatty_protocol::features::admin::file_status::FileStatus;
use chatty_protocol::features::admin::health::ServerWithdrawn;
use chatty_protocol::features::admin::sites::{LinkDetails, NetworkStatus};
use chatty_protocol::session::{LinkReport, Report, ServerReport};
use chatty_protocol::types::disk_health::DiskHealth;
use chatty_protocol::types::file::format_size;
use chatty_protocol::types::problem::Problem;
use chatty_protocol::types::site::MAIN_SITE;
use chatty_protocol::types::strings::calendar::utc_minute;
use serde::Serialize;
use tokio::time::Instant;

use self::witnesses::Witnesses;
use crate::Trouble;
use crate::commands::routes::Routes;
use crate::commands::survey::{self, NoAnswer, TIMEOUT};
use crate::output::clock::now_ms;
use crate::output::printer::{self, Paint, Printer};

/// The state of a server that is serving normally.
const READY: &str = "ready";
/// The state of a server that did not answer.
const DOWN: &str = "down";
/// The state of a link that works.
const UP: &str = "up";
/// The codes of the problems that keep a server from storing messages, although it is `ready`.
const CANNOT_WRITE: [&str; 2] = ["disk_full", "disk_failing"];
/// A server's correction of its clock is only shown if it exceeds this.
const CLOCK_TOLERANCE_MS: u64 = 2000;
/// The entry in a server's room list that combines all direct messages, and the rooms that are not
/// visible to everyone.
pub const DIRECT_MESSAGES: &str = "direct messages";

/// The timeout of a query that runs on its own, to a server that is known to be running.
const RETRY_TIMEOUT: Duration = Duration::from_secs(10);

/// A certificate that expires in fewer days is highlighted.
const CERTIFICATE_WARNING_DAYS: i64 = 30;
/// A certificate that expires in fewer days is urgent. The server's log uses the same thresholds.
const CERTIFICATE_URGENT_DAYS: i64 = 7;
/// A certificate with this many days left ends in the year 9999, which stands for no expiry.
const NEVER_EXPIRES_DAYS: i64 = 1_000_000;

// The colours in the output, as the numbers in their ANSI escape sequences.
const RED: &str = "31";
const GREEN: &str = "32";
const YELLOW: &str = "33";

/// What is printed for one server.
#[derive(Serialize)]
struct ServerObject {
    #[serde(flatten)]
    server: ServerReport,
    #[serde(skip_serializing_if = "Option::is_none")]
    files: Option<FileStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    network: Option<NetworkStatus>,
    /// Whether the server answered the first query, which goes straight to its address.
    #[serde(skip)]
    has_answered_at_once: bool,
}

impl ServerObject {
    /// Builds the output from a server's answer, or from the error that explains why there is none.
    fn new(given_name: String, address: String, answer: Result<FullStatus, String>) -> Self {
        let (files, network) = match &answer {
            Ok(answer) => (answer.files, answer.network.clone()),
            Err(_) => (None, None),
        };
        let is_withdrawn = answer.as_ref().is_ok_and(|answer| answer.is_withdrawn);
        let status = answer.map(|answer| answer.status);

        // Prefer the name that the server reports, since the given one may be only an address.
        let name = status.as_ref().map_or(given_name, |status| status.server.to_string());
        let mut server = ServerReport::of(name, address, status, now_ms());
        if is_withdrawn {
            ServerWithdrawn::STATE.clone_into(&mut server.state);
        }
        Self { server, files, network, has_answered_at_once: false }
    }

    /// The text form, which has several lines.
    fn format(&self, paint: Paint, describe_data: fn(&Report) -> String) -> String {
        let mut text = format_server(paint, &self.server, describe_data);
        if let Some(network) = &self.network {
            text += &format_network(paint, network);
        }
        if let Some(files) = &self.files {
            text += &format_files(paint, files);
        }
        text
    }
}

/// Queries all servers, and returns a description of each without colours, in configuration order.
pub async fn texts(cluster: &Cluster) -> Vec<String> {
    let objects = query_all(cluster, Logs::Summed).await;

    // Piped mode prints this, and its format must not change.
    objects.iter().map(|object| object.format(Paint::None, format_piped_data)).collect()
}

/// Each known server's name and address. A seed is a server of which only the address is known, so
/// that stands in for its name.
pub fn named_addresses(cluster: &Cluster) -> impl Iterator<Item = (String, String)> {
    let named = cluster.servers.iter().map(|server| (server.name.to_string(), server.addr.clone()));
    let seeds = cluster.seeds.iter().map(|addr| (addr.clone(), addr.clone()));
    named.chain(seeds)
}

/// What the output says about a server's logs, of which an old cluster has many.
#[derive(Clone, Copy)]
enum Logs {
    /// JSON lists them all.
    Listed,
    /// Text only gives the total number of events.
    Summed,
}

/// Requests the smallest status that is enough for the output.
async fn query_one(
    cluster: &Cluster,
    route: Route<'_>,
    limit: Duration,
    logs: Logs,
) -> Result<FullStatus, String> {
    match logs {
        Logs::Listed => full_status(cluster, route, limit).await,
        Logs::Summed => short_status(cluster, route, limit).await,
    }
}

/// Queries all servers at once. Those that don't answer although they are running are then queried
/// one at a time, directly or through another site.
async fn query_all(cluster: &Cluster, logs: Logs) -> Vec<ServerObject> {
    let servers: Vec<_> = named_addresses(cluster).collect();
    let mut witnesses = Witnesses::new(Instant::now() + TIMEOUT);
    let results = survey::ask_all(&servers, |address, limit| {
        let cluster = cluster.clone();
        async move {
            survey::timed(limit, query_one(&cluster, Route::Direct(&address), limit, logs)).await
        }
    })
    .await;

    // Each answer also shows which servers run, and which can be reached through that server.
    let mut routes = Routes::default();
    for ((_name, address), result) in servers.iter().zip(&results) {
        if let Ok(answer) = result {
            routes.learn(address, answer);
            witnesses.learn(address, answer);
        }
    }

    let mut objects = Vec::new();
    for ((name, address), result) in servers.into_iter().zip(results) {
        let NoAnswer { reason, is_timeout } = match result {
            Ok(answer) => {
                let mut object = ServerObject::new(name, address, Ok(answer));
                object.has_answered_at_once = true;
                objects.push(object);
                continue;
            }
            Err(failure) => failure,
        };

        // A seed's name is unknown, so it may be any of the running servers that have not answered.
        let may_be_running_seed = name == address && witnesses.know_of_missing_server();
        let answer = if let Some((route, timeout)) = routes.through(&name) {
            query_one(cluster, route, timeout, logs).await
        } else if is_timeout && (may_be_running_seed || witnesses.confirm(cluster, &name).await) {
            let answer = query_one(cluster, Route::Direct(&address), RETRY_TIMEOUT, logs).await;
            if let Ok(answer) = &answer {
                routes.learn(&address, answer);
                witnesses.learn(&address, answer);
            }
            answer
        } else {
            Err(reason)
        };

        let is_running_unseen = answer.is_err() && witnesses.confirm(cluster, &name).await;
        let mut object = ServerObject::new(name, address, answer);
        if is_running_unseen {
            ServerReport::NOT_REACHABLE.clone_into(&mut object.server.state);
        }
        objects.push(object);
    }
    objects
}

/// What is required for the command to succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HealthRequirement {
    /// At least one server answers.
    One,
    /// Every server is ready, can write to its disk, and is connected to all others.
    All,
}

/// The answers of all servers.
struct Answers {
    servers: Vec<ServerReport>,
    /// The names and addresses of the servers that answered the first query.
    nearby: Vec<(String, String)>,
}

/// Prints every server's status, and fails unless the requirement is met. `away` names the servers
/// that `--skip-away` left out of `cluster`. Links to them don't count as problems.
pub async fn run(
    cluster: &Cluster,
    out: Printer,
    requirement: HealthRequirement,
    away: &[String],
) -> Result<(), Trouble> {
    let mut answers = query_and_print(cluster, out).await?;

    // The given servers may all have been replaced. Try those that earlier sessions learned of.
    if are_all_down(&answers.servers) {
        let learned =
            Cluster { servers: cluster.learned_servers(), seeds: Vec::new(), ..cluster.clone() };
        answers = query_and_print(&learned, out).await?;
    }
    let Answers { mut servers, nearby } = answers;
    if are_all_down(&servers) {
        return Err(Trouble::Say("no server of the cluster answers".into()));
    }

    let is_strict = requirement == HealthRequirement::All;
    if out.is_json() && !is_strict {
        return Ok(());
    }

    // A server is `ready` even while its disk hangs, so the states alone could mislead. The nearby
    // servers also report the problems of the distant ones that they are linked to.
    let reported = super::health::reported_problems(cluster, &nearby).await;
    if !out.is_json() {
        for Problem { summary, code, .. } in &reported {
            printer::note(&format!("problem: {summary} [{code}]"));
        }
    }

    for report in servers.iter_mut().filter_map(|server| server.report.as_mut()) {
        report.links.retain(|link| !away.contains(&link.server));
    }

    let mut problems = problems(&servers);
    for Problem { server, code, .. } in &reported {
        if CANNOT_WRITE.contains(&code.as_str()) && !away.contains(server) {
            problems.push(format!("{server} can't write to its disk"));
        }
    }
    if is_strict && !problems.is_empty() { Err(Trouble::Say(problems.join("; "))) } else { Ok(()) }
}

/// Queries all servers, and prints the status of each.
async fn query_and_print(cluster: &Cluster, out: Printer) -> Result<Answers, Trouble> {
    let mut servers = Vec::new();
    let mut nearby = Vec::new();
    let logs = if out.is_json() { Logs::Listed } else { Logs::Summed };
    for object in query_all(cluster, logs).await {
        out.print(&object, |paint| object.format(paint, format_data))?;
        if object.has_answered_at_once {
            nearby.push((object.server.server.clone(), object.server.address.clone()));
        }
        servers.push(object.server);
    }
    Ok(Answers { servers, nearby })
}

/// Whether no server answered. That is also true of an empty list.
fn are_all_down(servers: &[ServerReport]) -> bool {
    servers.iter().all(|server| server.state == DOWN)
}

/// Describes each server that is not ready, and each link that is not up. A link to a server that
/// is not ready is left out, because that server is already reported.
fn problems(servers: &[ServerReport]) -> Vec<String> {
    let unready: Vec<_> = servers.iter().filter(|server| server.state != READY).collect();
    let mut problems = Vec::new();
    for ServerReport { server: name, state, .. } in &unready {
        problems.push(format!("{name} is {state}"));
    }

    for ServerReport { server: from, report, .. } in servers {
        let Some(report) = report else { continue };
        for LinkReport { server: to, state, .. } in &report.links {
            let is_reported = unready.iter().any(|other| other.server == *to);
            if state != UP && !is_reported {
                problems.push(format!("the link from {from} to {to} is {state}"));
            }
        }
    }
    problems
}

/// The lines about a server's site, the traffic on its links, and its clock. Each line starts with
/// a line break, so that it can be appended to the server's description.
fn format_network(paint: Paint, network: &NetworkStatus) -> String {
    let mut text = String::new();
    if let Some(site) = &network.site {
        text += &format!("\n  at the site {site}");
    }
    for details in &network.links {
        text += &paint.dim(&format_traffic(details, network));
    }

    // The server adds this offset to its host's clock, so it is positive if that clock is behind.
    let offset_ms = network.clock_offset_ms;
    if offset_ms.unsigned_abs() > CLOCK_TOLERANCE_MS {
        let amount = format_duration(offset_ms.unsigned_abs() / 1000);
        let side = if offset_ms > 0 { "behind" } else { "ahead" };
        text +=
            &paint.text(YELLOW, &format!("\n  its clock is {amount} {side}, which it corrects"));
    }
    text
}

/// The line about the traffic on one link. It names the other server's site if that differs from
/// the site of the queried server, which `network` describes.
fn format_traffic(details: &LinkDetails, network: &NetworkStatus) -> String {
    let mut line = format!("\n  {}", details.server);
    if details.site != network.site {
        let site = details.site.as_ref().map_or(MAIN_SITE, |site| site.as_str());
        line += &format!(" at {site}");
    }

    let sent = format_size(details.sent_bytes);
    let received = format_size(details.received_bytes);
    line += &format!(": {sent} sent, {received} received");
    if details.to_send > 0 {
        line += &format!(", {} to send", printer::count(details.to_send, "event", "events"));
    }
    if let Some(since_ms) = details.away_since_ms {
        line += &format!(", away since {}", utc_minute(since_ms));
    }
    line
}

/// A line such as `12 files (34 MB), 2 still to fetch`.
fn format_files(paint: Paint, files: &FileStatus) -> String {
    let count = printer::count(files.count, "file", "files");
    let mut text = format!("\n  {count} ({})", format_size(files.bytes));
    if files.to_fetch > 0 {
        text += &paint.text(YELLOW, &format!(", {} still to fetch", files.to_fetch));
    }
    if files.incomplete > 0 {
        text += &format!(", {} not complete on any reachable server", files.incomplete);
    }
    text
}

/// The line with a server's name, address, state and counters, followed by those about its
/// certificate, disk and links. A server that is down has only the reason after its state.
fn format_server(
    paint: Paint,
    server: &ServerReport,
    describe_data: fn(&Report) -> String,
) -> String {
    let ServerReport { server: name, address, state, reason, report } = server;
    let colour = match state.as_str() {
        READY => GREEN,
        DOWN => RED,
        _ => YELLOW,
    };
    let mut text = format!("{name:<8} {address:<22} {}", paint.text(colour, state));
    if let Some(reason) = reason {
        text += &paint.dim(&format!("  {}", sanitize::one_line(reason)));
    }

    let Some(report) = report else { return text };
    text += &format!(
        "  up {}, {}, {}",
        format_duration(report.uptime_s),
        printer::count(report.sessions.into(), "client", "clients"),
        describe_data(report)
    );
    if let Some(days) = report.certificate_days_left {
        text += &format!("\n  {}", format_certificate(paint, days));
    }

    // `standing` is the disk's health, and `Sound` means healthy.
    if report.standing != DiskHealth::Sound.to_string() {
        let disk_health = report.standing.as_str();
        let explanation = match disk_health {
            "lossy" => "it lost some data and is refetching it from the others",
            // The disk was rolled back to an older state.
            _ => {
                "it does not count toward the majority until it is wiped and rejoins as a new server"
            }
        };
        text += &paint.text(RED, &format!("\n  disk is {disk_health}: {explanation}"));
    }

    let (up, not_up): (Vec<_>, Vec<_>) = report.links.iter().partition(|link| link.state == UP);
    if !up.is_empty() {
        let links: Vec<_> = up.into_iter().map(format_link).collect();
        text += &format!("\n  linked to {}", links.join(", "));
    }

    for LinkReport { server, state, .. } in not_up {
        text += &paint.text(RED, &format!("\n  link to {server} is {state}"));
    }
    text
}

/// Says what a server has and lacks, such as `2 rooms, 9 events, 0 behind`.
fn format_data(report: &Report) -> String {
    let events = format_events(report);
    let lag = format_lag(report);

    // A chat with external members withholds all its rooms, which looks the same as having none.
    match listed_rooms(report) {
        0 => format!("{events}, {lag}"),
        rooms => format!("{}, {events}, {lag}", printer::count(rooms, "room", "rooms")),
    }
}

/// The form of [`format_data`] for piped mode, which always has all three numbers.
fn format_piped_data(report: &Report) -> String {
    let rooms = printer::count(listed_rooms(report), "room", "rooms");
    format!("{rooms}, {}, {}", format_events(report), format_reported_lag(report))
}

fn listed_rooms(report: &Report) -> u64 {
    report.rooms.iter().filter(|room| room.room != DIRECT_MESSAGES).count() as u64
}

fn format_events(report: &Report) -> String {
    let events: u64 = report.vector.values().sum();
    printer::count(events, "event", "events")
}

/// Says how many events a server lacks. It can't know what the servers that it doesn't reach have.
fn format_lag(report: &Report) -> String {
    if report.links.iter().all(|link| link.state == UP) {
        format_reported_lag(report)
    } else if report.lag > 0 {
        format!("at least {} behind", report.lag)
    } else {
        "unknown how far behind".to_owned()
    }
}

/// Says how many events a server lacks of those that its linked peers have.
fn format_reported_lag(report: &Report) -> String {
    format!("{} behind", report.lag)
}

/// Describes a working link, such as `s2 (0.40 ms, 3 behind)`: its round-trip time, and how many
/// of the other server's events the queried server lacks.
fn format_link(link: &LinkReport) -> String {
    let LinkReport { server, rtt_ms, behind, .. } = link;
    match behind {
        0 => format!("{server} ({rtt_ms:.2} ms)"),
        behind => format!("{server} ({rtt_ms:.2} ms, {behind} behind)"),
    }
}

/// Describes when a certificate expires, more prominently the sooner that is. `days` is the number
/// of whole days left, which is negative once it has expired.
fn format_certificate(paint: Paint, days: i64) -> String {
    let urgent = |expiry: &str| paint.text(RED, &format!("{expiry}: renew it now"));
    match days {
        ..0 => urgent("certificate has expired"),
        0 => urgent("certificate expires within a day"),
        1..CERTIFICATE_URGENT_DAYS => {
            urgent(&format!("certificate expires in {}", format_days(days)))
        }
        CERTIFICATE_URGENT_DAYS..CERTIFICATE_WARNING_DAYS => {
            paint.text(YELLOW, &format!("certificate expires in {days} days: renew it"))
        }
        NEVER_EXPIRES_DAYS.. => paint.dim("certificate does not expire"),
        _ => paint.dim(&format!("certificate valid for {days} days")),
    }
}

fn format_days(days: i64) -> String {
    if days == 1 { "1 day".into() } else { format!("{days} days") }
}

/// Formats a duration in the largest unit of which it has at least two.
fn format_duration(seconds: u64) -> String {
    const MINUTE: u64 = 60;
    const HOUR: u64 = 60 * MINUTE;
    const DAY: u64 = 24 * HOUR;

    if seconds < 2 * MINUTE {
        format!("{seconds} s")
    } else if seconds < 2 * HOUR {
        format!("{} min", seconds / MINUTE)
    } else if seconds < 2 * DAY {
        format!("{} h", seconds / HOUR)
    } else {
        format!("{} days", seconds / DAY)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use chatty_protocol::session::RoomReport;

    use super::*;

    /// A server's report. Each of `links` is another server's name and the state of the link to it.
    fn server(name: &str, state: &str, links: &[(&str, &str)]) -> ServerReport {
        let link = |(server, state): &(&str, &str)| LinkReport {
            server: (*server).into(),
            state: (*state).into(),
            rtt_ms: 0.4,
            behind: 0,
        };
        let room = |room: &str| RoomReport { room: room.into(), messages: 1, digest: "8f".into() };
        let report = Report {
            disk: String::new(),
            standing: DiskHealth::Sound.to_string(),
            origin: String::new(),
            uptime_s: 5,
            sessions: 2,
            lag: 0,
            certificate_days_left: None,
            links: links.iter().map(link).collect(),
            vector: BTreeMap::from([(String::new(), 9)]),
            rooms: ["lobby", "tea", DIRECT_MESSAGES].map(room).into(),
        };
        let report = (state != DOWN).then_some(report);
        let server = name.into();
        let address = "127.0.0.1:1".into();
        ServerReport { server, address, state: state.into(), reason: None, report }
    }

    #[test]
    fn server_takes_two_lines_regardless_of_room_count() {
        let s1 = server("s1", READY, &[("s2", UP), ("s3", UP)]);
        assert_eq!(
            format_server(Paint::None, &s1, format_data),
            "s1       127.0.0.1:1            ready  up 5 s, 2 clients, 2 rooms, 9 events, 0 behind\n  \
             linked to s2 (0.40 ms), s3 (0.40 ms)"
        );
    }

    #[test]
    fn withheld_rooms_are_not_counted_as_none() {
        let mut report = server("s1", READY, &[]).report.unwrap();
        report.rooms.retain(|room| room.room == DIRECT_MESSAGES);

        assert_eq!(format_data(&report), "9 events, 0 behind");
        assert_eq!(format_piped_data(&report), "0 rooms, 9 events, 0 behind");
    }

    #[test]
    fn lag_is_unknown_while_a_link_is_not_up() {
        for state in ["suspect", DOWN] {
            let mut report = server("s1", READY, &[("s2", UP), ("s3", state)]).report.unwrap();
            assert_eq!(format_lag(&report), "unknown how far behind");
            report.lag = 3;
            assert_eq!(format_lag(&report), "at least 3 behind");
        }
    }

    #[test]
    fn missing_files_are_counted_only_if_there_are_any() {
        let mut files = FileStatus::default();
        files.count = 12;
        files.bytes = 34_000_000;
        assert_eq!(format_files(Paint::None, &files), "\n  12 files (34 MB)");
        files.to_fetch = 2;
        files.incomplete = 1;
        assert_eq!(
            format_files(Paint::None, &files),
            "\n  12 files (34 MB), 2 still to fetch, 1 not complete on any reachable server"
        );
    }

    #[test]
    fn cluster_is_healthy_when_all_are_ready_and_linked() {
        let s2 = server("s2", READY, &[("s1", UP), ("s3", UP)]);
        let healthy = [server("s1", READY, &[("s2", UP), ("s3", UP)]), s2];
        assert_eq!(problems(&healthy), [""; 0]);
        let broken = [
            server("s1", READY, &[("s2", "suspect"), ("s3", DOWN)]),
            server("s2", READY, &[("s1", UP), ("s3", DOWN)]),
            server("s3", DOWN, &[]),
        ];
        assert_eq!(problems(&broken), ["s3 is down", "the link from s1 to s2 is suspect"]);
    }

    #[test]
    fn certificate_text_depends_on_days_left() {
        let describe = |days| format_certificate(Paint::None, days);
        assert_eq!(describe(-1), "certificate has expired: renew it now");
        assert_eq!(describe(0), "certificate expires within a day: renew it now");
        assert_eq!(describe(1), "certificate expires in 1 day: renew it now");
        assert_eq!(describe(6), "certificate expires in 6 days: renew it now");
        assert_eq!(describe(7), "certificate expires in 7 days: renew it");
        assert_eq!(describe(29), "certificate expires in 29 days: renew it");
        assert_eq!(describe(30), "certificate valid for 30 days");
        assert_eq!(describe(2_900_000), "certificate does not expire");
    }
}
