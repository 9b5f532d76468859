//! `chatty-server serve`: runs a server in the foreground, as a container does. Depending on what
//! its folder holds, it creates a cluster, joins one, or resumes as a member.
//! `docs/operate/containers.md` has the rules.
//!
//! The process executes itself again after setting its folder up, and after leaving the cluster. So
//! each such stage starts from the folder alone, as after a crash.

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

/// The file with the options for the web app that were last applied.
const HOSTING_FILE: &str = "serve-options.json";
/// The file that names the sections whose key an option has set.
const KEYS_FILE: &str = "serve-keys.json";
/// The file with the last `--instance` that took part in the cluster.
const INSTANCE_FILE: &str = "serve-instance";
/// The file with the settings of a new chat, until they are stored.
const SETTINGS_FILE: &str = "serve-settings.json";
/// The environment variable that is set once the process has executed itself again.
const CONTINUED: &str = "CHATTY_CONTINUED";
const SETTING_RETRIES_MAX: u32 = 120;
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// What a server's folder holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Folder {
    Empty,
    /// An unfinished join, or a server that another one has replaced at its address.
    Joining,
    Member,
    /// A server that was removed, or that a recovery has left out.
    Removed,
}

impl Folder {
    fn of(home: &Home, address: &str) -> Outcome<Self> {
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
            // Only the data is lost.
            Err(_) if data_dir::owner(&data)?.is_none() => return Ok(Self::Joining),
            loaded => loaded?,
        };
        let stored = roster_file::read(&config.data)?;
        let owner = data_dir::owner(&config.data)?;
        let (Some(stored), Some((_, disk))) = (stored, owner) else {
            return Ok(Self::Member);
        };

        let roster = &stored.view.roster;
        let was_left_out_by_recovery =
            roster.member(disk).is_none() && roster.id.era != stored.member_era;
        Ok(if was_left_out_by_recovery {
            Self::Removed
        } else if !authority::was_removed(&config) {
            Self::Member
        } else if stored.view.servers().iter().any(|server| server.addr == address) {
            Self::Joining
        } else {
            Self::Removed
        })
    }
}

pub(crate) fn run(serve: Serve) -> Outcome {
    let home = Home { is_service: false, is_served: false, ..Home::choose(serve.dir.as_deref())? };
    pause::wait(&home)?;
    let mut folder = Folder::of(&home, &serve.address.to_string())?;
    if folder == Folder::Empty {
        serve.check(&home).map_err(arguments::name_variables)?;
    }

    let peers = serve.peers()?;
    let is_first_stage = std::env::var_os(CONTINUED).is_none();
    if is_first_stage {
        pause::claim(&home, &serve.address).map_err(|error| format!("CHATTY_DIR: {error}"))?;
        make_private(&home);
    }

    // A removed server only joins again in a new container, or on a fresh start with `--rejoin`.
    // Otherwise `remove` would not last.
    let is_new_instance = serve
        .instance
        .as_ref()
        .is_some_and(|id| files::read(&home.data().join(INSTANCE_FILE)).ok().as_ref() != Some(id));
    if folder == Folder::Removed && (serve.rejoin && is_first_stage || is_new_instance) {
        folder = Folder::Joining;
    }

    if folder == Folder::Member {
        resume(&serve, &home, peers.clone())?;
        if !pause::is_requested(&home) && Folder::of(&home, &peers.address)? == Folder::Member {
            return Ok(());
        }
    } else {
        setup::run(&serve, &home, &peers, folder)?;
    }

    // Start the next stage. `exec` only returns if it fails.
    let mut next = Command::new(restart::program(std::env::current_exe()));
    next.args(std::env::args_os().skip(1)).env(CONTINUED, "yes");
    Err(next.exec().into())
}

/// Runs the server of a folder that holds a member, until it stops.
fn resume(serve: &Serve, home: &Home, mut peers: Peers) -> Outcome {
    let file = home.config_file();
    if let Some(secret) = &peers.secret {
        let data = config::load(&file)?.data;
        let mut lineage = Lineage::read(&data)?;
        if lineage.record_secret(secret, random::bits64()?) {
            lineage.write(&data)?;
        }
        peers.is_secret_retired = lineage.is_retired(secret);
    }

    apply_options(serve, home, &config::load(&file)?).map_err(arguments::name_variables)?;
    if peers.list.first().is_none_or(|first| *first == peers.address) {
        let config = config::load(&file)?;
        std::thread::spawn(move || log_links(&config));
    }

    if let Some(id) = serve.instance.clone() {
        let config = config::load(&file)?;
        std::thread::spawn(move || record_once_linked(&config, &id));
    }

    match run::with_peers(&file, Some(peers)) {
        Ok(()) | Err(RunError::Excluded) => Ok(()),
        Err(RunError::Damaged(reason)) => Err(restart::restart(reason).into()),
        Err(error) => Err(error.into()),
    }
}

