//! `chatty-server recover --from`: starts a cluster again from a backup.
//!
//! [`run`] checks the backup, asks the operator to confirm, and creates a `server.toml` if the
//! folder has no usable one. `recover.rs` then gives the server its keys and starts it. A
//! [`marker`] file lets an interrupted restore be repeated.
//!
//! The restored server becomes a cluster of one. With `--site`, it instead takes the place of a
//! server at a *site*: a remote location, such as a ship, whose server runs on by itself while the
//! main site is out of reach.
//!
//! A backup's [`Summary`] has two parts that matter here. Its `source` identifies the server that
//! took the backup, whose name is `source.slot`. Its optional `setup` has that server's settings,
//! the list of all servers and, if the backup was taken with `--with-keys`, the cluster's keys.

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
use chatty_services::backup::setup::Setup;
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
use super::{Address, Outcome, confirm, new, not_restored, pause, server_name, service};

const NO_KEYS: &str = "this backup was taken without --with-keys; add --new-keys, after which \
                       everyone has to log in again";

/// The options after `--`.
// They are options of `chatty-server new`, as in `recover --from FILE -- --acme`.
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

/// The path of the file that marks an unfinished restore. The file contains the time at which the
/// backup was taken, which identifies the backup.
pub(super) fn marker(home: &Home) -> PathBuf {
    home.data().join("restoring")
}

/// Sets up a server with the data of the backup `from`, and starts it. `dir` is the server's
/// folder, or `None` for the default one.
pub(crate) fn run(from: &Path, dir: Option<&Path>, recover: &Recover) -> Outcome {
    let home = Home::choose(dir)?;
    let data = home.data();
    let config_file = home.config_file();
    let marker = marker(&home);

    // A backup that arrives as a stream is first copied into `scratch`. The server's own folder may
    // not exist yet.
    let scratch = home.dir.ancestors().find(|folder| folder.exists()).unwrap_or(&home.dir);
    let chosen = ChosenBackup::find(from, recover.site, scratch)?;
    let summary = chosen.summary.clone();
    let cluster = summary.source.cluster;
    let backup_id = summary.taken_ms.to_string();

    // Existing data is only accepted if it is from an interrupted restore of the same backup.
    let has_data = data_dir::database(&data).exists();
    let is_repeated = has_data && files::read(&marker).is_ok_and(|marked| marked == backup_id);
    if has_data && !is_repeated {
        return Err(format!(
            "{} already holds a server's data. Omit --from to keep it, or choose another --dir",
            data.display()
        )
        .into());
    }

    // A configuration without data may not load, because the server list was in the data folder.
    let existing_config = config::load(&config_file).ok();
    if existing_config.as_ref().is_some_and(|config| config.data != data) {
        return Err(format!("set data = \"data\" in {}", config_file.display()).into());
    }

    let effect = if recover.new_keys {
        NEW_KEYS_EFFECT.to_owned()
    } else {
        chosen.check_keys_are_current()?;
        check_restore_with_same_keys(&summary, is_repeated, recover.site)?
    };
    let new_server = match existing_config {
        Some(_) => None,
        None => Some(NewServer::plan(&chosen, recover, &home)?),
    };
    let has_new_config = new_server.is_some();
    confirm(&effect)?;

    // The server is kept stopped for as long as `pause` lives.
    let pause = service::halt(&home)?;
    service::prepare(&home)?;
    as_owner_of(&data, || files::write(&marker, &backup_id, Readable::ByOwner))?;
    if let Some(NewServer { name, address, public_name, settings }) = new_server {
        // This writes `server.toml`. The keys that it also creates are replaced below.
        new::found(&home, cluster, &name, &address, public_name, settings)?;
    }

    recover::replace_keys(&config::load(&config_file)?, cluster, recover, Some(&summary), || {
        // A repeated restore keeps the database that the first attempt wrote.
        if !has_data {
            let contents = chosen.restore(&data)?.contents();
            print_err(format!("Restored {contents} from a backup of {}.", summary.source.slot));
        }
        Ok(())
    })?;

    // This comes before the start, which may fail for lack of these things.
    not_restored::print(&config::load(&config_file)?, has_new_config)?;

    // The marker normally stays until the server has started. But `serve` refuses to start a folder
    // with a marker, so it must be gone before the pause ends.
    let remove_marker = || files::remove(&marker).map_err(FileError::new(&marker, "deleting"));
    if home.is_served {
        remove_marker()?;
    }
    drop(pause);
    recover::start(&config_file, recover)?;
    remove_marker()?;
    recover::probe(&config_file, recover)
}

