//! Asks a cluster to admit a new server, and writes that server's files. Both `join` and `serve`
//! use this.
//!
//! A roster identifies a server by its "disk", the ID of its data folder, and enrolling gives the
//! folder a new one. If the folder held a server before, the new one takes over its name, site,
//! address and configuration where possible.

use std::net::UdpSocket;
use std::path::PathBuf;
use std::time::Duration;

use chatty_core::id::{ClusterId, ServerId};
use chatty_core::types::roster::{ClusterView, Member, StoredRoster};
use chatty_core::types::secret::Secret;
use chatty_core::types::site::Site;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_runtime::system::random;
use chatty_services::enrolment::join_link::JoinLink;
use chatty_services::enrolment::{self, CallError, Grant, JoinOutcome, JoinRequest, Request};
use chatty_services::local_state::FormerServers;
use chatty_services::local_state::Placement;
use chatty_services::system::console::print_err;
use chatty_services::{config, data_dir};
use rcgen::{KeyPair, PublicKeyData as _};
use serde::{Deserialize, Serialize};

use super::home::Home;
use super::install::{self, OldConfig};
use super::join::Join;
use super::options::ProxyOptions;
use super::{Address, DEFAULT_PORT, Outcome, any_ip, service};

/// How often all addresses in the link are tried, a second apart.
const ROUNDS: usize = 3;
/// How many ports from the default on are tried.
const PORTS: u16 = 100;
/// How far the generation of a server that changes clusters jumps ahead. Each admission raises the
/// generation, and this is more servers than the old cluster can still admit.
const GENERATION_MARGIN: u64 = 1 << 16;

/// What a folder records about the server that it has held so far.
pub(super) struct Previous {
    /// The cluster and the disk that the folder's data belongs to.
    pub(super) owner: Option<(ClusterId, ServerId)>,
    pub(super) roster: Option<StoredRoster>,
    pub(super) placement: Option<Placement>,
}

impl Previous {
    pub(super) fn read(home: &Home) -> Outcome<Self> {
        let data = home.data();
        let owner = data_dir::owner(&data)?;
        let roster = roster_file::read(&data).ok().flatten();
        let listed = roster
            .as_ref()
            .zip(owner)
            .and_then(|(stored, (_, disk))| Placement::in_view(&stored.view, disk));
        Ok(Self { placement: listed.or_else(|| Placement::read(&data)), owner, roster })
    }
}

/// The identity of a join that has begun. A repeated command uses it again, and so takes no second
/// place in the cluster.
#[derive(Serialize, Deserialize)]
pub(super) struct Pending {
    /// The secret from which the new disk's ID is derived.
    proof: Secret,
    /// The new server's private key, in PEM.
    key: String,
}

impl Pending {
    pub(super) fn file(home: &Home) -> PathBuf {
        home.data().join("joining.key")
    }

    fn load_or_create(home: &Home) -> Outcome<Self> {
        let file = Self::file(home);
        if files::exists(&file)? {
            return Ok(config::from_toml(&file, &files::read(&file)?)?);
        }

        let key = KeyPair::generate()?.serialize_pem();
        let pending = Self { proof: Secret::new(random::hex_key()?), key };
        let text = toml::to_string(&pending)?;
        as_owner_of(&home.dir, || files::write(&file, &text, Readable::ByOwner))?;
        Ok(pending)
    }
}

/// The disk of a join that has begun in this folder.
pub(super) fn pending_disk(home: &Home) -> Outcome<Option<ServerId>> {
    if !Pending::file(home).exists() {
        return Ok(None);
    }
    let pending = Pending::load_or_create(home)?;
    Ok(Some(enrolment::disk_of(&pending.proof)))
}

