//! How servers that share the secret of `chatty-server serve` find out about each other.
//!
//! Neither side can verify the other's certificate yet. Each proves the secret with a MAC over the TLS exporter and its
//! role, so a proof is useless on another connection and can't be reflected.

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

pub(super) const CALLER: &[u8] = b"caller";
pub(super) const RESPONDER: &[u8] = b"responder";

/// This server, its peers and their secret.
#[derive(Clone, Default)]
pub struct Peers {
    /// Empty for a command that runs on no server.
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

/// Who asks.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Caller {
    pub list: Vec<String>,
    /// The random ID of its folder, if it wants to create the cluster.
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
    /// The server with this address has no data. If the caller wants to create the cluster, it agrees.
    Empty(String),
    Member(MemberState),
}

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
    answers
        .values()
        .filter_map(
            |answer| if let Ok(PeerState::Member(member)) = answer { Some(member) } else { None },
        )
        .collect()
}

/// The member with the latest roster.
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
        serde_json::to_string(&Proved::new(self.secret()?, connection, RESPONDER, body)?)
            .map_err(|error| error.to_string())
    }

    /// Asks the other servers in the list, and then the further voters that those know.
    pub async fn ask_all(&self, caller: Caller) -> Answers {
        let mut answers = self.ask_each(self.list.iter().map(String::as_str), &caller).await;
        let further =
            newest_member(&answers).into_iter().flat_map(|MemberState { view, .. }| {
                let voters =
                    view.roster.members.iter().filter(|member| view.roster.is_voter(member.disk));
                voters
                    .map(|voter| view.address(voter))
                    .filter(|address| !answers.contains_key(*address))
            });
        let mut further = self.ask_each(further.collect::<BTreeSet<_>>(), &caller).await;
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
        let reply = tokio::time::timeout(
            chatty_net::endpoint::patience(connection.min_rtt(), DIAL_LIMIT),
            exchange(&connection, &request, |_| {}),
        )
        .await
        .map_err(|_| "it does not answer")??;
        Ok(self.verify(&connection, RESPONDER, serde_json::from_str(&reply)?)?)
    }

    /// Has the member at `through` remove another one. Its reply is not proved, so ask again to be sure.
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
