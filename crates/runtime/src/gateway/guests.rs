//! Decides whether a listener admits *guests*: users who have neither an account nor an invitation.
//!
//! A server has listeners for native clients, for the web and for IRC. For each of them, the first
//! of these rules that applies decides:
//!
//! 1. If the listener's own section of `server.toml` has `guests = "no"`, guests are refused.
//! 2. If the cluster has stored a value for its replicated setting `guests`, that value applies.
//! 3. Otherwise, `server.toml` decides.

use chatty_core::io::GuestPolicy;
use chatty_core::node::setting_table::{GUESTS, SettingValues};

/// What `server.toml` says about guests on one listener.
#[derive(Clone, Copy, Debug, Default)]
pub struct GuestRule {
    /// The policy that applies while the cluster setting has no stored value.
    pub configured: GuestPolicy,
    /// Whether the listener's own section has `guests = "no"`. Then `configured` is `Refused` too.
    /// This is never true for the native listener, which has no section.
    pub is_closed: bool,
}

/// The rules of all listeners.
#[derive(Clone, Copy, Debug, Default)]
pub struct GuestRules {
    pub native: GuestRule,
    pub web: GuestRule,
    pub irc: GuestRule,
}

impl GuestRule {
    /// Whether the listener admits guests, given the `stored` values of the cluster settings.
    pub fn policy(self, stored: &SettingValues) -> GuestPolicy {
        match stored.switch(GUESTS) {
            Some(true) if !self.is_closed => GuestPolicy::Allowed,
            Some(_) => GuestPolicy::Refused,
            None => self.configured,
        }
    }
}

impl GuestRules {
    /// A note for the operator that names the listeners that refuse guests whatever the cluster
    /// setting says. Returns `None` if there are no such listeners.
    pub fn note(self) -> Option<String> {
        let closed = match (self.web.is_closed, self.irc.is_closed) {
            (false, false) => return None,
            (true, false) => "[web]",
            (false, true) => "[irc]",
            (true, true) => "[web] and [irc]",
        };
        Some(format!(
            "This server's server.toml has guests = \"no\" in {closed}, which always applies there."
        ))
    }
}
