//! Answers on the port of a server that has no data yet.
//!
//! The first server in the list only creates a cluster once all its peers have answered that they
//! are empty. This listener gives that answer. It also receives the request of
//! `chatty-server create`.

use std::net::SocketAddr;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use chatty_core::id::{ClusterId, ServerId, ServerName};
use chatty_net::endpoint::is_enrolment;
use chatty_net::pki::NO_EXPIRY;
use chatty_net::{Accepted, Authority, Connection, Endpoint, Identity, ServerEndpointConfig};
use chatty_runtime::system::random;
use chatty_services::control::SettingChange;
use chatty_services::enrolment::discovery::{Caller, PeerState, Peers};
use chatty_services::enrolment::{Request, respond};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinSet;

use super::super::Outcome;

/// The most requests at the same time.
const CALLERS_MAX: usize = 64;
/// How long callers have to receive the close.
const CLOSE_LIMIT: Duration = Duration::from_millis(500);

/// Answers on the server's port until it is dropped, which frees the port.
pub(super) struct EmptyListener {
    endpoint: Endpoint,
    responder: Arc<Responder>,
    /// The listener has its own runtime, so that dropping it ends all tasks. Otherwise the task of
    /// a closed connection would hold the port for seconds.
    _runtime: Runtime,
}

struct Responder {
    peers: Peers,
    /// The only server whose new cluster this one agrees to, in case two have the first address.
    founder: OnceLock<String>,
    /// The settings for the new chat, once its creation was requested.
    creation: OnceLock<Vec<SettingChange>>,
}

impl EmptyListener {
    /// Starts listening with a throwaway certificate. The peers rely only on their shared secret.
    pub(super) fn start(listen: SocketAddr, name: ServerName, peers: Peers) -> Outcome<Self> {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let entered = runtime.enter();
        let cluster = ClusterId::new(random::uuid_v4()?);
        let server = ServerId::new(random::uuid_v4()?);
        let authority = Authority::generate(cluster)?;
        let credentials = authority
            .issue_server(&Identity { cluster, slot: name, generation: 0, server }, NO_EXPIRY)?;
        let endpoint = Endpoint::server(ServerEndpointConfig {
            listen,
            credentials,
            authority_pem: authority.cert_pem().to_owned(),
            reset_secret: random::bytes()?,
        })?;

        let responder =
            Arc::new(Responder { peers, founder: OnceLock::new(), creation: OnceLock::new() });
        tokio::spawn(responder.clone().accept(endpoint.clone()));
        drop(entered);
        Ok(Self { endpoint, responder, _runtime: runtime })
    }

    /// The new chat's settings, if `chatty-server create` has asked for a cluster.
    pub(super) fn requested_creation(&self) -> Option<Vec<SettingChange>> {
        self.responder.creation.get().cloned()
    }
}

impl Drop for EmptyListener {
    fn drop(&mut self) {
        self.endpoint.close("it is joining the cluster");
        std::thread::sleep(CLOSE_LIMIT);
    }
}

impl Responder {
    async fn accept(self: Arc<Self>, endpoint: Endpoint) {
        let mut callers = JoinSet::new();
        while let Some(accepted) = endpoint.accept().await {
            // Remove finished tasks, so that only running ones count towards the limit.
            while callers.try_join_next().is_some() {}
            if let Accepted::Client { connection } = accepted
                && is_enrolment(&connection)
                && callers.len() < CALLERS_MAX
            {
                let this = self.clone();
                callers.spawn(async move { this.serve(&connection).await });
            }
        }
    }

    async fn serve(&self, connection: &Connection) {
        respond(connection, |request, stream| async move {
            let Request::Discover(request) = request else {
                return (Err("this server is not a member yet".into()), stream);
            };
            let answer =
                self.peers.answer(connection, request, |caller| async { self.state(caller) }).await;
            (answer, stream)
        })
        .await;
    }

    /// Answers a caller, and records whether it wants to create the cluster or have it created.
    fn state(&self, caller: Caller) -> Result<PeerState, String> {
        if caller.list != self.peers.list {
            return Err(format!(
                "its CHATTY_PEERS is {}; use the same list on all servers",
                self.peers.list.join(",")
            ));
        }
        if caller.founder.is_some_and(|id| *self.founder.get_or_init(|| id.clone()) != id) {
            return Err("it waits for another server with this CHATTY_ADDRESS; if that one is gone, restart it".into());
        }

        if caller.requests_creation {
            self.creation.get_or_init(|| caller.settings);
        }
        Ok(PeerState::Empty(self.peers.address.clone()))
    }
}
