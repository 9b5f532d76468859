//! Finds out how to reach a cluster: the addresses of some of its servers, and the fingerprint of
//! its certificate authority, by which a client recognizes those servers.
//!
//! A [`Cluster`] holds this description. It comes from one of three sources:
//!
//! - A URL, `chatty://host:port,host:port/#FINGERPRINT`. Its addresses come without server names,
//!   and are called *seeds*. A *link*, such as an invitation, is a URL with a suffix like
//!   `/join/SECRET`.
//! - A *cluster folder*, whose `client.toml` lists the servers with their names.
//! - The folder of a server on this machine, in which that server stores the cluster's URL.
//!
//! [`Cluster::usual`] says where the client looks if the user names no cluster. The child modules
//! ask the cluster for its current servers (`discover`), save those for later sessions (`learned`),
//! and save the user's default cluster (`remembered`).

mod discover;
mod learned;
mod remembered;

use std::path::{Path, PathBuf};

use chatty_net::{Fingerprint, is_address};
use chatty_protocol::id::{ClusterId, ServerName};
use chatty_protocol::session::ServerAddr;
use chatty_protocol::types::problem::Problem;
use chatty_protocol::types::strings::encoding::decode_text;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::private_files;
pub(crate) use learned::LearnedServers;

/// What a client needs to know about a cluster. None of it is secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cluster {
    /// The cluster's ID. A `client.toml` contains it, but a URL doesn't.
    pub id: Option<ClusterId>,
    /// The fingerprint of the certificate authority.
    pub authority: Fingerprint,
    /// Servers whose names are known.
    pub servers: Vec<ServerAddr>,
    /// Addresses of servers whose names are not known yet.
    pub seeds: Vec<String>,
    /// The folder that this description was read from, if any.
    pub folder: Option<PathBuf>,
}

/// Why a cluster could not be located.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// The folder has no readable `client.toml`, and is not a server's folder either.
    #[error("{} is not a cluster folder: {source}; {}", file.display(), advice(.file))]
    NoFolder {
        /// The expected file.
        file: PathBuf,
        /// The I/O error.
        source: std::io::Error,
    },
    /// The file is invalid.
    #[error("{}: {what}", file.display())]
    BadFile {
        /// The file's path.
        file: PathBuf,
        /// What is wrong.
        what: String,
    },
    /// The URL is invalid.
    #[error("{url:?} is not a cluster URL: {what}")]
    BadUrl {
        /// The URL as given.
        url: String,
        /// What is wrong and what to do.
        what: &'static str,
    },
    /// There is no server of that name.
    #[error("no server is named {name:?}; {known}")]
    NoServer {
        /// The name as given.
        name: String,
        /// A description of the known servers.
        known: String,
    },
}

/// Advice for a user who has no cluster. `file` is the missing `client.toml`.
fn advice(file: &Path) -> &'static str {
    let current_dir = std::env::current_dir().unwrap_or_default();
    let file = current_dir.join(file);

    // A checkout of chatty's source has a script that creates a cluster.
    let mut folders = file.ancestors().chain(current_dir.ancestors());
    let is_in_checkout = folders.any(|folder| folder.join("scripts/cluster").is_file());

    if is_in_checkout {
        "start one with `scripts/cluster up`, or name one with --cluster"
    } else if Path::new(SERVICE_UNIT).exists() {
        "this machine has a server, so run this with sudo, or pass the URL from `sudo chatty-server url` as --cluster"
    } else {
        "start one here with `chatty-server up`, or name yours with --cluster: its chatty:// URL \
         (`chatty-server url` prints it there), or a folder with its client.toml"
    }
}

const SCHEME: &str = "chatty://";
/// The client's configuration file in a cluster's folder.
const CLIENT_FILE: &str = "client.toml";
/// The cluster folder within the current directory.
const LOCAL_FOLDER: &str = ".chatty";
/// The file, within a server's folder, that holds the cluster's URL as a JSON string.
const URL_FILE: &str = "data/cluster-url.json";
/// The file, within a server's folder, that holds a URL for clients on the server's own machine.
/// Servers write it since 0.4.0. Its URL is preferred to the one in [`URL_FILE`].
const PLACEMENT_FILE: &str = "data/placement.json";
/// The file, within a server's folder, in which the server records why it isn't serving.
const PROBLEM_FILE: &str = "data/problem.json";
/// The folder of the server that runs as a system service.
const SERVICE_FOLDER: &str = "/var/lib/chatty";
/// The systemd unit of that service.
const SERVICE_UNIT: &str = "/etc/systemd/system/chatty.service";

