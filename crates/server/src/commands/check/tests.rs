//! Each startup problem is reported in one line that says what to do, and nothing is changed.

use std::fs;
use std::net::UdpSocket;
use std::path::Path;

use chatty_core::id::Slot;
use tempfile::TempDir;

use super::*;
use crate::data_dir::DataDir;
use crate::init::{self, ClusterSpec, Layout};

struct TestCluster {
    dir: TempDir,
    port: u16,
}

impl TestCluster {
    /// A cluster of one server on a port that is free now.
    fn new() -> Self {
        let dir = TempDir::new().unwrap();
        let port = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let wanted = ClusterSpec { count: Some(1), base_port: Some(port), named: Vec::new() };
        init::init(dir.path(), &wanted).unwrap();
        Self { dir, port }
    }

    fn server(&self) -> init::ServerLayout {
        Layout::of(self.dir.path()).server(&Slot::new("s1").unwrap())
    }

    /// Returns the one-line error of `check`.
    fn error(&self) -> String {
        let error = check(&self.server().config()).unwrap_err().to_string();
        assert!(!error.contains('\n'), "{error}");
        error
    }

    fn identity(&self) -> chatty_net::Identity {
        check(&self.server().config()).unwrap().1.identity
    }
}

fn copy(from: &Path, to: &Path) {
    fs::copy(from, to).unwrap();
}

#[test]
fn new_server_passes_and_is_not_modified() {
    let made = TestCluster::new();
    let (config, proof) = check(&made.server().config()).unwrap();
    assert_eq!((config.name, proof.identity.generation), (Slot::new("s1").unwrap(), 0));
    assert_eq!(fs::read_dir(made.server().data()).unwrap().count(), 0);
}

/// After a server loses its data, its replacement resets the old clients' connections instead of
/// letting them time out.
#[test]
fn a_new_identity_ends_the_connections_of_the_old_one() {
    let made = TestCluster::new();
    let secret = || check(&made.server().config()).unwrap().1.reset_secret;
    let (before, other) = (secret(), TestCluster::new());
    init::reissue(made.dir.path(), "s1").unwrap();
    assert_eq!(secret(), before);
    assert_ne!(check(&other.server().config()).unwrap().1.reset_secret, before);
}

#[test]
fn port_in_use_is_reported() {
    let made = TestCluster::new();
    let _taken = UdpSocket::bind(("127.0.0.1", made.port)).unwrap();
    let error = made.error();
    assert!(error.contains(&format!("127.0.0.1:{} is in use", made.port)), "{error}");
}

#[test]
fn key_of_another_certificate_is_reported() {
    let (made, other) = (TestCluster::new(), TestCluster::new());
    copy(&other.server().key(), &made.server().key());
    let error = made.error();
    assert!(error.contains("server.pem: the key does not match the certificate"), "{error}");
}

#[test]
fn certificate_of_another_cluster_is_reported() {
    let (made, other) = (TestCluster::new(), TestCluster::new());
    copy(&other.server().key(), &made.server().key());
    copy(&other.server().cert(), &made.server().cert());
    let error = made.error();
    assert!(error.contains("server.pem: the certificate belongs to cluster"), "{error}");
}

#[test]
fn token_key_of_another_cluster_is_reported() {
    let (made, other) = (TestCluster::new(), TestCluster::new());
    copy(&other.server().token_key(), &made.server().token_key());
    let error = made.error();
    assert!(error.contains("token.key: the token key belongs to cluster"), "{error}");
    // A file from an older version does not name its cluster.
    let text = fs::read_to_string(other.server().token_key()).unwrap();
    fs::write(made.server().token_key(), text.lines().last().unwrap()).unwrap();
    made.identity();
}

#[test]
fn certificate_of_another_server_is_reported() {
    let made = TestCluster::new();
    let config = made.server().config();
    let text = fs::read_to_string(&config).unwrap().replace("name = \"s1\"", "name = \"s2\"");
    fs::write(&config, text).unwrap();
    let error = made.error();
    assert!(
        error.contains("certificate belongs to server s1, but the configuration to s2"),
        "{error}"
    );
}

#[test]
fn invalid_file_is_reported_by_name() {
    for file in ["server.toml", "server.pem", "server.key", "authority.pem", "token.key"] {
        let made = TestCluster::new();
        fs::write(made.server().dir.join(file), "rubbish").unwrap();
        let error = made.error();
        assert!(error.contains(file), "{file}: {error}");
        fs::remove_file(made.server().dir.join(file)).unwrap();
        let error = made.error();
        assert!(error.contains(file) && error.contains("reading failed"), "{error}");
    }
}

#[test]
fn data_folder_in_use_is_reported() {
    let made = TestCluster::new();
    let _used = DataDir::open(&made.server().data(), &made.identity()).unwrap();
    let error = made.error();
    assert!(error.contains("another process uses this data folder"), "{error}");
}

#[test]
fn unavailable_listen_address_is_reported() {
    let made = TestCluster::new();
    let config = made.server().config();
    // A documentation address, which no machine has.
    let text = fs::read_to_string(&config).unwrap();
    let listen = format!("listen = \"127.0.0.1:{}\"", made.port);
    fs::write(&config, text.replace(&listen, "listen = \"192.0.2.1:7400\"")).unwrap();
    let error = made.error();
    assert!(error.contains("this machine has no address 192.0.2.1;"), "{error}");
}

#[test]
fn listen_address_of_the_wrong_family_is_reported() {
    let made = TestCluster::new();
    let config = made.server().config();
    let text = fs::read_to_string(&config).unwrap();
    let addr = format!("addr = \"127.0.0.1:{}\"", made.port);
    fs::write(&config, text.replace(&addr, "addr = \"[::1]:7400\"")).unwrap();
    let error = made.error();
    assert!(error.contains("listen: this server is unreachable"), "{error}");
}

#[test]
fn data_owned_by_root_is_reported_with_the_file() {
    if !nix::unistd::Uid::effective().is_root() {
        return; // only root can change a file's owner
    }
    let made = TestCluster::new();
    let data = made.server().data();
    drop(DataDir::open(&data, &made.identity()).unwrap());
    for folder in data.ancestors().take_while(|folder| folder.starts_with(made.dir.path())) {
        std::os::unix::fs::chown(folder, Some(65534), Some(65534)).unwrap();
    }
    let file = data.join("db/0.jnl");
    fs::create_dir(data.join("db")).unwrap();
    fs::write(&file, "").unwrap();
    let error = made.error();
    assert!(error.contains(&format!("{} belongs to root", file.display())), "{error}");
}

#[test]
fn data_of_another_server_is_reported() {
    let made = TestCluster::new();
    drop(DataDir::open(&made.server().data(), &made.identity()).unwrap());
    made.identity();
    init::reissue(made.dir.path(), "s1").unwrap();
    let error = made.error();
    assert!(error.contains("the data belongs to server"), "{error}");
}

#[test]
fn refusing_web_guests_by_default_is_reported() {
    let made = TestCluster::new();
    let file = made.server().config();
    let text = fs::read_to_string(&file).unwrap();
    let told = |guests: &str| {
        let web = format!("\n[web]\naddress = \"https://one\"\n{guests}\n");
        fs::write(&file, text.replacen("\n[web]\n", &web, 1)).unwrap();
        web_problems(&config::load(&file).unwrap()).pop()
    };
    let why = "only people with an account or an invitation can join; set guests = \"yes\" in [web] to let \
     anyone join";
    assert_eq!([told(""), told("guests = \"yes\"")], [Some(why.to_owned()), None]);
}
