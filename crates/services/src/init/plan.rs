//! What `init` or `up` was asked to create: which servers ([`ClusterSpec`]), with which settings
//! ([`Setup`]). Both can be checked against a cluster that already exists.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

use chatty_core::io::GuestPolicy;
use chatty_core::session::ServerAddr;

use super::{InitError, Layout};
use crate::config::{self, RawServer};

/// The default number of servers.
#[doc(hidden)]
pub const SERVERS: u16 = 3;
/// The default port of the first local server.
#[doc(hidden)]
pub const PORT: u16 = 7400;

/// The requested cluster. Omitted values match any existing cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterSpec {
    /// The number of local servers, on consecutive ports.
    pub count: Option<u16>,
    /// The first of these ports.
    pub base_port: Option<u16>,
    /// Servers as `(name, host:port)`. If there are any, the other two fields are ignored.
    pub named: Vec<(String, String)>,
}

impl ClusterSpec {
    /// The servers of a new cluster.
    pub(super) fn servers(&self) -> Result<Vec<ServerAddr>, InitError> {
        let raw = if self.named.is_empty() { self.local_servers()? } else { self.named_servers() };
        config::servers(&raw).map_err(|error| InitError::InvalidRequest(error.what))
    }

    /// The servers `s1`, `s2` and so on, on consecutive ports of this machine.
    fn local_servers(&self) -> Result<Vec<RawServer>, InitError> {
        let count = self.count.unwrap_or(SERVERS);
        let base = self.base_port.unwrap_or(PORT);
        let last_port = base.checked_add(count.saturating_sub(1));
        if last_port.is_none() || base == 0 {
            let what = format!(
                "{count} ports starting at {base} are out of range; choose another base port"
            );
            return Err(InitError::InvalidRequest(what));
        }

        let servers = (0..count).map(|index| RawServer {
            name: format!("s{}", index + 1),
            addr: SocketAddr::from((Ipv4Addr::LOCALHOST, base + index)).to_string(),
        });
        Ok(servers.collect())
    }

    fn named_servers(&self) -> Vec<RawServer> {
        self.named
            .iter()
            .map(|(name, addr)| RawServer { name: name.clone(), addr: addr.clone() })
            .collect()
    }

    /// Checks that an existing cluster matches the request.
    pub(super) fn check_against(&self, dir: &Path, held: &[ServerAddr]) -> Result<(), InitError> {
        let differs = |requested: String| {
            Err(InitError::Differs {
                dir: dir.to_owned(),
                is: describe(held),
                asked: requested,
                what: "omit the options, or use another --dir",
            })
        };
        if !self.named.is_empty() {
            let requested = self.servers()?;
            return if requested == held { Ok(()) } else { differs(describe(&requested)) };
        }

        if let Some(count) = self.count
            && usize::from(count) != held.len()
        {
            let servers = if count == 1 { "server" } else { "servers" };
            return differs(format!("{count} {servers}"));
        }

        let Some(base_port) = self.base_port else { return Ok(()) };
        let count = u16::try_from(held.len()).ok();
        let requested = Self { count, ..self.clone() }.servers()?;
        if requested == held {
            Ok(())
        } else {
            differs(format!("servers starting at port {base_port}"))
        }
    }
}

/// How the servers are set up: what `up` adds to a plain `init`.
#[derive(Clone, Copy, Debug, Default)]
#[doc(hidden)]
pub struct Setup {
    /// Whether people without an invitation may join, both with programs and in the web app.
    pub guests: Option<GuestPolicy>,
    /// Whether the servers are about to be started from this folder, so that each needs its
    /// private key here.
    pub starts_here: bool,
    /// If the servers serve IRC, how far each one's IRC port is above its UDP port.
    pub irc_offset: Option<u16>,
}

impl Setup {
    /// The text of a new configuration, with the settings that were asked for.
    pub(super) fn configure(self, mut template: String, listen: SocketAddr) -> String {
        if let Some(port) = self.irc_offset.and_then(|offset| listen.port().checked_add(offset)) {
            template +=
                &format!("\n[irc]\nlisten = [\"{}\"]\n", SocketAddr::new(listen.ip(), port));
        }

        let Some(guests) = self.guests else { return template };
        let line = guests_line(guests);

        // The template has each default as a commented-out line, which the setting replaces.
        for default in [GuestPolicy::Allowed, GuestPolicy::Refused] {
            let commented_out = format!("\n# {}\n", guests_line(default));
            template = template.replace(&commented_out, &format!("\n{line}\n"));
        }
        template
    }

    /// Checks that the existing configurations have the guest setting that was asked for.
    pub(super) fn check_guests(
        self,
        layout: &Layout,
        held: &[ServerAddr],
    ) -> Result<(), InitError> {
        let Some(guests) = self.guests else { return Ok(()) };
        let files = held.iter().map(|server| layout.server(&server.name).config());
        for file in files.filter(|file| file.exists()) {
            let config = config::load(&file)?;
            if config.guests != guests || config.web.guests != guests {
                return Err(InitError::InvalidRequest(format!(
                    "--guests only applies to a new cluster. To change this one, set {} at the top of {} and in \
                     its [web] section, do the same for the other servers, and restart them",
                    guests_line(guests),
                    file.display()
                )));
            }
        }
        Ok(())
    }
}

const fn guests_line(guests: GuestPolicy) -> &'static str {
    match guests {
        GuestPolicy::Allowed => "guests = \"yes\"",
        GuestPolicy::Refused => "guests = \"no\"",
    }
}

fn describe(servers: &[ServerAddr]) -> String {
    let named: Vec<_> = servers.iter().map(|s| format!("{} at {}", s.name, s.addr)).collect();
    match servers.len() {
        1 => format!("1 server ({})", named.join(", ")),
        count => format!("{count} servers ({})", named.join(", ")),
    }
}

/// Returns the listen address for a server at `addr`. For a host name that is the dual-stack
/// wildcard, since the name may resolve to both IPv4 and IPv6.
pub(super) fn listen(addr: &str) -> SocketAddr {
    addr.parse().unwrap_or_else(|_| {
        let port = addr.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
        SocketAddr::from((Ipv6Addr::UNSPECIFIED, port.unwrap_or(PORT)))
    })
}
