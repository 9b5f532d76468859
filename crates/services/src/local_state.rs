//! What a server leaves in its data folder for the commands on its machine. `chatty` reads the placement and the problem too.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;

use chatty_core::config::Members;
use chatty_core::id::{ServerId, ServerName};
use chatty_core::types::problem::Problem;
use chatty_core::types::roster::ClusterView;
use chatty_core::types::secret::Secret;
use chatty_core::types::site::Site;
use chatty_net::Fingerprint;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_runtime::system::state_file::StateFile;
use serde::{Deserialize, Serialize};

use crate::config::Config;

pub(crate) const PLACEMENT_FILE: &str = "placement.json";
const PROBLEM_FILE: &str = "problem.json";
const FORMER_FILE: &str = "former-servers.json";
/// The most former addresses that are watched.
const ADDRESSES_MAX: usize = 256;

/// Where a server is. It outlasts the roster that said so.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Placement {
    pub address: String,
    pub client_address: Option<String>,
    pub site: Option<Site>,
    /// The cluster's URL for this machine, from which the server's own address may not work.
    #[serde(default)]
    url: String,
}

impl Placement {
    /// That of a member.
    pub fn in_view(view: &ClusterView, disk: ServerId) -> Option<Self> {
        let member = view.roster.member(disk)?;
        let address = view.address(member);
        let for_clients = view.client_address(member);
        Some(Self {
            address: address.to_owned(),
            client_address: (for_clients != address).then(|| for_clients.to_owned()),
            site: view.site(disk),
            url: String::new(),
        })
    }

    /// That of a running server.
    pub(crate) fn of(
        config: &Config,
        view: &ClusterView,
        disk: ServerId,
        authority: Fingerprint,
    ) -> Option<Self> {
        let ip = Some(config.listen.ip()).filter(|ip| !ip.is_unspecified());
        let own =
            SocketAddr::new(ip.unwrap_or(IpAddr::V4(Ipv4Addr::LOCALHOST)), config.listen.port());
        let members = Members::of(config.name.clone(), view);
        let peers = members.others().filter(|server| !members.is_remote(&server.name));
        let addresses: Vec<_> =
            [own.to_string()].into_iter().chain(peers.map(|peer| peer.addr.clone())).collect();
        let url = format!("chatty://{}/#{authority}", addresses.join(","));
        Some(Self { url, ..Self::in_view(view, disk)? })
    }

    /// The last one that the server in this folder had.
    pub fn read(data: &Path) -> Option<Self> {
        StateFile::open(data, PLACEMENT_FILE).1
    }
}

/// What this server remembers of the clusters that it comes from.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FormerServers {
    /// Those that no member has had since.
    pub addresses: BTreeSet<String>,
    /// The servers that serve a site and have not joined since, each with its site and address.
    pub at_sites: BTreeMap<ServerName, (ServerName, String)>,
    /// The servers that have not joined since the keys were replaced, with their addresses.
    #[serde(default)]
    pub with_old_keys: BTreeMap<ServerName, String>,
    /// The disk whose backup this server was restored from.
    pub own_disk: Option<ServerId>,
    /// The site that it was at.
    pub own_site: Option<Site>,
    /// The secret behind a restored site's new disk ID.
    pub proof: Option<Secret>,
}

impl FormerServers {
    pub fn read(data: &Path) -> Self {
        StateFile::open(data, FORMER_FILE).1.unwrap_or_default()
    }

    pub fn write(&self, data: &Path) -> Result<(), FileError> {
        let text = serde_json::to_string_pretty(self).unwrap_or_default();
        as_owner_of(data, || files::write(&data.join(FORMER_FILE), &text, Readable::ByOwner))
    }

    /// Adds those members of a view that are left behind.
    pub fn add(&mut self, view: &ClusterView, is_left: impl Fn(&ServerName) -> bool) {
        for member in view.roster.members.iter().filter(|member| is_left(&member.name)) {
            if self.addresses.len() >= ADDRESSES_MAX {
                self.addresses.pop_first();
            }
            self.addresses.insert(view.address(member).to_owned());
        }
    }

    /// Drops the servers that are members again.
    pub(crate) fn forget_members(&mut self, view: &ClusterView) {
        for member in &view.roster.members {
            self.addresses.remove(view.address(member));
            self.with_old_keys.retain(|_, address| address != view.address(member));
            // A new server may have taken its name.
            self.at_sites.retain(|name, (site, address)| {
                view.site_name(member.disk).as_ref() != Some(site)
                    || (*name != member.name && address != view.address(member))
            });
        }
    }
}

/// Records why the server in this folder isn't serving, for `chatty health`. `None` clears that.
pub fn set_problem(data: &Path, problem: Option<&Problem>) -> Result<(), FileError> {
    let file = data.join(PROBLEM_FILE);
    match problem.and_then(|problem| serde_json::to_string(problem).ok()) {
        Some(text) => as_owner_of(data, || files::write(&file, &text, Readable::ByOwner)),
        None => files::remove(&file).map_err(FileError::new(&file, "deleting")),
    }
}
