//! How servers that share the secret of `chatty-server serve` find out about each other.
//!
//! Each server asks the addresses in its list for their [`PeerState`]: whether they are still
//! empty, or already members of a cluster.
//!
//! Neither side can verify the other's certificate yet. Each proves that it knows the secret with a
//! MAC over its role and the connection's exported TLS key material. A proof is therefore useless
//! on another connection, and can't be reflected back to its sender.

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

// The two roles that a proof can be for.
pub(super) const CALLER: &[u8] = b"caller";
pub(super) const RESPONDER: &[u8] = b"responder";

/// This server, its peers and their secret.
#[derive(Clone, Default)]
pub struct Peers {
    /// This server's address. It is empty for a command that runs on no server.
    pub address: String,
    pub client_address: Option<String>,
    /// How long this server drains when it is told to stop.
    pub drain_limit: Duration,
    /// The addresses of the servers that create the cluster, in order.
    pub list: Vec<String>,
    pub secret: Option<Secret>,
    /// Whether a stolen server may have had that secret, so that it proves nothing.
    pub is_secret_retired: bool,
}

/// A message with the proof that its sender knows the secret.
#[derive(Clone, Serialize, Deserialize)]
pub struct Proved<T> {
    proof: [u8; 32],
    body: T,
}

impl<T> Proved<T> {
    fn proof(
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

    pub(super) fn new(
        secret: &Secret,
        connection: &Connection,
        role: &[u8],
        body: T,
    ) -> Result<Self, String> {
        Ok(Self { proof: Self::proof(secret, connection, role)?.into(), body })
    }

    /// The message, if its sender knows this secret.
    pub(super) fn open(self, secret: &Secret, connection: &Connection, role: &[u8]) -> Option<T> {
        // `blake3::Hash` compares in constant time.
        (Self::proof(secret, connection, role).ok()? == self.proof).then_some(self.body)
    }
}

/// What a caller says about itself when it asks a peer for its state.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Caller {
    pub list: Vec<String>,
    /// The random ID of the caller's folder, if it wants to create the cluster.
    pub founder: Option<String>,
    /// Whether it is `chatty-server create`.
    #[serde(default)]
    pub requests_creation: bool,
    /// The cluster settings that the new chat gets.
    #[serde(default)]
    pub settings: Vec<SettingChange>,
}

/// What a peer says about itself.
#[derive(Serialize, Deserialize)]
pub enum PeerState {
    /// The server with this address has no data. If the caller wants to create the cluster, this
    /// answer also means that the server agrees.
    Empty(String),
    Member(MemberState),
}

/// What a peer that belongs to a cluster says about itself and that cluster.
#[derive(Serialize, Deserialize)]
pub struct MemberState {
    /// The fingerprint of its cluster's authority.
    pub authority: String,
    pub disk: ServerId,
    pub address: String,
    pub view: ClusterView,
    /// For how many seconds it has had no link to each missing member.
    pub missing: BTreeMap<ServerId, u64>,
    /// The secret part of a join link.
    pub ticket: Secret,
}

/// What each address answered, or why it did not.
pub type Answers = BTreeMap<String, Result<PeerState, String>>;

/// The peers that have proved to be members.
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
        (roster.id.era.counter, roster.id.number, roster.is_voter(member.disk))
    })
}

type AnyError = Box<dyn std::error::Error + Send + Sync>;

impl Peers {
    fn secret(&self) -> Result<&Secret, String> {
        if self.is_secret_retired {
            return Err(format!(
                "it has a retired CHATTY_SECRET, because the cluster's keys were replaced. {HOW_TO_REPLACE_SECRET}"
            ));
        }
        Ok(self.secret.as_ref().ok_or("it has no CHATTY_SECRET")?)
    }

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

    /// Answers a caller that proves the secret.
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

        let mut unasked = BTreeSet::new();
        if let Some(MemberState { view, .. }) = newest_member(&answers) {
            for member in &view.roster.members {
                if view.roster.is_voter(member.disk) && !answers.contains_key(view.address(member))
                {
                    unasked.insert(view.address(member));
                }
            }
        }

        let mut further = self.ask_each(unasked, &caller).await;
        answers.append(&mut further);
        answers
    }

    /// Asks the servers at these addresses, except this one.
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

    async fn ask(&self, address: &str, body: Caller) -> Result<PeerState, AnyError> {
        let (_endpoint, connection) = connect(address).await?;
        let request = Request::Discover(Proved::new(self.secret()?, &connection, CALLER, body)?);
        let limit = chatty_net::endpoint::patience(connection.min_rtt(), DIAL_LIMIT);
        let reply = tokio::time::timeout(limit, exchange(&connection, &request, |_| {})).await;
        let reply = reply.map_err(|_| "it does not answer")??;
        Ok(self.verify(&connection, RESPONDER, serde_json::from_str(&reply)?)?)
    }

    /// Has the member at `through` remove another one. The reply carries no proof, so ask for the
    /// state again to be sure.
    pub async fn remove(&self, through: &str, disk: ServerId) -> Result<(), AnyError> {
        let (_endpoint, connection) = connect(through).await?;
        let request = Request::Remove(Proved::new(self.secret()?, &connection, CALLER, disk)?);
        Ok(exchange(&connection, &request, |line| print_err(line)).await.map(drop)?)
    }
}

async fn connect(address: &str) -> Result<(Endpoint, Connection), AnyError> {
    let endpoint = Endpoint::client()?;
    let trust = Trust::for_discovery()?;
    let (_, connection) = endpoint.dial_name(address, &trust, DIAL_LIMIT).await?;
    Ok((endpoint, connection))
}