/// The part of [`PLACEMENT_FILE`] that a client needs.
#[derive(Deserialize)]
struct Placement {
    url: String,
}

/// Reads a JSON file. Returns `None` if it is missing, unreadable or invalid.
fn read_json<T: DeserializeOwned>(file: &Path) -> Option<T> {
    serde_json::from_slice(&std::fs::read(file).ok()?).ok()
}

/// The folders in which this machine's server may be, in order of preference.
fn server_folders() -> impl Iterator<Item = PathBuf> {
    let user_folder = private_files::data_folder().map(|folder| folder.join("chatty-server"));
    let configured = std::env::var_os("CHATTY_DIR").map(PathBuf::from);
    [configured, Some(SERVICE_FOLDER.into()), user_folder].into_iter().flatten()
}

/// Where `chatty-server up` creates a user's own cluster.
fn user_cluster_folder() -> Option<PathBuf> {
    Some(private_files::data_folder()?.join("chatty"))
}

/// Restores a pasted URL or link to its original form. Email wraps it across lines, and users copy
/// the surrounding punctuation.
pub fn unbroken(pasted: &str) -> String {
    let text: String = pasted.chars().filter(|c| !is_paste_artifact(*c)).collect();
    let text = text.trim_matches(['(', ')', '.', ',', ';']);

    // The scheme may have been capitalized.
    match text.split_at_checked(SCHEME.len()) {
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case(SCHEME) => format!("{SCHEME}{rest}"),
        _ => text.to_owned(),
    }
}

/// Whether a character is one that wrapping and quoting add to a URL. U+200B and U+FEFF are
/// zero-width spaces.
fn is_paste_artifact(c: char) -> bool {
    c.is_whitespace() || matches!(c, '<' | '>' | '"' | '\'' | '\u{200b}' | '\u{feff}')
}

/// Cuts a link at the first `/` after the `#`, which leaves the cluster's URL. For example,
/// `chatty://host:7001/#FINGERPRINT/join/SECRET` loses `/join/SECRET`.
fn without_link_suffix(link: &str) -> &str {
    let Some((_, fragment)) = link.split_once('#') else { return link };
    let Some(slash) = fragment.find('/') else { return link };
    link.strip_suffix(&fragment[slash..]).unwrap_or(link)
}

/// The error text for a `client.toml` whose encoding is not supported.
const NOT_UTF8: &str = "it is not in UTF-8; save it in that encoding, or copy it again from where the cluster was made";

/// The contents of `client.toml`, before validation.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawCluster {
    cluster: ClusterId,
    authority: String,
    servers: Vec<RawServer>,
}

/// A server in `client.toml`, before validation.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawServer {
    name: String,
    addr: String,
}

impl Cluster {
    /// Opens a cluster from a folder, its `client.toml` or a URL.
    ///
    /// # Errors
    /// See [`ClusterError`].
    pub fn open(folder_or_url: &str) -> Result<Self, ClusterError> {
        let url = unbroken(folder_or_url);
        if url.starts_with(SCHEME) {
            Self::parse_url(&url)
        } else {
            Self::load(Path::new(folder_or_url))
        }
    }

    /// Returns the cluster to use if the user names none. That is the first of these that exists:
    ///
    /// 1. `.chatty` in the current directory.
    /// 2. The user's own cluster, which `chatty-server up` creates.
    /// 3. The cluster that [`Self::remember`] saved last.
    /// 4. The cluster of this machine's server.
    ///
    /// # Errors
    /// See [`ClusterError`].
    pub fn usual() -> Result<Self, ClusterError> {
        let here = Path::new(LOCAL_FOLDER);
        if here.join(CLIENT_FILE).exists() {
            return Self::load(here);
        }
        if let Some(folder) = user_cluster_folder()
            && folder.join(CLIENT_FILE).exists()
        {
            return Self::load(&folder);
        }

        let remembered = remembered::read().and_then(|url| Self::parse_url(&url).ok());
        match (remembered, Self::of_local_server()) {
            // Both are the same cluster, and the server's own addresses are the ones that work from
            // here.
            (Some(remembered), Some(local)) if remembered.authority == local.authority => Ok(local),
            (Some(remembered), _) => Ok(remembered),
            (None, Some(local)) => Ok(local),
            // Unless `.chatty` is a server's folder, this fails with advice for the user.
            (None, None) => Self::load(here),
        }
    }

