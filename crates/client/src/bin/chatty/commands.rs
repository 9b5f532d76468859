//! The subcommands that run without the chat interface, such as `chatty send` and `chatty rooms`.
//!
//! `main.rs` parses the arguments and calls the subcommand's function. Most modules here implement
//! one subcommand or a family of related ones. A few are shared: for example, `run` has the
//! `CommandContext` through which a subcommand connects and prints, and `line_reader` and
//! `password_input` read input.

pub(crate) mod accounts;
pub(crate) mod activity;
pub(crate) mod admin;
pub(crate) mod administrators;
pub(crate) mod apps;
pub(crate) mod audit;
pub(crate) mod delete_account;
pub(crate) mod download;
pub(crate) mod export;
pub(crate) mod health;
pub(crate) mod identities;
pub(crate) mod invitations;
pub(crate) mod line_reader;
pub(crate) mod links;
pub(crate) mod login;
pub(crate) mod login_prompt;
pub(crate) mod messages;
pub(crate) mod moderation;
pub(crate) mod paging;
pub(crate) mod password_input;
pub(crate) mod password_reset;
pub mod personal_invitations;
pub(crate) mod pins;
pub(crate) mod profile;
pub(crate) mod room_settings;
pub(crate) mod rooms;
pub mod routes;
pub(crate) mod run;
pub(crate) mod scheduled;
pub(crate) mod search;
pub(crate) mod second_factor;
pub(crate) mod send;
pub(crate) mod signals;
pub(crate) mod status;
pub(crate) mod survey;
pub(crate) mod tail;
pub(crate) mod tokens;
pub(crate) mod upload;
pub(crate) mod user_groups;
pub(crate) mod verify;
pub(crate) mod waiting;
pub(crate) mod webhooks;
