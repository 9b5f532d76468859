//! The options `--config` and `--dir`, which say which server on this machine a command is for.
//!
//! A machine usually has one server, which is found in its default folder without either option.
//! But a folder can also hold a whole cluster, as after `chatty-server up`. A command with
//! [`OneServer`], such as `stop`, then makes the operator choose. A command with [`AnyServer`],
//! such as `invite`, takes any server that is running.

use std::path::{Path, PathBuf};

use chatty_services::config::Config;
use clap::Args;

use crate::cluster::Outcome;
use crate::cluster::home::{self, NO_SERVER};
use crate::up;

/// For a command that concerns one particular server.
#[derive(Debug, Args)]
pub(super) struct OneServer {
    /// The server's configuration file [default: that of the server which `new` or `join` set up].
    #[arg(long)]
    config: Option<PathBuf>,
    /// The server's folder, instead of its configuration file.
    #[arg(long, conflicts_with = "config")]
    dir: Option<PathBuf>,
}

impl OneServer {
    /// Returns the path of the server's configuration file. It fails if several servers match, or
    /// if no option was given and the default folders have no server.
    pub(super) fn config_file(self) -> Outcome<PathBuf> {
        if let Some(file) = self.config {
            return Ok(file);
        }

        if let Some(dir) = self.dir {
            let files = home::configs_in(&dir);
            if files.len() > 1 {
                return Err(format!(
                    "{} has several servers; choose one, as in --config {}",
                    dir.display(),
                    files[0].display()
                )
                .into());
            }
            return Ok(dir.join("server.toml"));
        }

        let found: Vec<PathBuf> =
            home::usual_folders().iter().flat_map(|dir| home::configs_in(dir)).collect();
        match found.as_slice() {
            [] => Err(NO_SERVER.into()),
            [file] => Ok(file.clone()),
            _ => Err("this machine has several servers; choose one with --config".into()),
        }
    }
}

/// For a command that any server of the cluster can execute.
#[derive(Debug, Args)]
pub(super) struct AnyServer {
    /// The folder of a server, or of a cluster on this machine [default: as for `new`, or else as for `up`].
    #[arg(long)]
    dir: Option<PathBuf>,
    /// The configuration file of a server, instead of its folder.
    #[arg(long, conflicts_with = "dir")]
    config: Option<PathBuf>,
}

impl AnyServer {
    /// Returns the servers' configuration files: that of `--config`, or those in `--dir`. Without
    /// either option, they are those in the first default folder that has any.
    pub(super) fn config_files(&self) -> Vec<PathBuf> {
        let folders = match (&self.config, &self.dir) {
            (Some(file), _) => return vec![file.clone()],
            (None, Some(dir)) => vec![dir.clone()],
            // The default folders are those of `new`, and then that of `up`.
            (None, None) => home::usual_folders().into_iter().chain(up::folder(None)).collect(),
        };
        let mut files_by_folder = folders.iter().map(|dir| home::configs_in(dir));
        files_by_folder.find(|files| !files.is_empty()).unwrap_or_default()
    }

    /// The folder that `--dir` names, taken as that of a whole cluster. `None` if the option is
    /// missing, or names a single server's folder.
    pub(super) fn cluster_folder(&self) -> Option<&Path> {
        self.dir.as_deref().filter(|dir| !dir.join("server.toml").exists())
    }

    /// The folder that `--dir` names, or else the one that contains the file of `--config`.
    pub(super) fn folder(&self) -> Option<&Path> {
        self.dir.as_deref().or_else(|| self.config.as_deref()?.parent())
    }

    /// The configurations of the servers that are running. It is an error if none is.
    pub(super) fn running(&self) -> Outcome<Vec<Config>> {
        home::running(&self.config_files())
    }

    /// The configuration of the first server that is running.
    pub(super) fn first_running(&self) -> Outcome<Config> {
        Ok(self.running()?.into_iter().next().ok_or(NO_SERVER)?)
    }
}
