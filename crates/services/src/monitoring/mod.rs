//! Health checks and Prometheus metrics. See `docs/operate/monitoring.md`.
//!
//! Once a second, the monitor looks for this server's problems (`conditions`) and passes those that
//! have outlasted their grace period (`tracker`) to the replica, which shares them with the cluster.

mod code;
mod conditions;
mod host;
mod memory;
mod metrics;
mod tracker;

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use chatty_core::node::files::FILES_MAX;
use chatty_core::node::setting_table::FILES;
use chatty_core::node::settings::Settings;
use chatty_core::types::problem::Problem;
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::measurements::{Measurements, Probe, PushCounts};
use prometheus_client::metrics::gauge::Gauge;
use tokio::sync::watch;

use crate::config::Config;
use crate::email::LastFailure;
use crate::local_state::FormerServers;
use crate::push::Rejections;
use crate::search::SearchIndex;
use code::Code;
use host::{DiskSpace, Host};
use memory::Memory;
use metrics::Scrape;
use tracker::Tracker;

pub(crate) use host::{ProxyState, WebCertificate};

/// How often the monitor looks for problems.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// One server's monitor. Clones share its state.
#[derive(Clone)]
pub(crate) struct Monitor {
    inbox: InboxSender,
    data: PathBuf,
    disk_reserve: u64,
    settings: Settings,
    search: SearchIndex,
    measurements: Measurements,
    pub(crate) push_rejections: Rejections,
    pub(crate) email_failure: LastFailure,
    pub(crate) is_sso_failing: watch::Sender<bool>,
    pub(crate) is_backup_overdue: watch::Sender<bool>,
    pub(crate) has_met_second_cluster: watch::Sender<bool>,
    pub(crate) proxy: watch::Sender<ProxyState>,
    last_check: Arc<Mutex<Check>>,
}

/// The result of a check.
#[derive(Clone, Default)]
struct Check {
    host: Host,
    /// Those that this server found.
    problems: Vec<Problem>,
}

impl Monitor {
    pub(crate) fn new(config: &Config, inbox: InboxSender, search: SearchIndex) -> Self {
        Self {
            inbox,
            data: config.data.clone(),
            disk_reserve: config.disk_reserve,
            settings: config.shared_settings(),
            search,
            measurements: Measurements::default(),
            push_rejections: Rejections::default(),
            email_failure: LastFailure::default(),
            is_sso_failing: watch::Sender::default(),
            is_backup_overdue: watch::Sender::default(),
            has_met_second_cluster: watch::Sender::default(),
            proxy: watch::Sender::default(),
            last_check: Arc::default(),
        }
    }

    /// Returns the event loop's side of the measurements.
    pub(crate) fn probe(&self) -> Probe {
        Probe::new(self.measurements.clone())
    }

    /// Returns the counters for push notifications.
    pub(crate) fn push_counts(&self) -> PushCounts {
        self.measurements.pushes.clone()
    }

    pub(crate) fn call_statistics(&self) -> chatty_media::Statistics {
        self.measurements.calls.clone()
    }

    /// Returns the gauge for open IRC connections.
    pub(crate) fn irc_connections(&self) -> Gauge {
        self.measurements.irc_connections.clone()
    }

    fn last_check(&self) -> MutexGuard<'_, Check> {
        self.last_check.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Checks for problems until the server stops.
    pub(crate) async fn run(self, web_certificate: impl Fn() -> WebCertificate) {
        let (mut tracker, mut memory) = (Tracker::default(), Memory::default());
        loop {
            let (data, reserve) = (self.data.clone(), self.disk_reserve);
            let read = move || (DiskSpace::of(&data, reserve), FormerServers::read(&data).at_sites);
            let (disk, left_at_sites) = tokio::task::spawn_blocking(read).await.unwrap_or_default();
            let apart = self
                .inbox
                .request(|it, _| (it.membership_mut().take_rivals(), it.site_clock_leads()));
            let (rivals, clock_leads) = apart.await.unwrap_or_default();
            let observed = self
                .inbox
                .request(|replica, now| (replica.observe(now), replica.settings().stored.clone()));
            let Some((mut server, stored)) = observed.await else { return };
            for peer in &mut server.peers {
                peer.settings = peer.settings.map(|it| it.overridden_by(&stored));
            }
            let host = Host {
                disk,
                left_at_sites,
                rivals: memory.rivals(&server, rivals),
                clock_leads: memory.clock_leads(&server, clock_leads),
                proxy: *self.proxy.borrow(),
                web_certificate: web_certificate(),
                settings: self.settings.overridden_by(&stored),
                files_limit: stored.number(FILES).unwrap_or(FILES_MAX),
                search_index_lag: self.search.lag(),
                are_pushes_rejected: self.push_rejections.is_problem(Instant::now()),
                email_failure: self.email_failure.get(),
                failed_calls: self.measurements.calls.failures_in_a_row.get(),
                is_sso_failing: *self.is_sso_failing.borrow(),
                is_backup_overdue: *self.is_backup_overdue.borrow(),
                has_met_second_cluster: *self.has_met_second_cluster.borrow(),
            };

            let problems = tracker.update(server.uptime, conditions::find(&server, &host));
            let check = Check { host, problems: problems.clone() };
            let before = std::mem::replace(&mut *self.last_check(), check).problems;
            if problems != before {
                log_quorum_change(&before, &problems);
                self.inbox.request(move |replica, _| replica.report_problems(&problems)).await;
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// The cluster's problems as this server knows them, or `None` if it is stopping.
    pub(crate) async fn problems(&self) -> Option<Vec<Problem>> {
        self.inbox.request(|replica, _| replica.problems()).await
    }

    /// The metrics in Prometheus's text format, or `None` if the server is stopping.
    pub(crate) async fn metrics(&self) -> Option<String> {
        let scrape = self.inbox.request(Scrape::of).await?;
        let Check { host, problems } = self.last_check().clone();
        metrics::encode(&scrape, &host, &problems, &self.measurements).ok()
    }
}

/// Other problems are logged where they arise.
fn log_quorum_change(before: &[Problem], after: &[Problem]) {
    let is_no_quorum = |problem: &&Problem| problem.code == Code::NoQuorum.as_str();
    match (before.iter().find(is_no_quorum), after.iter().find(is_no_quorum)) {
        (None, Some(problem)) => {
            tracing::warn!("no quorum: {} {}", problem.summary, problem.action)
        }
        (Some(_), None) => tracing::info!("quorum restored: messages are replicated again"),
        (None, None) | (Some(_), Some(_)) => {}
    }
}

/// Whether a problem keeps a server from copying data.
pub(crate) fn is_about_space(problem: &Problem) -> bool {
    [Code::DiskFull, Code::NoSpaceForFiles].iter().any(|code| problem.code == code.as_str())
}