/// Restricts the data folder and the keys to their owner. Kubernetes opens a whole volume to its
/// pod's group.
fn make_private(home: &Home) {
    let entries =
        fs::read_dir(home.data()).into_iter().flatten().flatten().map(|entry| entry.path());
    let keys = entries.filter(|path| path.extension().is_some_and(|ending| ending == "key"));
    for (path, mode) in keys.map(|key| (key, 0o600)).chain([(home.data(), 0o700)]) {
        let restrict = || fs::set_permissions(&path, Permissions::from_mode(mode));
        if let Err(error) = as_owner_of(&home.dir, restrict)
            && path.exists()
        {
            print_err(format!("warning: cannot make {} private: {error}", path.display()));
        }
    }
}

/// Records the `--instance` once the server has a link to a peer. A server that was removed before
/// this instance started never gets a link, so the instance still counts as new and joins again.
fn record_once_linked(config: &Config, instance: &str) {
    while !control::links(config).is_ok_and(|links| !links.linked.is_empty()) {
        std::thread::sleep(RETRY_INTERVAL);
    }
    if let Err(error) = record_instance(&config.data, instance) {
        tracing::warn!("{error}");
    }
}

fn record_instance(data: &Path, instance: &str) -> Result<(), FileError> {
    as_owner_of(data, || files::write(&data.join(INSTANCE_FILE), instance, Readable::ByOwner))
}

/// Applies the options for this machine if they have changed, and points out those that no longer
/// apply.
fn apply_options(serve: &Serve, home: &Home, config: &Config) -> Outcome {
    data_dir::check_free(&config.data)?;
    let options = &serve.options;
    let address = &serve.address;
    check_address(address, config)?;

    let view = roster_file::read(&config.data)?.map(|stored| stored.view);
    let public = view.as_ref().and_then(|view| view.roster.public_name.clone());
    let site = view.and_then(|view| view.site(view.roster.named(&config.name)?.disk));
    warn_of_ignored_options(serve, config, site, public.as_ref());

    let applied: Option<ClusterOptions> = StateFile::open(&config.data, HOSTING_FILE).1.flatten();
    if applied != options.hosting() {
        let hosting =
            ClusterOptions { public: public.clone(), ..options.clone() }.settings(address)?;
        install::change_hosting(home, config, hosting, public.as_ref(), address)?;
        let text = serde_json::to_string(&options.hosting())?;
        as_owner_of(&config.data, || {
            files::write(&config.data.join(HOSTING_FILE), &text, Readable::ByOwner)
        })?;
    }
    apply_keys(serve, home, config)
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
fn warn_of_ignored_options(
    serve: &Serve,
    config: &Config,
    site: Option<Site>,
    public: Option<&String>,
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

    if options.public.is_some() && options.public.as_ref() != public {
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

/// Writes the options that stand for one key of `server.toml` each, and removes those that are no
/// longer given.
fn apply_keys(serve: &Serve, home: &Home, config: &Config) -> Outcome {
    let applied: Vec<String> = StateFile::open(&config.data, KEYS_FILE).1.unwrap_or_default();
    let file: toml::Table = config::from_toml(&config.file, &files::read(&config.file)?)?;
    let all = [
        ("log", "level", serve.log_level.as_ref()),
        ("monitoring", "listen", serve.monitoring.as_ref()),
        ("irc", "listen", serve.irc.as_ref()),
        ("backup", "command", serve.backup_command.as_ref()),
    ];

    let changed: Vec<_> = all
        .into_iter()
        .filter(|(section, key, wanted)| {
            let current = file.get(*section).and_then(|table| table.get(*key)?.as_str());
            let was_set_by_option = applied.iter().any(|applied| applied == section);
            current != wanted.map(String::as_str) && (wanted.is_some() || was_set_by_option)
        })
        .collect();
    if changed.is_empty() {
        return Ok(());
    }

    install::change_keys(home, config, &serve.address, &changed)?;
    let given: Vec<_> =
        all.iter().filter(|(.., value)| value.is_some()).map(|(section, ..)| section).collect();
    let text = serde_json::to_string(&given)?;
    Ok(as_owner_of(&config.data, || {
        files::write(&config.data.join(KEYS_FILE), &text, Readable::ByOwner)
    })?)
}

/// Logs the links for users once the server has caught up, and so knows whether there is an owner.
/// Before that, it stores a new chat's initial settings.
fn log_links(config: &Config) {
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

fn store_initial_settings(config: &Config) -> Outcome {
    let settings: Option<Vec<control::SettingChange>> =
        StateFile::open(&config.data, SETTINGS_FILE).1;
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
