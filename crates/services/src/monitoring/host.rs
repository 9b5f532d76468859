//! What the replica does not know about its server.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;
use std::time::SystemTime;

use chatty_core::chat::email::EmailOutcome;
use chatty_core::id::Slot;
use chatty_core::node::membership::Rival;
use chatty_core::node::settings::Settings;

/// The state of a server's host.
#[derive(Clone, Debug, Default)]
pub(super) struct Host {
    /// `None` if the system does not say.
    pub(super) disk: Option<DiskSpace>,
    pub(super) web_certificate: WebCertificate,
    pub(super) settings: Settings,
    /// The setting `limits.files`.
    pub(super) files_limit: usize,
    /// The number of events that the search index lacks, unless it is turned off.
    pub(super) search_index_lag: Option<u64>,
    pub(super) are_pushes_rejected: bool,
    pub(super) email_failure: Option<EmailOutcome>,
    /// How many connections for calls have failed since one worked.
    pub(super) failed_calls: i64,
    pub(super) is_sso_failing: bool,
    pub(super) is_backup_overdue: bool,
    pub(super) has_met_second_cluster: bool,
    pub(super) proxy: ProxyState,
    pub(super) rivals: Vec<Rival>,
    /// The servers that a restore left out, each with its site and address.
    pub(super) left_at_sites: BTreeMap<Slot, (Slot, String)>,
    /// How far each site's clock is ahead, in milliseconds.
    pub(super) clock_leads: BTreeMap<Slot, u64>,
}

/// Which reverse proxies have connected in this run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ProxyState {
    #[default]
    None,
    /// Only from a private address that is not trusted.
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
