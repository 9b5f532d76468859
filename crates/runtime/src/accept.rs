//! Passes each incoming QUIC connection to the part of the server that it is for.
//!
//! All of these arrive on the server's one UDP port: other servers of the cluster, chat clients,
//! file transfers, and new servers that want to *enrol*, which means to join the cluster.
//!
//! The endpoint also yields *hints*: the kernel's reports that nothing listens at an address that
//! this server sends to. They go to the event loop, so that it soon notices a crashed peer.

use chatty_core::id::ServerName;
use chatty_net::endpoint::{is_enrolment, is_transfer};
use chatty_net::{Accepted, Connection, Endpoint};
use tokio::task::JoinSet;

use crate::gateway::{Sessions, Transfers, quic};
use crate::inbox::{InboxEvent, InboxSender};
use crate::links::{GreetError, Greeter};

/// A callback that starts serving the connection of a server that wants to join the cluster.
type Enrol = Box<dyn Fn(Connection) + Send>;

/// Spawns two tasks on `tasks`, which take the endpoint's connections and its hints. `greeter` gets
/// the connections of other servers, `sessions` those of chat clients, and `transfers` those for
/// files.
pub fn start(
    endpoint: Endpoint,
    greeter: Greeter,
    sessions: Sessions,
    transfers: Transfers,
    enrol: Enrol,
    tasks: &mut JoinSet<()>,
) {
    let inbox = greeter.inbox.clone();
    tasks.spawn(accept(endpoint.clone(), greeter, sessions, transfers, enrol));
    tasks.spawn(forward_hints(endpoint, inbox));
}

/// Takes connections until the endpoint is closed.
async fn accept(
    endpoint: Endpoint,
    greeter: Greeter,
    sessions: Sessions,
    transfers: Transfers,
    enrol: Enrol,
) {
    while let Some(accepted) = endpoint.accept().await {
        match accepted {
            // The endpoint calls every unauthenticated connection a client. The protocol that was
            // negotiated in the handshake says what it is for.
            Accepted::Client { connection } if is_enrolment(&connection) => enrol(connection),
            Accepted::Client { connection } if is_transfer(&connection) => {
                transfers.spawn_quic(connection)
            }
            Accepted::Client { connection } => {
                tokio::spawn(quic::serve(sessions.clone(), connection));
            }
            Accepted::Peer { connection, identity } => {
                let greeter = greeter.clone();
                tokio::spawn(async move {
                    let server_name = identity.slot.clone();
                    let dialled_by = identity.server;
                    // This exchanges hellos, and offers the connection to the event loop as a link.
                    let greeted = greeter.introduce(connection, identity, dialled_by).await;
                    if let Err(error) = greeted {
                        log_failed_link(&server_name, &error);
                    }
                });
            }
        }
    }
}

/// Logs why another server's connection did not become a link.
fn log_failed_link(server_name: &ServerName, error: &GreetError) {
    match error {
        // When two servers dial each other at once, one connection ends with `Link` or `Duplicate`.
        // That is normal. A configuration mismatch was already logged by the greeter.
        GreetError::Link(_) | GreetError::Duplicate | GreetError::ConfigMismatch(_) => {
            tracing::debug!(peer = %server_name, "no link: {error}");
        }
        _ => tracing::info!(peer = %server_name, "no link: {error}"),
    }
}

/// Forwards "port unreachable" hints to the event loop.
async fn forward_hints(endpoint: Endpoint, inbox: InboxSender) {
    let mut hints = endpoint.hints();
    while let Some(address) = hints.next().await {
        inbox.send(InboxEvent::Hint(address));
    }
}
