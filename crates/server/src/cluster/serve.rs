//! `chatty-server serve`: runs a server in the foreground, as a container does.
//! `docs/operate/containers.md` has the rules for operators.
//!
//! The process works in *stages*, and its folder's [`FolderState`] decides what a stage does. If
//! the folder holds a member of a cluster, [`resume`] runs that server. Otherwise [`setup`] creates
//! a cluster, joins one, or waits. To begin the next stage, the process executes itself again. So
//! each stage starts from the folder alone, as after a crash.
//!
//! A command such as `restart` can request a *pause*, to work on the folder without ending the
//! container. That ends the current stage, and the next one waits until the command has finished.
//!
//! `serve` gets its options at every start. Before it runs a member, it writes those that concern
//! only this machine to `server.toml`. Small files in the data folder record what it has written.
//!
//! The *peers* are the other servers in `CHATTY_PEERS`. They all share the secret `CHATTY_SECRET`.

pub(crate) mod arguments;
mod decision;
mod empty;
pub(crate) mod remote;
mod setup;

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use chatty_core::types::site::Site;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_runtime::system::random;
use chatty_runtime::system::state_file::StateFile;
use chatty_services::config::{self, Config};
use chatty_services::control;
use chatty_services::data_dir;
use chatty_services::enrolment::discovery::Peers;
use chatty_services::identity::authority;
use chatty_services::lineage::Lineage;
use chatty_services::logging;
use chatty_services::runtime::restart;
use chatty_services::system::console::print_err;

use super::home::Home;
use super::options::ClusterOptions;
use super::{Address, Outcome, enrol, install, new, pause, restore};
use crate::run::{self, RunError};
use arguments::Serve;

/// The file with the hosting options that were last applied. Those say how browsers reach the web
/// app: its port, certificate or proxy.
const HOSTING_FILE: &str = "serve-options.json";
/// The file that lists the sections of `server.toml` in which [`apply_config_keys`] has set a key.
const CONFIG_KEYS_FILE: &str = "serve-keys.json";
/// The file with the `--instance` (the ID of a container) that last took part in the cluster.
const INSTANCE_FILE: &str = "serve-instance";
/// The file that keeps the settings from `chatty-server create --set` until the new cluster runs
/// and has stored them.
const SETTINGS_FILE: &str = "serve-settings.json";
/// The environment variable that is set in every stage but the first.
const CONTINUED: &str = "CHATTY_CONTINUED";
/// How many times storing a setting from [`SETTINGS_FILE`] is retried.
const SETTING_RETRIES_MAX: u32 = 120;
/// The time between two attempts, wherever `serve` and its commands wait for something.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// What a server's folder holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FolderState {
    /// No configuration and no data.
    Empty,
    /// A server that has to join: its join is unfinished, its data is lost, or another server has
    /// replaced it at its address.
    Joining,
    /// A member of a cluster, which is ready to run.
    Member,
    /// A server that was removed, or that a recovery has left out.
    Removed,
}

impl FolderState {
    /// Finds out what the folder `home` holds. `address` is this server's address.
    fn read(home: &Home, address: &str) -> Outcome<Self> {
        let file = home.config_file();
        let data = home.data();
        if restore::marker(home).exists() {
            return Err(
                "a restore was interrupted here; run `chatty-server recover --from` again".into()
            );
        }
        if enrol::pending_disk(home)?.is_some() {
            return Ok(Self::Joining);
        }

        if !files::exists(&file)? {
            if data_dir::database(&data).exists() {
                return Err(format!(
                    "{} is missing, but its folder has data; put it back",
                    file.display()
                )
                .into());
            }
            return Ok(Self::Empty);
        }

        let config = match config::load(&file) {
            // The data is lost, and with it the roster that the configuration needs.
            Err(_) if data_dir::owner(&data)?.is_none() => return Ok(Self::Joining),
            loaded => loaded?,
        };

        let stored = roster_file::read(&config.data)?;
        let cluster_and_disk = data_dir::owner(&config.data)?;
        let (Some(stored), Some((_, disk))) = (stored, cluster_and_disk) else {
            // Nothing says that the server has left. For example, a server whose `server.toml` has
            // a fixed list of servers stores no roster.
            return Ok(Self::Member);
        };

        // A recovery starts a new era of rosters. `member_era` is the last era in which this server
        // was a member.
        let roster = &stored.view.roster;
        let was_left_out_by_recovery =
            roster.member(disk).is_none() && roster.id.era != stored.member_era;
        if was_left_out_by_recovery {
            return Ok(Self::Removed);
        }
        if !authority::was_removed(&config) {
            return Ok(Self::Member);
        }

        let was_replaced = stored.view.servers().iter().any(|server| server.addr == address);
        Ok(if was_replaced { Self::Joining } else { Self::Removed })
    }
}

