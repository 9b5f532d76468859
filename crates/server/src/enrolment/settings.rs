//! The settings that a new server takes over from the one that admits it.

use std::error::Error;

use serde::{Deserialize, Serialize};
use toml::Table;

use crate::config::{self, Config};
use crate::system::files;

/// The keys of `[web]` that are the same on all servers.
const SHARED_WEB_KEYS: [&str; 4] = ["https", "acme_directory", "acme_email", "guests"];

/// The cluster-wide parts of `server.toml`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Settings {
    /// Only `guests`.
    pub(crate) top: Table,
    /// Only [`SHARED_WEB_KEYS`].
    pub(crate) web: Table,
    pub(crate) limits: Table,
    pub(crate) retention: Table,
    pub(crate) push: Table,
    /// The port for HTTPS, if servers get their own certificates.
    pub(crate) web_port: Option<u16>,
    /// The contents of the file `acme_authority`.
    pub(crate) acme_authority: Option<String>,
}

impl Settings {
    /// Reads them from a server's configuration file.
    pub(crate) fn of(config: &Config) -> Result<Self, Box<dyn Error + Send + Sync>> {
        let text = files::read(&config.file)?;
        let mut top: Table = config::from_toml(&config.file, &text)?;
        let mut section = |name| top.remove(name).and_then(|it| it.try_into::<Table>().ok());
        let [mut web, limits, retention, push] =
            ["web", "limits", "retention", "push"].map(|name| section(name).unwrap_or_default());
        let authority = web.get("acme_authority").and_then(toml::Value::as_str);
        let authority =
            authority.map(|file| files::read(&config.file.with_file_name("").join(file)));
        let web_port = config.web.listen.first().map(std::net::SocketAddr::port);
        top.retain(|key, _| key == "guests");
        web.retain(|key, _| SHARED_WEB_KEYS.contains(&key));
        Ok(Self {
            web_port: web_port.filter(|_| web.contains_key("https")),
            acme_authority: authority.transpose()?,
            top,
            web,
            limits,
            retention,
            push,
        })
    }
}
