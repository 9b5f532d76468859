//! `chatty-server recover --from`: starts a cluster again from a backup.
//!
//! The restored server becomes a cluster of one. With `--site`, it instead takes the place of a
//! server at a remote site. A marker file lets an interrupted restore be repeated.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use chatty_core::id::ServerName;
use chatty_core::session::ServerAddr;
use chatty_core::types::setting_kind::unquote;
use chatty_core::types::strings::calendar::utc_minute;
use chatty_net::Authority;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_runtime::system::wall_clock::unix_ms;
use chatty_services::backup::Summary;
use chatty_services::config;
use chatty_services::data_dir;
use chatty_services::enrolment::settings::Settings;
use chatty_services::enrolment::{self, CallError, Request};
use chatty_services::system::console::print_err;
use clap::Parser;

use super::backup_choice::ChosenBackup;
use super::home::Home;
use super::options::ClusterOptions;
use super::recover::{self, NEW_KEYS_EFFECT, Recover};
use super::{Address, Outcome, confirm, new, server_name, service};

const NO_KEYS: &str = "this backup was taken without --with-keys; add --new-keys, after which \
                       everyone has to log in again";

/// The options after `--`.
#[derive(Parser)]
struct NewOptions {
    #[command(flatten)]
    options: ClusterOptions,
    #[arg(long, value_parser = server_name)]
    name: Option<ServerName>,
}

/// The server to set up in a folder without a configuration.
struct NewServer {
    name: ServerName,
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
    let data = home.data();
    let file = home.config_file();
    let marker = marker(&home);

    let scratch = home.dir.ancestors().find(|folder| folder.exists()).unwrap_or(&home.dir);
    let chosen = ChosenBackup::find(from, recover.site, scratch)?;
    let summary = chosen.summary.clone();
    let cluster = summary.source.cluster;
    let backup_id = summary.taken_ms.to_string();