/// Runs one stage of `serve`, and then executes the next. It returns only after an error, or when
/// the server has stopped normally.
pub(crate) fn run(serve: Serve) -> Outcome {
    // This process runs the server itself, so it involves neither systemd nor another `serve`.
    let home = Home { is_service: false, is_served: false, ..Home::choose(serve.dir.as_deref())? };
    pause::wait(&home)?;

    let mut state = FolderState::read(&home, &serve.address.to_string())?;
    if state == FolderState::Empty {
        serve.check_for_new_server(&home).map_err(arguments::name_variables)?;
    }

    let peers = serve.load_peers()?;
    let is_first_stage = std::env::var_os(CONTINUED).is_none();
    if is_first_stage {
        // The claim shows other commands that `serve` runs this folder. It lasts for all stages.
        pause::claim(&home, &serve.address).map_err(|error| format!("CHATTY_DIR: {error}"))?;
        make_private(&home);
    }

    // A removed server only joins again in a new container, or on a fresh start with `--rejoin`.
    // Otherwise `remove` would not last.
    let is_new_instance = serve.instance.as_ref().is_some_and(|instance| {
        let recorded = files::read(&home.data().join(INSTANCE_FILE)).ok();
        recorded.as_ref() != Some(instance)
    });
    let may_rejoin = is_new_instance || (serve.rejoin && is_first_stage);
    if state == FolderState::Removed && may_rejoin {
        state = FolderState::Joining;
    }

    if state == FolderState::Member {
        resume(&serve, &home, peers.clone())?;

        // Another stage follows if the server stopped for a pause, or because it left the cluster.
        let is_finished = !pause::is_requested(&home)
            && FolderState::read(&home, &peers.address)? == FolderState::Member;
        if is_finished {
            return Ok(());
        }
    } else {
        setup::run(&serve, &home, &peers, state)?;
    }

    // Start the next stage. `exec` only returns if it fails.
    let mut next = Command::new(restart::program(std::env::current_exe()));
    next.args(std::env::args_os().skip(1)).env(CONTINUED, "yes");
    Err(next.exec().into())
}

/// Whether this server is the first in `CHATTY_PEERS`, or that list is empty.
fn is_first_server(peers: &Peers) -> bool {
    peers.list.first().is_none_or(|first| *first == peers.address)
}

/// Runs the server of a folder that holds a member, until it stops.
fn resume(serve: &Serve, home: &Home, mut peers: Peers) -> Outcome {
    let file = home.config_file();

    // The lineage has a hash of each secret that this server has run with, so that
    // `recover --new-keys` can retire them all after a theft.
    if let Some(secret) = &peers.secret {
        let data = config::load(&file)?.data;
        let mut lineage = Lineage::read(&data)?;
        let salt = random::bits64()?;
        let is_new_secret = lineage.record_secret(secret, salt);
        if is_new_secret {
            lineage.write(&data)?;
        }
        peers.is_secret_retired = lineage.is_retired(secret);
    }

    apply_options(serve, home, &config::load(&file)?).map_err(arguments::name_variables)?;

    if is_first_server(&peers) {
        let config = config::load(&file)?;
        std::thread::spawn(move || finish_setup_once_ready(&config));
    }

    if let Some(instance) = serve.instance.clone() {
        let config = config::load(&file)?;
        std::thread::spawn(move || record_instance_once_linked(&config, &instance));
    }

    match run::with_peers(&file, Some(peers)) {
        // `Excluded` means that a recovery has left this server out. The next stage handles that.
        Ok(()) | Err(RunError::Excluded) => Ok(()),
        // Starting again repairs the database. `restart` only returns if it gives up.
        Err(RunError::Damaged(reason)) => Err(restart::restart(reason).into()),
        Err(error) => Err(error.into()),
    }
}

