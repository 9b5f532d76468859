//! Makes servers fail by halves, without root: their disks hang, or they lose their peers while
//! clients still reach them. A preloaded library (`faults.c`) does that, so it works for released
//! programs too, and nothing of it is in the packages.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::client::TestUser;
use crate::cluster::{TestCluster, programs, repository};
use crate::server::Server;
use crate::system::succeed;
use crate::wait::LONG;

/// It has a folder for each server and user, with the files that `faults.c` reads.
const FOLDER: &str = "faults";
/// A delay that outlasts every test.
const FOR_EVER: Duration = Duration::from_secs(24 * 3600);

/// The servers of a cluster, and the faults that they have now. Dropping it kills them.
#[derive(Debug)]
pub struct Faults<'a> {
    cluster: &'a TestCluster,
    library: PathBuf,
    _servers: Vec<Server>,
}

impl<'a> Faults<'a> {
    /// Restarts all servers so that faults can be injected, and waits until they are linked.
    #[track_caller]
    pub fn prepare(cluster: &'a TestCluster) -> Self {
        Self::prepare_with(cluster, |_| programs().into())
    }

    /// The same, with each server's folder of programs chosen by its name.
    ///
    /// # Panics
    /// If the library cannot be compiled, or a server does not start.
    #[track_caller]
    pub fn prepare_with(cluster: &'a TestCluster, programs_of: impl Fn(&str) -> PathBuf) -> Self {
        let library = compile_library(cluster.folder());
        for name in cluster.names() {
            cluster.server(&name).stop_background();
        }

        let mut servers = Vec::new();
        for name in cluster.names() {
            let folder = faults_folder(cluster, &name);
            fs::create_dir_all(&folder).expect("a folder");
            let mut environment = vec![
                ("LD_PRELOAD", library.display().to_string()),
                ("INJECTED_FAULTS", folder.display().to_string()),
            ];

            let own_programs = programs_of(&name);
            if own_programs != programs() {
                // A released server serves its own web app.
                environment.push(("CHATTY_PAGE", String::new()));
            }
            servers.push(cluster.server(&name).with(&own_programs).started(&environment));
        }

        for server in &mut servers {
            server.wait_until_listening(LONG).expect("it starts");
        }
        cluster.wait_linked();
        Self { cluster, library, _servers: servers }
    }

    /// A user whose `chatty` can be named in [`Self::partition`].
    #[track_caller]
    pub fn user(&self, nick: &str) -> TestUser {
        let folder = faults_folder(self.cluster, nick);
        let wrappers = self.cluster.folder().join(format!("programs-of-{nick}"));
        for new in [&folder, &wrappers] {
            fs::create_dir_all(new).expect("a folder");
        }

        let script = format!(
            "#!/bin/sh\nLD_PRELOAD='{}' INJECTED_FAULTS='{}' exec '{}' \"$@\"\n",
            self.library.display(),
            folder.display(),
            programs().join("chatty").display()
        );
        let wrapper = wrappers.join("chatty");
        fs::write(&wrapper, script).expect("the folder is ours");
        fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o755)).expect("the file is ours");
        self.cluster.user(nick).with_programs(&wrappers)
    }

    /// Makes each sync of a server take this long.
    #[track_caller]
    pub fn slow_down_disk(&self, server: &str, delay: Duration) {
        let file = faults_folder(self.cluster, server).join("sync-delay");
        fs::write(file, delay.as_millis().to_string()).expect("a file");
    }

    /// Makes each sync of a server wait until [`Self::heal`].
    #[track_caller]
    pub fn hang_disk(&self, server: &str) {
        self.slow_down_disk(server, FOR_EVER);
    }

    /// Drops the packets that a server sends to its peers.
    #[track_caller]
    pub fn cut_outgoing(&self, server: &str) {
        for peer in self.peers_of(server) {
            self.drop_packets(server, &peer);
        }
    }

    /// Drops the packets that its peers send to a server.
    #[track_caller]
    pub fn cut_incoming(&self, server: &str) {
        for peer in self.peers_of(server) {
            self.drop_packets(&peer, server);
        }
    }

    /// Drops all packets between a server and its peers.
    #[track_caller]
    pub fn cut_off(&self, server: &str) {
        self.cut_outgoing(server);
        self.cut_incoming(server);
    }

    /// Lets no server or user of one side reach a server of the other.
    #[track_caller]
    pub fn partition(&self, one: &[&str], other: &[&str]) {
        let servers = self.cluster.names();
        for (senders, receivers) in [(one, other), (other, one)] {
            for server in servers.iter().filter(|server| receivers.contains(&server.as_str())) {
                for sender in senders {
                    self.drop_packets(sender, server);
                }
            }
        }
    }

    /// Ends all faults.
    #[track_caller]
    pub fn heal(&self) {
        let folders = fs::read_dir(self.cluster.folder().join(FOLDER)).expect("it was prepared");
        for folder in folders.flatten() {
            let files = fs::read_dir(folder.path()).expect("a folder");
            for file in files.flatten().filter(|file| file.file_name() != "effect") {
                fs::remove_file(file.path()).expect("the file is ours");
            }
        }
    }

    /// Whether a sync has been delayed or a packet dropped so far.
    pub fn had_effect(&self) -> bool {
        let names = self.cluster.names();
        names.iter().any(|name| faults_folder(self.cluster, name).join("effect").exists())
    }

    fn peers_of(&self, server: &str) -> Vec<String> {
        self.cluster.names().into_iter().filter(|name| name != server).collect()
    }

    #[track_caller]
    fn drop_packets(&self, from: &str, to: &str) {
        let address = self.cluster.address(to);
        let (_, port) = address.rsplit_once(':').expect("an address with a port");
        let file = faults_folder(self.cluster, from).join(format!("drop-{port}"));
        fs::write(file, "").expect("a file");
    }
}

fn faults_folder(cluster: &TestCluster, name: &str) -> PathBuf {
    cluster.folder().join(FOLDER).join(name)
}

#[track_caller]
fn compile_library(folder: &Path) -> PathBuf {
    let library = folder.join("faults.so");
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-o"]).arg(&library);
    compiler.arg(repository().join("tests/src/faults.c")).arg("-ldl");
    succeed(&mut compiler).expect("the compiler that links chatty also compiles C");
    library
}
