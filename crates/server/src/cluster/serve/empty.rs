//! Answers on the port of an *empty* server: one that runs `chatty-server serve` and has no data
//! yet.
//!
//! The first server in `CHATTY_PEERS` only creates a cluster once all its peers have answered that
//! they are empty. An empty server can't run the real server to give that answer, so `setup.rs`
//! runs an [`EmptyListener`] while it waits. The listener also receives the request of
//! `chatty-server create`.
//!
//! Callers use the enrolment protocol, with which servers join a cluster. Of its requests, only
//! `Discover` ("what is your state?") is answered. Error texts call this server "it", because they
//! appear in the caller's log, after this server's address.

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

/// How many callers are served at the same time. Further connections are dropped.
const CALLERS_MAX: usize = 64;
/// How long the listener waits after closing its connections, so that the callers learn of it.
const CLOSE_LIMIT: Duration = Duration::from_millis(500);

/// A listener that answers on the server's port. Dropping it frees the port.
pub(super) struct EmptyListener {
    endpoint: Endpoint,
    responder: Arc<Responder>,
    /// The listener has its own runtime, so that dropping it ends all tasks. Otherwise the task of
    /// a closed connection would hold the port for seconds.
    _runtime: Runtime,
}

/// The state that the listener shares with the tasks that answer callers.
struct Responder {
    /// This server's address, its list of peers, and their shared secret.
    peers: Peers,
    /// The random ID of the first caller that wanted to create the cluster. Any other such caller
    /// is refused. So if two servers have the first address by mistake, only one gets this server's
    /// agreement.
    creator_id: OnceLock<String>,
    /// The settings for the new cluster. They are set once `chatty-server create` has called.
    requested_settings: OnceLock<Vec<SettingChange>>,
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

        let responder = Arc::new(Responder {
            peers,
            creator_id: OnceLock::new(),
            requested_settings: OnceLock::new(),
        });
        tokio::spawn(responder.clone().accept(endpoint.clone()));
        drop(entered);
        Ok(Self { endpoint, responder, _runtime: runtime })
    }

    /// The new cluster's settings if `chatty-server create` has called, and `None` until then.
    pub(super) fn requested_creation(&self) -> Option<Vec<SettingChange>> {
        self.responder.requested_settings.get().cloned()
    }
}

impl Drop for EmptyListener {
    fn drop(&mut self) {
        self.endpoint.close("it is joining the cluster");
        std::thread::sleep(CLOSE_LIMIT);
    }
}

impl Responder {
    /// Accepts callers until the endpoint is closed, and answers each in its own task.
    async fn accept(self: Arc<Self>, endpoint: Endpoint) {
        let mut callers = JoinSet::new();
        while let Some(accepted) = endpoint.accept().await {
            // Remove finished tasks, so that only running ones count towards the limit.
            while callers.try_join_next().is_some() {}
            if let Accepted::Client { connection } = accepted
                && is_enrolment(&connection)
                && callers.len() < CALLERS_MAX
            {
                let responder = self.clone();
                callers.spawn(async move { responder.answer(&connection).await });
            }
        }
    }

    /// Answers the request on one connection.
    async fn answer(&self, connection: &Connection) {
        respond(connection, |request, stream| async move {
            let Request::Discover(request) = request else {
                return (Err("this server is not a member yet".into()), stream);
            };
            // `Peers::answer` runs the closure only if the caller proves that it knows the secret.
            let answer = self
                .peers
                .answer(connection, request, |caller| async { self.handle_discover(caller) })
                .await;
            (answer, stream)
        })
        .await;
    }

    /// Returns that this server is empty, or why it refuses the caller. It also records if the
    /// caller wants to create the cluster, or is `chatty-server create`.
    fn handle_discover(&self, caller: Caller) -> Result<PeerState, String> {
        if caller.list != self.peers.list {
            return Err(format!(
                "its CHATTY_PEERS is {}; use the same list on all servers",
                self.peers.list.join(",")
            ));
        }

        // `founder` is set if the caller is a server that wants to create the cluster.
        if let Some(caller_id) = caller.founder {
            let creator_id = self.creator_id.get_or_init(|| caller_id.clone());
            if *creator_id != caller_id {
                return Err("it waits for another server with this CHATTY_ADDRESS; if that one is gone, restart it".into());
            }
        }

        if caller.requests_creation {
            self.requested_settings.get_or_init(|| caller.settings);
        }
        Ok(PeerState::Empty(self.peers.address.clone()))
    }
}
