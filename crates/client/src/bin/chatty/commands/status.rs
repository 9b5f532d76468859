//! `status`: queries each server separately, and prints its state and its links to the others.

use std::time::Duration;

use chatty_client::query::{FullStatus, Route, full_status};
use chatty_client::{Cluster, sanitize};
use chatty_protocol::features::admin::file_status::FileStatus;
use chatty_protocol::features::admin::sites::{LinkDetails, NetworkStatus};
use chatty_protocol::session::{LinkReport, ServerReport};
use chatty_protocol::types::disk_health::DiskHealth;
use chatty_protocol::types::file::format_size;
use chatty_protocol::types::site::MAIN_SITE;
use chatty_protocol::types::strings::calendar::utc_minute;
use serde::Serialize;

use crate::Trouble;
use crate::commands::routes::Routes;
use crate::output::clock::now_ms;
use crate::output::printer::{self, Paint, Printer};

/// Server and link states as they are reported.
const READY: &str = "ready";
const DOWN: &str = "down";
const UP: &str = "up";
/// A smaller correction of a clock is not shown.
const CLOCK_OFFSET_MS: u64 = 2000;
/// The entry in the room list that stands for all direct messages.
pub const DIRECT_MESSAGES: &str = "direct messages";

/// The timeout for a server to accept the connection and answer.
pub const TIMEOUT: Duration = Duration::from_millis(2500);

/// A certificate that expires in fewer days is highlighted.
const CERTIFICATE_DAYS: i64 = 30;
/// A certificate that expires in fewer days is urgent. The server's log uses the same thresholds.
const CERTIFICATE_URGENT_DAYS: i64 = 7;
/// A certificate with this many days left ends in the year 9999, which stands for no expiry.
const NEVER_EXPIRES_DAYS: i64 = 1_000_000;

/// The SGR parameters of the colours in the output.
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
}

impl ServerObject {
    fn format(&self, paint: Paint) -> String {
        let files = self.files.map(|files| format_files(paint, &files));
        let network = self.network.as_ref().map(|network| format_network(paint, network));
        format_server(paint, &self.server)
            + &network.unwrap_or_default()
            + &files.unwrap_or_default()
    }
}

/// A description of each server, in configuration order.
pub async fn texts(cluster: &Cluster) -> Vec<String> {
    query_all(cluster).await.iter().map(|object| object.format(Paint::None)).collect()
}

/// Each known server's name and address. Where only the address is known, it is also the name.
pub fn named_addresses(cluster: &Cluster) -> impl Iterator<Item = (String, String)> {
    let named = cluster.servers.iter().map(|server| (server.name.to_string(), server.addr.clone()));
    let seeds = cluster.seeds.iter().map(|addr| (addr.clone(), addr.clone()));
    named.chain(seeds)
}

/// Queries all servers at once. If one doesn't answer, tries to reach it through another site.
async fn query_all(cluster: &Cluster) -> Vec<ServerObject> {
    let mut queries = Vec::new();
    for (name, address) in named_addresses(cluster) {
        let cluster = cluster.clone();
        let to = address.clone();
        let query = async move { full_status(&cluster, Route::Direct(&to), TIMEOUT).await };
        queries.push((name, address, tokio::spawn(query)));
    }

    let mut routes = Routes::default();
    let mut answers = Vec::new();
    for (name, address, query) in queries {
        let answer = query.await.unwrap_or_else(|error| Err(error.to_string()));
        if let Ok(status) = &answer {
            routes.learn(&address, status);
        }
        answers.push((name, address, answer));
    }

    let mut objects = Vec::new();
    for (name, address, mut answer) in answers {
        if answer.is_err()
            && let Some((route, timeout)) = routes.through(&name)
        {
            answer = full_status(cluster, route, timeout).await;
        }
        objects.push(describe(name, address, answer));
    }
    objects
}

/// What is required for the command to succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HealthRequirement {
    /// At least one server answers.
    One,
    /// Every server is ready and connected to all others.
    All,
}

