//! The enrolment protocol, by which a machine that is not a member yet talks to a server.
//!
//! It runs on the server's QUIC port under its own ALPN. The caller verifies the server as a client
//! does, and sends one [`Request`] as a line of JSON. The replies are those of the control socket.

pub mod adoption;
pub(crate) mod changes;
mod client;
pub mod discovery;
pub mod former;
mod peer_watch;
pub mod join_link;
pub(crate) mod relay;
mod server;
pub mod settings;

use std::collections::BTreeSet;

use chatty_core::id::{ClusterId, Generation, ServerId, ServerName};
use chatty_core::types::roster::ClusterView;
use chatty_core::types::secret::Secret;
use chatty_core::types::site::Site;
use serde::{Deserialize, Serialize};

pub use client::{CallError, call, call_checked};
pub(crate) use server::Enrolments;
pub use server::respond;
use settings::Settings;

pub const OTHER_CHAT: &str =
    "that folder holds the data of another cluster; choose an empty one with --dir";

/// What a caller asks for.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "snake_case")]
pub enum Request {
    /// Admit a new server. The final reply is a [`JoinOutcome`] in JSON.
    Join(JoinRequest),
    /// The same for a server at another site. Older servers refuse it, instead of ignoring the site.
    JoinSite { site: Site, request: JoinRequest },
    /// Query a linked server. The reply is that server's items.
    Relay { server: ServerName, query: relay::Query },
    /// Dial the member that this [`JoinRequest::proof`] belongs to, to see if it can be reached.
    DialBack { proof: Secret },
    /// Prove the secret of `serve`, and say whether this server is a member. See `discovery`.
    Discover(discovery::Proved<discovery::Caller>),
    /// Prove that secret, and remove the member with this disk.
    Remove(discovery::Proved<ServerId>),
    /// Say whether this server is in the caller's cluster. See `former`.
    Compare(discovery::Proved<former::ClusterReport>),
    /// Describe this server. The final reply is an [`adoption::Inspection`] in JSON.
    Inspect,
    /// Take the authority's key, and this roster in place of the fixed list.
    Adopt { key: adoption::AuthorityKey, view: ClusterView },
}

/// A machine's request to become a server.
#[derive(Clone, Serialize, Deserialize)]
pub struct JoinRequest {
    /// The secret part of the join link.
    pub ticket: Secret,
    /// The secret from which the new disk's ID is derived. See [`disk_of`].
    pub proof: Secret,
    /// Its public key: a SubjectPublicKeyInfo in DER.
    pub public_key: Vec<u8>,
    /// Its name, unless the cluster may choose.
    pub name: Option<ServerName>,
    /// Whether to remove an unreachable member with that name first.
    pub replace: bool,
    /// Whether the name must be that of a current or former member.
    #[serde(default)]
    pub must_exist: bool,
    /// Its host, or `None` for the address that the request comes from.
    pub host: Option<String>,
    pub port: u16,
    /// The name of the server that was configured in its folder before.
    pub previous_name: Option<ServerName>,
    /// The cluster and disk of the data in its folder.
    pub previous_data: Option<(ClusterId, ServerId)>,
    /// The lowest generation that it needs.
    #[serde(default)]
    pub generation_min: Generation,
}

/// The answer to a [`JoinRequest`].
#[derive(Serialize, Deserialize)]
pub enum JoinOutcome {
    /// The data in its folder belongs to a member, so it only has to start.
    StillMember,
    /// It is in the roster.
    Admitted(Grant),
}

/// Everything that a member needs besides its own private key.
#[derive(Serialize, Deserialize)]
pub struct Grant {
    pub certificate: String,
    pub authority_certificate: String,
    pub authority_key: String,
    /// The text of `token.key`.
    pub token_key: String,
    pub view: ClusterView,
    pub settings: Settings,
    /// The reverse proxies that the admitting server trusts.
    #[serde(default)]
    pub proxies: Vec<String>,
    /// The addresses that it watches for a split. The new member may outlast it.
    #[serde(default)]
    pub former_addresses: BTreeSet<String>,
    #[serde(default)]
    pub lineage: crate::lineage::Lineage,
}

/// The ID of a joining server's disk. A repeated request for a member's disk needs no unused link,
/// and disk IDs are public, so the caller has to know the secret behind it.
pub fn disk_of(secret: &Secret) -> ServerId {
    let hash = blake3::derive_key("chatty 4 disk of a joining server", secret.reveal().as_bytes());
    ServerId::from_bytes(hash.first_chunk().copied().unwrap_or_default())
}
