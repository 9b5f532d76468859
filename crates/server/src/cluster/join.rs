//! `chatty-server join`: makes this machine a server of an existing cluster.

use std::io::{self, IsTerminal as _, Read as _};
use std::net::UdpSocket;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_core::id::{ServerId, Slot};
use chatty_core::session::ServerAddr;
use chatty_core::types::secret::Secret;
use chatty_core::types::strings::encoding::decode_text;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_runtime::system::random;
use chatty_services::config::{self, Config};
use chatty_services::control::{self, RosterCommand};
use chatty_services::data_dir;
use chatty_services::enrolment::join_link::JoinLink;
use chatty_services::enrolment::{self, CallError, JoinOutcome, JoinRequest, Request};
use chatty_services::identity::authority;
use chatty_services::system::console::{print_err, print_out};
use clap::Args;
use rcgen::{KeyPair, PublicKeyData as _};
use serde::{Deserialize, Serialize};

use super::home::Home;
use super::install::install;
use super::options::{ClusterOptions, ProxyOptions, SiteOptions};
use super::{Address, DEFAULT_PORT, Outcome, any_ip, members, server_name, service};

/// How often all addresses in the link are tried, a second apart.
const ROUNDS: usize = 3;
/// The most input that is searched for a link, in bytes.
const INPUT_BYTES: u64 = 64 * 1024;
/// How many ports from the default on are tried.
const PORTS: u16 = 100;

/// The arguments of `join`.
#[derive(Debug, Default, Args)]
pub(crate) struct Join {
    /// The link that `new` or `invite` printed. Other users of this machine can see arguments, so it is safer to paste
    /// it when asked, or to pipe it in.
    link: Option<String>,
    /// The address at which clients and other servers reach this machine [default: the IP address that the cluster
    /// sees or, with --site, this machine's own, and the first free UDP port from 7400].
    #[arg(long, value_name = "HOST[:PORT]")]
    address: Option<Address>,
    /// This server's name [default: the first free one of s1, s2, …].
    #[arg(long, value_parser = server_name)]
    name: Option<Slot>,
    /// Remove this dead server first, and take its name.
    #[arg(long, value_name = "NAME", value_parser = server_name, conflicts_with = "name")]
    replace: Option<Slot>,
    /// The web app's TCP port [default: as on the other servers].
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    web_port: Option<u16>,
    #[command(flatten)]
    proxy: ProxyOptions,
    #[command(flatten)]
    pub(super) site: SiteOptions,
    /// Set the server up in this folder and run it in the background, without a service [default: as for `new`].
    #[arg(long)]
    dir: Option<PathBuf>,
}

/// The identity of a join that has begun. A repeated command uses it again, and so takes no second
/// place in the cluster.
#[derive(Serialize, Deserialize)]
struct Pending {
    proof: Secret,
    key: String,
}

