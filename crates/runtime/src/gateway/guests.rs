//! Who may join without an invitation on each listener.

use chatty_core::io::GuestPolicy;
use chatty_core::node::setting_table::{GUESTS, SettingValues};

/// Who may join on one kind of listener.
#[derive(Clone, Copy, Debug, Default)]
pub struct GuestRule {
    /// What `server.toml` says.
    pub configured: GuestPolicy,
    /// Whether the listener has its own `guests = "no"`, which always wins.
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
    pub fn policy(self, stored: &SettingValues) -> GuestPolicy {
        match stored.switch(GUESTS) {
            Some(true) if !self.is_closed => GuestPolicy::Allowed,
            Some(_) => GuestPolicy::Refused,
            None => self.configured,
        }
    }
}

impl GuestRules {
    /// Names the listeners that the setting cannot open.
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
