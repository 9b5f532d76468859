//! Establishes who a session's user is, and which name they have.
//!
//! - `login` exchanges a name and a password for a token.
//! - `login_cache` remembers recent logins, so that the next one needs no slow password hash.
//! - `throttle` limits password guessing.
//! - `credentials` verifies and sets the password of a user who has already attached.
//! - `devices` stores a device and issues its token, for every way to log in.
//! - `reset` supports password resets and other requests that come before the attach.
//! - `nick_claims` gives a nickname to only one of the users who ask for it at the same time.
//! - `guest_expiry` releases the names of guests who have been absent for a long time.
//! - `address_bans` keeps a banned user from coming back with a new account.

pub(crate) mod address_bans;
pub(crate) mod login_cache;
pub(crate) mod credentials;
pub(crate) mod devices;
pub(crate) mod guest_expiry;
pub(crate) mod login;
pub(crate) mod nick_claims;
pub(crate) mod reset;
pub(crate) mod throttle;
