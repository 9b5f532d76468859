//! The commands that change a cluster's servers: `chatty-server invite`, `remove`, `set-address`
//! and `set-site`. Each passes its request to a running server on this machine, which executes it.
//!
//! Other commands also use this file to read a server's URL and membership from its files.

use std::time::{Duration, Instant};

use chatty_core::id::ServerName;
use chatty_net::Fingerprint;
use chatty_runtime::store::roster_file;
use chatty_runtime::system::files;
use chatty_services::config::{self, Config, Https};
use chatty_services::control::{self, ControlError, RosterCommand};
use chatty_services::gateway::web::switch;
use chatty_services::identity::{authority, owner_link};
use chatty_services::local_state::FormerServers;
use chatty_services::system::console::{print_err, print_out};
use chatty_services::system::hosts::is_public_host;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use super::{Address, Outcome, dns, service};

/// What to do about the keys of a removed server whose disk can't be written.
const FAILED_DISK_ADVICE: &str = "If its disk has failed, it keeps them until it is started again, so wipe that disk before you discard it.";

/// The fingerprint of the certificate authority that a server trusts.
pub(super) fn fingerprint(config: &Config) -> Outcome<Fingerprint> {
    let pem = files::read(&config.authority)?;
    let authority = CertificateDer::from_pem_slice(pem.as_bytes())
        .map_err(|_| format!("{}: this is not a certificate", config.authority.display()))?;
    Ok(Fingerprint::of(&authority))
}

/// The cluster's URL according to a server's files.
pub(crate) fn url(config: &Config) -> Outcome<String> {
    let authority = fingerprint(config)?;
    Ok(match roster_file::read(&config.data)? {
        Some(stored) => owner_link::cluster_url(&stored.view, &config.name, authority),
        None => owner_link::url(&config.servers, authority),
    })
}

/// What users type into a browser to reach a web app that listens on `port`.
fn web_address(host: &str, port: Option<u16>, is_https: bool) -> String {
    let (scheme, default_port) =
        if is_https { ("https", super::install::HTTPS_PORT) } else { ("http", 80) };
    match port {
        Some(port) if port != default_port => format!("{scheme}://{host}:{port}"),
        _ => host.to_owned(),
    }
}

/// Tells the operator what is left to do so that browsers can reach a new server, and can fail over
/// to it. That depends on where the server is, and on how its web app gets a certificate.
pub(super) fn print_web_advice(config: &Config) -> Outcome {
    let name = &config.name;
    let Address { host, .. } = config.address().parse()?;
    let view = roster_file::read(&config.data)?.map(|stored| stored.view);
    let public_name = view.as_ref().and_then(|view| view.roster.public_name.clone());
    let site = view.and_then(|view| view.site_name(view.roster.named(name)?.disk));

    if let Some(site) = site {
        // Behind a proxy, browsers don't use the listener's port.
        let is_direct = config.web.https.is_some() || config.web.trusted_proxies.is_empty();
        let port = config.web.listen.first().filter(|_| is_direct).map(std::net::SocketAddr::port);
        let origin = web_address(&host, port, config.web.https.is_some());
        print_err(format!(
            "Users at {site} open the web app at {origin}. Their terminals use {}",
            url(config)?
        ));
    } else if let Some(public_name) = &public_name {
        let is_half_switched = switch::is_half_switched(config);
        if is_half_switched || dns::missing_servers(config, public_name)?.contains(name) {
            print_err(dns_advice(public_name, is_half_switched));
        }
    }

    // With `Https::Private`, devices install the cluster's own root certificate, which is valid
    // only for certain names. It covers private hosts, the first server, and subdomains of the
    // public name.
    let root_covers_host = !is_public_host(&host)
        || config.servers.len() == 1
        || public_name.as_ref().is_some_and(|domain| host.ends_with(&format!(".{domain}")));

    match &config.web.https {
        Some(Https::Acme(_)) if !is_public_host(&host) => print_err(format!(
            "warning: a public authority does not certify {host}, so browsers cannot fail over to {name} \
             quickly. Give this machine its own DNS name, and run `chatty-server set-address {name} NAME`."
        )),
        Some(Https::Acme(_)) => print_err(format!(
            "Browsers fail over to {host}, so its TCP port 443 must lead to this machine."
        )),
        Some(Https::Private) if !root_covers_host => print_err(format!(
            "Devices must install the root certificate again to fail over to {host}."
        )),
        None if !config.web.trusted_proxies.is_empty() => {
            for listener in &config.web.listen {
                print_err(format!(
                    "The reverse proxy must forward to TCP port {} of {name}.",
                    listener.port()
                ));
            }
        }
        _ => {}
    }
    Ok(())
}

