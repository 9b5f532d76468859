//! The output of `scripts/package` works without the repository.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use chatty_tests::{TestCluster, repository, run_script};

/// Unpacks a package into a new cluster directory and starts the cluster with a single command.
#[track_caller]
fn one_command_runs_a_cluster(unpack: &[&str], program: &str) {
    let cluster = TestCluster::down(3);
    let unpacked = Command::new(unpack[0]).args(&unpack[1..]).arg(cluster.folder()).status();
    assert!(unpacked.is_ok_and(|done| done.success()), "{unpack:?}");
    let up = Command::new(cluster.folder().join(program))
        .args(["up", "--port", &cluster.base_port().to_string(), "--dir"])
        .arg(cluster.dir())
        .output()
        .expect("it runs");
    let link = format!("Open: {}/\n", cluster.web_address("s1"));
    assert!(up.status.success() && String::from_utf8_lossy(&up.stdout).contains(&link), "{up:?}");
}

/// A scratch root for dpkg. Packages are only unpacked there, so the real `postinst` never runs.
struct Root(TestCluster);

impl Root {
    fn new() -> Self {
        let root = Self(TestCluster::down(1));
        fs::create_dir_all(root.path("var/lib/dpkg")).expect("the folder is writable");
        root
    }

    fn path(&self, file: &str) -> PathBuf {
        self.0.folder().join("root").join(file)
    }

    fn unpack(&self, deb: &Path) -> Output {
        Command::new("dpkg")
            .arg(format!("--root={}", self.path("").display()))
            .arg(format!("--log={}", self.path("dpkg.log").display()))
            .args(["--force-not-root", "--force-bad-path", "--force-script-chrootless", "--unpack"])
            .arg(deb)
            .env("LC_ALL", "C")
            .output()
            .expect("dpkg runs")
    }

    /// The names and versions of the packages that dpkg knows here.
    fn packages(&self) -> String {
        let admin = format!("--admindir={}", self.path("var/lib/dpkg").display());
        let listed = Command::new("dpkg-query").args([&admin, "--show"]).output();
        String::from_utf8_lossy(&listed.expect("dpkg-query runs").stdout).into_owned()
    }

    /// Installs a package called `chatty` with these files. Its `prerm` creates the file `removed`.
    fn install_chatty(&self, version: &str, files: &str) {
        let source = self.0.folder().join("source");
        let deb = self.0.folder().join("chatty.deb");
        let control = format!(
            "Package: chatty\nVersion: {version}\nArchitecture: all\nMaintainer: test\nDescription: test\n"
        );
        let prerm = "#!/bin/sh\ntouch \"$DPKG_ROOT/removed\"\n";
        let scripts = [("DEBIAN/control", control.as_str()), ("DEBIAN/prerm", prerm)];
        for (file, text) in files.lines().map(|file| (file, "old")).chain(scripts) {
            let file = source.join(file);
            fs::create_dir_all(file.parent().expect("a folder")).expect("it is writable");
            fs::write(file, text).expect("it is writable");
        }
        for file in ["DEBIAN", "DEBIAN/prerm"] {
            fs::set_permissions(source.join(file), fs::Permissions::from_mode(0o755))
                .expect("ours");
        }
        let built = Command::new("dpkg-deb").arg("--build").args([&source, &deb]).output();
        assert!(built.as_ref().is_ok_and(|built| built.status.success()), "{built:?}");
        let unpacked = self.unpack(&deb);
        assert!(unpacked.status.success(), "{unpacked:?}");
        // It has no `postinst`, so configuring it only changes its status.
        let status = self.path("var/lib/dpkg/status");
        let text = fs::read_to_string(&status).expect("dpkg wrote it");
        fs::write(status, text.replace("ok unpacked", "ok installed")).expect("it is writable");
    }
}

fn replaces_our_old_package_without_stopping_its_servers(deb: &Path) {
    let root = Root::new();
    let files = fs::read_to_string(
        repository().join("tests/compatibility/recordings/bc1c0b14/deb-files.txt"),
    );
    root.install_chatty("0.1.0", &files.expect("the release is recorded"));

    let unpacked = root.unpack(deb);

    assert!(unpacked.status.success(), "{unpacked:?}");
    let packages = root.packages();
    let only_ours = concat!("chatty-cluster\t", env!("CARGO_PKG_VERSION"), "+20");
    assert!(packages.starts_with(only_ours) && packages.lines().count() == 1, "{packages}");
    assert!(!root.path("removed").exists(), "the old prerm ran, which stops the servers");
}

fn conflicts_with_debians_chatty(deb: &Path) {
    let root = Root::new();
    root.install_chatty("0.7.0-1", "usr/bin/chatty");

    let unpacked = root.unpack(deb);

    let errors = String::from_utf8_lossy(&unpacked.stderr);
    assert!(!unpacked.status.success() && errors.contains("conflicts with chatty"), "{errors}");
    assert_eq!(fs::read(root.path("usr/bin/chatty")).expect("it is still there"), b"old");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn each_package_starts_cluster_with_one_command_and_deb_has_unit() {
        let created = run_script("package", &[]);
        let files = String::from_utf8_lossy(&created.stdout);
        let file = |end: &str| {
            files.lines().find(|file| file.ends_with(end)).expect("its path is printed")
        };
        let archive = file(".tar.gz");
        let deb = file(".deb");

        let unpack = ["tar", "--extract", "--strip-components=1", "--file", archive, "--directory"];
        one_command_runs_a_cluster(&unpack, "chatty-server");
        one_command_runs_a_cluster(&["dpkg-deb", "--extract", deb], "usr/bin/chatty-server");

        let unit = Command::new("dpkg-deb").args(["--fsys-tarfile", deb]).output();
        let runs = "ExecStart=/usr/bin/chatty-server run --config /var/lib/chatty/%i/server.toml";
        let unit = unit.expect("dpkg-deb runs").stdout;
        assert!(String::from_utf8_lossy(&unit).contains(runs), "it is in {deb}");

        // In this test because `scripts/package` can't run twice at once.
        replaces_our_old_package_without_stopping_its_servers(deb.as_ref());
        conflicts_with_debians_chatty(deb.as_ref());
    }
}