    /// Like [`Self::usual`], but this machine's server comes before the remembered cluster.
    #[doc(hidden)]
    pub fn of_this_machine() -> Result<Self, ClusterError> {
        let usual = Self::usual()?;

        // Of the clusters that `usual` can return, only the remembered one has no folder.
        if usual.folder.is_some() {
            return Ok(usual);
        }
        Ok(Self::of_local_server().unwrap_or(usual))
    }

    /// The cluster of this machine's server, if there is one.
    fn of_local_server() -> Option<Self> {
        server_folders().find_map(|folder| Self::of_server(&folder))
    }

    /// Reads the cluster from the folder of a server that `chatty-server new` or `join` has set up.
    /// Returns `None` if the folder holds no valid URL.
    fn of_server(folder: &Path) -> Option<Self> {
        let url = match read_json::<Placement>(&folder.join(PLACEMENT_FILE)) {
            Some(placement) => placement.url,
            None => read_json::<String>(&folder.join(URL_FILE))?,
        };
        let cluster = Self::parse_url(&url).ok()?;
        Some(Self { folder: Some(folder.to_owned()), ..cluster })
    }

    /// Reads why the server in `folder` isn't serving, if it has recorded a reason. Without
    /// `folder`, this looks in each folder in which this machine's server may be.
    #[doc(hidden)]
    pub fn local_problem(folder: Option<&Path>) -> Option<Problem> {
        match folder {
            Some(folder) => read_json(&folder.join(PROBLEM_FILE)),
            None => server_folders().find_map(|folder| read_json(&folder.join(PROBLEM_FILE))),
        }
    }

    /// Saves this cluster's URL, so that [`Self::usual`] can return the cluster later.
    pub fn remember(&self) {
        remembered::write(&self.url());
    }

    /// The servers that earlier sessions of this user learned from the cluster, and that are not in
    /// [`Self::servers`] or [`Self::seeds`]. A session adds them to its servers automatically.
    pub fn learned_servers(&self) -> Vec<ServerAddr> {
        LearnedServers::load(self).additional().cloned().collect()
    }

    /// The cluster's URL.
    pub fn url(&self) -> String {
        let named = self.servers.iter().map(|server| server.addr.as_str());
        let addresses: Vec<&str> = named.chain(self.seeds.iter().map(String::as_str)).collect();
        format!("{SCHEME}{}/#{}", addresses.join(","), self.authority)
    }

    /// Loads `client.toml`, given its path or its folder. A server's folder works too.
    ///
    /// # Errors
    /// See [`ClusterError`].
    pub fn load(path: &Path) -> Result<Self, ClusterError> {
        let (folder, file) = match path.parent() {
            Some(parent) if path.is_file() => {
                // A bare file name has an empty parent.
                let folder = if parent.as_os_str().is_empty() { Path::new(".") } else { parent };
                (folder, path.to_owned())
            }
            _ => (path, path.join(CLIENT_FILE)),
        };

        match std::fs::read(&file) {
            Ok(bytes) => match decode_text(bytes) {
                Ok(text) => Self::parse(folder, file, &text),
                Err(_) => Err(ClusterError::BadFile { file, what: NOT_UTF8.to_owned() }),
            },
            // Without a `client.toml`, this may still be a server's folder.
            Err(source) => Self::of_server(folder).ok_or(ClusterError::NoFolder { file, source }),
        }
    }

    /// Parses `text` as the `client.toml` of `folder`, without reading any file.
    ///
    /// # Errors
    /// See [`ClusterError`].
    pub fn parse_file(folder: &Path, text: &str) -> Result<Self, ClusterError> {
        Self::parse(folder, folder.join(CLIENT_FILE), text)
    }