/// Checks that the cluster can start again with the keys in the backup. Returns a description of
/// the effects, for the operator to confirm.
///
/// `is_repeated` means that an interrupted restore has already written the data. `is_for_site`
/// means that `--site` was given.
fn check_restore_with_same_keys(
    summary: &Summary,
    is_repeated: bool,
    is_for_site: bool,
) -> Outcome<String> {
    let setup = summary.setup.as_ref().ok_or(NO_KEYS)?;
    let keys = setup.keys.as_ref().ok_or(NO_KEYS)?;
    let taken = utc_minute(summary.taken_ms);
    if unix_ms(SystemTime::now()) < summary.taken_ms {
        return Err(format!("the backup is from {taken}, which this machine's clock has not reached; correct the clock").into());
    }

    let fingerprint =
        Authority::load(&keys.authority_certificate, keys.authority_key.reveal())?.fingerprint();
    let name = &summary.source.slot;
    let backup_site = setup.site_of(summary.source.server);
    if is_for_site && backup_site.is_none() {
        return Err(format!(
            "{name} is not at a site without a vote. If its cluster is intact, run `chatty-server join --replace {name}`; \
             otherwise leave out --site"
        )
        .into());
    }

    // The servers that this restore replaces must be down. They are those at the backup's own site
    // and, without `--site`, those at the main site. Other sites keep running.
    let replaced_servers = setup.servers.iter().filter(|server| {
        let site = site_of_server(setup, &server.name);
        site == backup_site || (!is_for_site && site.is_none())
    });

    // An interrupted restore may have started the restored server, which would answer now.
    if !is_repeated {
        for server in replaced_servers {
            // Any reply shows that the server runs, even a refusal.
            let reply = enrolment::call(&server.addr, fingerprint, &Request::Inspect, |_| {});
            let is_down = matches!(reply, Err(CallError::Dial(_)));
            if !is_down {
                return Err(format!(
                    "{} still answers at {}, and has newer data than the backup. Run `chatty-server join` here with \
                     a link from there, after `chatty-server recover` there if it has no majority, or stop it first",
                    server.name, server.addr
                )
                .into());
            }
        }
    }

    if is_for_site {
        return Ok(format!(
            "This server takes the place of {name}, with its data from {taken}. When it reaches the main site, the old {name} is removed."
        ));
    }
    Ok(describe_cluster_restore(summary, setup))
}

/// The name of the site of the server `name`. `None` if that server is at the main site, has a
/// vote, or is not in the backup's roster.
fn site_of_server(setup: &Setup, name: &ServerName) -> Option<ServerName> {
    let member = setup.view.as_ref()?.roster.named(name)?;
    setup.site_of(member.disk)
}

/// Describes the effects of restoring a whole cluster with the keys in the backup.
fn describe_cluster_restore(summary: &Summary, setup: &Setup) -> String {
    let taken = utc_minute(summary.taken_ms);
    let mut effect = format!(
        "This server becomes a cluster of one, as it was on {taken}. Logins, tokens and webhooks keep working.\n\
        warning: bans, revocations, password changes and deletions made since then are gone. Repeat them.\n\
        warning: so are alerts. If the chat pages anyone, check which ones your monitoring system shows."
    );
    if let Some(site) = setup.site_of(summary.source.server) {
        effect += &format!(
            "\nwarning: this backup is from the site {site}. Unless the main site is lost too, add \
             --site, or the chat splits in two."
        );
    }

    if let Some(view) = &setup.view {
        let former = recover::former_servers(view, summary.source.server, None);
        for (name, (site, _address)) in former.at_sites {
            effect += &format!(
                "\n{name} at the site {site} goes on by itself. When it is reachable, run \
                 `chatty-server join` on it."
            );
        }
    }
    effect
}

