//! What the monitor knows about a server besides the replica's `Observation`: its disk, its system
//! limits, and the status of services such as backups, email and the web app.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;
use std::time::SystemTime;

use chatty_core::chat::email::EmailOutcome;
use chatty_core::chat::features::room::paging::PagingHealth;
use chatty_core::id::ServerName;
use chatty_core::node::availability::RecentFaults;
use chatty_core::node::membership::Rival;
use chatty_core::node::settings::Settings;
use rustix::process::{Resource, getrlimit};

use crate::backup_status::BackupStatus;

/// This many free inodes are enough on a volume of any size.
const INODES_AMPLE: u64 = 100_000;
/// The folder with one entry for each file that this process has open.
const OPEN_FILES: &str = "/proc/self/fd";

/// The state of a server's host.
#[derive(Clone, Debug, Default)]
pub(super) struct Host {
    /// `None` if the system does not say.
    pub(super) disk: Option<DiskSpace>,
    pub(super) recent_faults: RecentFaults,
    pub(super) web_certificate: WebCertificate,
    pub(super) settings: Settings,
    /// The setting `limits.files`.
    pub(super) files_limit: usize,
    /// The number of events that the search index lacks, unless it is turned off.
    pub(super) search_index_lag: Option<u64>,
    pub(super) paging: PagingHealth,
    pub(super) are_pushes_rejected: bool,
    pub(super) email_failure: Option<EmailOutcome>,
    /// How many connections for calls have failed since one worked.
    pub(super) failed_calls: i64,
    /// Why TCP listeners are not bound.
    pub(super) bind_failures: Vec<String>,
    pub(super) is_sso_failing: bool,
    pub(super) backups: BackupStatus,
    pub(super) lacks_backup_folder: bool,
    /// Whether an off-site copy is required, and no linked server has a recent one.
    pub(super) lacks_offsite_copy: bool,
    pub(super) peer_problem: Option<PeerProblem>,
    /// The servers that have not joined since the cluster's keys were replaced.
    pub(super) with_old_keys: Vec<ServerName>,
    /// The linked servers that nobody at this site reaches at their addresses.
    pub(super) unreachable_addresses: Vec<ServerName>,
    /// The limits that are nearly reached.
    pub(super) scarce: Vec<&'static str>,
    pub(super) proxy: ProxyState,
    /// The servers that run in a separate cluster of this chat.
    pub(super) rivals: Vec<Rival>,
    /// The servers that a restore left out, each with its site and address.
    pub(super) left_at_sites: BTreeMap<ServerName, (ServerName, String)>,
    /// How far each site's clock is ahead, in milliseconds.
    pub(super) clock_leads: BTreeMap<ServerName, u64>,
}

/// Which reverse proxies have connected in this run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ProxyState {
    #[default]
    None,
    /// A proxy has connected, but only from this private address, which is not trusted.
    Untrusted(IpAddr),
    Trusted,
}

/// The space on the data volume, in bytes.
#[derive(Clone, Copy, Debug)]
pub(super) struct DiskSpace {
    pub(super) free: u64,
    pub(super) size: u64,
    /// With less free space than this, client writes are rejected.
    pub(super) reserve: u64,
}

impl DiskSpace {
    /// Measures the volume of this folder. It may block.
    pub(super) fn of(folder: &Path, reserve: u64) -> Option<Self> {
        let volume = rustix::fs::statvfs(folder).ok()?;
        let bytes = |blocks: u64| blocks.saturating_mul(volume.f_frsize);
        Some(Self { free: bytes(volume.f_bavail), size: bytes(volume.f_blocks), reserve })
    }
}

/// The state of the certificate that browsers get.
#[derive(Clone, Debug, Default)]
pub(crate) struct WebCertificate {
    /// When it begins and expires, if there is one.
    pub(crate) validity: Option<(SystemTime, SystemTime)>,
    /// Whether the last ACME order for it failed, here or on a linked server.
    pub(crate) has_order_failed: bool,
}

/// What `serve` has found out about its peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PeerProblem {
    /// A peer has the same secret, but belongs to another cluster.
    SecondCluster,
    /// This server's secret is from before the cluster's keys were replaced.
    RetiredSecret,
}

/// Whether over 90% of a limit is used. The second test covers limits below 10, whose tenth rounds
/// to zero.
pub(super) const fn is_near(used: u64, limit: u64) -> bool {
    used > limit - limit / 10 || (used == limit && limit > 0)
}

/// The system's limits that are nearly reached. It may block.
pub(super) fn scarce_resources(data: &Path) -> Vec<&'static str> {
    let mut scarce = Vec::new();
    if are_inodes_scarce(data) {
        scarce.push("the inodes of its data volume");
    }
    if are_open_files_scarce() {
        scarce.push("its open files (`ulimit -n`)");
    }
    scarce
}

fn are_inodes_scarce(data: &Path) -> bool {
    let Ok(volume) = rustix::fs::statvfs(data) else { return false };
    // Some file systems report no inodes, because they have no limit. Zero of zero is not near.
    let used = volume.f_files.saturating_sub(volume.f_favail);
    is_near(used, volume.f_files) && volume.f_favail < INODES_AMPLE
}

fn are_open_files_scarce() -> bool {
    // Since Linux 6.2 the size is the number of entries, which saves listing them.
    let open = match std::fs::metadata(OPEN_FILES).map(|folder| folder.len()) {
        Ok(0) => std::fs::read_dir(OPEN_FILES).map(|entries| entries.count() as u64),
        counted => counted,
    };
    let limit = getrlimit(Resource::Nofile).current;
    open.ok().zip(limit).is_some_and(|(open, limit)| is_near(open, limit))
}