/// Prints every server's status. Links to the `away` servers, which `--skip-away` left out, don't
/// count as problems.
pub async fn run(
    cluster: &Cluster,
    out: Printer,
    needed: HealthRequirement,
    away: &[String],
) -> Result<(), Trouble> {
    let mut all = Vec::new();
    for object in query_all(cluster).await {
        out.print(&object, |paint| object.format(paint))?;
        all.push(object.server);
    }

    if all.iter().all(|server| server.state == DOWN) {
        // The given servers may all have been replaced.
        let servers = cluster.learned_servers();
        let replacements =
            query_all(&Cluster { servers, seeds: Vec::new(), ..cluster.clone() }).await;
        if !replacements.is_empty() {
            all.clear();
        }

        for object in replacements {
            out.print(&object, |paint| object.format(paint))?;
            all.push(object.server);
        }
    }

    if all.iter().all(|server| server.state == DOWN) {
        return Err(Trouble::Say("no server of the cluster answers".into()));
    }

    for report in all.iter_mut().filter_map(|server| server.report.as_mut()) {
        report.links.retain(|link| !away.contains(&link.server));
    }

    let found = problems(&all);
    if needed == HealthRequirement::All && !found.is_empty() {
        return Err(Trouble::Say(found.join("; ")));
    }
    Ok(())
}

/// Describes what is unhealthy in the cluster. A server that is down is reported once, not again
/// for each link to it.
fn problems(all: &[ServerReport]) -> Vec<String> {
    let unready: Vec<_> = all.iter().filter(|server| server.state != READY).collect();
    let mut found = Vec::new();
    for server in &unready {
        found.push(format!("{} is {}", server.server, server.state));
    }

    for server in all {
        let Some(report) = &server.report else { continue };
        let from = &server.server;
        for LinkReport { server: to, state, .. } in &report.links {
            let is_reported = unready.iter().any(|other| other.server == *to);
            if state != UP && !is_reported {
                found.push(format!("the link from {from} to {to} is {state}"));
            }
        }
    }
    found
}

fn describe(server: String, address: String, answer: Result<FullStatus, String>) -> ServerObject {
    let (files, network) = match &answer {
        Ok(answer) => (answer.files, answer.network.clone()),
        Err(_) => (None, None),
    };
    let answer = answer.map(|answer| answer.status);

    // Prefer the name that the server reports, since the given one may be only an address.
    let server = answer.as_ref().map_or(server, |status| status.server.to_string());
    ServerObject { server: ServerReport::of(server, address, answer, now_ms()), files, network }
}

/// The lines about a server's site, the traffic on its links, and its clock.
fn format_network(paint: Paint, network: &NetworkStatus) -> String {
    let mut text = String::new();
    if let Some(site) = &network.site {
        text += &format!("\n  at the site {site}");
    }
    for details in &network.links {
        text += &paint.dim(&format_traffic(details, network));
    }

    let offset_ms = network.clock_offset_ms;
    if offset_ms.unsigned_abs() > CLOCK_OFFSET_MS {
        let amount = span(offset_ms.unsigned_abs() / 1000);
        let side = if offset_ms > 0 { "behind" } else { "ahead" };
        text +=
            &paint.text(YELLOW, &format!("\n  its clock is {amount} {side}, which it corrects"));
    }
    text
}

/// The line about one link. It names the other server's site if that is a different one.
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

