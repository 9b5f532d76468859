//! Each startup problem is reported in one line that says what to do, and nothing is changed.

use std::fs;
use std::net::UdpSocket;
use std::path::Path;

use chatty_core::id::ServerName;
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
        let spec = ClusterSpec { count: Some(1), base_port: Some(port), named: Vec::new() };
        init::init(dir.path(), &spec).unwrap();
        Self { dir, port }
    }

    fn server(&self) -> init::ServerLayout {
        Layout::of(self.dir.path()).server(&ServerName::new("s1").unwrap())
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
    let cluster = TestCluster::new();
    let (config, credentials) = check(&cluster.server().config()).unwrap();
    assert_eq!((config.name, credentials.identity.generation), (ServerName::new("s1").unwrap(), 0));
    assert_eq!(fs::read_dir(cluster.server().data()).unwrap().count(), 0);
}

/// After a server loses its data, its replacement resets the old clients' connections instead of
/// letting them time out.
#[test]
fn a_new_identity_ends_the_connections_of_the_old_one() {
    let cluster = TestCluster::new();
    let secret = || check(&cluster.server().config()).unwrap().1.reset_secret;
    let before = secret();
    let other = TestCluster::new();
    init::reissue(cluster.dir.path(), "s1").unwrap();
    assert_eq!(secret(), before);
    assert_ne!(check(&other.server().config()).unwrap().1.reset_secret, before);
}

#[test]
fn port_in_use_is_reported() {
    let cluster = TestCluster::new();
    let _taken = UdpSocket::bind(("127.0.0.1", cluster.port)).unwrap();
    let error = cluster.error();
    assert!(error.contains(&format!("127.0.0.1:{} is in use", cluster.port)), "{error}");
}

#[test]
fn key_of_another_certificate_is_reported() {
    let cluster = TestCluster::new();
    let other = TestCluster::new();
    copy(&other.server().key(), &cluster.server().key());
    let error = cluster.error();
    assert!(error.contains("server.pem: the key does not match the certificate"), "{error}");
}

#[test]
fn certificate_of_another_cluster_is_reported() {
    let cluster = TestCluster::new();
    let other = TestCluster::new();
    copy(&other.server().key(), &cluster.server().key());
    copy(&other.server().cert(), &cluster.server().cert());
    let error = cluster.error();
    assert!(error.contains("server.pem: the certificate belongs to cluster"), "{error}");
}

#[test]
fn token_key_of_another_cluster_is_reported() {
    let cluster = TestCluster::new();
    let other = TestCluster::new();
    copy(&other.server().token_key(), &cluster.server().token_key());
    let error = cluster.error();
    assert!(error.contains("token.key: the token key belongs to cluster"), "{error}");
    // A file from an older version does not name its cluster.
    let text = fs::read_to_string(other.server().token_key()).unwrap();
    fs::write(cluster.server().token_key(), text.lines().last().unwrap()).unwrap();
    cluster.identity();
}

#[test]
fn certificate_of_another_server_is_reported() {
    let cluster = TestCluster::new();
    let config = cluster.server().config();
    let text = fs::read_to_string(&config).unwrap().replace("name = \"s1\"", "name = \"s2\"");
    fs::write(&config, text).unwrap();
    let error = cluster.error();
    assert!(
        error.contains("certificate belongs to server s1, but the configuration to s2"),
        "{error}"
    );
}

#[test]
fn invalid_file_is_reported_by_name() {
    for file in ["server.toml", "server.pem", "server.key", "authority.pem", "token.key"] {
        let cluster = TestCluster::new();
        fs::write(cluster.server().dir.join(file), "rubbish").unwrap();
        let error = cluster.error();
        assert!(error.contains(file), "{file}: {error}");
        fs::remove_file(cluster.server().dir.join(file)).unwrap();
        let error = cluster.error();
        assert!(error.contains(file) && error.contains("reading failed"), "{error}");
    }
}

#[test]
fn data_folder_in_use_is_reported() {
    let cluster = TestCluster::new();
    let _used = DataDir::open(&cluster.server().data(), &cluster.identity()).unwrap();
    let error = cluster.error();
    assert!(error.contains("another process uses this data folder"), "{error}");
}

