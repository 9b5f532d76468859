//! Discovery: how servers that run under `chatty-server serve` find out about each other.
//!
//! Such servers are started with the same list of addresses (`CHATTY_PEERS`) and the same secret
//! (`CHATTY_SECRET`), and create or join a cluster by themselves. To do so, each asks the listed
//! addresses for their [`PeerState`]: whether they are still empty, or already members of a
//! cluster. [`Peers`] both asks and answers.
//!
//! Neither side can verify the other's certificate yet. Each proves that it knows the secret with a
//! MAC over its role and the connection's exported TLS key material. A proof is therefore useless
//! on another connection, and can't be reflected back to its sender.
//!
//! The error texts call a server "it", because they are shown after that server's address.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_core::id::ServerId;
use chatty_core::types::roster::ClusterView;
use chatty_core::types::secret::Secret;
use chatty_net::{Connection, Endpoint, Trust};
use futures_util::future::join_all;
use serde::{Deserialize, Serialize};

use super::Request;
use super::client::{DIAL_LIMIT, exchange};
use crate::control::SettingChange;
use crate::lineage::HOW_TO_REPLACE_SECRET;
use crate::system::console::print_err;

/// The role in the proof of a request.
pub(super) const CALLER: &[u8] = b"caller";
/// The role in the proof of a reply.
pub(super) const RESPONDER: &[u8] = b"responder";

/// The options of `chatty-server serve`: this server's addresses, its peers and their secret.
#[derive(Clone, Default)]
pub struct Peers {
    /// This server's address. It is empty for a command that runs on no server.
    pub address: String,
    /// The address at which clients reach this server, if one was given.
    pub client_address: Option<String>,
    /// How long this server may take to hand over its clients and events when it is told to stop.
    pub drain_limit: Duration,
    /// The addresses of the servers that create the cluster, in order.
    pub list: Vec<String>,
    /// `CHATTY_SECRET`, if it is set.
    pub secret: Option<Secret>,
    /// Whether the secret dates from before the cluster's keys were replaced. A stolen server may
    /// know it, so it is not used for any proof.
    pub is_secret_retired: bool,
}

/// A message with the proof that its sender knows a secret. The proof covers the connection rather
/// than the body, which TLS protects.
#[derive(Clone, Serialize, Deserialize)]
pub struct Proved<T> {
    proof: [u8; 32],
    body: T,
}

impl<T> Proved<T> {
    /// The MAC by which the side with this role proves the secret on this connection.
    fn compute_proof(
        secret: &Secret,
        connection: &Connection,
        role: &[u8],
    ) -> Result<blake3::Hash, String> {
        let mut exported = [0; 32];
        connection
            .export_keying_material(&mut exported, b"EXPORTER-chatty-serve", role)
            .map_err(|_| "TLS failed")?;
        let key = blake3::derive_key("chatty 5 secret of serve", secret.reveal().as_bytes());
        Ok(blake3::keyed_hash(&key, &exported))
    }

    /// Adds the proof to a message that will be sent on `connection` in this role.
    pub(super) fn new(
        secret: &Secret,
        connection: &Connection,
        role: &[u8],
        body: T,
    ) -> Result<Self, String> {
        Ok(Self { proof: Self::compute_proof(secret, connection, role)?.into(), body })
    }

    /// Returns the message if its proof is valid for this secret, connection and sender role.
    pub(super) fn open(self, secret: &Secret, connection: &Connection, role: &[u8]) -> Option<T> {
        let expected = Self::compute_proof(secret, connection, role).ok()?;
        // `blake3::Hash` compares in constant time.
        let is_valid = expected == self.proof;
        is_valid.then_some(self.body)
    }
}

/// What a caller says about itself when it asks a peer for its state.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Caller {
    /// The caller's [`Peers::list`], which is filled in when the request is sent. An empty server
    /// refuses a caller whose list differs from its own.
    pub list: Vec<String>,
    /// The random ID of the caller's folder, if the caller wants to create the cluster itself. An
    /// empty server agrees only to the first such ID that it sees.
    pub founder: Option<String>,
    /// Whether the caller is `chatty-server create`, which asks the servers to create the cluster.
    #[serde(default)]
    pub requests_creation: bool,
    /// With `requests_creation`, the cluster settings that the new cluster starts with.
    #[serde(default)]
    pub settings: Vec<SettingChange>,
}

/// What a peer says about itself.
#[derive(Serialize, Deserialize)]
pub enum PeerState {
    /// The peer has no data. The string is its own address. If the caller wants to create the
    /// cluster, this answer also means that the peer agrees.
    Empty(String),
    /// The peer belongs to a cluster.
    Member(MemberState),
}

/// What a peer that belongs to a cluster says about itself and that cluster.
#[derive(Serialize, Deserialize)]
pub struct MemberState {
    /// The fingerprint of the cluster's certificate authority, which identifies the cluster.
    pub authority: String,
    /// The peer's ID in the roster.
    pub disk: ServerId,
    /// The peer's own [`Peers::address`]. It differs from that in the roster if the peer has moved.
    pub address: String,
    /// The peer's roster, with the members' addresses.
    pub view: ClusterView,
    /// The members to which the peer has no link, each with the seconds for which it has had none.
    pub missing: BTreeMap<ServerId, u64>,
    /// The secret part of a new join link, with which the caller can join.
    pub ticket: Secret,
}

