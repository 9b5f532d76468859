//! Encodes a server's metrics in Prometheus's text format.
//!
//! For each *scrape*, which is a request for the metrics, the monitor reads a [`Scrape`] from the
//! replica and calls [`encode`]. Every metric's name gets the prefix `chatty_`, and every series
//! has the label `server`. Labels hold only server names and fixed words, never users' data.
//!
//! The test at the end generates the table in `docs/reference/monitoring.md` from the help texts.

use std::fmt;
use std::sync::atomic::AtomicU64;

use chatty_core::node::observation::Observation;
use chatty_core::replica::Replica;
use chatty_core::time::Now;
use chatty_core::types::problem::Problem;
use chatty_core::types::server::{LinkState, ServerState};
use chatty_runtime::measurements::Measurements;
use chatty_runtime::system::wall_clock::unix_ms;
use prometheus_client::encoding::prometheus_text;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;

use super::code::Code;
use super::host::Host;

/// Each value of the `state` label, with the state that it stands for.
const STATES: [(&str, ServerState); 5] = [
    ("ready", ServerState::Ready),
    ("catching_up", ServerState::CatchingUp),
    ("clock_off", ServerState::Fenced),
    ("read_only", ServerState::ReadOnly),
    ("stopping", ServerState::Stopping),
];

/// What a scrape reads from the replica.
pub(super) struct Scrape {
    server: Observation,
    /// Whether neither this server nor a linked one reports a problem.
    is_healthy: bool,
    /// The number of connected clients.
    sessions: usize,
    /// The number of messages on this server's disk.
    messages: u64,
    /// The number of logs on this server's disk.
    logs: usize,
}

impl Scrape {
    pub(super) fn of(replica: &mut Replica, now: Now) -> Self {
        Self {
            server: replica.observe(now),
            is_healthy: replica.problems().is_empty(),
            sessions: replica.attached_clients(),
            messages: replica.stored_messages(),
            logs: replica.durable().len(),
        }
    }
}

/// Encodes all metrics. `host` and `problems` are from the monitor's last check, and `problems`
/// includes the warnings. `measured` has the counters and histograms that are updated continuously.
pub(super) fn encode(
    scrape: &Scrape,
    host: &Host,
    problems: &[Problem],
    measured: &Measurements,
) -> Result<String, fmt::Error> {
    let server_label = ("server".into(), scrape.server.name.to_string().into());
    let registry = Registry::with_prefix_and_labels("chatty", [server_label].into_iter());

    let mut metrics = Metrics { registry };
    metrics.add_health(scrape, problems);
    metrics.add_cluster(&scrape.server);
    metrics.add_traffic(scrape, measured);
    metrics.add_files(&scrape.server);
    metrics.add_resources(&scrape.server, host);

    let mut text = String::new();
    prometheus_text::encode(&mut text, &metrics.registry)?;
    Ok(text)
}

/// The registry for one scrape. It is built anew each time, so that a series disappears together
/// with what it describes, such as a removed peer.
struct Metrics {
    registry: Registry,
}

impl Metrics {
    /// Adds a gauge with a single series.
    fn gauge(&mut self, name: &str, help: &str, value: u64) {
        self.registry.register(name, help, ConstGauge::new(value));
    }