    /// Parses and validates the text of a `client.toml`. Its path, `file`, is only used in errors.
    fn parse(folder: &Path, file: PathBuf, text: &str) -> Result<Self, ClusterError> {
        let bad = |what: String| ClusterError::BadFile { file: file.clone(), what };
        let raw: RawCluster =
            toml::from_str(text).map_err(|error| bad(error.message().replace('\n', ", ")))?;
        let authority =
            raw.authority.parse().map_err(|error| bad(format!("authority: {error}")))?;

        let mut servers = Vec::new();
        for RawServer { name, addr } in raw.servers {
            let name = ServerName::new(name)
                .map_err(|name| bad(format!("{name:?} is not a valid server name")))?;
            if !is_address(&addr) {
                return Err(bad(format!("the addr {addr:?} of {name} is not host:port")));
            }
            servers.push(ServerAddr { name, addr });
        }

        if servers.is_empty() {
            return Err(bad("no servers are listed".into()));
        }

        let folder = Some(folder.to_owned());
        Ok(Self { id: Some(raw.cluster), authority, servers, seeds: Vec::new(), folder })
    }

    /// Parses `chatty://host:port,host:port/#FINGERPRINT`. A URL without the authority's
    /// fingerprint is rejected, because anyone on the network path could then impersonate the
    /// cluster. A link is also accepted, and its suffix is ignored.
    ///
    /// # Errors
    /// See [`ClusterError`].
    pub fn parse_url(url: &str) -> Result<Self, ClusterError> {
        // A link's suffix holds its secret, which must not appear in errors.
        let url = without_link_suffix(url);
        let bad = |what| ClusterError::BadUrl { url: url.to_owned(), what };

        let rest = url.strip_prefix(SCHEME).ok_or(bad("it does not start with chatty://"))?;
        let Some((hosts, fingerprint)) = rest.split_once('#') else {
            return Err(bad(
                "the CA fingerprint at its end (/#…) is missing, so the cluster can't \
                            be authenticated; copy the whole URL, in quotes",
            ));
        };

        let authority = fingerprint
            .parse()
            .map_err(|_| bad("the part after # is not 64 hexadecimal digits"))?;
        let hosts = hosts.strip_suffix('/').unwrap_or(hosts);
        let seeds: Vec<String> = hosts.split(',').map(str::to_owned).collect();
        if !seeds.iter().all(|seed| is_address(seed)) {
            return Err(bad("expected host:port,host:port between chatty:// and /#"));
        }
        Ok(Self { id: None, authority, servers: Vec::new(), seeds, folder: None })
    }

