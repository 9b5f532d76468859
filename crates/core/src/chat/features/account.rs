//! Features for a user's own account: names, passwords, devices and settings.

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
