//! The instructions that `chatty-server init` prints after it has created a cluster's folder. They
//! give the commands that start the servers and a client, ready to be pasted into a shell.

use std::net::SocketAddr;
use std::path::Path;

use super::Cluster;

/// Explains how to start the servers and a client. `program` is the path by which `chatty-server`
/// was called.
pub fn next_steps(cluster: &Cluster, program: &Path) -> String {
    let are_all_local = cluster.servers.iter().all(|server| is_loopback(&server.addr));
    let mut text = if are_all_local {
        how_to_start_here(cluster, program)
    } else {
        how_to_start_elsewhere(cluster)
    };

    // The client program is expected beside the server program.
    let client = quoted(&program.with_file_name("chatty"));
    text.push_str(&format!(
        "Then start chatting:\n  {client} --cluster {}",
        quoted(cluster.layout.dir())
    ));
    text
}

fn is_loopback(addr: &str) -> bool {
    addr.parse::<SocketAddr>().is_ok_and(|addr| addr.ip().is_loopback())
}

/// The instructions for servers that all run on this machine.
fn how_to_start_here(cluster: &Cluster, program: &Path) -> String {
    let mut text = "Next, start each server, in a terminal of its own:\n".to_owned();
    for server in &cluster.servers {
        let config = quoted(&cluster.layout.server(&server.name).config());
        text.push_str(&format!("  {} run --config {config}\n", quoted(program)));
    }
    text
}

/// The instructions for servers that run on other machines.
fn how_to_start_elsewhere(cluster: &Cluster) -> String {
    let mut text = "Next, copy each server's folder to its machine:\n".to_owned();
    for server in &cluster.servers {
        let folder = quoted(&cluster.layout.server(&server.name).dir);
        text.push_str(&format!("  {folder} (reachable at {})\n", server.addr));
    }
    text + "and start it there:\n  chatty-server run --config FOLDER/server.toml\n"
}

/// Formats a path as one word for the shell. It adds single quotes only if they are needed.
#[doc(hidden)]
pub fn quoted(path: &Path) -> String {
    let path = path.display().to_string();
    let is_plain = |c: char| c.is_alphanumeric() || "/._-+:@%,".contains(c);
    if !path.is_empty() && path.chars().all(is_plain) {
        path
    } else {
        // Nothing can be escaped inside single quotes. So a quote in the path becomes `'\''`, which
        // closes the quotes, adds an escaped quote, and opens them again.
        format!("'{}'", path.replace('\'', r"'\''"))
    }
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;
    use crate::init::{ClusterSpec, init};

    #[test]
    fn steps_differ_for_local_and_remote_servers() {
        let dir = TempDir::new().unwrap();
        let local = init(&dir.path().join("my cluster"), &ClusterSpec::default()).unwrap();
        let steps = next_steps(&local, Path::new("target/release/chatty-server"));
        let config = dir.path().join("my cluster/servers/s3/server.toml");
        let command = format!("  target/release/chatty-server run --config '{}'", config.display());
        assert!(steps.lines().any(|line| line == command), "{steps}");
        assert!(steps.contains("\n  target/release/chatty --cluster '"), "{steps}");

        let named = vec![("s1".to_owned(), "10.0.0.1:7400".to_owned())];
        let spec = ClusterSpec { named, ..ClusterSpec::default() };
        let remote = init(&dir.path().join("there"), &spec).unwrap();
        let steps = next_steps(&remote, Path::new("chatty-server"));
        assert!(steps.contains("there/servers/s1 (reachable at 10.0.0.1:7400)"), "{steps}");
    }
}