/// What each address answered, or why it did not.
pub type Answers = BTreeMap<String, Result<PeerState, String>>;

/// The peers that answered that they are members of a cluster.
pub fn members(answers: &Answers) -> Vec<&MemberState> {
    let mut members = Vec::new();
    for answer in answers.values() {
        let Ok(PeerState::Member(member)) = answer else { continue };
        members.push(member);
    }
    members
}

/// The member with the latest roster. Among those with the same roster, a voter is preferred.
pub fn newest_member(answers: &Answers) -> Option<&MemberState> {
    members(answers).into_iter().max_by_key(|member| {
        let roster = &member.view.roster;
        // Each recovery starts a new era, in which rosters are numbered anew.
        (roster.id.era.counter, roster.id.number, roster.is_voter(member.disk))
    })
}

type AnyError = Box<dyn std::error::Error + Send + Sync>;

impl Peers {
    /// The secret, or an error if it is retired or not set.
    fn secret(&self) -> Result<&Secret, String> {
        if self.is_secret_retired {
            return Err(format!(
                "it has a retired CHATTY_SECRET, because the cluster's keys were replaced. {HOW_TO_REPLACE_SECRET}"
            ));
        }
        Ok(self.secret.as_ref().ok_or("it has no CHATTY_SECRET")?)
    }

    /// Returns a received message if it proves this server's secret. `role` is that of its sender.
    pub(super) fn verify<T>(
        &self,
        connection: &Connection,
        role: &[u8],
        message: Proved<T>,
    ) -> Result<T, String> {
        message
            .open(self.secret()?, connection, role)
            .ok_or_else(|| "it has another CHATTY_SECRET; use the same on all servers".into())
    }

    /// Answers a `Discover` request. If the caller proves the secret, `state` provides this
    /// server's state, which is returned in JSON with a proof of its own.
    pub async fn answer<F>(
        &self,
        connection: &Connection,
        request: Proved<Caller>,
        state: impl FnOnce(Caller) -> F,
    ) -> Result<String, String>
    where
        F: Future<Output = Result<PeerState, String>>,
    {
        let caller = self.verify(connection, CALLER, request)?;
        let body = state(caller).await?;
        let reply = Proved::new(self.secret()?, connection, RESPONDER, body)?;
        serde_json::to_string(&reply).map_err(|error| error.to_string())
    }

    /// Asks the other servers in the list, and then any other voters in the newest roster that
    /// those report.
    pub async fn ask_all(&self, caller: Caller) -> Answers {
        let mut answers = self.ask_each(self.list.iter().map(String::as_str), &caller).await;

        let mut unasked_voters = BTreeSet::new();
        if let Some(MemberState { view, .. }) = newest_member(&answers) {
            for member in &view.roster.members {
                let address = view.address(member);
                if view.roster.is_voter(member.disk) && !answers.contains_key(address) {
                    unasked_voters.insert(address);
                }
            }
        }

        let mut voter_answers = self.ask_each(unasked_voters, &caller).await;
        answers.append(&mut voter_answers);
        answers
    }

    /// Asks the servers at these addresses concurrently. This server's own address is skipped.
    pub(super) async fn ask_each(
        &self,
        addresses: impl IntoIterator<Item = &str>,
        caller: &Caller,
    ) -> Answers {
        let caller = &Caller { list: self.list.clone(), ..caller.clone() };
        let mut calls = Vec::new();
        for address in addresses.into_iter().filter(|address| *address != self.address) {
            calls.push(async move {
                let answer = self.ask(address, caller.clone()).await;
                (address.to_owned(), answer.map_err(|error| error.to_string()))
            });
        }
        join_all(calls).await.into_iter().collect()
    }

    /// Asks one server for its state, and verifies the proof in its reply.
    async fn ask(&self, address: &str, body: Caller) -> Result<PeerState, AnyError> {
        let (_endpoint, connection) = connect(address).await?;
        let request = Request::Discover(Proved::new(self.secret()?, &connection, CALLER, body)?);

        // `patience` extends the limit on a connection with a long round trip.
        let limit = chatty_net::endpoint::patience(connection.min_rtt(), DIAL_LIMIT);
        let reply = tokio::time::timeout(limit, exchange(&connection, &request, |_| {})).await;
        let reply = reply.map_err(|_| "it does not answer")??;
        let state: Proved<PeerState> = serde_json::from_str(&reply)?;
        Ok(self.verify(&connection, RESPONDER, state)?)
    }

    /// Asks the member at `address` to remove the member with this disk, and prints its progress.
    /// The reply carries no proof, so ask for the state again to be sure.
    pub async fn remove(&self, address: &str, disk: ServerId) -> Result<(), AnyError> {
        let (_endpoint, connection) = connect(address).await?;
        let request = Request::Remove(Proved::new(self.secret()?, &connection, CALLER, disk)?);
        exchange(&connection, &request, |line| print_err(line)).await?;
        Ok(())
    }
}

/// Connects to a server without verifying its certificate. Keep the endpoint for as long as the
/// connection is in use.
async fn connect(address: &str) -> Result<(Endpoint, Connection), AnyError> {
    let endpoint = Endpoint::client()?;
    let trust = Trust::for_discovery()?;
    let (_, connection) = endpoint.dial_name(address, &trust, DIAL_LIMIT).await?;
    Ok((endpoint, connection))
}