    // Existing data is only accepted if it is from an interrupted restore of the same backup.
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
        chosen.check_keys_are_current()?;
        check_same_keys(&summary, has_data, recover.site)?
    };
    let new = match configured {
        Some(_) => None,
        None => Some(NewServer::of(&chosen, recover, &home)?),
    };
    confirm(&effect)?;

    let pause = service::halt(&home)?;
    service::prepare(&home)?;
    as_owner_of(&data, || files::write(&marker, &backup_id, Readable::ByOwner))?;
    if let Some(NewServer { name, address, public_name, settings }) = new {
        new::found(&home, cluster, &name, &address, public_name, settings)?;
    }

    recover::replace_keys(&config::load(&file)?, cluster, recover, Some(&summary), || {
        if !has_data {
            let contents = chosen.restore(&data)?.contents();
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

/// Checks that the cluster can start again under its own keys, and returns a description of the
/// effects for the operator to confirm.
fn check_same_keys(summary: &Summary, is_repeated: bool, is_for_site: bool) -> Outcome<String> {
    let setup = summary.setup.as_ref().ok_or(NO_KEYS)?;
    let keys = setup.keys.as_ref().ok_or(NO_KEYS)?;
    let taken = utc_minute(summary.taken_ms);
    if unix_ms(SystemTime::now()) < summary.taken_ms {
        return Err(format!("the backup is from {taken}, which this machine's clock has not reached; correct the clock").into());
    }

    let authority =
        Authority::load(&keys.authority_certificate, keys.authority_key.reveal())?.fingerprint();
    let name = &summary.source.slot;
    let site = setup.site_of(summary.source.server);
    if is_for_site && site.is_none() {
        return Err(format!(
            "{name} is not at a site without a vote. If its cluster is intact, run `chatty-server join --replace {name}`; \
             otherwise leave out --site"
        )
        .into());
    }
    let site_of = |name: &ServerName| setup.site_of(setup.view.as_ref()?.roster.named(name)?.disk);

    // The servers that this restore replaces must be down. A remote site keeps running beside the
    // main site, and is not restored with it.
    let rivals = setup.servers.iter().filter(|server| {
        site_of(&server.name) == site || !is_for_site && site_of(&server.name).is_none()
    });

    for server in rivals.filter(|_| !is_repeated) {
        let reply = enrolment::call(&server.addr, authority, &Request::Inspect, |_| {});
        if !matches!(reply, Err(CallError::Dial(_))) {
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
    if let Some(site) = site {
        effect += &format!(
            "\nwarning: this backup is from the site {site}. Unless the main site is lost too, add \
             --site, or the chat splits in two."
        );
    }

    if let Some(view) = &setup.view {
        let former = recover::former_servers(view, summary.source.server, None);
        for (name, (site, _)) in former.at_sites {
            effect += &format!(
                "\n{name} at the site {site} goes on by itself. When it is reachable, run \
                 `chatty-server join` on it."
            );
        }
    }
    Ok(effect)
}

/// Finds the server of the backup's cluster that ran on this machine, by `name` or else by address.
/// That need not be the server that took the backup.
fn server_here(chosen: &ChosenBackup, name: Option<ServerName>) -> Outcome<Option<&ServerAddr>> {
    let Some(setup) = &chosen.summary.setup else { return Ok(None) };
    let source = &chosen.summary.source.slot;
    let named = |name: &ServerName| setup.servers.iter().find(|server| server.name == *name);
    let mut candidates = named(source).into_iter().chain(&setup.servers);
    let here = name.as_ref().and_then(named).or_else(|| {
        candidates
            .find(|server| server.addr.parse().is_ok_and(|address: Address| address.is_here()))
    });
    if here.is_some() {
        return Ok(here);
    }

    if chosen.is_from_shared_folder {
        return Err(
            "this machine has none of the servers' addresses; give its address with --address"
                .into(),
        );
    }

    let Some(server) = named(source) else { return Ok(None) };
    let addr = &server.addr;
    print_err(format!(
        "warning: {addr} is not an address of this machine. Unless a router forwards it, run \
         `chatty-server set-address {source} HOST` afterwards."
    ));
    Ok(Some(server))
}

/// Adapts the `[web]` section of the backed-up server, at `source`, for a different server at
/// `own`, which must not take over its web port or its direct address.
fn adapt_web(web: &mut toml::Table, source: &Address, own: &Address) {
    web.remove("direct_address");
    let listeners = match web.get_mut("listen") {
        Some(toml::Value::Array(list)) => &mut list[..],
        Some(single) => std::slice::from_mut(single),
        None => return,
    };
    for listener in listeners {
        if let Some(host) =
            listener.as_str().and_then(|text| text.strip_suffix(&format!(":{}", source.port)))
        {
            *listener = format!("{host}:{}", own.port).into();
        }
    }
}

impl NewServer {
    /// The server that was backed up, except where the arguments differ.
    fn of(chosen: &ChosenBackup, recover: &Recover, home: &Home) -> Outcome<Self> {
        let summary = &chosen.summary;
        let words = ["recover --"].into_iter().chain(recover.options.iter().map(String::as_str));
        let NewOptions { mut options, name } = NewOptions::try_parse_from(words)?;
        let setup = summary.setup.as_ref();

        // In a container, the backup may be another server's, so prefer the name and the address
        // that `serve` was given.
        let variable = |name| std::env::var(name).ok().filter(|_| home.is_served);
        let given = recover.address.clone().or_else(|| super::pause::served_address(home));
        let name = name.or_else(|| server_name(unquote(&variable("CHATTY_NAME")?)).ok());
        let listed = match &given {
            Some(given) => setup.and_then(|setup| {
                setup.servers.iter().find(|server| server.addr == given.to_string())
            }),
            None => {
                server_here(chosen, name.clone().or_else(|| config::name_in(&home.config_file())))?
            }
        };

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

        let mut settings = setup.map(|setup| setup.settings.clone()).unwrap_or_default();
        let source = setup.and_then(|setup| {
            setup.servers.iter().find(|server| server.name == summary.source.slot)
        });
        if let Some(source) = source.and_then(|server| server.addr.parse::<Address>().ok())
            && listed.is_some()
            && source != address
        {
            adapt_web(&mut settings.own_web, &source, &address);
        }

        let has_default_hosting = settings.web_port.is_none() && settings.own_web.is_empty();
        if options.hosting().is_some() || has_default_hosting {
            settings.replace_hosting(options.settings(&address)?);
        }

        options.set_guests(&mut settings);

        let name = match name.or_else(|| Some(listed?.name.clone())) {
            Some(name) => name,
            None => server_name("s1")?,
        };
        Ok(Self { name, address, public_name: options.public, settings })
    }
}
