//! Authentication: logins, passwords, throttling and nickname claims.

pub(crate) mod address_bans;
pub(crate) mod login_cache;
pub(crate) mod credentials;
pub(crate) mod devices;
pub(crate) mod guest_expiry;
pub(crate) mod login;
pub(crate) mod nick_claims;
pub(crate) mod reset;
pub(crate) mod throttle;