/// What the operator should do about a new server and the public name.
fn dns_advice(public_name: &str, is_half_switched: bool) -> String {
    if is_half_switched {
        format!(
            "warning: the servers get their certificates in different ways. Keep this machine \
             out of the DNS name {public_name} until all use the same; `chatty health` names the \
             servers and the command."
        )
    } else {
        format!("Add this machine's address to the DNS name {public_name}, if it is not there yet.")
    }
}

/// Has the running server execute a command, and prints its progress. Returns the server's final
/// reply, which is a text for the operator.
fn execute(config: &Config, command: RosterCommand) -> Result<String, ControlError> {
    control::roster(config, command, |line| print_err(line))
}

/// Prints a join link for one server, or revokes all links.
pub(crate) fn invite(config: &Config, revoke: bool) -> Outcome {
    if revoke {
        return Ok(print_out(execute(config, RosterCommand::RevokeLinks)?)?);
    }
    print_out(execute(config, RosterCommand::Invite { places: 1 })?)?;
    print_err(
        "Within an hour, run `chatty-server join` on one new machine and paste this secret link.",
    );
    Ok(())
}

/// Removes a server with the help of one of the `running` ones on this machine.
pub(crate) fn remove(running: &[Config], name: &ServerName) -> Outcome {
    // The configuration of the server to remove, if it runs on this machine.
    let local_target = running.iter().find(|config| config.name == *name);
    // The server executes its own removal only if no other one runs here.
    let executor = running.iter().find(|config| config.name != *name).or(local_target);
    let executor = executor.ok_or("no server is running here")?;

    // If the server runs on another machine, note where it answers, to see later whether it stops.
    let remote_address = match local_target {
        Some(_) => None,
        None => answering_address(executor, name),
    };
    // A server that has not joined since the cluster's keys were replaced has only the old keys, so
    // it does not matter whether it deletes them.
    let has_old_keys = FormerServers::read(&executor.data).with_old_keys.contains_key(name);

    let reply = match execute(executor, RosterCommand::Remove { name: name.clone() }) {
        // A server that removes itself may exit before it replies.
        Err(_) if executor.name == *name && has_left(executor) => {
            format!("{name} has been removed.")
        }
        result => result?,
    };

    if let Some(target) = local_target {
        service::await_exit(&target.data);
        print_err(match authority::was_removed(target) {
            true => format!(
                "{name} has stopped and deleted its keys. Its messages are still in {}.",
                target.data.display()
            ),
            false => format!(
                "{name} still has its keys. It deletes them and stops once a majority of the others have \
                 confirmed this. {FAILED_DISK_ADVICE}"
            ),
        });
    } else if !has_old_keys {
        print_err(describe_departure(name, remote_address));
    }
    Ok(print_out(reply)?)
}

/// The address that `config` lists for the server `name`, if a server answers there.
fn answering_address(config: &Config, name: &ServerName) -> Option<Address> {
    let server = config.servers.iter().find(|server| server.name == *name)?;
    server.addr.parse::<Address>().ok().filter(Address::answers)
}