    /// Adds a gauge with several series, which differ in the label `label_name`. Each item of
    /// `series` has the label's value and the gauge's value.
    fn labelled_gauge<'a>(
        &mut self,
        name: &str,
        help: &str,
        label_name: &'static str,
        series: impl IntoIterator<Item = (&'a str, f64)>,
    ) {
        let family = Family::<[(&'static str, String); 1], Gauge<f64, AtomicU64>>::default();
        for (label_value, value) in series {
            family.get_or_create(&[(label_name, label_value.to_owned())]).set(value);
        }
        self.registry.register(name, help, family);
    }

    /// Adds the server's version, uptime and state, and how many problems of each kind it has.
    fn add_health(&mut self, scrape: &Scrape, problems: &[Problem]) {
        let server = &scrape.server;
        self.labelled_gauge(
            "build_info",
            "Always 1",
            "version",
            [(env!("CARGO_PKG_VERSION"), 1.0)],
        );
        self.gauge("uptime_seconds", "Time since the server started", server.uptime.as_secs());

        let states = STATES.map(|(name, state)| (name, f64::from(state == server.state)));
        let help = format!("1 for the current state: {}", STATES.map(|(name, _)| name).join(", "));
        self.labelled_gauge("state", &help, "state", states);

        let help = "Whether neither this server nor a linked one reports a problem";
        self.gauge("healthy", help, scrape.is_healthy.into());

        // Every code gets a series, even if its count is zero.
        let mut problem_counts = Vec::new();
        let mut warning_counts = Vec::new();
        for code in Code::ALL.iter() {
            let count = problems.iter().filter(|problem| problem.code == code.as_str()).count();
            let counts = if code.is_warning() { &mut warning_counts } else { &mut problem_counts };
            counts.push((code.as_str(), count as f64));
        }
        self.labelled_gauge(
            "problems",
            "Problems that this server has found",
            "code",
            problem_counts,
        );
        self.labelled_gauge(
            "warnings",
            "Warnings that this server has found",
            "code",
            warning_counts,
        );
    }

    /// Adds the metrics about the quorum, the roster, the links and the clock.
    fn add_cluster(&mut self, server: &Observation) {
        self.gauge("quorum", "Whether the server is linked to a quorum", server.has_quorum.into());
        let peers_and_self = server.peers.len() as u64 + 1;
        self.gauge("servers", "Members of the cluster", peers_and_self);
        self.gauge("voters", "Members that count toward a quorum", server.voters as u64);

        // There is no roster if the configuration has a fixed list of servers.
        let roster = server.roster.as_deref();
        let number = roster.map_or(0, |roster| roster.id.number);
        self.gauge("roster_number", "The roster's number, or 0 with a fixed list", number);
        let era = roster.map_or(0, |roster| roster.id.era.counter);
        self.gauge("roster_era", "How often the cluster has been recovered", era.into());
        let is_changing = roster.is_some_and(|roster| roster.next_voters.is_some());
        self.gauge("roster_changing", "Whether the voters are being changed", is_changing.into());

        self.add_links(server);

        let offset = ConstGauge::new(server.clock_offset_ms as f64 / 1000.0);
        self.registry.register(
            "clock_offset_seconds",
            "What the server adds to its host's clock",
            offset,
        );
    }

    /// Adds the metrics that have one series for each peer that should be linked.
    fn add_links(&mut self, server: &Observation) {
        let peers = || {
            server
                .peers
                .iter()
                .filter(|peer| peer.is_link_expected)
                .map(|peer| (peer.name.as_str(), peer))
        };
        let links = peers().map(|(name, peer)| (name, f64::from(peer.link == LinkState::Up)));
        self.labelled_gauge("link_up", "Whether the peer is linked and responds", "peer", links);

        // A round trip of zero means that it is not known.
        let timed_peers = peers().filter(|(_, peer)| !peer.round_trip.is_zero());
        let times = timed_peers.map(|(name, peer)| (name, peer.round_trip.as_secs_f64()));
        self.labelled_gauge("link_round_trip_seconds", "Smoothed round-trip time", "peer", times);

        let to_send = peers().map(|(name, peer)| (name, peer.to_send as f64));
        let help = "Events that the peer is not known to have";
        self.labelled_gauge("link_to_send_events", help, "peer", to_send);
        let to_receive = peers().map(|(name, peer)| (name, peer.to_receive as f64));
        let help = "Events of the peer that this disk lacks";
        self.labelled_gauge("link_to_receive_events", help, "peer", to_receive);

        // These counters are new and start at zero, so adding the totals sets them.
        let sent = Family::<[(&str, String); 1], Counter>::default();
        let received = Family::<[(&str, String); 1], Counter>::default();
        for (name, peer) in peers() {
            let label = [("peer", name.to_owned())];
            sent.get_or_create(&label).inc_by(peer.traffic.sent_bytes);
            received.get_or_create(&label).inc_by(peer.traffic.received_bytes);
        }
        self.registry.register("link_sent_bytes", "IP packets to the peer, without files", sent);
        self.registry.register(
            "link_received_bytes",
            "IP packets from the peer, without files",
            received,
        );
    }

    /// Adds the metrics about connections, calls, messages and push notifications.
    fn add_traffic(&mut self, scrape: &Scrape, measured: &Measurements) {
        let Measurements {
            accepted,
            written,
            disk_write,
            replication,
            pushes,
            irc_connections,
            calls,
        } = measured.clone();
        self.gauge("sessions", "Connected clients", scrape.sessions as u64);

        let help = "Open IRC connections, including those that have not registered";
        self.registry.register("irc_connections", help, irc_connections);

        let help = "Browsers that are connected for a call";
        self.registry.register("call_connections", help, calls.connections);
        let help = "Connections for a call that got no packet through";
        self.registry.register("call_failures", help, calls.failures);
        let help = "Packets of media sent to browsers and servers";
        self.registry.register("call_packets_forwarded", help, calls.forwarded);
        let help = "Packets of media dropped because of overload";
        self.registry.register("call_packets_dropped", help, calls.dropped);
        let help = "Links on which video or audio is left out";
        self.registry.register("call_slow_links", help, calls.slow_links);

        self.gauge("stored_messages", "Messages on this server's disk", scrape.messages);
        let help =
            "Logs on this server's disk. Each restart of a server, and each import, can add one";
        self.gauge("logs", help, scrape.logs as u64);
        self.registry.register("messages_accepted", "Messages that clients sent here", accepted);
        self.registry.register(
            "messages_written",
            "Messages from any server written here",
            written,
        );

        let help = "Events that peers hold and this disk lacks, except imported ones";
        self.gauge("lag_events", help, scrape.server.lag);
        let help = "Events of this server that are not on a quorum's disks";
        self.gauge("unreplicated_events", help, scrape.server.unreplicated);
        let help = "Time until a write of this server is on a quorum's disks";
        self.registry.register("replication_seconds", help, replication);
        self.registry.register("disk_write_seconds", "Time to write and fsync a batch", disk_write);
        let help = "Attempts to send a push notification: accepted, failed, or gone if the subscription has ended";
        self.registry.register("pushes", help, pushes);
    }

    /// Adds the metrics about attachments.
    fn add_files(&mut self, server: &Observation) {
        let files = server.files;
        let help = "Attachments of the messages on this disk, including unfinished ones";
        self.gauge("files", help, files.files as u64);
        self.gauge("files_bytes", "Size of all attachments", files.bytes);
        self.gauge("files_limit_bytes", "The setting cluster_files_size", server.file_bytes_limit);
        let help = "Attachments that peers hold and this disk lacks";
        self.gauge("files_to_fetch", help, files.to_fetch as u64);
        let help = "Attachments that neither this server nor a linked one holds whole, such as unfinished uploads";
        self.gauge("files_incomplete", help, files.incomplete as u64);
    }

    /// Adds the metrics about disk space, memory, backups, the search index and certificates.
    fn add_resources(&mut self, server: &Observation, host: &Host) {
        if let Some(disk) = host.disk {
            self.gauge("disk_free_bytes", "Free space on the data volume", disk.free);
            self.gauge("disk_size_bytes", "Size of the data volume", disk.size);
            let help = "Free space below which messages are rejected";
            self.gauge("disk_reserve_bytes", help, disk.reserve);
        }

        let help = "Estimated memory for accounts, rooms, memberships, read markers and logs";
        self.gauge("state_bytes", help, host.state_bytes);
        if let Some(budget) = host.memory_budget {
            let help = "Memory that the server may use. Absent if no limit is known";
            self.gauge("memory_budget_bytes", help, budget);
        }

        let last_backup_ms =
            host.backups.last_complete.as_ref().map_or(0, |backup| backup.taken_ms);
        let help =
            "Age of this server's last complete scheduled backup. Without one, it counts from 1970";
        self.gauge(
            "backup_age_seconds",
            help,
            server.time_ms.saturating_sub(last_backup_ms) / 1000,
        );

        if let Some(lag) = host.search_index_lag {
            let help = "Events that the search index lacks. Up to a few thousand are normal, and are still \
                        searched. Absent if the index is off";
            self.gauge("search_index_lag_events", help, lag);
        }

        let cluster_expiry_ms = server.certificate_ends_ms;
        let web_expiry_ms = host.web_certificate.validity.map(|(_, expiry)| unix_ms(expiry));
        let mut expiries = Vec::new();
        for (certificate, expiry_ms) in [("cluster", cluster_expiry_ms), ("web", web_expiry_ms)] {
            if let Some(expiry_ms) = expiry_ms {
                expiries.push((certificate, (expiry_ms / 1000) as f64));
            }
        }
        let help =
            "When the cluster or web certificate expires, in Unix time. The year 9999 means never";
        self.labelled_gauge("certificate_expiry_timestamp_seconds", help, "certificate", expiries);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use chatty_core::kit;
    use chatty_core::store::LoadedState;
    use chatty_reference::{Table, assert_current};

    use super::*;
    use crate::monitoring::host::DiskSpace;

    /// Returns the text of a scrape in which every optional metric has a series.
    fn full_scrape() -> String {
        let mut server = kit::Server::new(kit::config(1, 2), &LoadedState::default(), 1);
        let mut scrape = Scrape::of(&mut server.replica, server.now);
        scrape.server.peers[0].round_trip = Duration::from_millis(1);
        scrape.server.certificate_ends_ms = Some(0);
        let disk = Some(DiskSpace { free: 0, size: 0, reserve: 0 });
        let host =
            Host { disk, memory_budget: Some(0), search_index_lag: Some(0), ..Host::default() };
        let measured = Measurements::default();
        measured.pushes.get_or_create(&[("result", "accepted")]).inc();
        encode(&scrape, &host, &[], &measured).unwrap()
    }

    #[test]
    fn reference_lists_every_metric() {
        let mut table = Table::new(&["Metric", "Type", "Labels", "Meaning"]);
        for metric in full_scrape().split("# HELP ").skip(1) {
            // A metric's text starts with three lines:
            //   NAME HELP
            //   # TYPE NAME KIND
            //   NAME{LABEL="VALUE",...} NUMBER
            let lines: Vec<_> = metric.lines().collect();
            let (name, help) = lines[0].split_once(' ').unwrap();
            let kind = lines[1].rsplit(' ').next().unwrap();
            let labels = lines[2].split(['{', ',']).filter_map(|label| label.split_once('='));

            // The table leaves out `server`, which every metric has.
            let own_labels = labels.filter(|(label, _)| *label != "server");
            let own_labels: Vec<_> = own_labels.map(|(label, _)| format!("`{label}`")).collect();
            table.row(&[&format!("`{name}`"), kind, &own_labels.join(", "), help]);
        }
        assert_current("monitoring.md", "metrics", table);
    }
}
