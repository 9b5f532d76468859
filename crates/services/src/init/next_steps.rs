//! The instructions printed after `init`.

use std::net::SocketAddr;
use std::path::Path;

use super::Cluster;

/// The next steps, a command a line; `program` is how this one was called.
pub fn next_steps(cluster: &Cluster, program: &Path) -> String {
    let is_here = |addr: &str| addr.parse().is_ok_and(|addr: SocketAddr| addr.ip().is_loopback());
    let mut text = if cluster.servers.iter().all(|server| is_here(&server.addr)) {
        let mut text = "Next, start each server, in a terminal of its own:\n".to_owned();
        for server in &cluster.servers {
            let config = quoted(&cluster.layout.server(&server.name).config());
            text.push_str(&format!("  {} run --config {config}\n", quoted(program)));
        }
        text
    } else {
        let mut text = "Next, copy each server's folder to its machine:\n".to_owned();
        for server in &cluster.servers {
            let folder = quoted(&cluster.layout.server(&server.name).dir);
            text.push_str(&format!("  {folder} (reachable at {})\n", server.addr));
        }
        text + "and start it there:\n  chatty-server run --config FOLDER/server.toml\n"
    };

    let client = quoted(&program.with_file_name("chatty"));
    text.push_str(&format!(
        "Then start chatting:\n  {client} --cluster {}",
        quoted(cluster.layout.dir())
    ));
    text
}

/// Quotes a path for the shell.
#[doc(hidden)]
pub fn quoted(path: &Path) -> String {
    let path = path.display().to_string();
    let is_plain = |c: char| c.is_alphanumeric() || "/._-+:@%,".contains(c);
    if !path.is_empty() && path.chars().all(is_plain) {
        path
    } else {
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
        let here = init(&dir.path().join("my cluster"), &ClusterSpec::default()).unwrap();
        let steps = next_steps(&here, Path::new("target/release/chatty-server"));
        let config = dir.path().join("my cluster/servers/s3/server.toml");
        let command = format!("  target/release/chatty-server run --config '{}'", config.display());
        assert!(steps.lines().any(|line| line == command), "{steps}");
        assert!(steps.contains("\n  target/release/chatty --cluster '"), "{steps}");

        let named = vec![("s1".to_owned(), "10.0.0.1:7400".to_owned())];
        let there = ClusterSpec { named, ..ClusterSpec::default() };
        let there = init(&dir.path().join("there"), &there).unwrap();
        let steps = next_steps(&there, Path::new("chatty-server"));
        assert!(steps.contains("there/servers/s1 (reachable at 10.0.0.1:7400)"), "{steps}");
    }
}
