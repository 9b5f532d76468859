//! `chatty-server recover --from`: starts a cluster again from a backup.

use std::fs::File;
use std::io::{self, BufReader, Seek as _};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use chatty_core::id::Slot;
use chatty_core::types::setting_kind::unquote;
use chatty_core::types::strings::calendar::utc_minute;
use chatty_net::Authority;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_runtime::system::wall_clock::unix_ms;
use chatty_services::backup::folder::{FoundBackup, backups_in};
use chatty_services::backup::{self, Summary};
use chatty_services::config;
use chatty_services::data_dir;
use chatty_services::enrolment::settings::Settings;
use chatty_services::enrolment::{self, CallError, Request};
use chatty_services::system::console::print_err;
use clap::Parser;

use super::home::Home;
use super::options::ClusterOptions;
use super::recover::{self, NEW_KEYS_EFFECT, Recover};
use super::{Address, Outcome, confirm, new, server_name, service};

/// The options after `--`.
#[derive(Parser)]
struct NewOptions {
    #[command(flatten)]
    options: ClusterOptions,
    #[arg(long, value_parser = server_name)]
    name: Option<Slot>,
}

/// The server to set up in a folder without a configuration.
struct NewServer {
    name: Slot,
    address: Address,
    public_name: Option<String>,
    settings: Settings,
}

/// The file that marks an unfinished restore.
pub(super) fn marker(home: &Home) -> PathBuf {
    home.data().join("restoring")
}

/// Sets up a server with a backup's data. `dir` is as for `new`.
pub(crate) fn run(from: &Path, dir: Option<&Path>, recover: &Recover) -> Outcome {
    let home = Home::choose(dir)?;
    let (data, file, marker) = (home.data(), home.config_file(), marker(&home));
    let from = &if from.is_dir() { newest_in(from, recover.site)? } else { from.to_owned() };
    // The data is written as the service's user, who may not be able to open this.
    let mut opened = open(from, &home).map_err(FileError::new(from, "reading"))?;
    let summary = backup::verify_from(from, BufReader::new(&opened))?;
    opened.rewind()?;
    let (cluster, backup_id) = (summary.source.cluster, summary.taken_ms.to_string());
    let has_data = data_dir::database(&data).exists();
    if has_data && !files::read(&marker).is_ok_and(|restoring| restoring == backup_id) {
        return Err(format!(
            "{} already holds a server's data. Omit --from to keep it, or choose another --dir",
            data.display()
        )
        .into());
    }
    // A configuration without data may not load, because the server list was in the data folder.
    let configured = config::load(&file).ok();
    if configured.as_ref().is_some_and(|config| config.data != data) {
        return Err(format!("set data = \"data\" in {}", file.display()).into());
    }
    let effect = if recover.new_keys {
        NEW_KEYS_EFFECT.to_owned()
    } else {
        check_same_keys(&summary, has_data, recover.site)?
    };
    let new = configured.is_none().then(|| NewServer::of(&summary, recover, &home)).transpose()?;
    confirm(&effect)?;
    let pause = service::halt(&home)?;
    service::prepare(&home)?;
    as_owner_of(&data, || files::write(&marker, &backup_id, Readable::ByOwner))?;
    if let Some(NewServer { name, address, public_name, settings }) = new {
        new::found(&home, cluster, &name, &address, public_name, settings)?;
    }
    let restored = summary.setup.as_ref().filter(|_| !recover.new_keys);
    let restored = restored.map(|setup| (setup, summary.source.server));
    recover::replace_keys(&config::load(&file)?, cluster, recover, restored, || {
        if !has_data {
            let contents = backup::write_database(&data, from, opened, &summary)?.contents();
            print_err(format!("Restored {contents} from a backup of {}.", summary.source.slot));
        }
        Ok(())
    })?;
    let finish = || files::remove(&marker).map_err(FileError::new(&marker, "deleting"));
    // `serve` doesn't start an unfinished restore.
    if home.is_served {
        finish()?;
    }
    drop(pause);
    recover::start(&file, recover)?;
    Ok(finish()?)
}

/// The newest intact backup in a folder: of a site, or else of the main site.
fn newest_in(folder: &Path, is_for_site: bool) -> Outcome<PathBuf> {
    let (mut found, name) = (backups_in(folder), folder.display());
    if found.iter().any(|it| found.iter().any(|other| other.source.cluster != it.source.cluster)) {
        return Err(format!("{name} has backups of several clusters; name one file").into());
    }
    let has_any = !found.is_empty();
    found.retain(|it| it.site.is_some() == is_for_site);
    if found.iter().any(|it| found.iter().any(|other| other.site != it.site)) {
        return Err(format!("{name} has backups of several sites; name one file").into());
    }
    let is_intact = |it: &&FoundBackup| {
        backup::verify(&it.file).inspect_err(|error| print_err(format!("warning: {error}"))).is_ok()
    };
    let Some(newest) = found.iter().find(is_intact) else {
        let what = match (has_any && found.is_empty(), is_for_site) {
            (true, true) => "backup of a site; leave out --site to restore the main site",
            (true, false) => {
                "backup of the main site; add --site to restore a site, or name a file"
            }
            (false, _) => "intact backup",
        };
        return Err(format!("{name} has no {what}").into());
    };
    print_err(format!("Using {}, from {}.", newest.file.display(), utc_minute(newest.taken_ms)));
    Ok(newest.file.clone())
}