/// Asks the link's cluster to admit this server, and writes the server's files. `theirs` is that
/// cluster's view. Returns the secret from which the new disk's ID is derived.
pub(super) fn enrol(
    join: &Join,
    home: &Home,
    link: &JoinLink,
    theirs: &ClusterView,
) -> Outcome<Secret> {
    let old_config = OldConfig::read(home);
    if let Some(old) = &old_config
        && old.config.data != home.data()
    {
        let from = old.config.data.display();
        let to = home.data();
        return Err(format!("move {from} to {}, and set data = \"data\"", to.display()).into());
    }

    data_dir::check_free(&home.data())?;
    let Previous { owner, roster, placement } = Previous::read(home)?;

    // A site that was restored as a cluster of its own takes its old place.
    let mut former = FormerServers::read(&home.data());
    let backed_up = former.own_disk.filter(|disk| theirs.may_be_away(*disk));
    let own_disks = [owner.map(|(_, disk)| disk), backed_up];
    let own_member = own_disks.into_iter().flatten().find_map(|disk| theirs.roster.member(disk));
    let site = choose_site(join, theirs, own_member, placement.as_ref(), &former);

    let old_address = placement.and_then(|placement| placement.address.parse::<Address>().ok());
    let usable_old_address = old_address.clone().filter(Address::may_be_here);
    let (host, port) = if let Some(address) = &join.address {
        address.check_free()?;
        (Some(address.host.clone()), address.port)
    } else if let Some(Address { host, port }) = usable_old_address {
        (Some(host), port)
    } else {
        // Without a host, the cluster uses the address that the request comes from.
        let host = if site.is_some() { local_host(link) } else { None };
        let old_port = old_config.as_ref().map(|old| old.config.listen.port());
        (host, free_port(old_port)?)
    };
    service::prepare(home)?;

    let Pending { proof, key } = Pending::load_or_create(home)?;
    let replaced = join.replace.clone().or_else(|| own_member.map(|member| member.name.clone()));
    let left_cluster = roster.map(|stored| stored.view).filter(|view| {
        view.roster.id.era != theirs.roster.id.era || view.roster.contradicts(&theirs.roster)
    });

    // Remember the servers of the cluster that this one leaves. That cluster may keep running, and
    // this server may be the only one that knows both.
    if let Some(view) = &left_cluster {
        former.add(view, |_| true);
        former.write(&home.data())?;
    }

    let request = JoinRequest {
        ticket: link.ticket.clone(),
        proof: proof.clone(),
        public_key: KeyPair::from_pem(&key)?.subject_public_key_info(),
        replace: replaced.is_some(),
        name: replaced.or_else(|| join.name.clone()),
        must_exist: join.replace.is_some() && join.name.is_none(),
        host,
        port,
        previous_name: config::name_in(&home.config_file()),
        previous_data: owner,
        generation_min: left_cluster
            .map_or(0, |view| view.roster.generation.saturating_add(GENERATION_MARGIN)),
    };

    let request = match site {
        Some(site) => Request::JoinSite { site, request },
        None => Request::Join(request),
    };

    let reply = call_any(link, &request)?;
    if let JoinOutcome::Admitted(mut grant) = serde_json::from_str(&reply)? {
        let member = grant.view.roster.member(enrolment::disk_of(&proof));
        let member = member.ok_or("it is not in the roster")?;
        let address: Address = grant.view.address(member).parse()?;
        former.addresses.append(&mut grant.former_addresses);
        choose_hosting(join, &mut grant, &address, old_config.as_ref());

        let has_web_options = join.web_port.is_some() || join.proxy != ProxyOptions::default();
        let kept_config = old_config.filter(|old| {
            !has_web_options && (old_address.as_ref() == Some(&address) || old.suits(&address))
        });
        grant.lineage.write(&home.data())?;
        install::install(home, &grant, &key, kept_config.as_ref())?;
    }

    FormerServers { addresses: former.addresses, ..FormerServers::default() }
        .write(&home.data())?;
    let file = Pending::file(home);
    files::remove(&file).map_err(FileError::new(&file, "deleting"))?;
    Ok(proof)
}

/// Returns the site that the options name, or else the one at which the folder's server was. `None`
/// is the main site.
fn choose_site(
    join: &Join,
    theirs: &ClusterView,
    own_member: Option<&Member>,
    placement: Option<&Placement>,
    former: &FormerServers,
) -> Option<Site> {
    if join.site.is_given() {
        return join.site.site();
    }
    if let Some(member) = own_member {
        return theirs.site(member.disk);
    }
    placement.and_then(|placement| placement.site.clone()).or(former.own_site.clone())
}

/// Decides how the web app is served. The options come first, then the folder's old configuration,
/// and then the setup of the admitting server.
fn choose_hosting(join: &Join, grant: &mut Grant, address: &Address, old: Option<&OldConfig>) {
    let has_public_name = grant.view.roster.public_name.is_some();
    let behind = |proxy: &ProxyOptions| proxy.settings(address, join.web_port, has_public_name);
    let own = behind(&join.proxy).or_else(|| old?.hosting()).or_else(|| {
        let hosting = behind(&ProxyOptions::at(grant.proxies.clone()))?;
        print_err(format!(
            "Like the other servers, this one serves the web app to a reverse proxy at {}. --proxy names another.",
            grant.proxies.join(", ")
        ));
        Some(hosting)
    });
    if let Some(hosting) = own {
        grant.settings.replace_hosting(hosting);
    }

    if grant.settings.web_port.is_some() && join.web_port.is_some() {
        grant.settings.web_port = join.web_port;
    }
}

/// This machine's address on its own network, which is the one that a site's users reach.
fn local_host(link: &JoinLink) -> Option<String> {
    let socket = UdpSocket::bind((any_ip(), 0)).ok()?;

    // Connecting a UDP socket sends nothing, but makes the system choose the local address.
    link.addresses.iter().find(|address| socket.connect(address.as_str()).is_ok())?;
    let ip = socket.local_addr().ok()?.ip().to_canonical();
    Some(if ip.is_ipv6() { format!("[{ip}]") } else { ip.to_string() })
}

/// The first UDP port that is free on all addresses, trying `preferred` first.
fn free_port(preferred: Option<u16>) -> Outcome<u16> {
    let mut ports = preferred.into_iter().chain(DEFAULT_PORT..DEFAULT_PORT + PORTS);
    let free = ports.find(|port| UdpSocket::bind((any_ip(), *port)).is_ok());
    Ok(free.ok_or("no UDP port from 7400 on is free; choose one with --address HOST:PORT")?)
}

/// Sends a request to the first server in the link that answers it.
pub(super) fn call_any(link: &JoinLink, request: &Request) -> Result<String, CallError> {
    let mut failures = Vec::new();
    for round in 0..ROUNDS {
        if round > 0 {
            std::thread::sleep(Duration::from_secs(1));
        }

        failures.clear();
        for address in &link.addresses {
            match enrolment::call(address, link.authority, request, |line| print_err(line)) {
                Err(error @ (CallError::Dial(_) | CallError::Interrupted(_))) => {
                    failures.push(error.to_string());
                }
                answered => return answered,
            }
        }
    }

    let failures = failures.join("\n  ");
    Err(CallError::Interrupted(format!(
        "no server of the cluster answered:\n  {failures}\nIf they have moved, run `chatty-server set-address` there, and get a new link."
    )))
}