/// Restricts the data folder and the keys to their owner. Kubernetes opens a whole volume to its
/// pod's group.
fn make_private(home: &Home) {
    // Entries that can't be read are skipped, and so is a missing folder.
    let entries = fs::read_dir(home.data()).into_iter().flatten().filter_map(Result::ok);
    let paths = entries.map(|entry| entry.path());
    let key_files = paths.filter(|path| path.extension().is_some_and(|ending| ending == "key"));

    let paths_and_modes = key_files.map(|file| (file, 0o600)).chain([(home.data(), 0o700)]);
    for (path, mode) in paths_and_modes {
        let restrict = || fs::set_permissions(&path, Permissions::from_mode(mode));
        let result = as_owner_of(&home.dir, restrict);
        if let Err(error) = result
            && path.exists()
        {
            print_err(format!("warning: cannot make {} private: {error}", path.display()));
        }
    }
}

/// Records the `--instance` once the server has a link to a peer. A server that was removed before
/// this instance started never gets a link, so the instance still counts as new and joins again.
fn record_instance_once_linked(config: &Config, instance: &str) {
    let has_link = || control::links(config).is_ok_and(|links| !links.linked.is_empty());
    while !has_link() {
        std::thread::sleep(RETRY_INTERVAL);
    }
    if let Err(error) = record_instance(&config.data, instance) {
        tracing::warn!("{error}");
    }
}

fn record_instance(data: &Path, instance: &str) -> Result<(), FileError> {
    as_owner_of(data, || files::write(&data.join(INSTANCE_FILE), instance, Readable::ByOwner))
}

/// Updates `server.toml` if the options for this machine have changed. It also warns of options
/// that no longer have an effect.
fn apply_options(serve: &Serve, home: &Home, config: &Config) -> Outcome {
    // No other process may be running this server.
    data_dir::check_free(&config.data)?;

    let options = &serve.options;
    let address = &serve.address;
    check_address(address, config)?;

    let view = roster_file::read(&config.data)?.map(|stored| stored.view);
    let public_name = view.as_ref().and_then(|view| view.roster.public_name.clone());
    let site = view.and_then(|view| view.site(view.roster.named(&config.name)?.disk));
    warn_of_ignored_options(serve, config, site, public_name.as_ref());

    // The file has `null` if no hosting option was given. A missing file means the same.
    let (_, applied) = StateFile::open::<Option<ClusterOptions>>(&config.data, HOSTING_FILE);
    if applied.flatten() != options.hosting() {
        let hosting =
            ClusterOptions { public: public_name.clone(), ..options.clone() }.settings(address)?;
        install::change_hosting(home, config, hosting, public_name.as_ref(), address)?;
        let text = serde_json::to_string(&options.hosting())?;
        as_owner_of(&config.data, || {
            files::write(&config.data.join(HOSTING_FILE), &text, Readable::ByOwner)
        })?;
    }
    apply_config_keys(serve, home, config)
}

/// Checks that a changed `--address` resolves, and still has the port that the server listens on.
fn check_address(address: &Address, config: &Config) -> Outcome {
    if address.to_string() != config.address() {
        address.resolve().map_err(|error| format!("--address: {error}"))?;
        if address.port != config.listen.port() {
            return Err(format!(
                "--address: this server listens on {}; keep that port, or change `listen` in {}",
                config.listen,
                config.file.display()
            )
            .into());
        }
    }
    Ok(())
}

