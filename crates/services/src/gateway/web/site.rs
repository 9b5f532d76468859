//! Works out the addresses at which this server and its cluster can be reached.
//!
//! The result is a [`Site`]. It follows from the configuration and the current list of servers, and
//! [`SiteUpdater`] keeps it current. In this file, an origin (or page) is a web origin such as
//! `https://chat.example.org`. The public name is a host name that all servers share.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use chatty_core::id::{ServerId, ServerName};
use chatty_core::io::Input;
use chatty_core::node::setting_table::PREVIOUS_NAME;
use chatty_core::session::ServerAddr;
use chatty_core::types::roster::Roster;
use chatty_net::Fingerprint;
use chatty_runtime::cluster_state::{ClusterState, ClusterWatch};
use chatty_runtime::inbox::{InboxEvent, InboxSender};
use chatty_runtime::links::{Announcements, Topic};
use chatty_runtime::system::state_file::StateFile;
use chatty_runtime::system::wall_clock::unix_ms;
use hyper::header::HeaderValue;
use tokio::sync::watch;

use super::assets::policy;
use super::known_origins::KnownOrigins;
use super::origin::{Origins, host_of};
use crate::config::{Config, Https, Web, loopback_origin};
use crate::identity::owner_link;
use crate::local_state::{PLACEMENT_FILE, Placement};
use crate::system::hosts::is_public_host;

/// The file of the [`KnownOrigins`].
const FILE: &str = "web-origins.json";
/// The file in which `chatty` finds the cluster, when it runs on this machine.
const URL_FILE: &str = "cluster-url.json";
/// How often removed servers are checked for expiry.
const EXPIRY_INTERVAL: Duration = Duration::from_hours(1);
const DAY_MS: u64 = 86_400_000;

/// Follows the [`Site`].
pub(super) type SiteWatch = watch::Receiver<Arc<Site>>;

/// The addresses of this server and its cluster at one moment.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Site {
    /// This server's web origin, if it serves the web app.
    pub(super) origin: Option<String>,
    /// The host at which other servers reach this one.
    pub(super) host: String,
    /// The web origins of the serving servers, without duplicates and with this server's first.
    pub(super) pages: Vec<String>,
    /// The origin that leads to this server alone, if `origin` has another host. A browser can't
    /// be made to leave an unresponsive address of a shared name, so the web app fails over to the
    /// direct origins instead.
    pub(super) direct: Option<String>,
    /// The direct origins of all serving servers.
    pub(super) direct_pages: Vec<String>,
    /// The origin of the previous public name, where browsers still have their logins.
    pub(super) previous: Option<String>,
    /// Whether other servers share this one's host name. It is assumed if fewer origins are known
    /// than servers.
    pub(super) shares_name: bool,
    /// The values of `Host` and `Origin` that requests may have.
    pub(super) allowed: Origins,
    /// The Content Security Policy.
    pub(super) policy: HeaderValue,
    /// The cluster's URL for native clients.
    pub(super) cluster_url: Option<String>,
    /// The origins of the serving servers in the cluster's order, and always that of this one.
    web_addresses: Vec<(ServerName, Option<String>)>,
    tcp_addresses: Vec<String>,
}

