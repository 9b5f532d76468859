//! `chatty-server recover`: goes on after the loss of a majority, or under new keys.

use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use chatty_core::id::{ClusterId, ServerId, ServerName};
use chatty_core::types::roster::ClusterView;
use chatty_core::types::secret::Secret;
use chatty_net::Authority;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::files::{self, Readable};
use chatty_runtime::system::random;
use chatty_runtime::system::wall_clock::unix_ms;
use chatty_services::backup::Summary;
use chatty_services::backup::setup::WEB_KEY_FILES;
use chatty_services::config::{self, Config};
use chatty_services::control::{self, ControlError, OnTimeout, RosterCommand};
use chatty_services::data_dir;
use chatty_services::enrolment;
use chatty_services::identity::credentials::token_key_text;
use chatty_services::identity::new_keys;
use chatty_services::init::Layout;
use chatty_services::lineage::{Lineage, Recovery};
use chatty_services::local_state::FormerServers;
use chatty_services::system::console::{print_err, print_out};
use clap::Args;

use super::home::{Home, NO_SERVER};
use super::lifecycle::DRAIN_LIMIT;
use super::new;
use super::refound::{Refounding, Resumption};
use super::theft;
use super::{Address, Outcome, confirm, prompt, public_name, server_name, service};

pub(super) const NEW_KEYS_EFFECT: &str = "\
New keys make this server a cluster of one, with a new URL. Messages, rooms, accounts and passwords are kept.
Everyone has to log in again. Guest accounts, invitations, other links and address bans end.
If the owner has no password, get a new owner link with `chatty-server owner`.";

/// The arguments of `recover`.
#[derive(Debug, Args)]
#[group(skip)]
#[command(group(clap::ArgGroup::new("refounds").args(["new_keys", "from"]).multiple(true)))]
pub(crate) struct Recover {
    /// The servers that are permanently lost, as in s2,s3 [default: ask].
    #[arg(long, value_name = "NAMES", conflicts_with = "refounds")]
    lost: Option<String>,
    /// Make this server a cluster of one with a new authority, token key and URL, after a theft or the loss of the
    /// authority. Messages, accounts and passwords are kept; guest accounts and invitations end.
    #[arg(long)]
    pub(crate) new_keys: bool,
    /// Start again from a backup, in a folder without data. Name a file, a folder with backups, or - for standard input.
    /// If it was taken with --with-keys, everyone stays logged in. Otherwise add --new-keys.
    #[arg(long, value_name = "BACKUP")]
    pub(crate) from: Option<PathBuf>,
    /// The backup is a site's, and the rest of the cluster is intact. The site serves its users at once, and merges
    /// with the cluster when they are linked.
    #[arg(long, requires = "from", conflicts_with_all = ["new_keys", "public"])]
    pub(super) site: bool,
    /// Only prove that the backup can be restored, in a temporary folder. This changes nothing, and starts no server.
    #[arg(long, requires = "from", conflicts_with_all = ["new_keys", "address", "public", "no_start", "options"])]
    pub(crate) drill: bool,
    /// Nothing was stolen, so let servers go on joining with the same CHATTY_SECRET.
    #[arg(long, requires = "new_keys")]
    keep_secret: bool,
    /// This server's address afterwards [default: unchanged].
    #[arg(long, value_name = "HOST[:PORT]", requires = "refounds")]
    pub(super) address: Option<Address>,
    /// The cluster's public name afterwards [default: unchanged].
    #[arg(long, value_name = "NAME", value_parser = public_name, requires = "refounds")]
    pub(super) public: Option<String>,
    /// Don't start the server, because `serve` will.
    #[arg(long, requires = "refounds")]
    pub(super) no_start: bool,
    /// Further options of `new`, such as --acme or --guests no, if the folder has no server.toml.
    #[arg(last = true, value_name = "OPTIONS", requires = "from")]
    pub(super) options: Vec<String>,
}

