//! The folder of the server on this machine.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use chatty_core::types::setting_kind::unquote;
use chatty_runtime::system::files;
use chatty_services::config::{self, Config};
use chatty_services::control::{self, ControlError};
use nix::unistd::Uid;

use super::{Outcome, pause};

/// The folder of the system service.
pub(super) const SERVICE_HOME: &str = "/var/lib/chatty";

pub(crate) const NO_SERVER: &str = "found no server; run this on a server, with sudo if it runs as a \
                                    service, or name its folder with --dir or its file with --config";

/// Where a server is set up, and how it runs.
#[derive(Clone, Debug)]
pub(crate) struct Home {
    pub(super) dir: PathBuf,
    /// Whether systemd runs it.
    pub(super) is_service: bool,
    /// Whether `serve` runs it.
    pub(super) is_served: bool,
}

impl Home {
    /// The given folder, or else the service's if root runs this on a machine with systemd, or else
    /// the user's.
    pub(crate) fn choose(dir: Option<&Path>) -> Outcome<Self> {
        let is_service =
            dir.is_none() && named_home().is_none() && Uid::effective().is_root() && has_systemd();
        let dir = match dir {
            Some(dir) => std::path::absolute(dir)?,
            None if is_service => SERVICE_HOME.into(),
            None => user_home().ok_or("HOME is not set; name a folder with --dir")?,
        };
        let is_served = pause::is_served(&dir);
        Ok(Self { dir, is_service: is_service && !is_served, is_served })
    }

    /// The home of the server with this configuration, unless something else is in charge of running it.
    pub(super) fn of(file: &Path) -> Outcome<Option<Self>> {
        let file = std::path::absolute(file)?;
        let dir = file.parent().unwrap_or(Path::new("/"));
        let usual = Self::choose(None).ok().filter(|home| home.dir == dir);
        let home = usual.map_or_else(|| Self::choose(Some(dir)), Ok)?;
        let is_ours = home.is_service
            || fs::metadata(dir).is_ok_and(|metadata| metadata.uid() == Uid::effective().as_raw());
        Ok((is_ours && home.config_file() == file).then_some(home))
    }

    pub(super) fn config_file(&self) -> PathBuf {
        self.dir.join("server.toml")
    }

    pub(super) fn data(&self) -> PathBuf {
        self.dir.join("data")
    }

    /// What to add to a command so that it finds this server.
    pub(super) fn option(&self) -> String {
        match self.is_service || Some(&self.dir) == user_home().as_ref() {
            true => String::new(),
            false => format!(" --dir {}", self.dir.display()),
        }
    }
}

/// As `sd_booted(3)` checks.
fn has_systemd() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

fn user_home() -> Option<PathBuf> {
    named_home().or_else(|| files::data_home().map(|data| data.join("chatty-server")))
}

fn named_home() -> Option<PathBuf> {
    let dir = std::env::var_os("CHATTY_DIR")?;
    std::path::absolute(dir.to_str().map_or(dir.as_os_str(), |text| unquote(text).as_ref())).ok()
}

/// The folders in which a server is set up unless `--dir` names another.
pub(crate) fn usual_folders() -> Vec<PathBuf> {
    [named_home().is_none().then(|| SERVICE_HOME.into()), user_home()]
        .into_iter()
        .flatten()
        .collect()
}

/// The configuration files in a folder: its own, or those of the servers below it, as in a local
/// cluster or the package's `/var/lib/chatty/s1`.
pub(crate) fn configs_in(dir: &Path) -> Vec<PathBuf> {
    if dir.join("server.toml").exists() {
        return vec![dir.join("server.toml")];
    }
    let below = [dir.to_owned(), dir.join("servers")].into_iter().flat_map(fs::read_dir);
    let files = below.flatten().flatten().map(|entry| entry.path().join("server.toml"));
    let mut files: Vec<PathBuf> = files.filter(|file| file.exists()).collect();
    files.sort();
    files
}

/// The servers among these that are running.
///
/// # Errors
/// None is, with the reason.
pub(crate) fn running(files: &[PathBuf]) -> Outcome<Vec<Config>> {
    let mut reason = NO_SERVER.to_owned();
    let mut found = Vec::new();
    for file in files {
        match config::load(file).map(|config| (control::listen_address(&config), config)) {
            Ok((Err(error @ ControlError::NotRunning { .. }), _)) => reason = error.to_string(),
            Ok((_, config)) => found.push(config),
            // The folder of a server on another machine may be incomplete here.
            Err(error) => reason = error.to_string(),
        }
    }
    if found.is_empty() { Err(reason.into()) } else { Ok(found) }
}