/// Returns a text that says what became of a removed server's keys. `address` is where the server
/// answered before its removal, if it did. In that case, this first waits for it to stop.
fn describe_departure(name: &ServerName, address: Option<Address>) -> String {
    let began = Instant::now();
    while let Some(address) = &address
        && began.elapsed() < service::EXIT_LIMIT
    {
        if !address.answers() {
            return format!(
                "{name} has stopped answering. Run `chatty-server status` there to confirm that it has deleted \
                 its keys. {FAILED_DISK_ADVICE}"
            );
        }
        std::thread::sleep(Duration::from_millis(100));
    }

    format!(
        "{name} may still have its keys. It deletes them once it reaches a member, and `chatty-server \
         status` there says whether it has. If it was stolen, run `chatty-server recover --new-keys`."
    )
}

/// Whether a server has learned of its removal. Its roster may list a successor with the same name.
pub(super) fn has_left(config: &Config) -> bool {
    let Ok(Some(stored)) = roster_file::read(&config.data) else { return false };
    stored.view.roster.named(&config.name).is_none() || authority::was_removed(config)
}

/// Tells all `running` servers of this machine the new address of the server `name`, and prints the
/// last one's reply.
pub(crate) fn set_address(running: &[Config], name: &ServerName, address: &Address) -> Outcome {
    check_address_is_unused(running, name, address)?;

    let mut reply = String::new();
    for config in running {
        let command =
            RosterCommand::SetAddress { name: name.clone(), address: address.to_string() };
        reply = execute(config, command)?;
        let listen = config::load(&config.file)?.listen;
        if config.name == *name && listen.port() != address.port {
            print_err(format!(
                "{name} listens on {listen}. Unless a router forwards the port, change `listen` in {} \
                 and restart it.",
                config.file.display()
            ));
        }
    }
    Ok(print_out(reply)?)
}

/// Fails if a server other than `name` has an address that resolves to the same as `address`.
fn check_address_is_unused(running: &[Config], name: &ServerName, address: &Address) -> Outcome {
    let wanted = address.resolve()?;
    let overlaps = |other: Address| {
        other.resolve().is_ok_and(|taken| taken.iter().any(|socket| wanted.contains(socket)))
    };

    let mut others =
        running.iter().flat_map(|config| &config.servers).filter(|server| server.name != *name);
    if let Some(server) = others.find(|server| server.addr.parse().is_ok_and(overlaps)) {
        let other = &server.name;
        return Err(format!(
            "{address} is the address of {other}; if {other} has moved, set its address first"
        )
        .into());
    }
    Ok(())
}

/// Sets the address at which clients reach the server `name`. `config` belongs to the running
/// server that executes this, whose reply is returned.
pub(crate) fn set_client_address(
    config: &Config,
    name: ServerName,
    address: String,
) -> Outcome<String> {
    Ok(execute(config, RosterCommand::SetClientAddress { name, address })?)
}

/// Moves the server `name` to a site. With `is_voter`, it may vote although it is there.
pub(crate) fn set_site(
    config: &Config,
    name: ServerName,
    site: ServerName,
    is_voter: bool,
) -> Outcome {
    let site = super::options::site_of(site, is_voter);
    Ok(print_out(execute(config, RosterCommand::SetSite { name, site })?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn web_address_has_the_port_unless_it_is_the_default() {
        assert_eq!(web_address("ship", Some(22005), false), "http://ship:22005");
        assert_eq!(web_address("ship", Some(8443), true), "https://ship:8443");
        assert_eq!(web_address("ship", Some(443), true), "ship");
        assert_eq!(web_address("ship", None, false), "ship");
    }

    #[test]
    fn a_server_stays_out_of_the_public_name_during_a_switch() {
        assert!(dns_advice("chat.example.org", false).starts_with("Add this machine's address"));
        assert!(dns_advice("chat.example.org", true).contains("Keep this machine out of"));
    }
}