/// Starts a new era with the servers that are linked to this running one.
pub(crate) fn without_lost(config: &Config, recover: &Recover) -> Outcome {
    let names = match &recover.lost {
        Some(names) => names.clone(),
        None if io::stdin().is_terminal() => {
            let all: Vec<&str> = config.servers.iter().map(|server| server.name.as_str()).collect();
            prompt(&format!(
                "The cluster's servers are {}, and this is {}.\nMessages that only the lost ones \
                 have will be missing. Run this command on one surviving server only.\nType the \
                 names of the servers that are permanently lost:",
                all.join(", "),
                config.name
            ))?
        }
        None => return Err("name the servers that are permanently lost, as in --lost s2,s3".into()),
    };

    let names = names.split([',', ' ']).filter(|name| !name.is_empty());
    let lost = names.map(server_name).collect::<Result<Vec<ServerName>, _>>()?;
    let done = control::roster(config, RosterCommand::Recover { lost }, |line| print_err(line))?;
    Ok(print_out(done)?)
}

/// Gives the only server among `configs` new keys.
pub(crate) fn from_folder(configs: &[PathBuf], recover: &Recover) -> Outcome {
    let config = match configs {
        [] => return Err(NO_SERVER.into()),
        [file] => config::load(&std::path::absolute(file)?)?,
        _ => return Err("this machine has several servers; choose one with --config".into()),
    };
    let owner = data_dir::owner(&config.data)?;
    let Some((cluster, _)) = owner.filter(|_| data_dir::database(&config.data).exists()) else {
        let data = config.data.display();
        return Err(format!("{data} holds no data; name a backup with --from").into());
    };

    confirm(NEW_KEYS_EFFECT)?;
    let pause = Home::of(&config.file)?.as_ref().map(service::halt).transpose()?;
    replace_keys(&config, cluster, recover, None, || Ok(()))?;
    drop(pause);

    // As in DIR/servers/s1/server.toml.
    if let Some(dir) =
        config.file.ancestors().nth(3).filter(|dir| Layout::of(dir).client().exists())
    {
        print_err(format!(
            "warning: {} still describes the old cluster. Give clients the new URL with --cluster, \
             and start its servers with `chatty-server join --dir FOLDER` instead of `up`.",
            dir.display()
        ));
    }
    start(&config.file, recover)
}

