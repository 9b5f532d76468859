//! The requests and updates with which users manage their own account: its name, its ways to log
//! in, its devices, and its settings and notifications.
//!
//! Three terms recur in these modules:
//!
//! - A *token* is the credential with which a client attaches. Requests that obtain one, such as a
//!   login, are sent *before the attach*, when the connection has no account yet.
//! - A *device* is anything that can use the account without its password, such as a client that
//!   has logged in.
//! - An account's *followers* are its sessions that have sent `FollowAccount` to receive its
//!   updates.

pub mod api_tokens;
pub mod app_passwords;
pub mod approval;
pub mod certificate;
pub mod check_name;
pub mod delete;
pub mod devices;
pub mod email;
pub mod favourites;
pub mod gateway;
pub mod login;
pub mod nick;
pub mod notifications;
pub mod ntfy;
pub mod password;
pub mod positions;
pub mod provider;
pub mod push;
pub mod register;
pub mod reset;
pub mod second_factor;
pub mod settings;