    /// The address of a server given by name or address.
    ///
    /// # Errors
    /// [`ClusterError::NoServer`], which lists the known servers.
    pub fn address_of(&self, name_or_addr: &str) -> Result<String, ClusterError> {
        let named = self.servers.iter().find(|server| server.name.as_str() == name_or_addr);
        if let Some(server) = named {
            return Ok(server.addr.clone());
        }
        if is_address(name_or_addr) {
            return Ok(name_or_addr.to_owned());
        }

        let names: Vec<_> = self.servers.iter().map(|server| server.name.as_str()).collect();
        let known = if names.is_empty() {
            "a URL has no server names, and no server has supplied them: use host:port".to_owned()
        } else {
            format!("choose from {}, or use host:port", names.join(", "))
        };
        Err(ClusterError::NoServer { name: name_or_addr.to_owned(), known })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HASH: &str = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff";

    #[test]
    fn a_url_names_addresses_and_the_authority() {
        let url = format!("chatty://127.0.0.1:7001,[::1]:7002,chat.example:7003/#{HASH}");
        let cluster = Cluster::parse_url(&url).unwrap();
        assert_eq!(cluster.seeds, ["127.0.0.1:7001", "[::1]:7002", "chat.example:7003"]);
        assert_eq!(cluster.authority.to_string(), HASH);
    }

    #[test]
    fn url_mangled_by_email_is_accepted() {
        let url = format!("chatty://127.0.0.1:7001,chat.example:7003/#{HASH}");
        let (begin, end) = url.split_at(30);
        let variants = [
            format!(" {url}\n"),
            format!("<{url}>."),
            format!("{begin}\r\n> {end}"),
            url.replace("chatty:", "Chatty:"),
        ];
        for pasted in variants {
            assert_eq!(Cluster::open(&pasted).unwrap(), Cluster::parse_url(&url).unwrap());
        }
    }

    #[test]
    fn link_parses_as_url_and_errors_omit_its_secret() {
        let url = format!("chatty://127.0.0.1:7001,chat.example:7003/#{HASH}");
        let cluster = Cluster::parse_url(&format!("{url}/join/secret")).unwrap();
        assert_eq!((cluster.url(), Cluster::parse_url(&url).unwrap()), (url, cluster));
        let error = Cluster::parse_url("chatty://127.0.0.1:7001/#12/own/secret").unwrap_err();
        assert!(!error.to_string().contains("secret"), "{error}");
    }

    #[test]
    fn a_url_without_the_hash_is_refused_with_the_reason() {
        let error = Cluster::parse_url("chatty://127.0.0.1:7001/").unwrap_err().to_string();
        assert!(error.contains("CA fingerprint at its end (/#…) is missing"), "{error}");
        for bad in ["chatty://127.0.0.1:7001/#12", "chatty:///#", "http://x:1/#"] {
            assert!(Cluster::parse_url(bad).is_err(), "{bad}");
        }
        assert!(
            Cluster::parse_url(&format!("chatty://127.0.0.1/#{HASH}")).is_err(),
            "the port is missing"
        );
        assert!(
            Cluster::parse_url(&format!("chatty://chat:+7/#{HASH}")).is_err(),
            "the port has a sign"
        );
    }

    fn client_toml() -> String {
        format!(
            "cluster = \"0198c0de-0000-7000-8000-000000000001\"\nauthority = \"{HASH}\"\n\
             [[servers]]\nname = \"s1\"\naddr = \"127.0.0.1:7001\"\n"
        )
    }

    /// Writes a `client.toml` with these contents, and loads it first by its folder and then by its
    /// path. `name` makes the temporary folder unique.
    fn load(name: &str, contents: &[u8]) -> [Result<Cluster, String>; 2] {
        let folder = format!("chatty-cluster-{}-{name}", std::process::id());
        let folder = std::env::temp_dir().join(folder);
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join(CLIENT_FILE), contents).unwrap();
        let loaded = [folder.clone(), folder.join(CLIENT_FILE)].map(|path| Cluster::load(&path));
        std::fs::remove_dir_all(&folder).unwrap();
        loaded.map(|result| result.map_err(|error| error.to_string()))
    }

    #[test]
    fn a_folder_is_read_and_its_servers_are_found_by_name() {
        let [cluster, by_file] = load("plain", client_toml().as_bytes()).map(Result::unwrap);
        assert_eq!(cluster, by_file);
        assert_eq!(cluster.address_of("s1").unwrap(), "127.0.0.1:7001");
        assert_eq!(cluster.address_of("10.0.0.1:9").unwrap(), "10.0.0.1:9");
        let error = cluster.address_of("s9").unwrap_err().to_string();
        assert!(error.contains("choose from s1"), "{error}");
    }

    #[test]
    fn windows_encodings_are_accepted() {
        let with_bom = format!("\u{feff}{}", client_toml().replace('\n', "\r\n"));
        let utf16 = |unit: fn(u16) -> [u8; 2]| with_bom.encode_utf16().flat_map(unit).collect();
        let encodings: [Vec<u8>; 3] =
            [with_bom.clone().into_bytes(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)];
        for saved in encodings {
            let [cluster, _] = load("windows", &saved);
            assert_eq!(cluster.unwrap().address_of("s1").unwrap(), "127.0.0.1:7001");
        }
    }

    #[test]
    fn unsupported_encoding_error_names_utf8() {
        let utf16_without_bom: Vec<u8> =
            client_toml().encode_utf16().flat_map(u16::to_le_bytes).collect();
        // The second is Latin-1, and the third is UTF-16 that ends within a character.
        for saved in [utf16_without_bom, b"# f\xfcr uns\n".to_vec(), vec![0xff, 0xfe, 0x20]] {
            for error in load("foreign", &saved).map(Result::unwrap_err) {
                assert!(error.contains("client.toml: it is not in UTF-8; save it"), "{error}");
            }
        }
    }

    #[test]
    fn a_folder_without_a_cluster_says_what_to_do() {
        let error = Cluster::load(Path::new("/nonexistent")).unwrap_err().to_string();
        assert!(error.contains("scripts/cluster up"), "{error}");
    }
}
