//! A server whose log nobody reads keeps serving, and still exits.

use std::io::{BufRead as _, BufReader, Write as _};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::{Child, Command, Stdio};

use chatty_tests::{LONG, SHORT, TestCluster, eventually, programs};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

/// A server whose standard output and standard error go to a full socket, like that of a stalled journald.
struct Stalled {
    server: Child,
    log: UnixStream,
}

impl Stalled {
    fn start(cluster: &TestCluster) -> Self {
        let (log, mut full) = UnixStream::pair().expect("a socket pair");
        full.set_nonblocking(true).expect("it is a socket");
        while full.write(b"\n").is_ok() {}
        full.set_nonblocking(false).expect("it is a socket");
        let output = || OwnedFd::from(full.try_clone().expect("a descriptor"));
        let server = Command::new(programs().join("chatty-server"))
            .args(["run", "--config"])
            .arg(cluster.server("s1").config())
            .stdin(Stdio::null())
            .stdout(output())
            .stderr(output())
            .spawn()
            .expect("chatty-server runs");
        Self { server, log }
    }

    fn exit_code(&mut self) -> Option<i32> {
        let exited = || self.server.try_wait().expect("our child").ok_or("it runs".to_owned());
        eventually("the server exits", SHORT, exited).code()
    }
}

impl Drop for Stalled {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
    }
}

#[test]
fn server_with_stalled_log_serves_clients_and_flushes_later() {
    let cluster = TestCluster::stopped(1);
    let stalled = Stalled::start(&cluster);
    cluster.wait_linked();

    assert_eq!(cluster.user("ann").send("lobby", "hello")["level"], "replicated");

    stalled.log.set_read_timeout(Some(LONG)).expect("it is a socket");
    let mut lines = BufReader::new(&stalled.log).lines().map_while(Result::ok);
    for expected in ["INFO starting", "s1 listens on"] {
        assert!(lines.any(|line| line.contains(expected)), "{expected}");
    }
}

#[test]
fn server_with_stalled_log_exits_on_stop_and_on_failure() {
    let cluster = TestCluster::stopped(1);
    let mut running = Stalled::start(&cluster);
    cluster.wait_linked();

    assert_eq!(Stalled::start(&cluster).exit_code(), Some(1), "the port is in use");

    let pid = Pid::from_raw(running.server.id().try_into().expect("a process id"));
    kill(pid, Signal::SIGTERM).expect("it runs");
    assert_eq!(running.exit_code(), Some(0));
}