/// Opens a backup. It is read twice, so a stream is first copied to a nameless file on the server's volume.
fn open(from: &Path, home: &Home) -> io::Result<File> {
    let mut stream: Box<dyn io::Read> = match from == Path::new("-") {
        true => Box::new(io::stdin()),
        false if from.is_file() => return File::open(from),
        false => Box::new(File::open(from)?),
    };
    let mut copy =
        tempfile::tempfile_in(home.dir.ancestors().find(|it| it.exists()).unwrap_or(&home.dir))?;
    io::copy(&mut stream, &mut copy)?;
    copy.rewind().map(|()| copy)
}

/// Checks that the cluster can start again under its own keys, and says what that means.
fn check_same_keys(summary: &Summary, is_repeated: bool, is_for_site: bool) -> Outcome<String> {
    let (setup, keys) = summary.setup.as_ref().and_then(|it| Some((it, it.keys.as_ref()?))).ok_or(
        "this backup was taken without --with-keys; add --new-keys, after which \
         everyone has to log in again",
    )?;
    let taken = utc_minute(summary.taken_ms);
    if unix_ms(SystemTime::now()) < summary.taken_ms {
        return Err(format!("the backup is from {taken}, which this machine's clock has not reached; correct the clock").into());
    }
    let authority =
        Authority::load(&keys.authority_certificate, keys.authority_key.reveal())?.fingerprint();
    let (name, site) = (&summary.source.slot, setup.site_of(summary.source.server));
    if is_for_site && site.is_none() {
        return Err(format!(
            "{name} is not at a site without a vote. If its cluster is intact, run `chatty-server join --replace {name}`; \
             otherwise leave out --site"
        )
        .into());
    }
    let site_of = |name: &Slot| setup.site_of(setup.view.as_ref()?.roster.named(name)?.disk);
    // A site goes on beside the main site, and is not restored with it.
    let rivals = setup
        .servers
        .iter()
        .filter(|it| site_of(&it.name) == site || !is_for_site && site_of(&it.name).is_none());
    for server in rivals.filter(|_| !is_repeated) {
        if !matches!(
            enrolment::call(&server.addr, authority, &Request::Inspect, |_| {}),
            Err(CallError::Dial(_))
        ) {
            return Err(format!(
                "{} still answers at {}, and has newer data than the backup. Run `chatty-server join` here with \
                 a link from there, after `chatty-server recover` there if it has no majority, or stop it first",
                server.name, server.addr
            )
            .into());
        }
    }
    if is_for_site {
        return Ok(format!(
            "This server takes the place of {name}, with its data from {taken}. When it reaches the main site, the old {name} is removed."
        ));
    }
    let mut effect = format!(
        "This server becomes a cluster of one, as it was on {taken}. Logins, tokens and webhooks keep working.\n\
        warning: bans, revocations, password changes and deletions made since then are gone. Repeat them."
    );
    effect.extend(site.map(|site| {
        format!("\nwarning: this backup is from the site {site}. Unless the main site is lost too, add --site, or the chat splits in two.")
    }));
    let former =
        setup.view.iter().map(|view| recover::former_servers(view, summary.source.server, None));
    effect.extend(former.flat_map(|it| it.at_sites).map(|(name, (site, _))| {
        format!("\n{name} at the site {site} goes on by itself. When it is reachable, run `chatty-server join` on it.")
    }));
    Ok(effect)
}

impl NewServer {
    /// The server that was backed up, except where the arguments differ.
    fn of(summary: &Summary, recover: &Recover, home: &Home) -> Outcome<Self> {
        let words = ["recover --"].into_iter().chain(recover.options.iter().map(String::as_str));
        let NewOptions { mut options, name } = NewOptions::try_parse_from(words)?;
        let setup = summary.setup.as_ref();
        // In a container, the backup may be another server's.
        let variable = |name| std::env::var(name).ok().filter(|_| home.is_served);
        let given = recover.address.clone().or_else(|| variable("CHATTY_ADDRESS")?.parse().ok());
        let name = name.or_else(|| server_name(unquote(&variable("CHATTY_NAME")?)).ok());
        let is_this = |name: &Slot, address: &str| {
            given.as_ref().map_or(*name == summary.source.slot, |it| it.to_string() == address)
        };
        let listed = setup.and_then(|it| it.servers.iter().find(|it| is_this(&it.name, &it.addr)));
        let address = given
            .clone()
            .or_else(|| listed?.addr.parse().ok())
            .ok_or("give this machine's address with --address")?;
        // `serve` has the port for as long as it waits.
        if !recover.no_start && !home.is_served {
            address.check_free()?;
        }
        options.public = recover
            .public
            .clone()
            .or(options.public)
            .or_else(|| setup?.view.as_ref()?.roster.public_name.clone());
        let mut settings = setup.map(|it| it.settings.clone()).unwrap_or_default();
        if options.hosting().is_some() || settings.web_port.is_none() && settings.own_web.is_empty()
        {
            settings.replace_hosting(options.settings(&address)?);
        }
        options.set_guests(&mut settings);
        let name =
            name.or_else(|| Some(listed?.name.clone())).map_or_else(|| server_name("s1"), Ok)?;
        Ok(Self { name, address, public_name: options.public, settings })
    }
}