impl Site {
    fn new(
        config: &Config,
        cluster: &ClusterState,
        known: &KnownOrigins,
        authority: Option<Fingerprint>,
    ) -> Self {
        let origin = own_origin(config, cluster);
        let web_addresses = web_addresses(config, cluster, known, origin.as_deref());

        let mut pages: Vec<String> = Vec::new();
        let server_origins = web_addresses.iter().filter_map(|(_, address)| address.as_ref());
        for page in origin.iter().chain(server_origins) {
            if !pages.contains(page) {
                pages.push(page.clone());
            }
        }

        let members =
            cluster.members.serving().filter_map(|server| roster(cluster)?.named(&server.name));
        let direct_pages: Vec<_> =
            members.filter_map(|member| known.direct_of(member.disk)).collect();

        let address = own_address(config, cluster);
        let public = public_name(cluster).map(|name| https_origin(&config.web, name));
        let previous =
            cluster.settings.get(PREVIOUS_NAME).map(|name| https_origin(&config.web, name));
        let previous = previous.filter(|previous| Some(previous) != origin.as_ref());
        // With automatic HTTPS, `address` may still have a public name that was dropped.
        let configured =
            config.web.address.clone().filter(|_| public.is_none() || config.web.https.is_none());
        let direct = direct_origin(config, cluster);

        let own_origins = [&origin, &direct, &configured, &public, &previous].into_iter().flatten();
        let hosts = own_origins.map(|origin| origin_host(origin)).chain([host_of(address)]);
        let origins =
            pages.iter().chain(&public).chain(&previous).map(String::as_str).chain(known.all());
        let allowed = Origins::new(config.name.clone(), hosts, origins);

        let cluster_url = authority.map(|authority| match &cluster.roster {
            Some(signed) => owner_link::cluster_url(&signed.view, &config.name, authority),
            None => owner_link::url(&cluster.members.all, authority),
        });

        Self {
            host: host_of(address).to_ascii_lowercase(),
            shares_name: pages.len() < web_addresses.len(),
            allowed,
            policy: policy(&[&pages[..], &direct_pages].concat()),
            direct,
            previous,
            direct_pages,
            cluster_url,
            tcp_addresses: config.web.tcp_addresses(config.listen, address),
            origin,
            pages,
            web_addresses,
        }
    }

    /// Gives the replica the addresses that it puts into links and sends to clients.
    fn inform(&self, inbox: &InboxSender) {
        for input in [
            Input::TcpAddresses(self.tcp_addresses.clone()),
            Input::WebAddresses(self.web_addresses.clone()),
            Input::ClusterUrls(self.cluster_url.iter().cloned().collect()),
        ] {
            inbox.send(InboxEvent::Input(input));
        }
    }
}

/// Lists the origins for [`Site::web_addresses`]. `own` is this server's origin.
fn web_addresses(
    config: &Config,
    cluster: &ClusterState,
    known: &KnownOrigins,
    own: Option<&str>,
) -> Vec<(ServerName, Option<String>)> {
    let mut addresses: Vec<(ServerName, Option<String>)> = Vec::new();
    for server in cluster.members.serving() {
        let origin = if server.name == config.name {
            own.map(str::to_owned)
        } else {
            peer_origin(config, cluster, known, server)
        };
        addresses.push((server.name.clone(), origin));
    }

    if !addresses.iter().any(|(name, _)| *name == config.name) {
        addresses.push((config.name.clone(), own.map(str::to_owned)));
    }
    addresses
}

/// Another server's origin. What that server has announced takes priority over the configuration.
fn peer_origin(
    config: &Config,
    cluster: &ClusterState,
    known: &KnownOrigins,
    server: &ServerAddr,
) -> Option<String> {
    let member = roster(cluster).and_then(|roster| roster.named(&server.name));
    if let Some(announced) = member.and_then(|member| known.of(member.disk)) {
        return announced;
    }
    configured_origin(config, &server.name).or_else(|| loopback_origin(&server.addr))
}

fn roster(cluster: &ClusterState) -> Option<&Roster> {
    cluster.roster.as_ref().map(|signed| &*signed.view.roster)
}

fn public_name(cluster: &ClusterState) -> Option<&str> {
    roster(cluster)?.public_name.as_deref()
}

fn own_address<'a>(config: &'a Config, cluster: &'a ClusterState) -> &'a str {
    let own = cluster.members.all.iter().find(|server| server.name == config.name);
    own.map_or(config.address(), |server| &server.addr)
}

fn configured_origin(config: &Config, server: &ServerName) -> Option<String> {
    let (_, origin) = config.web_addresses().find(|(name, _)| name == server)?;
    origin
}

