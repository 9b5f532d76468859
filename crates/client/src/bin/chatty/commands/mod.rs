//! The non-interactive subcommands, and the input handling that they share.

pub(crate) mod accounts;
pub(crate) mod admin;
pub(crate) mod delete_account;
pub(crate) mod download;
pub(crate) mod health;
pub(crate) mod identities;
pub(crate) mod invitations;
pub(crate) mod line_reader;
pub(crate) mod links;
pub(crate) mod login_prompt;
pub(crate) mod messages;
pub(crate) mod moderation;
pub(crate) mod password_input;
pub(crate) mod password_reset;
pub(crate) mod pins;
pub(crate) mod rooms;
pub(crate) mod run;
pub(crate) mod search;
pub(crate) mod send;
pub(crate) mod signals;
pub(crate) mod status;
pub(crate) mod tail;
pub(crate) mod upload;
pub(crate) mod verify;
pub(crate) mod waiting;
pub(crate) mod webhooks;
