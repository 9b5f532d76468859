//! Sets servers up as the operator manual recommends, with `new` and `join`. Both commands leave
//! the server running in the background.

use std::fs;
use std::path::Path;

use crate::server::Server;
use crate::system::{output, succeed, with_path};

/// Creates a cluster of these servers at these addresses, and its `client.toml` in `dir`.
///
/// # Errors
/// A command failed.
pub fn create(dir: &Path, servers: &[Server], addresses: &[String]) -> Result<(), String> {
    succeed(&mut servers[0].command(&["new", &addresses[0]]))?;
    for (server, address) in servers.iter().zip(addresses).skip(1) {
        join(server, address, &servers[0], "--name")?;
    }
    write_client_file(dir, servers, addresses)
}

/// Deletes a stopped server's data, and has it take its own place again through `member`.
///
/// # Errors
/// A command failed, for example because no majority is running.
pub fn replace(server: &Server, address: &str, member: &Server) -> Result<(), String> {
    fs::remove_dir_all(server.data()).map_err(with_path(&server.data()))?;
    join(server, address, member, "--replace")
}

fn join(server: &Server, address: &str, member: &Server, name_flag: &str) -> Result<(), String> {
    let link = output(&mut member.command(&["invite"]))?;
    let arguments = ["join", link.trim(), "--address", address, name_flag, server.name()];
    succeed(&mut server.command(&arguments))
}

/// Writes the `client.toml` with which clients and `scripts/cluster` find each server by its name.
///
/// # Errors
/// The first server is not set up.
pub fn write_client_file(
    dir: &Path,
    servers: &[Server],
    addresses: &[String],
) -> Result<(), String> {
    let url = output(&mut servers[0].command(&["url"]))?;
    let (_, authority) = url.trim().split_once('#').ok_or("the URL has no fingerprint")?;
    let identity = servers[0].data().join("identity.toml");
    let identity = fs::read_to_string(&identity).map_err(with_path(&identity))?;
    let cluster = identity.lines().find(|line| line.starts_with("cluster ="));
    let mut text = format!("{}\nauthority = \"{authority}\"\n", cluster.ok_or("no cluster ID")?);
    for (server, address) in servers.iter().zip(addresses) {
        text += &format!("\n[[servers]]\nname = \"{}\"\naddr = \"{address}\"\n", server.name());
    }
    fs::write(dir.join("client.toml"), text).map_err(with_path(dir))
}
