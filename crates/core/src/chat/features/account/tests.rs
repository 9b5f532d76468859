//! Tests of accounts and their logins.

pub(crate) mod accounts;
mod api_tokens;
mod certificates;
mod deletion;
pub(crate) mod logins;
mod notification_settings;
mod reset;
