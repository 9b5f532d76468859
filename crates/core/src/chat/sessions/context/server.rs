//! The methods of [`RequestContext`] through which a request handler learns about this server: its
//! clock, its configuration, and whether it can accept writes and use newer features.

use super::RequestContext;
use crate::chat::Chat;
use crate::chat::servers::listeners::Listeners;
use crate::chat::sessions::request::refuse::RequestRejection;
use crate::chat::state::Refusal;
use crate::config::Limits;
use crate::node::settings::ClusterSettings;
use crate::types::id::{Origin, ServerName};
use crate::wire::session::ErrorReason;

impl RequestContext<'_> {
    /// The cluster time, in Unix milliseconds.
    pub(crate) fn clock_ms(&self) -> u64 {
        self.node.clock.client_time_ms(self.now)
    }

    /// How many milliseconds another server's clock may be ahead of this one's.
    pub(crate) fn max_skew_ms(&self) -> u64 {
        self.node.config.timing.max_skew_ms
    }

    /// The latest time that a new message's ID may contain, in Unix milliseconds. It is somewhat
    /// ahead of the cluster time, to allow for clocks that differ.
    pub(crate) fn latest_id_ms(&self) -> u64 {
        self.node.latest_id_ms(self.now)
    }

    /// Draws 128 bits from the server's seeded random number generator.
    pub(crate) fn random_bits(&mut self) -> u128 {
        self.node.rng.bits128()
    }

    pub(crate) fn limits(&self) -> &Limits {
        &self.node.config.limits
    }

    /// The cluster settings that are in effect.
    pub(crate) const fn settings(&self) -> &ClusterSettings {
        &self.node.settings
    }

    pub(crate) fn server_name(&self) -> &ServerName {
        &self.node.config.me.slot
    }

    /// The ID of this run of the server.
    pub(crate) fn origin(&self) -> Origin {
        self.node.config.me.origin
    }

    /// Each server's TCP addresses for clients, and the address of its web app.
    pub(crate) const fn listeners(&self) -> &Listeners {
        &self.chat.listeners
    }

    /// Checks that this server is ready for clients.
    pub(crate) fn require_ready_server(&self) -> Result<(), RequestRejection> {
        Chat::check_ready(self.node, self.request)
    }

    /// Checks that this server can write events now.
    pub(crate) fn require_writable_server(&self) -> Result<(), RequestRejection> {
        Chat::check_writable(self.node, self.request)
    }

    /// Whether all servers are new enough for a kind of register. `kind` is one of the numbers that
    /// `chat/registers/kinds.rs` declares.
    pub(crate) fn has_feature(&self, kind: u16) -> bool {
        self.node.check_feature(kind).is_ok()
    }

    /// Like [`Self::has_feature`], with a refusal that says what to upgrade.
    pub(crate) fn require_feature(&self, kind: u16) -> Result<(), Refusal> {
        self.node.check_feature(kind).map_err(|error| (ErrorReason::Forbidden, error))
    }
}
