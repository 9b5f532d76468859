//! Asks a cluster to admit this folder as a new disk, and keeps what the folder's previous server had.

use std::net::UdpSocket;
use std::path::PathBuf;
use std::time::Duration;

use chatty_core::id::{ClusterId, ServerId};
use chatty_core::types::roster::{ClusterView, StoredRoster};
use chatty_core::types::secret::Secret;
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
/// More servers than the cluster that a server leaves can still admit.
const GENERATION_MARGIN: u64 = 1 << 16;

/// What a folder says about its server.
pub(super) struct Previous {
    /// Its chat and its disk.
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
    proof: Secret,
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
    let pending =
        Pending::file(home).exists().then(|| Pending::load_or_create(home)).transpose()?;
    Ok(pending.map(|pending| enrolment::disk_of(&pending.proof)))
}

/// Asks the cluster, whose view is `theirs`, for a place, and writes the server's files. Returns the new server's proof.
pub(super) fn enrol(
    join: &Join,
    home: &Home,
    link: &JoinLink,
    theirs: &ClusterView,
) -> Outcome<Secret> {
    let old_config = OldConfig::read(home);
    if let Some(old) =
        old_config.as_ref().map(|old| &old.config).filter(|old| old.data != home.data())
    {
        let from = old.data.display();
        let to = home.data();
        return Err(format!("move {from} to {}, and set data = \"data\"", to.display()).into());
    }

    data_dir::check_free(&home.data())?;
    let Previous { owner, roster, placement } = Previous::read(home)?;

    // A site that was restored as a cluster of its own takes its old place.
    let mut former = FormerServers::read(&home.data());
    let backed_up = former.own_disk.filter(|disk| theirs.may_be_away(*disk));
    let own_disks = [owner.map(|(_, disk)| disk), backed_up];
    let own = own_disks.into_iter().flatten().find_map(|disk| theirs.roster.member(disk));
    let site = match (join.site.is_given(), own) {
        (true, _) => join.site.site(),
        (false, Some(member)) => theirs.site(member.disk),
        (false, None) => placement
            .as_ref()
            .and_then(|placement| placement.site.clone())
            .or(former.own_site.clone()),
    };

    let old_address = placement.and_then(|placement| placement.address.parse::<Address>().ok());
    let (host, port) = match (&join.address, old_address.clone().filter(Address::may_be_here)) {
        (Some(address), _) => {
            address.check_free().map(|()| (Some(address.host.clone()), address.port))?
        }
        (None, Some(Address { host, port })) => (Some(host), port),
        (None, None) => (
            site.as_ref().and_then(|_| local_host(link)),
            free_port(old_config.as_ref().map(|old| old.config.listen.port()))?,
        ),
    };
    service::prepare(home)?;

    let Pending { proof, key } = Pending::load_or_create(home)?;
    let replaced = join.replace.clone().or_else(|| own.map(|member| member.name.clone()));
    let left = roster.map(|stored| stored.view).filter(|view| {
        view.roster.id.era != theirs.roster.id.era || view.roster.contradicts(&theirs.roster)
    });

    // The cluster that it leaves may go on, and only this server may know both.
    if let Some(view) = &left {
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
        generation_min: left
            .map_or(0, |left| left.roster.generation.saturating_add(GENERATION_MARGIN)),
    };

    let request = match site {
        Some(site) => Request::JoinSite { site, request },
        None => Request::Join(request),
    };

    if let JoinOutcome::Admitted(mut grant) = serde_json::from_str(&call_any(link, &request)?)? {
        let member = grant.view.roster.member(enrolment::disk_of(&proof));
        let address: Address =
            grant.view.address(member.ok_or("it is not in the roster")?).parse()?;
        former.addresses.append(&mut grant.former_addresses);
        choose_hosting(join, &mut grant, &address, old_config.as_ref());
        let is_changed = join.web_port.is_some() || join.proxy != ProxyOptions::default();
        let kept = old_config.filter(|old| {
            !is_changed && (old_address.as_ref() == Some(&address) || old.suits(&address))
        });
        grant.lineage.write(&home.data())?;
        install::install(home, &grant, &key, kept.as_ref())?;
    }

    FormerServers { addresses: former.addresses, ..FormerServers::default() }
        .write(&home.data())?;
    let file = Pending::file(home);
    files::remove(&file).map_err(FileError::new(&file, "deleting"))?;
    Ok(proof)
}

/// Sets up the web app as the options say, or else as it was here, or else as on the admitting server.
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
    own.into_iter().for_each(|hosting| grant.settings.replace_hosting(hosting));
    let port = &mut grant.settings.web_port;
    *port = port.map(|usual| join.web_port.unwrap_or(usual));
}

/// This machine's address on its own network, which is the one that a site's users reach.
fn local_host(link: &JoinLink) -> Option<String> {
    let socket = UdpSocket::bind((any_ip(), 0)).ok()?;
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
        std::thread::sleep(Duration::from_secs(u64::from(round > 0)));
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
