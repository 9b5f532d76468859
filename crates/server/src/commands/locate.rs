//! The options that say which server on this machine a command is for.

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
    /// Its configuration file.
    pub(super) fn config(self) -> Outcome<PathBuf> {
        if let Some(dir) = self.dir.as_ref().filter(|_| self.config.is_none())
            && let [first, _, ..] = &home::configs_in(dir)[..]
        {
            return Err(format!(
                "{} has several servers; choose one, as in --config {}",
                dir.display(),
                first.display()
            )
            .into());
        }
        if let Some(file) = self.config.or(self.dir.map(|dir| dir.join("server.toml"))) {
            return Ok(file);
        }

        let found: Vec<PathBuf> =
            home::usual_folders().iter().flat_map(|dir| home::configs_in(dir)).collect();
        match <[PathBuf; 1]>::try_from(found) {
            Ok([file]) => Ok(file),
            Err(found) if found.is_empty() => Err(NO_SERVER.into()),
            Err(_) => Err("this machine has several servers; choose one with --config".into()),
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
    /// The configuration files in the first folder that has any.
    pub(super) fn configs(&self) -> Vec<PathBuf> {
        let folders = match (&self.config, &self.dir) {
            (Some(file), _) => return vec![file.clone()],
            (None, Some(dir)) => vec![dir.clone()],
            (None, None) => home::usual_folders().into_iter().chain(up::folder(None)).collect(),
        };
        let mut found = folders.iter().map(|dir| home::configs_in(dir));
        found.find(|files| !files.is_empty()).unwrap_or_default()
    }

    /// The folder that `--dir` names, unless it is a single server's.
    pub(super) fn cluster_folder(&self) -> Option<&Path> {
        self.dir.as_deref().filter(|dir| !dir.join("server.toml").exists())
    }

    /// The folder that `--dir` names, or that of `--config`.
    pub(super) fn folder(&self) -> Option<&Path> {
        self.dir.as_deref().or_else(|| self.config.as_deref()?.parent())
    }

    /// The servers that are running. There is at least one.
    pub(super) fn running(&self) -> Outcome<Vec<Config>> {
        home::running(&self.configs())
    }

    /// One of the servers that are running.
    pub(super) fn first(&self) -> Outcome<Config> {
        Ok(self.running()?.into_iter().next().ok_or(NO_SERVER)?)
    }
}