/// Warns of options that only apply to a new server or cluster, and differ from the current state.
/// `site` and `public_name` are the current values in the roster.
fn warn_of_ignored_options(
    serve: &Serve,
    config: &Config,
    site: Option<Site>,
    public_name: Option<&String>,
) {
    let name = &config.name;
    let options = &serve.options;
    if serve.site.is_given() && serve.site.site() != site {
        print_err(format!(
            "warning: CHATTY_SITE and CHATTY_VOTER only apply to a new server; use `chatty-server set-site {name}`"
        ));
    }

    if serve.name.as_ref().is_some_and(|given| given != name) {
        print_err(format!(
            "warning: CHATTY_NAME only applies to a new server; this one stays {name}"
        ));
    }

    if options.public.is_some() && options.public.as_ref() != public_name {
        warn_of_cluster_option("CHATTY_PUBLIC", "public_name");
    }

    let allows_guests = config.guests == config::GuestPolicy::Allowed;
    if options.guests.as_ref().is_some_and(|guests| (guests == "yes") != allows_guests) {
        warn_of_cluster_option("CHATTY_GUESTS", "guests");
    }
}

fn warn_of_cluster_option(variable: &str, key: &str) {
    print_err(format!(
        "warning: {variable} only applies to a new cluster; use `chatty-server config set {key}`"
    ));
}

/// Applies the options that each stand for one key of `server.toml`, such as `--log-level`.
///
/// If an option is no longer given, its key is removed. A key that the operator wrote by hand stays
/// unless its option is given.
fn apply_config_keys(serve: &Serve, home: &Home, config: &Config) -> Outcome {
    let (_, applied_sections) = StateFile::open::<Vec<String>>(&config.data, CONFIG_KEYS_FILE);
    let applied_sections = applied_sections.unwrap_or_default();
    let file: toml::Table = config::from_toml(&config.file, &files::read(&config.file)?)?;

    // Each entry is a section, a key in that section, and the option's value if it was given.
    let keys = [
        ("log", "level", serve.log_level.as_ref()),
        ("monitoring", "listen", serve.monitoring.as_ref()),
        ("irc", "listen", serve.irc.as_ref()),
        ("backup", "command", serve.backup_command.as_ref()),
    ];

    let mut changes = Vec::new();
    let mut given_sections = Vec::new();
    for (section, key, wanted) in keys {
        let current = file.get(section).and_then(|table| table.get(key)?.as_str());
        let was_set_by_option = applied_sections.iter().any(|applied| applied.as_str() == section);
        let is_managed_by_option = wanted.is_some() || was_set_by_option;
        if is_managed_by_option && current != wanted.map(String::as_str) {
            changes.push((section, key, wanted));
        }
        if wanted.is_some() {
            given_sections.push(section);
        }
    }
    if changes.is_empty() {
        return Ok(());
    }

    install::change_keys(home, config, &serve.address, &changes)?;
    let text = serde_json::to_string(&given_sections)?;
    Ok(as_owner_of(&config.data, || {
        files::write(&config.data.join(CONFIG_KEYS_FILE), &text, Readable::ByOwner)
    })?)
}

/// Waits until the server has caught up with the cluster. It then stores a new cluster's initial
/// settings, and logs the URLs with which users connect. Those include the owner's link unless
/// there is an owner, which only a server that has caught up knows.
fn finish_setup_once_ready(config: &Config) {
    while control::ready(config).is_err() {
        std::thread::sleep(RETRY_INTERVAL);
    }
    if let Err(error) = store_initial_settings(config) {
        tracing::warn!("cannot store the new chat's settings: {error}");
    }

    match new::user_links(config) {
        Ok(links) => logging::announce(links),
        Err(error) => tracing::warn!("cannot show the links: {error}"),
    }
}

/// Has the running server store the settings in [`SETTINGS_FILE`], if any, and deletes that file.
fn store_initial_settings(config: &Config) -> Outcome {
    let (_, settings) = StateFile::open::<Vec<control::SettingChange>>(&config.data, SETTINGS_FILE);
    for change in settings.unwrap_or_default() {
        // A setting is refused while a server that is joining has not linked yet.
        let store = || control::settings(config, control::SettingsCommand::Change(change.clone()));
        let mut retries = 0;
        while let Err(error) = store() {
            if retries == SETTING_RETRIES_MAX {
                return Err(error.into());
            }
            retries += 1;
            std::thread::sleep(RETRY_INTERVAL);
        }
    }
    Ok(files::remove(&config.data.join(SETTINGS_FILE))?)
}