impl Pending {
    fn file(home: &Home) -> PathBuf {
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

/// Joins the cluster unless this server is a member, starts it, and waits until it serves clients.
pub(crate) fn run(join: &Join) -> Outcome {
    let home = Home::choose(join.dir.as_deref())?;
    let link = read_link(join, is_member(&home) && join.replace.is_none())?;
    join_with(join, home, link)
}

/// Like `join --dir DIR --address ADDRESS --replace NAME` for this server, with this link. The name may be new.
pub(crate) fn in_folder(dir: &Path, server: &ServerAddr, link: JoinLink) -> Outcome {
    join_with(
        &Join::at(
            server.addr.parse()?,
            Some(server.name.clone()),
            true,
            &ClusterOptions::default(),
        ),
        Home::choose(Some(dir))?,
        Some(link),
    )
}

impl Join {
    /// A join at this address that takes this name, from the member that has it if `replaces`.
    pub(super) fn at(
        address: Address,
        name: Option<Slot>,
        replaces: bool,
        options: &ClusterOptions,
    ) -> Self {
        let replace = name.clone().filter(|_| replaces);
        Self {
            address: Some(address),
            name,
            replace,
            web_port: options.web_port,
            proxy: options.proxy.clone(),
            ..Self::default()
        }
    }
}

/// The disk of a join that has begun in this folder.
pub(super) fn pending_disk(home: &Home) -> Outcome<Option<ServerId>> {
    let pending =
        Pending::file(home).exists().then(|| Pending::load_or_create(home)).transpose()?;
    Ok(pending.map(|it| enrolment::disk_of(&it.proof)))
}

fn join_with(join: &Join, home: Home, link: Option<JoinLink>) -> Outcome {
    if config::load(&home.config_file()).is_ok_and(|config| members::has_left(&config)) {
        service::await_exit(&home.data());
    }
    let mut enrolled = None;
    match (service::running(&home), link) {
        (Some(config), link) => check_running(join, &config, link.as_ref())?,
        (None, Some(link)) => {
            print_err("Asking the cluster to admit this server.");
            enrolled = enrol(join, &home, &link)?.map(|proof| (link, proof));
        }
        (None, None) => {}
    }
    let config = service::start(&home)?;
    if let Some((link, proof)) = enrolled
        && join.site.site().is_none()
        && let Err(CallError::Refused(reason)) = call_any(&link, &Request::DialBack { proof })
    {
        print_err(format!(
            "warning: the cluster cannot reach this server: {reason} Clients cannot fail over to it \
             until you open UDP port {}, or run `chatty-server set-address {} HOST:PORT`.",
            config.listen.port(),
            config.name
        ));
    }
    let summary = control::roster(&config, RosterCommand::AwaitReady, |line| print_err(line))?;
    members::print_web_advice(&config)?;
    Ok(print_out(format!("{} has joined at {}. {summary}", config.name, config.address()))?)
}

/// Whether the folder holds a complete server that its own roster lists.
fn is_member(home: &Home) -> bool {
    let listed = |config: Config| {
        let (_, disk) = data_dir::owner(&config.data).ok()??;
        roster_file::read(&config.data).ok()??.view.roster.member(disk).map(drop)
    };
    let is_listed = config::load(&home.config_file()).ok().and_then(listed).is_some();
    is_listed && !Pending::file(home).exists()
}

/// The link from the arguments, the terminal or standard input. A member needs none.
fn read_link(join: &Join, is_optional: bool) -> Outcome<Option<JoinLink>> {
    let text = match join.link.as_deref() {
        Some(link) if link != "-" => {
            print_err(
                "warning: a join link is worth the whole cluster, and arguments are visible to \
                 other users and in the shell's history. `chatty-server invite --revoke` revokes it.",
            );
            link.to_owned()
        }
        _ if io::stdin().is_terminal() => {
            print_err(match is_optional {
                true => "Paste the join link, or press Enter to start this server as it is:",
                false => "Paste the join link that `chatty-server new` or `invite` printed:",
            });
            io::stdin().lines().next().transpose()?.unwrap_or_default()
        }
        _ => {
            let mut bytes = Vec::new();
            io::stdin().take(INPUT_BYTES).read_to_end(&mut bytes)?;
            // The whole output of `new` may be piped in.
            let text = decode_text(bytes)?;
            text.lines().find(|line| line.contains("/server/")).unwrap_or(&text).to_owned()
        }
    };
    if is_optional && text.trim().is_empty() { Ok(None) } else { Ok(Some(text.parse()?)) }
}

/// Checks that the running server is already what the command asks for.
fn check_running(join: &Join, config: &Config, link: Option<&JoinLink>) -> Outcome {
    let own = members::fingerprint(config)?;
    let is_same = link.is_none_or(|link| link.authority == own);
    if is_same && join.replace.is_none() && authority::key_file(&config.data).exists() {
        return Ok(());
    }
    let (name, file) = (&config.name, config.file.display());
    Err(format!("the server {name} is running here ({file}); stop it first, or use --dir").into())
}

/// Asks the cluster for a place, and writes the server's files. Returns the new server's proof, or
/// `None` if the folder's server is still a member.
pub(super) fn enrol(join: &Join, home: &Home, link: &JoinLink) -> Outcome<Option<Secret>> {
    let previous = config::load(&home.config_file()).ok();
    if let Some(old) = previous.as_ref().filter(|old| old.data != home.data()) {
        let (from, to) = (old.data.display(), home.data());
        return Err(format!("move {from} to {}, and set data = \"data\"", to.display()).into());
    }
    data_dir::check_free(&home.data())?;
    let (host, port) = match (&join.address, &previous) {
        (Some(address), _) => {
            address.check_free().map(|()| (Some(address.host.clone()), address.port))?
        }
        (None, _) => (
            join.site.site().and_then(|_| local_host(link)),
            free_port(previous.as_ref().map(|old| old.listen.port()))?,
        ),
    };
    service::prepare(home)?;
    let Pending { proof, key } = Pending::load_or_create(home)?;
    let request = JoinRequest {
        ticket: link.ticket.clone(),
        proof: proof.clone(),
        public_key: KeyPair::from_pem(&key)?.subject_public_key_info(),
        name: join.replace.clone().or_else(|| join.name.clone()),
        replace: join.replace.is_some(),
        must_exist: join.replace.is_some() && join.name.is_none(),
        host,
        port,
        previous_name: config::name_in(&home.config_file()),
        previous_data: data_dir::owner(&home.data())?,
    };

    let request = match join.site.site() {
        Some(site) => Request::JoinSite { site, request },
        None => Request::Join(request),
    };
    let outcome = call_any(link, &request)?;
    let is_new = match serde_json::from_str(&outcome)? {
        JoinOutcome::StillMember => false,
        JoinOutcome::Admitted(mut grant) => {
            let port = &mut grant.settings.web_port;
            *port = port.map(|usual| join.web_port.unwrap_or(usual));
            let member = grant
                .view
                .roster
                .member(enrolment::disk_of(&proof))
                .ok_or("it is not in the roster")?;
            let (address, has_public_name) =
                (grant.view.address(member).parse()?, grant.view.roster.public_name.is_some());
            if let Some(hosting) = join.proxy.settings(&address, join.web_port, has_public_name) {
                grant.settings.replace_hosting(hosting);
            }
            install(home, &grant, &key)?;
            true
        }
    };
    let pending = Pending::file(home);
    files::remove(&pending).map_err(FileError::new(&pending, "deleting"))?;
    Ok(is_new.then_some(proof))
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
fn call_any(link: &JoinLink, request: &Request) -> Result<String, CallError> {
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
    Err(CallError::Interrupted(format!("no server of the cluster answered:\n  {failures}")))
}
