//! The handlers of the requests with which users manage their own accounts: names, ways to log in,
//! devices, notifications and settings.
//!
//! Each module handles one group of requests. The stored passwords, devices and names are read
//! through `chat::accounts`.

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
pub(crate) mod nick;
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
#[cfg(test)]
pub(crate) mod tests;
