//! Each server's TCP addresses for clients, and the address of its web app.
//!
//! A server takes its own addresses from its configuration, and sends them on each new link.

use std::collections::BTreeMap;

use chatty_protocol::features::admin::tcp_addresses::TcpAddresses;

use crate::config::Members;
use crate::types::id::{AccountId, RoomId, ServerName};
use crate::types::secret_link::main_web_address;
use crate::wire::frame::RawEphemeral;
use crate::wire::session::ServerAddr;

/// The number of the [`RawEphemeral`] that reports a server's addresses. It has no account or room.
/// Its payload is the sender's TCP addresses and, from version 4 on, the address of its web app.
pub(crate) const LISTENERS_EVENT: u16 = 5;
/// The maximum number of addresses per server.
const ADDRESSES_MAX: usize = 4;
/// The maximum length of an address in bytes: the longest hostname and a port.
const ADDRESS_BYTES_MAX: usize = 260;
/// The most bytes in the address of a web app.
const WEB_ADDRESS_BYTES_MAX: usize = "https://".len() + ADDRESS_BYTES_MAX;

/// The addresses of the configured servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Listeners {
    tcp: BTreeMap<ServerName, Vec<String>>,
    /// The address of each server's web app, in the order of the configuration. It comes from this
    /// server's configuration until the other server reports its own.
    web: Vec<(ServerName, Option<String>)>,
    /// Whether this server's configuration refuses guests on every listener.
    pub(crate) refuse_guests: bool,
}

impl Listeners {
    /// Replaces a server's TCP addresses.
    pub(crate) fn set(&mut self, server: &ServerName, mut addresses: Vec<String>) {
        addresses.retain(|address| address.len() <= ADDRESS_BYTES_MAX);
        addresses.truncate(ADDRESSES_MAX);
        if addresses.is_empty() {
            self.tcp.remove(server);
        } else {
            self.tcp.insert(server.clone(), addresses);
        }
    }

    /// Sets the web addresses that this server's configuration names.
    pub(crate) fn configure_web(&mut self, addresses: Vec<(ServerName, Option<String>)>) {
        self.web = addresses;
    }

    /// The address of one server's web app.
    pub(crate) fn web_address(&self, server: &ServerName) -> Option<&str> {
        let (_, address) = self.web.iter().find(|(server_name, _)| server_name == server)?;
        address.as_deref()
    }

    /// See [`main_web_address`].
    pub(crate) fn main_web_address(&self) -> Option<&str> {
        main_web_address(self.web.iter().filter_map(|(_, address)| address.as_deref()))
    }

    /// The origins for a webhook's URLs, and whether they are as available as the cluster. An
    /// origin that servers share is the cluster's public name, and makes the others unnecessary.
    pub(crate) fn webhook_origins(&self) -> (Vec<&str>, bool) {
        let mut origins = Vec::new();
        for origin in self.web.iter().filter_map(|(_, address)| address.as_deref()) {
            if origins.contains(&origin) {
                return (vec![origin], true);
            }
            origins.push(origin);
        }

        // Without TLS, a server is only reachable from its own machine.
        if origins.iter().any(|origin| origin.starts_with("https://")) {
            origins.retain(|origin| origin.starts_with("https://"));
        }
        (origins, self.web.len() == 1)
    }

    /// The origin for a link that this server sends. It is the cluster's public name if there is
    /// one. Otherwise this server prefers its own address, because it knows that it is up.
    pub(crate) fn link_origin(&self, me: &ServerName) -> &str {
        let (origins, _) = self.webhook_origins();
        let own = self.web_address(me).filter(|own| origins.contains(own));
        own.or(origins.first().copied()).unwrap_or_default()
    }

    /// The event that describes this server to a new link, if there is anything to send.
    pub(crate) fn event_for_new_link(&self, me: &ServerName) -> Option<RawEphemeral> {
        if self.web.is_empty() && !self.tcp.contains_key(me) {
            return None;
        }

        let tcp = self.tcp.get(me).map_or(&[][..], Vec::as_slice);
        let payload = crate::types::to_bytes(&(tcp, self.web_address(me)));
        Some(RawEphemeral {
            account: AccountId::new(0),
            room: RoomId::new(0),
            number: LISTENERS_EVENT,
            what: payload,
        })
    }

    /// Handles another server's [`Self::event_for_new_link`].
    pub(crate) fn receive(&mut self, server: &ServerName, event: &RawEphemeral) {
        let Ok((tcp, rest)) = postcard::take_from_bytes(&event.what) else { return };
        self.set(server, tcp);

        // Before version 4, the payload ends after the TCP addresses.
        let Ok(web) = postcard::from_bytes::<Option<String>>(rest) else { return };
        let entry = self.web.iter_mut().find(|(server_name, _)| server_name == server);
        if let Some((_, known)) = entry {
            *known = web.filter(|address| address.len() <= WEB_ADDRESS_BYTES_MAX);
        }
    }

    /// The update for clients, if there is anything to send.
    pub(crate) fn client_update(&self, members: &Members) -> Option<TcpAddresses> {
        let addresses_of = |server: &ServerAddr| {
            self.tcp.get(&server.name).map(|addresses| (server.addr.clone(), addresses.clone()))
        };
        let servers: BTreeMap<_, _> = members.all.iter().filter_map(addresses_of).collect();
        (!servers.is_empty()).then_some(TcpAddresses { servers })
    }
}