/// Finds the server of the backup's cluster that ran on this machine, by `name` or else by address.
/// That need not be the server that took the backup.
///
/// If no server matches, it warns and assumes the one that took the backup. It fails instead if the
/// backup was chosen among those of several servers. `None` means that the backup doesn't list its
/// server.
fn server_here(chosen: &ChosenBackup, name: Option<ServerName>) -> Outcome<Option<&ServerAddr>> {
    let Some(setup) = &chosen.summary.setup else { return Ok(None) };
    let source = &chosen.summary.source.slot;
    let named = |name: &ServerName| setup.servers.iter().find(|server| server.name == *name);
    if let Some(server) = name.as_ref().and_then(named) {
        return Ok(Some(server));
    }

    // Several servers may have run on this machine, so try the one that took the backup first.
    for server in named(source).into_iter().chain(&setup.servers) {
        if server.addr.parse::<Address>().is_ok_and(|address| address.is_here()) {
            return Ok(Some(server));
        }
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

/// Adapts the `[web]` section of the server that took the backup, whose address is `source`, for
/// another server of its cluster, whose address is `own`.
///
/// `direct_address` is removed, because it leads to the first server. A web listener that has the
/// port number of `source` gets that of `own`.
fn adapt_web(web: &mut toml::Table, source: &Address, own: &Address) {
    web.remove("direct_address");
    let listeners = match web.get_mut("listen") {
        Some(toml::Value::Array(list)) => &mut list[..],
        Some(single) => std::slice::from_mut(single),
        None => return,
    };

    let source_suffix = format!(":{}", source.port);
    for listener in listeners {
        if let Some(host) =
            listener.as_str().and_then(|text| text.strip_suffix(source_suffix.as_str()))
        {
            *listener = format!("{host}:{}", own.port).into();
        }
    }
}

impl NewServer {
    /// Works out the new server's name, address and settings. They come from the backup, except
    /// where the arguments or `serve` give others.
    fn plan(chosen: &ChosenBackup, recover: &Recover, home: &Home) -> Outcome<Self> {
        let summary = &chosen.summary;
        let setup = summary.setup.as_ref();

        // Clap takes the first word as the program's name, and shows it in usage errors.
        let words = ["recover --"].into_iter().chain(recover.options.iter().map(String::as_str));
        let NewOptions { mut options, name } = NewOptions::try_parse_from(words)?;

        // In a container, the backup may be another server's, so prefer the name and the address
        // that `serve` was given.
        let given_address = recover.address.clone().or_else(|| pause::served_address(home));
        let given_name = name.or_else(|| served_name(home));

        // Find this server among those that the backup lists.
        let own_entry = match &given_address {
            Some(address) => setup.and_then(|setup| {
                setup.servers.iter().find(|server| server.addr == address.to_string())
            }),
            None => {
                let name = given_name.clone().or_else(|| config::name_in(&home.config_file()));
                server_here(chosen, name)?
            }
        };

        let address = given_address
            .or_else(|| own_entry?.addr.parse().ok())
            .ok_or("give this machine's address with --address")?;

        // The port can't be checked under `serve`, which holds it for as long as it waits.
        if !recover.no_start && !home.is_served {
            address.check_free()?;
        }

        options.public = recover
            .public
            .clone()
            .or(options.public)
            .or_else(|| setup?.view.as_ref()?.roster.public_name.clone());

        // The backup has the settings of the server that took it, which may be another one.
        let mut settings = setup.map(|setup| setup.settings.clone()).unwrap_or_default();
        if let Some(source) = source_address(summary)
            && own_entry.is_some()
            && source != address
        {
            adapt_web(&mut settings.own_web, &source, &address);
        }

        // Hosting is how browsers reach the web app: its port, certificate or proxy. The backup's
        // hosting is kept unless the options give another, or it is just the default.
        let has_default_hosting = settings.web_port.is_none() && settings.own_web.is_empty();
        if options.hosting().is_some() || has_default_hosting {
            settings.replace_hosting(options.settings(&address)?);
        }
        options.set_guests(&mut settings);

        let name = match (given_name, own_entry) {
            (Some(name), _) => name,
            (None, Some(entry)) => entry.name.clone(),
            (None, None) => server_name("s1")?,
        };
        Ok(Self { name, address, public_name: options.public, settings })
    }
}

/// The name in `CHATTY_NAME`, if `serve` runs this folder and the name is valid.
fn served_name(home: &Home) -> Option<ServerName> {
    if !home.is_served {
        return None;
    }
    let name = std::env::var("CHATTY_NAME").ok()?;
    server_name(unquote(&name)).ok()
}

/// The address of the server that took the backup, if the backup lists that server.
fn source_address(summary: &Summary) -> Option<Address> {
    let servers = &summary.setup.as_ref()?.servers;
    let source = servers.iter().find(|server| server.name == summary.source.slot)?;
    source.addr.parse().ok()
}
