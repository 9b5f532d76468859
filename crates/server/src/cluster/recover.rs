//! `chatty-server recover`: goes on after the loss of a majority, or under new keys.

use std::fs;
use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};

use chatty_core::id::{ClusterId, Slot};
use chatty_net::Authority;
use clap::{Args, Parser};

use super::home::{Home, NO_SERVER};
use super::lifecycle::DRAIN_LIMIT;
use super::new::{self, New};
use super::refound::Refounding;
use super::{Address, Outcome, confirm, prompt, public_name, server_name, service};
use crate::config::{self, Config};
use crate::control::{self, ControlError, OnTimeout, RosterCommand};
use crate::identity::credentials::token_key_text;
use crate::identity::new_keys;
use crate::init::Layout;
use crate::store::roster_file;
use crate::system::console::{print_err, print_out};
use crate::system::files::{self, FileError, Readable};
use crate::system::random;
use crate::{backup, data_dir};

/// The file in the data folder that marks an unfinished recovery from a backup.
const RESTORING: &str = "restoring";

const NEW_KEYS_EFFECT: &str = "\
New keys make this server a cluster of one, with a new URL. Messages, rooms, accounts and passwords are kept.
Everyone has to log in again. Guest accounts, invitations, other links and address bans end.
If the owner has no password, get a new owner link with `chatty-server owner`.";

/// The arguments of `recover`.
#[derive(Debug, Args)]
#[group(skip)]
pub(crate) struct Recover {
    /// The servers that are permanently lost, as in s2,s3 [default: ask].
    #[arg(long, value_name = "NAMES", conflicts_with = "new_keys")]
    lost: Option<String>,
    /// Make this server a cluster of one with a new authority, token key and URL, after a theft or the loss of the
    /// authority. Messages, accounts and passwords are kept; guest accounts and invitations end.
    #[arg(long)]
    pub(crate) new_keys: bool,
    /// Take the data from this backup. The server's folder must have none.
    #[arg(long, value_name = "BACKUP", requires = "new_keys")]
    pub(crate) from: Option<PathBuf>,
    /// This server's address under the new keys [default: unchanged].
    #[arg(long, value_name = "HOST[:PORT]", requires = "new_keys")]
    address: Option<Address>,
    /// The cluster's public name under the new keys [default: unchanged].
    #[arg(long, value_name = "NAME", value_parser = public_name, requires = "new_keys")]
    public: Option<String>,
    /// Further options of `new`, such as --acme or --guests no, if the folder has no server.toml.
    #[arg(last = true, value_name = "OPTIONS", requires = "from")]
    options: Vec<String>,
}

#[derive(Parser)]
struct NewOptions {
    #[command(flatten)]
    new: New,
}

/// Starts a new era with the servers that are linked to this running one.
pub(crate) fn without_lost(config: &Config, recover: &Recover) -> Outcome {
    let names = match &recover.lost {
        Some(names) => names.clone(),
        None if io::stdin().is_terminal() => {
            let all: Vec<&str> = config.servers.iter().map(|it| it.name.as_str()).collect();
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
    let lost = names.map(server_name).collect::<Result<Vec<Slot>, _>>()?;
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
    replace_keys(&config, cluster, recover, || Ok(()))?;
    // As in DIR/servers/s1/server.toml.
    if let Some(dir) = config.file.ancestors().nth(3).filter(|it| Layout::of(it).client().exists())
    {
        print_err(format!(
            "warning: {} still describes the old cluster. Give clients the new URL with --cluster, \
             and start its servers with `chatty-server join --dir FOLDER` instead of `up`.",
            dir.display()
        ));
    }
    start(&config.file)
}

/// Sets up a server with new keys and a backup's data. `dir` is as for `new`.
pub(crate) fn from_backup(from: &Path, dir: Option<&Path>, recover: &Recover) -> Outcome {
    let home = Home::choose(dir)?;
    let (data, file) = (home.data(), home.config_file());
    let marker = data.join(RESTORING);
    let summary = backup::verify_file(from)?;
    // The data is written as the service's user, who may not be able to open this.
    let opened = fs::File::open(from).map_err(FileError::new(from, "opening"))?;
    let (cluster, backup_id) = (summary.source.cluster, summary.taken_ms.to_string());
    let has_data = data_dir::database(&data).exists();
    if has_data && !files::read(&marker).is_ok_and(|restoring| restoring == backup_id) {
        let data = data.display();
        return Err(format!(
            "{data} already holds a server's data. Omit --from to keep it, or choose another --dir"
        )
        .into());
    }
    // A configuration without data may not load, because the server list was in the data folder.
    let configured = config::load(&file).ok();
    if configured.as_ref().is_some_and(|config| config.data != data) {
        return Err(format!("set data = \"data\" in {}", file.display()).into());
    }
    let new = if configured.is_some() { None } else { Some(new_options(recover)?) };
    confirm(NEW_KEYS_EFFECT)?;
    service::prepare(&home)?;
    if let Some(new) = new {
        new.address.check_free()?;
        new::found(
            &home,
            cluster,
            &new.name,
            &new.address,
            new.public.clone(),
            new::settings(&new)?,
        )?;
    }
    replace_keys(&config::load(&file)?, cluster, recover, || {
        if !has_data {
            files::write(&marker, &backup_id, Readable::ByOwner)?;
            let contents = backup::write_database(&data, from, opened, &summary)?.contents();
            print_err(format!("Restored {contents} from a backup of {}.", summary.source.slot));
        }
        Ok(())
    })?;
    start(&file)?;
    Ok(files::remove(&marker).map_err(FileError::new(&marker, "deleting"))?)
}

fn new_options(recover: &Recover) -> Outcome<New> {
    let address = recover.address.as_ref().ok_or("give this machine's address with --address")?;
    let public = recover.public.iter().map(|name| format!("--public={name}"));
    let words = ["new".to_owned(), address.to_string()].into_iter().chain(public);
    Ok(NewOptions::try_parse_from(words.chain(recover.options.iter().cloned()))?.new)
}

/// Stops the server, lets `fill` add data, and replaces its keys. The cluster keeps its ID, so that
/// its other servers can join again with their messages.
fn replace_keys(
    config: &Config,
    cluster: ClusterId,
    recover: &Recover,
    fill: impl FnOnce() -> Outcome,
) -> Outcome {
    let address = recover.address.clone().or_else(|| config.address().parse().ok());
    let address = address.ok_or("give this machine's address with --address")?;
    address.resolve()?;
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
    let refounding = Refounding {
        name: config.name.clone(),
        address: address.to_string(),
        public_name,
        authority: Authority::generate(cluster)?,
        token_key: token_key_text(cluster, &random::hex_key()?),
        replaces: None,
    };
    refounding.write(&config.file, &config.data, || {
        fill()?;
        Ok(new_keys::note(&config.data)?)
    })
}

/// Starts the server and prints its links, unless something else is in charge of running it.
fn start(file: &Path) -> Outcome {
    let Some(home) = Home::of(file)? else {
        return Ok(print_out(format!(
            "The keys are new. Start the server as usual, then run `chatty-server url` and `invite` \
             with --config {}",
            file.display()
        ))?);
    };
    let config = service::start(&home)?;
    control::roster(&config, RosterCommand::AwaitReady, |line| print_err(line))?;
    new::print_links(&home, &config)
}