#[test]
fn unavailable_listen_address_is_reported() {
    let cluster = TestCluster::new();
    let config = cluster.server().config();
    // A documentation address, which no machine has.
    let text = fs::read_to_string(&config).unwrap();
    let listen = format!("listen = \"127.0.0.1:{}\"", cluster.port);
    fs::write(&config, text.replace(&listen, "listen = \"192.0.2.1:7400\"")).unwrap();
    let error = cluster.error();
    assert!(error.contains("this machine has no address 192.0.2.1;"), "{error}");
}

#[test]
fn listen_address_of_the_wrong_family_is_reported() {
    let cluster = TestCluster::new();
    let config = cluster.server().config();
    let text = fs::read_to_string(&config).unwrap();
    let addr = format!("addr = \"127.0.0.1:{}\"", cluster.port);
    fs::write(&config, text.replace(&addr, "addr = \"[::1]:7400\"")).unwrap();
    let error = cluster.error();
    assert!(error.contains("listen: this server is unreachable"), "{error}");
}

#[test]
fn data_owned_by_root_is_reported_with_the_file() {
    if !nix::unistd::Uid::effective().is_root() {
        return; // only root can change a file's owner
    }
    let cluster = TestCluster::new();
    let data = cluster.server().data();
    drop(DataDir::open(&data, &cluster.identity()).unwrap());
    for folder in data.ancestors().take_while(|folder| folder.starts_with(cluster.dir.path())) {
        std::os::unix::fs::chown(folder, Some(65534), Some(65534)).unwrap();
    }
    let file = data.join("db/0.jnl");
    fs::create_dir(data.join("db")).unwrap();
    fs::write(&file, "").unwrap();
    let error = cluster.error();
    assert!(error.contains(&format!("{} belongs to root", file.display())), "{error}");
}

#[test]
fn data_of_another_server_is_reported() {
    let cluster = TestCluster::new();
    drop(DataDir::open(&cluster.server().data(), &cluster.identity()).unwrap());
    cluster.identity();
    init::reissue(cluster.dir.path(), "s1").unwrap();
    let error = cluster.error();
    assert!(error.contains("the data belongs to server"), "{error}");
}

#[test]
fn refusing_web_guests_by_default_is_reported() {
    let cluster = TestCluster::new();
    let file = cluster.server().config();
    let text = fs::read_to_string(&file).unwrap();
    let problems = |guests: &str| {
        let web = format!("\n[web]\naddress = \"https://one\"\n{guests}\n");
        fs::write(&file, text.replacen("\n[web]\n", &web, 1)).unwrap();
        web_problems(&config::load(&file).unwrap()).pop()
    };
    let reason = "only people with an account or an invitation can join; set guests = \"yes\" in [web] to let \
     anyone join";
    assert_eq!([problems(""), problems("guests = \"yes\"")], [Some(reason.to_owned()), None]);
}

#[test]
fn likely_mistakes_in_ports_are_named() {
    let cluster = TestCluster::new();
    let mut config = check(&cluster.server().config()).unwrap().0;
    assert_eq!(warnings(&config), [""; 0]);

    config.monitoring.listen = Some(SocketAddr::from(([0, 0, 0, 0], config.web.listen[0].port())));
    config.listen.set_port(1);
    let [port, shared] = &warnings(&config)[..] else { panic!("{:?}", warnings(&config)) };
    assert!(port.contains("UDP port 1, but its address is 127.0.0.1:"), "{port}");
    assert!(shared.starts_with("[web] and [monitoring] both listen"), "{shared}");
}

#[test]
fn backup_script_that_is_missing_or_saved_on_windows_is_named() {
    let cluster = TestCluster::new();
    let script = cluster.dir.path().join("copy.sh");
    let text = fs::read_to_string(cluster.server().config()).unwrap().replace("[backup]", "");
    let text = format!("{text}\n[backup]\ncommand = [{script:?}]\n");
    fs::write(cluster.server().config(), text).unwrap();
    let config = check(&cluster.server().config()).unwrap().0;
    assert!(warnings(&config)[0].ends_with("copy.sh does not exist"));

    for windows in ["#!/bin/sh\r\ncat\r\n", "\u{feff}#!/bin/sh\ncat\n"] {
        fs::write(&script, windows).unwrap();
        assert!(warnings(&config)[0].contains("Unix line ends"), "{windows:?}");
    }
    fs::write(&script, "#!/bin/sh\ncat\n").unwrap();
    assert_eq!(warnings(&config), [""; 0]);
}
