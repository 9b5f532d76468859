//! `chatty-server status`, `start` and `stop`, for the server that `new` or `join` set up.

use std::path::Path;
use std::time::Duration;

use chatty_services::config;
use chatty_services::control::{self, ControlError, OnTimeout};
use chatty_services::identity::authority;
use chatty_services::system::console::print_out;

use super::home::Home;
use super::{Outcome, members, service};

/// How long a server may take to move its clients before it is stopped.
pub(super) const DRAIN_LIMIT: Duration = Duration::from_secs(1);

/// Describes the server. It fails unless the server is running.
pub(crate) fn status(file: &Path, must_be_ready: bool) -> Outcome {
    let config = config::load(file)?;
    let name = &config.name;
    if members::has_left(&config) {
        let keys = if authority::was_removed(&config) {
            "has deleted its keys"
        } else {
            "still has its keys"
        };
        return Err(format!(
            "{name} is no longer in the cluster, and {keys}; `chatty-server join` adds it again"
        )
        .into());
    }
    if let Err(error) = control::listen_address(&config) {
        let ControlError::NotRunning { .. } = error else { return Err(error.into()) };
        let option = Home::of(file)?.map(|home| home.option()).unwrap_or_default();
        return Err(
            format!("{name} is not running; start it with `chatty-server start{option}`").into()
        );
    }
    if must_be_ready {
        control::ready(&config)?;
    }
    let servers = Vec::from_iter(config.servers.iter().map(|it| it.name.as_str())).join(", ");
    let (address, file, url) = (config.address(), file.display(), members::url(&config)?);
    Ok(print_out(format!(
        "{name} is running at {address}.\nConfiguration: {file}\nServers: {servers}\nURL: {url}"
    ))?)
}

pub(crate) fn start(file: &Path) -> Outcome {
    if authority::was_removed(&config::load(file)?) {
        return status(file, false);
    }
    let other = "this server belongs to another user or to a unit of its own, such as chatty-server@s1; start it that way";
    let config = service::start(&Home::of(file)?.ok_or(other)?)?;
    Ok(print_out(format!("{} is running.", config.name))?)
}

pub(crate) fn stop(file: &Path) -> Outcome {
    if Home::of(file)?.is_some_and(|home| home.is_service) {
        service::stop()?;
        return Ok(print_out("The server is stopped. It starts again with this machine.")?);
    }
    let config = config::load(file)?;
    match control::drain(&config, DRAIN_LIMIT, OnTimeout::Stop, |_| {}) {
        Ok(_) | Err(ControlError::NotRunning { .. }) => {
            Ok(print_out(format!("{} is stopped.", config.name))?)
        }
        Err(error) => Err(error.into()),
    }
}