/// The origin at which this server is opened. Where the operator provides the certificate or a
/// proxy, a configured address always wins, because only they know which names it covers.
pub(crate) fn own_origin(config: &Config, cluster: &ClusterState) -> Option<String> {
    let web = &config.web;
    let public = public_name(cluster);
    if web.https.is_none() {
        let has_tls = (web.certificate.is_some() || !web.trusted_proxies.is_empty())
            && !web.listen.is_empty();
        if has_tls
            && web.address.is_none()
            && let Some(name) = public
        {
            return Some(https_origin(web, name));
        }
        return configured_origin(config, &config.name);
    }

    // A configured address is ignored if it just repeats the host of the server's first address.
    // That way, the origin follows when `set-address` moves the server.
    let member = roster(cluster).and_then(|roster| roster.named(&config.name));
    let first_host = member.map(|member| host_of(&member.first_address).to_ascii_lowercase());
    let configured = web.address.as_deref().map(origin_host);
    let configured = configured.filter(|host| Some(*host) != first_host.as_deref());

    let host = public.or(configured).unwrap_or_else(|| host_of(own_address(config, cluster)));
    Some(https_origin(web, host))
}

/// See [`Site::direct`]. There is none if browsers would not trust it.
fn direct_origin(config: &Config, cluster: &ClusterState) -> Option<String> {
    let web = &config.web;
    let host = host_of(own_address(config, cluster));
    if let Some(direct) = &web.trusted_proxies.direct_address {
        let is_own_origin = own_origin(config, cluster).as_ref() == Some(direct);
        return if is_own_origin { None } else { Some(direct.clone()) };
    }

    let can_be_certified = match &web.https {
        Some(Https::Acme(_)) => public_name(cluster).is_some() && is_public_host(host),
        Some(Https::Private) => public_name(cluster).is_some(),
        None => {
            let has_proxy = !web.trusted_proxies.is_empty()
                && web.address.is_none()
                && public_name(cluster).is_some();
            let is_ip_address = host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
            (web.certificate.is_some() || has_proxy) && !is_ip_address
        }
    };

    let origin = own_origin(config, cluster)?;
    let direct = https_origin(web, host);
    if can_be_certified && direct != origin { Some(direct) } else { None }
}

/// The HTTPS origin with this host and the web app's public port.
fn https_origin(web: &Web, host: &str) -> String {
    let proxy_provides_tls =
        web.https.is_none() && web.certificate.is_none() && !web.trusted_proxies.is_empty();
    let port = match &web.address {
        Some(address) => address.rsplit_once(':').and_then(|(_, port)| port.parse().ok()),
        // A proxy has the usual port.
        None if proxy_provides_tls => None,
        None => web.listen.first().map(SocketAddr::port),
    };
    let port = port.filter(|port| *port != 443).map(|port| format!(":{port}"));
    format!("https://{}{}", host.to_ascii_lowercase(), port.unwrap_or_default())
}

/// The host of an origin. An IPv6 address keeps its brackets.
pub(super) fn origin_host(origin: &str) -> &str {
    host_of(origin.split_once("://").map_or(origin, |(_, authority)| authority))
}

/// Keeps the [`Site`] current.
pub(super) struct SiteUpdater {
    config: Config,
    disk: ServerId,
    authority: Option<Fingerprint>,
    cluster: ClusterWatch,
    known: KnownOrigins,
    file: StateFile,
    inbox: InboxSender,
    site: watch::Sender<Arc<Site>>,
}

impl SiteUpdater {
    /// Computes the first site, and informs the replica of it.
    pub(super) fn new(
        config: Config,
        disk: ServerId,
        authority: Option<Fingerprint>,
        cluster: ClusterWatch,
        inbox: InboxSender,
    ) -> Self {
        let (file, known) = StateFile::open(&config.data, FILE);
        let known = known.unwrap_or_default();
        let site = Site::new(&config, &cluster.borrow(), &known, authority);
        site.inform(&inbox);
        let site = watch::Sender::new(Arc::new(site));
        Self { config, disk, authority, cluster, known, file, inbox, site }
    }

    pub(super) fn watch(&self) -> SiteWatch {
        self.site.subscribe()
    }