fn format_server(paint: Paint, object: &ServerReport) -> String {
    let ServerReport { server, address, state, reason, report } = object;
    let colour = match state.as_str() {
        READY => GREEN,
        DOWN => RED,
        _ => YELLOW,
    };
    let mut text = format!("{server:<8} {address:<22} {}", paint.text(colour, state));
    if let Some(reason) = reason {
        text += &paint.dim(&format!("  {}", sanitize::one_line(reason)));
    }

    let Some(report) = report else { return text };
    let events: u64 = report.vector.values().sum();
    let rooms = report.rooms.iter().filter(|room| room.room != DIRECT_MESSAGES).count();
    text += &format!(
        "  up {}, {}, {}, {}, {} behind",
        span(report.uptime_s),
        printer::count(report.sessions.into(), "client", "clients"),
        printer::count(rooms as u64, "room", "rooms"),
        printer::count(events, "event", "events"),
        report.lag
    );
    if let Some(days) = report.certificate_days_left {
        text += &format!("\n  {}", certificate(paint, days));
    }

    if report.standing != DiskHealth::Sound.to_string() {
        let what = match report.standing.as_str() {
            "lossy" => "it lost some data and is refetching it from the others",
            _ => {
                "it does not count toward the majority until it is wiped and rejoins as a new server"
            }
        };
        text += &paint.text(RED, &format!("\n  disk is {}: {what}", report.standing));
    }

    let (up, not_up): (Vec<_>, Vec<_>) = report.links.iter().partition(|link| link.state == UP);
    if !up.is_empty() {
        let links: Vec<_> = up.into_iter().map(link).collect();
        text += &format!("\n  linked to {}", links.join(", "));
    }

    for LinkReport { server, state, .. } in not_up {
        text += &paint.text(RED, &format!("\n  link to {server} is {state}"));
    }
    text
}

/// Describes a working link, such as `s2 (0.40 ms, 3 behind)`.
fn link(LinkReport { server, rtt_ms, behind, .. }: &LinkReport) -> String {
    match behind {
        0 => format!("{server} ({rtt_ms:.2} ms)"),
        behind => format!("{server} ({rtt_ms:.2} ms, {behind} behind)"),
    }
}

/// Describes when a certificate expires, more prominently the sooner that is.
fn certificate(paint: Paint, days: i64) -> String {
    let urgent = |left: &str| paint.text(RED, &format!("{left}: renew it now"));
    match days {
        ..0 => urgent("certificate has expired"),
        0 => urgent("certificate expires within a day"),
        1..CERTIFICATE_URGENT_DAYS => {
            urgent(&format!("certificate expires in {}", self::days(days)))
        }
        CERTIFICATE_URGENT_DAYS..CERTIFICATE_DAYS => {
            paint.text(YELLOW, &format!("certificate expires in {days} days: renew it"))
        }
        NEVER_EXPIRES_DAYS.. => paint.dim("certificate does not expire"),
        _ => paint.dim(&format!("certificate valid for {days} days")),
    }
}

fn days(days: i64) -> String {
    if days == 1 { "1 day".into() } else { format!("{days} days") }
}

/// Formats a duration in the largest unit of which it has at least two.
fn span(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7200 => format!("{} min", seconds / 60),
        7200..172_800 => format!("{} h", seconds / 3600),
        _ => format!("{} days", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use chatty_protocol::session::{Report, RoomReport};

    use super::*;

    /// A server with these links, each with its state.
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
        let one = server("s1", READY, &[("s2", UP), ("s3", UP)]);
        assert_eq!(
            format_server(Paint::None, &one),
            "s1       127.0.0.1:1            ready  up 5 s, 2 clients, 2 rooms, 9 events, 0 behind\n  \
             linked to s2 (0.40 ms), s3 (0.40 ms)"
        );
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
        let two = server("s2", READY, &[("s1", UP), ("s3", UP)]);
        let whole = [server("s1", READY, &[("s2", UP), ("s3", UP)]), two];
        assert_eq!(problems(&whole), [""; 0]);
        let broken = [
            server("s1", READY, &[("s2", "suspect"), ("s3", DOWN)]),
            server("s2", READY, &[("s1", UP), ("s3", DOWN)]),
            server("s3", DOWN, &[]),
        ];
        assert_eq!(problems(&broken), ["s3 is down", "the link from s1 to s2 is suspect"]);
    }

    #[test]
    fn certificate_text_depends_on_days_left() {
        let describe = |days| certificate(Paint::None, days);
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
