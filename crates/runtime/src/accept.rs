//! Passes each QUIC connection to the part of the server that it is for.

use chatty_net::endpoint::{is_enrolment, is_transfer};
use chatty_net::{Accepted, Connection, Endpoint};
use tokio::task::JoinSet;

use crate::gateway::{Sessions, Transfers, quic};
use crate::inbox::{InboxEvent, InboxSender};
use crate::links::{GreetError, Greeter};

/// Starts serving a server that wants to join.
type Enrol = Box<dyn Fn(Connection) + Send>;

/// Starts the tasks that take the endpoint's connections and hints.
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
    tasks.spawn(hints(endpoint, inbox));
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
            Accepted::Client { connection } if is_enrolment(&connection) => enrol(connection),
            Accepted::Client { connection } if is_transfer(&connection) => {
                transfers.spawn_quic(connection)
            }
            Accepted::Client { connection } => {
                drop(tokio::spawn(quic::serve(sessions.clone(), connection)))
            }
            Accepted::Peer { connection, identity } => {
                let greeter = greeter.clone();
                tokio::spawn(async move {
                    let server_name = identity.slot.clone();
                    let dialled_by = identity.server;
                    match greeter.introduce(connection, identity, dialled_by).await {
                        Ok(()) => {}
                        // This is the loser of two simultaneous dials, or it was already logged.
                        Err(
                            error @ (GreetError::Link(_)
                            | GreetError::Duplicate
                            | GreetError::ConfigMismatch(_)),
                        ) => {
                            tracing::debug!(peer = %server_name, "no link: {error}");
                        }
                        Err(error) => tracing::info!(peer = %server_name, "no link: {error}"),
                    }
                });
            }
        }
    }
}

/// Forwards "port unreachable" hints to the driver.
async fn hints(endpoint: Endpoint, inbox: InboxSender) {
    let mut hints = endpoint.hints();
    while let Some(address) = hints.next().await {
        inbox.send(InboxEvent::Hint(address));
    }
}
