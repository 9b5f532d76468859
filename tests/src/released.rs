//! Earlier versions as recorded by `tests/released.sh`: the released programs, and the data that
//! each wrote.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::cluster::{TestCluster, repository};
use crate::server::Server;

/// The first port used in the recorded data.
const BASE_PORT: u16 = 7900;
const SERVERS: u16 = 3;

/// A release whose programs and data are recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Release {
    /// Commit 2919afb: data format 2.
    First,
    /// Commit bc1c0b14: data format 3.
    Second,
}

impl Release {
    /// All releases, oldest first.
    pub const ALL: [Self; 2] = [Self::First, Self::Second];

    /// The commit, which is also the name of its folder in `tests/released`.
    pub const fn commit(self) -> &'static str {
        match self {
            Self::First => "2919afb",
            Self::Second => "bc1c0b14",
        }
    }

    /// What its programs wrote in the `data` scenario.
    pub const fn data(self) -> ReleaseFixture {
        match self {
            Self::First => ReleaseFixture::Release,
            Self::Second => ReleaseFixture::SecondRelease,
        }
    }

    /// Unpacks its programs below `folder` and returns their folder. Where they can't run, prints a
    /// notice and returns `None`.
    pub fn programs(self, folder: &Path) -> Option<PathBuf> {
        if !cfg!(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu")) {
            eprintln!("not run here: the released programs are for Linux with glibc on x86_64");
            return None;
        }
        let programs = folder.join(format!("released-{}", self.commit()));
        unpack(&format!("{}/programs.tar.xz", self.commit()), &programs);
        Some(programs)
    }
}

/// The data that an earlier version wrote in a scenario of `tests/released.sh`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReleaseFixture {
    /// Rooms, messages, accounts, an outbox and a backup, written by the first release.
    Release,
    /// The same, written by the second release.
    SecondRelease,
    /// What format 3 added, written when that format was introduced. It has no backup.
    Format3,
    /// What format 3 added, written by the second release.
    SecondReleaseFormat3,
    /// What format 4 added, written when that format was introduced.
    Format4,
}

impl ReleaseFixture {
    /// The path of its two files in `tests/released`, without the extension.
    const fn stem(self) -> &'static str {
        match self {
            Self::Release => "2919afb/data",
            Self::SecondRelease => "bc1c0b14/data",
            Self::Format3 => "format-3",
            Self::SecondReleaseFormat3 => "bc1c0b14/format-3",
            Self::Format4 => "format-4",
        }
    }
}

/// A command that was run against the earlier version, with its user and output.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordedQuery {
    /// The nick.
    pub who: String,
    /// The command's arguments.
    pub arguments: Vec<String>,
    /// The objects that it printed, with all their keys.
    pub output: Vec<Value>,
    /// Part of the reason, if it was rejected.
    pub refused: Option<String>,
}

impl RecordedQuery {
    /// All commands recorded for the cluster that [`TestCluster::from_fixture`] returns.
    ///
    /// # Panics
    /// If the listing is malformed.
    pub fn of(left: ReleaseFixture) -> Vec<Self> {
        let listing =
            std::fs::read_to_string(kept(&format!("{}.jsonl", left.stem()))).expect("a listing");
        let words = |value: &Value| value.as_str().expect("a word").to_owned();
        let read = |line| {
            let line: Value = serde_json::from_str(line).expect("JSON");
            let list = |name: &str| line[name].as_array().expect("a list").clone();
            let asks = list("asks").iter().map(words).collect();
            let refused = line.get("refused").map(words);
            Self { who: words(&line["who"]), arguments: asks, output: list("told"), refused }
        };
        listing.lines().map(read).collect()
    }
}

fn kept(file: &str) -> PathBuf {
    repository().join("tests/released").join(file)
}

#[track_caller]
fn unpack(archive: &str, to: &Path) {
    std::fs::create_dir_all(to).expect("a folder");
    let script = "set -eu; source \"$1\"; need xz xz-utils 'unpacks the released version'
        tar --no-same-owner -xf \"$2\" -C \"$3\"";
    let done = Command::new("bash")
        .args(["-c", script, "unpack"])
        .arg(repository().join("scripts/lib.sh"))
        .arg(kept(archive))
        .arg(to)
        .stdin(Stdio::null())
        .output()
        .expect("bash runs");
    assert!(done.status.success(), "{archive}: {}", String::from_utf8_lossy(&done.stderr));
}

/// The programs of the first release, which lacks owners, passwords, pins and bans: see [`Release::programs`].
pub fn released_programs(folder: &Path) -> Option<PathBuf> {
    Release::First.programs(folder)
}

impl TestCluster {
    /// Three stopped servers of an earlier version, with their users' accounts. They get this
    /// test's ports and fresh certificates, since the old ones were valid for only 90 days.
    #[track_caller]
    pub fn from_fixture(left: ReleaseFixture) -> Self {
        let cluster = Self::down(SERVERS.into());
        unpack(&format!("{}.tar.xz", left.stem()), cluster.folder());
        let dir = cluster.dir();
        let configurations =
            cluster.names().into_iter().map(|s| format!("servers/{s}/server.toml"));
        let others = ["client.toml", "authority/cluster.toml"].map(str::to_owned);
        for file in configurations.chain(others).map(|file| dir.join(file)) {
            let mut text = std::fs::read_to_string(&file).expect("it is kept");
            for server in 0..SERVERS {
                let address = |base: u16| format!("127.0.0.1:{}", base + server);
                text = text.replace(&address(BASE_PORT), &address(cluster.base_port()));
            }
            std::fs::write(&file, text).expect("the folder is ours");
        }
        let done =
            cluster.run_server_command(&["renew", "--dir", dir.to_str().expect("a readable path")]);
        assert!(done.status.success(), "{done:?}");
        cluster
    }

    /// Creates this cluster and runs its servers with the programs in this folder.
    #[track_caller]
    pub fn start_all_of(&self, programs: &Path) -> Vec<Server> {
        let (servers, port) = (self.names().len().to_string(), self.base_port().to_string());
        let made = Command::new(programs.join("chatty-server"))
            .args(["init", "--servers", &servers, "--base-port", &port, "--dir"])
            .arg(self.dir())
            .stdin(Stdio::null())
            .output()
            .expect("chatty-server runs");
        assert!(made.status.success(), "{made:?}");
        self.run_all_of(programs)
    }

    /// Runs the servers of this existing cluster with the programs in that folder.
    #[track_caller]
    pub fn run_all_of(&self, programs: &Path) -> Vec<Server> {
        let start = |name: &String| self.server(name).with(programs).started(&[]);
        let running = self.names().iter().map(start).collect();
        self.wait_linked();
        running
    }
}