    /// Runs until the server stops.
    pub(super) async fn run(mut self, announcements: Announcements) {
        let mut peers = announcements.watch();
        let (mut url_file, _) = StateFile::open::<String>(&self.config.data, URL_FILE);
        let (mut placement_file, _) =
            StateFile::open::<Placement>(&self.config.data, PLACEMENT_FILE);
        loop {
            let cluster = self.cluster.borrow_and_update().clone();
            // Without a roster, the configuration has a fixed list of servers, and the first site
            // stays correct.
            if let Some(roster) = roster(&cluster) {
                for peer in announcements.read(Topic::WebOrigins) {
                    self.known.merge(peer);
                }

                self.known.set(self.disk, own_origin(&self.config, &cluster));
                self.known.set_direct(self.disk, direct_origin(&self.config, &cluster));
                let today = unix_ms(SystemTime::now()) / DAY_MS;
                self.known.expire(today, |disk| roster.member(disk).is_some());
                announcements.publish(Topic::WebOrigins, &self.known);

                let site = Site::new(&self.config, &cluster, &self.known, self.authority);
                if **self.site.borrow() != site {
                    site.inform(&self.inbox);
                    self.site.send_replace(Arc::new(site));
                }

                let url = self.site.borrow().cluster_url.clone();
                if let Some((signed, authority)) = cluster.roster.as_ref().zip(self.authority)
                    && let Some(own) =
                        Placement::of(&self.config, &signed.view, self.disk, authority)
                {
                    placement_file.save(&own).await;
                }
                url_file.save(&url).await;
                self.file.save(&self.known).await;
            }

            tokio::select! {
                changed = self.cluster.changed() => if changed.is_err() { return },
                () = peers.changed() => {}
                () = tokio::time::sleep(EXPIRY_INTERVAL) => {}
            }
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use std::path::Path;

    use chatty_core::config::Members;

    use chatty_core::types::roster::{
        Address, ClusterView, Member, RosterKey, SignedRoster, Stage,
    };
    use hyper::HeaderMap;
    use hyper::header::ORIGIN;

    use super::*;
    use crate::config;

    /// The configuration of `s1` at this address with this `[web]` section, and `s2` on loopback.
    fn config(addr: &str, web: &str) -> Config {
        let text = format!(
            "name = \"s1\"\nlisten = \"{addr}\"\ndata = \"\"\ncertificate = \"\"\nkey = \"\"\n\
             authority = \"\"\ntoken_key = \"\"\n[web]\n{web}\n\
             [[servers]]\nname = \"s1\"\naddr = \"{addr}\"\n\
             [[servers]]\nname = \"s2\"\naddr = \"127.0.0.1:7401\"\n"
        );
        config::parse(Path::new("server.toml"), &text).unwrap()
    }

    fn state(members: Members, roster: Option<SignedRoster>) -> ClusterState {
        ClusterState { roster, ..ClusterState::among(members) }
    }

    /// The site of [`config`] with its fixed list.
    pub(in crate::gateway::web) fn fixed_site(addr: &str, web: &str) -> Site {
        let config = config(addr, web);
        let members = Members::fixed(config.name.clone(), config.servers.clone());
        Site::new(&config, &state(members, None), &KnownOrigins::default(), None)
    }

    /// Server `sN` is at 10.0.0.N.
    fn view(members: &[(u8, Stage)], public: Option<&str>) -> ClusterView {
        let member = |&(n, stage): &(u8, Stage)| Member {
            name: ServerName::new(format!("s{n}")).unwrap(),
            generation: 0,
            disk: ServerId::new(n.into()),
            stage,
            first_address: format!("10.0.0.{n}:7400"),
        };
        ClusterView::of(Roster::first(members.iter().map(member).collect(), public.map(Into::into)))
    }

    /// The site of `s1`, which knows that servers 2 to 5 have the origins that `origin` returns.
    fn site(view: ClusterView, origin: impl Fn(u8) -> String) -> Site {
        let web = "listen = '0.0.0.0:8443'\nhttps = 'private'\naddress = 'https://10.0.0.1:8443'";
        let config = config("10.0.0.1:7400", web);
        let mut known = KnownOrigins::default();
        (2..=5).for_each(|n: u8| known.set(ServerId::new(n.into()), Some(origin(n))));
        let members = Members::of(config.name.clone(), &view);
        let signed = SignedRoster::new(&RosterKey::derive(b""), ServerId::new(1), view, true);
        Site::new(&config, &state(members, Some(signed)), &known, "0".repeat(64).parse().ok())
    }

    #[test]
    fn only_serving_members_are_listed_but_removed_ones_may_connect() {
        let members =
            [(1, Stage::Full), (2, Stage::Leaving), (3, Stage::Full), (4, Stage::Joining)];
        let site = site(view(&members, None), |n| format!("https://10.0.0.{n}"));
        assert_eq!(site.pages, ["https://10.0.0.1:8443", "https://10.0.0.3"]);
        assert!(site.policy.to_str().unwrap().contains(" wss://10.0.0.3;") && !site.shares_name);
        assert!(site.cluster_url.unwrap().starts_with("chatty://10.0.0.1:7400,10.0.0.3:7400/#"));
        let is_allowed = |origin: &'static str| {
            let headers = HeaderMap::from_iter([(ORIGIN, HeaderValue::from_static(origin))]);
            site.allowed.origin(&headers, "10.0.0.1:8443").is_ok()
        };
        assert_eq!(["https://10.0.0.5", "https://10.0.0.6"].map(is_allowed), [true, false]);
    }

    #[test]
    fn the_public_name_is_the_origin_and_starts_the_url() {
        let view = view(&[(1, Stage::Full), (2, Stage::Full)], Some("chat.example.org"));
        let site = site(view, |_| "https://chat.example.org:8443".to_owned());
        assert_eq!(site.pages, ["https://chat.example.org:8443"]);
        assert!(site.shares_name);
        let url = site.cluster_url.unwrap();
        assert!(url.starts_with("chatty://chat.example.org:7400,10.0.0.1:7400,10.0.0.2"), "{url}");
    }

    #[test]
    fn the_origin_follows_a_corrected_address() {
        let mut view = view(&[(1, Stage::Full)], None);
        let addr = "[fd00::1]:7400".to_owned();
        view.addresses.insert(ServerId::new(1), Address { version: 1, addr });
        let site = site(view, |n| format!("https://10.0.0.{n}"));
        assert_eq!(site.pages, ["https://[fd00::1]:8443"]);
    }

    #[test]
    fn a_named_server_behind_a_proxy_has_a_direct_origin() {
        let config =
            config("10.0.0.1:7400", "listen = '127.0.0.1:7400'\ntrusted_proxies = '127.0.0.1'");
        let mut view = view(&[(1, Stage::Full)], Some("chat.example.org"));
        view.addresses
            .insert(ServerId::new(1), Address { version: 1, addr: "s1.example.org:7400".into() });

        let members = Members::of(config.name.clone(), &view);
        let signed = SignedRoster::new(&RosterKey::derive(b""), ServerId::new(1), view, true);
        let site =
            Site::new(&config, &state(members, Some(signed)), &KnownOrigins::default(), None);
        assert_eq!(
            [site.origin, site.direct].map(Option::unwrap),
            ["https://chat.example.org", "https://s1.example.org"]
        );
    }

    #[test]
    fn a_configured_direct_origin_is_served() {
        let web = "listen = '0.0.0.0:7400'\ntrusted_proxies = '10.0.0.0/8'\n\
            address = 'https://chat.example.org'\ndirect_address = 'https://S1.chat.example.org/'";
        let site = fixed_site("10.0.0.1:7400", web);
        assert_eq!(site.direct.unwrap(), "https://s1.chat.example.org");
        let host = (hyper::header::HOST, HeaderValue::from_static("s1.chat.example.org"));
        let headers = HeaderMap::from_iter([host]);
        let local = "10.0.0.1:7400".parse().unwrap();
        assert!(site.allowed.host(&headers, local).is_ok());
    }
}
