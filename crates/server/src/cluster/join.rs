//! `chatty-server join`: makes this machine a server of a link's cluster, whatever state its folder is in.

use std::io::{self, IsTerminal as _, Read as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use chatty_core::id::{ServerId, ServerName};
use chatty_core::session::ServerAddr;
use chatty_core::types::roster::{ClusterView, Member};
use chatty_core::types::strings::encoding::decode_text;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::files;
use chatty_services::config::{self, Config};
use chatty_services::control::{self, LinkSummary, RosterCommand};
use chatty_services::data_dir::{self, DataDir};
use chatty_services::enrolment::adoption::Inspection;
use chatty_services::enrolment::join_link::JoinLink;
use chatty_services::enrolment::{self, CallError, OTHER_CHAT, Request};
use chatty_services::identity::{authority, credentials};
use chatty_services::system::console::{print_err, print_out};
use clap::Args;

use super::enrol::{Pending, Previous, call_any, enrol};
use super::home::Home;
use super::options::{ClusterOptions, ProxyOptions, SiteOptions};
use super::{Address, Outcome, confirm, members, server_name, service};

/// The most input that is searched for a link, in bytes.
const INPUT_BYTES: u64 = 64 * 1024;
/// How long a member has to link, also over a slow link.
const LINK_LIMIT: Duration = Duration::from_secs(60);
/// How long the others may take to tell a linked member that its disk is an older copy.
const VERDICT_WAIT: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const FORKED: &str = "this server has seen two versions of one log, so a running server was cloned; follow \
                      \"Resolve a fork\" in docs/operate/troubleshooting.md";

/// The arguments of `join`.
#[derive(Debug, Default, Args)]
pub(crate) struct Join {
    /// The link that `new` or `invite` printed. Other users of this machine can see arguments, so it is safer to paste
    /// it when asked, or to pipe it in.
    link: Option<String>,
    /// The address at which clients and other servers reach this machine [default: as before, or else the IP address that
    /// the cluster sees or, with --site, this machine's own, and the first free UDP port from 7400].
    #[arg(long, value_name = "HOST[:PORT]")]
    pub(super) address: Option<Address>,
    /// Another address for clients, if they can't use that one.
    #[arg(long, value_name = "HOST[:PORT]")]
    client_address: Option<Address>,
    /// This server's name [default: as before, or else the first free one of s1, s2, …].
    #[arg(long, value_parser = server_name)]
    pub(super) name: Option<ServerName>,
    /// Remove this dead server first, and take its name.
    #[arg(long, value_name = "NAME", value_parser = server_name, conflicts_with = "name")]
    pub(super) replace: Option<ServerName>,
    /// The web app's TCP port [default: as on the other servers].
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    pub(super) web_port: Option<u16>,
    #[command(flatten)]
    pub(super) proxy: ProxyOptions,
    #[command(flatten)]
    pub(super) site: SiteOptions,
    /// Don't ask before leaving a cluster that still has a majority.
    #[arg(long)]
    yes: bool,
    /// Set the server up in this folder and run it in the background, without a service [default: as for `new`].
    #[arg(long)]
    dir: Option<PathBuf>,
}

/// Repairs or sets up the server, starts it, and waits until it serves clients.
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
        name: Option<ServerName>,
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

fn join_with(join: &Join, home: Home, link: Option<JoinLink>) -> Outcome {
    if config::load(&home.config_file()).is_ok_and(|config| members::has_left(&config)) {
        service::await_exit(&home.data());
    }

    let previous = Previous::read(&home)?;
    let config = match &link {
        Some(link) => repair(join, &home, link, &previous)?,
        None => service::start(&home)?,
    };
    let summary = control::roster(&config, RosterCommand::AwaitReady, |line| print_err(line))?;
    if previous.owner.is_some() {
        check_unforked(&config)?;
    }

    let given = join.client_address.as_ref().map(Address::to_string);
    if let Some(address) = given.or_else(|| previous.placement?.client_address) {
        members::set_client_address(&config, config.name.clone(), address)?;
    }

    members::print_web_advice(&config)?;
    warn_of_unused_options(join, &config);
    for failure in control::links(&config).map(|links| links.bind_failures).unwrap_or_default() {
        print_err(format!(
            "warning: {} {failure}. Stop the program that has the port, or change `listen` in {} and restart.",
            config.name,
            config.file.display()
        ));
    }
    Ok(print_out(format!("{} has joined at {}. {summary}", config.name, config.address()))?)
}

/// A repair can keep the folder's configuration, whatever the options say.
fn warn_of_unused_options(join: &Join, config: &Config) {
    let warn = |option: &str, key: &str| {
        print_err(format!(
            "warning: {option} had no effect. Set `{key}` in the [web] section of {}, and restart.",
            config.file.display()
        ));
    };
    let listens_on = |port| config.web.listen.iter().any(|address| address.port() == port);
    if join.web_port.is_some_and(|port| !listens_on(port)) {
        warn("--web-port", "listen");
    }
    if join.proxy != ProxyOptions::default() && config.web.trusted_proxies.is_empty() {
        warn("--proxy", "trusted_proxies");
    }
}

/// Starts the folder's server as a member of the link's cluster. It keeps its identity if that cluster can still count on it.
fn repair(join: &Join, home: &Home, link: &JoinLink, previous: &Previous) -> Outcome<Config> {
    let Inspection { roster, cluster, .. } =
        serde_json::from_str(&call_any(link, &Request::Inspect)?)?;
    let theirs = roster
        .ok_or("that cluster has a fixed server list; convert it with `chatty-server adopt`")?
        .view;
    if previous.owner.zip(cluster).is_some_and(|((own, _), cluster)| own != cluster) {
        return Err(OTHER_CHAT.into());
    }

    let running = service::running(home);
    running.iter().try_for_each(check_unforked)?;
    if let Some(config) =
        config::load(&home.config_file()).ok().filter(|_| previous.roster.is_some())
    {
        let has_same_keys = members::fingerprint(&config).is_ok_and(|own| own == link.authority);
        if has_same_keys
            && is_member(home)
            && authority::key_file(&config.data).exists()
            && is_listed(join, previous, &theirs)
        {
            let config = reconnect(home, &theirs)?;
            if !await_link(&config, &theirs)?.is_rolled_back {
                return Ok(config);
            }
            print_err(format!(
                "The data of {} is an older copy, so it needs a new identity.",
                config.name
            ));
        } else if !join.yes {
            confirm_leaving(&config, previous, &theirs, has_same_keys)?;
        }
    }

    let was_running = service::running(home).is_some();
    let pause = service::halt(home)?;
    print_err("Asking the cluster to admit this server.");
    let enrolled = enrol(join, home, link, &theirs);
    if enrolled.is_err() && was_running {
        files::remove(&Pending::file(home))?;
        drop(pause);
        return service::start(home).and_then(|config| enrolled.map(|_| config));
    }

    drop(pause);
    let proof = enrolled?;
    let config = service::start(home)?;
    let has_site =
        Previous::read(home)?.placement.is_some_and(|placement| placement.site.is_some());
    if !has_site
        && let Err(CallError::Refused(reason)) = call_any(link, &Request::DialBack { proof })
    {
        print_err(format!(
            "warning: the cluster cannot reach this server: {reason} Clients cannot fail over to it \
             until you open UDP port {}, or run `chatty-server set-address {} HOST:PORT`.",
            config.listen.port(),
            config.name
        ));
    }
    Ok(config)
}

fn check_unforked(config: &Config) -> Outcome {
    if control::links(config).is_ok_and(|links| links.has_forks) {
        Err(FORKED.into())
    } else {
        Ok(())
    }
}

/// Whether the cluster lists the folder's server as the options describe it, in a roster that this server would accept.
fn is_listed(join: &Join, previous: &Previous, theirs: &ClusterView) -> bool {
    let Some(((_, disk), stored)) = previous.owner.zip(previous.roster.as_ref()) else {
        return false;
    };
    let (own, Some(member)) = (&stored.view.roster, theirs.roster.member(disk)) else {
        return false;
    };

    join.replace.is_none()
        && join.address.as_ref().is_none_or(|address| address.to_string() == theirs.address(member))
        && (!join.site.is_given() || join.site.site() == theirs.site(disk))
        && own.id.era.counter <= theirs.roster.id.era.counter
        && !own.contradicts(&theirs.roster)
}

/// Starts a member with the cluster's current servers and addresses, unless it is linked and knows them.
fn reconnect(home: &Home, theirs: &ClusterView) -> Outcome<Config> {
    let config = config::load(&home.config_file())?;
    let stored = || -> Outcome<_> {
        Ok(roster_file::read(&config.data)?.ok_or("its server list is missing")?)
    };
    let is_current = stored().map(|own| own.merged(theirs) == own)?;
    if is_current && control::links(&config).is_ok_and(|links| is_linked(&config, &links, theirs)) {
        return Ok(config);
    }

    let pause = service::halt(home)?;
    DataDir::open(&config.data, &credentials::load(&config)?.identity)?
        .save_roster(&stored()?.merged(theirs))?;
    drop(pause);
    service::start(home)
}

fn is_linked(config: &Config, links: &LinkSummary, theirs: &ClusterView) -> bool {
    let mut others = theirs.roster.voters.iter().filter(|voter| **voter != config.name).peekable();
    others.peek().is_none() || others.any(|voter| links.linked.contains(voter))
}

fn await_link(config: &Config, theirs: &ClusterView) -> Outcome<LinkSummary> {
    let began = Instant::now();
    while !is_linked(config, &control::links(config)?, theirs) {
        if began.elapsed() > LINK_LIMIT {
            return Err(format!(
                "{} is running, but has not linked with the cluster; its log has the reason",
                config.name
            )
            .into());
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    std::thread::sleep(VERDICT_WAIT);
    Ok(control::links(config)?)
}

/// Asks, if the server is in another cluster of this chat that still has a majority.
fn confirm_leaving(
    config: &Config,
    previous: &Previous,
    theirs: &ClusterView,
    has_same_keys: bool,
) -> Outcome {
    let Some(((_, me), stored)) = previous.owner.zip(previous.roster.as_ref()) else {
        return Ok(());
    };

    let view = &stored.view;
    let own = &stored.view.roster;
    let authority = members::fingerprint(config)?;
    if own.member(me).is_none()
        || has_same_keys && own.id.era == theirs.roster.id.era && !own.contradicts(&theirs.roster)
    {
        return Ok(());
    }

    let answers = |member: &Member| -> Option<ServerId> {
        if member.disk == me {
            return control::listen_address(config).ok().map(|_| me);
        }
        let reply =
            enrolment::call(view.address(member), authority, &Request::Inspect, |_| {}).ok()?;
        let their_own = serde_json::from_str::<Inspection>(&reply).ok()?.roster?.view.roster;
        (their_own.id.era == own.id.era && their_own.member(member.disk).is_some())
            .then_some(member.disk)
    };

    let running: Vec<ServerId> = std::thread::scope(|scope| {
        let voters = own.members.iter().filter(|member| own.voters.contains(&member.name));
        let calls: Vec<_> = voters.map(|member| scope.spawn(|| answers(member))).collect();
        calls.into_iter().filter_map(|call| call.join().ok().flatten()).collect()
    });
    if !own.has_majority(&own.voters, |disk| running.contains(&disk)) {
        return Ok(());
    }

    let names =
        own.members.iter().map(|member| member.name.as_str()).collect::<Vec<_>>().join(", ");
    let warning = format!(
        "{} is in a cluster that still has a majority ({names}). It leaves that one for the link's, and brings its messages.",
        config.name
    );
    if !io::stdin().is_terminal() {
        return Err(format!("{warning} Add --yes to go on; nothing was changed").into());
    }
    confirm(&warning)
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