/// Stops the server, lets `fill` add data, and gives it the keys of the backup, or new ones.
/// The cluster keeps its ID, so that
/// its other servers can join again with their messages.
pub(super) fn replace_keys(
    config: &Config,
    cluster: ClusterId,
    recover: &Recover,
    backup: Option<&Summary>,
    fill: impl FnOnce() -> Outcome,
) -> Outcome {
    let address = recover.address.clone().or_else(|| config.address().parse().ok());
    let address = address.ok_or("give this machine's address with --address")?;
    if !recover.no_start {
        address.resolve()?;
    }

    let setup = backup.and_then(|backup| Some((backup.setup.as_ref()?, backup.source.server)));
    let restored = setup.filter(|_| !recover.new_keys);
    let mut lineage = match backup {
        Some(_) => setup.map(|(setup, _)| setup.lineage.clone()).unwrap_or_default(),
        None => Lineage::read(&config.data)?,
    };
    if recover.new_keys && !recover.keep_secret {
        theft::retire_secrets(&mut lineage)?;
    }

    let roster = roster_file::read(&config.data).ok().flatten();
    let public_name = recover.public.clone().or_else(|| roster?.view.roster.public_name.clone());
    match control::drain(config, DRAIN_LIMIT, OnTimeout::Stop, |_| {}) {
        Ok(_) => print_err(format!("Stopped {}.", config.name)),
        Err(ControlError::NotRunning { .. }) => {}
        Err(error) => return Err(format!("stop {} first: {error}", config.name).into()),
    }

    if address.port != config.listen.port() {
        print_err(format!(
            "warning: {} listens on {}. Unless a router forwards port {}, change `listen` in {}.",
            config.name,
            config.listen,
            address.port,
            config.file.display()
        ));
    }

    let keys = restored.and_then(|(setup, _)| setup.keys.as_ref());
    let old = restored.and_then(|(setup, disk)| Some((setup.view.as_ref()?, disk)));
    let proof = Some(Secret::new(random::hex_key()?)).filter(|_| recover.site);
    let (authority, token_key) = match keys {
        Some(keys) => (
            Authority::load(&keys.authority_certificate, keys.authority_key.reveal())?,
            keys.token_key.reveal().to_owned(),
        ),
        None => (Authority::generate(cluster)?, token_key_text(cluster, &random::hex_key()?)),
    };

    let refounding = Refounding {
        name: config.name.clone(),
        address: address.to_string(),
        public_name,
        authority,
        token_key,
        replaces: old.map(|(view, _)| view.roster.clone()),
        resumes: old.zip(proof.as_ref()).map(|((view, lost_disk), proof)| Resumption {
            view: view.clone(),
            lost_disk,
            new_disk: enrolment::disk_of(proof),
        }),
    };

    refounding.write(&config.file, &config.data, || {
        fill()?;
        if !recover.site {
            let at_ms = unix_ms(SystemTime::now());
            let from_ms = backup.map_or(at_ms, |backup| backup.taken_ms);
            lineage.add(Recovery {
                id: u32::from_be_bytes(random::bytes()?),
                at_ms,
                from_ms,
                has_new_keys: recover.new_keys,
            });
        }

        lineage.write(&config.data)?;
        let mut former =
            old.map(|(view, disk)| former_servers(view, disk, proof)).unwrap_or_default();
        if recover.new_keys {
            // If this repeats an interrupted command, the roster no longer has them.
            let earlier = FormerServers::read(&config.data);
            former.with_old_keys = earlier.with_old_keys;
            former
                .with_old_keys
                .extend(earlier.at_sites.into_iter().map(|(name, (_, address))| (name, address)));
            let servers = setup.map_or(&config.servers, |(setup, _)| &setup.servers);
            let others = servers.iter().filter(|server| server.name != config.name);
            former
                .with_old_keys
                .extend(others.map(|server| (server.name.clone(), server.addr.clone())));
        }

        former.write(&config.data)?;
        let Some(keys) = keys else { return Ok(new_keys::note(&config.data)?) };
        let mut web = keys.web.iter().filter(|(name, _)| WEB_KEY_FILES.contains(&name.as_str()));
        Ok(web.try_for_each(|(name, key)| {
            files::write(&config.data.join(name), key.reveal(), Readable::ByOwner)
        })?)
    })
}

/// What a server that is restored from this disk's backup has to watch. With a `proof`, it stays in the cluster.
pub(super) fn former_servers(
    view: &ClusterView,
    own: ServerId,
    proof: Option<Secret>,
) -> FormerServers {
    let mut former = FormerServers {
        own_disk: Some(own),
        own_site: view.site(own),
        proof,
        ..FormerServers::default()
    };

    for member in &view.roster.members {
        let address = view.address(member).to_owned();
        match view.site_name(member.disk).filter(|_| view.may_be_away(member.disk)) {
            None => drop(former.addresses.insert(address)),
            Some(_) if member.disk == own || former.proof.is_some() => {}
            Some(site) => drop(former.at_sites.insert(member.name.clone(), (site, address))),
        }
    }
    former
}

/// Starts the server and prints its links, unless something else is in charge of running it.
pub(super) fn start(file: &Path, recover: &Recover) -> Outcome {
    start_server(file, recover)?;
    if recover.new_keys {
        theft::print_checklist(&config::load(file)?, recover.keep_secret)?;
    }
    Ok(())
}

fn start_server(file: &Path, recover: &Recover) -> Outcome {
    let Some(home) = Home::of(file)?.filter(|_| !recover.no_start) else {
        return Ok(print_out(format!(
            "Recovered. Start the server as usual, then run `chatty-server url` and `invite` \
             with --config {}",
            file.display()
        ))?);
    };

    let config = service::start(&home)?;
    control::roster(&config, RosterCommand::AwaitReady, |line| print_err(line))?;
    if recover.site {
        super::members::print_web_advice(&config)?;
        let name = &config.name;
        return Ok(print_out(format!(
            "{name} serves its site again, and merges with the cluster when it reaches the main site."
        ))?);
    }
    new::print_links(&home, &config)
}
