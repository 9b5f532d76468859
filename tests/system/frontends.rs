//! The interactive front ends: the terminal client and the web app.

pub mod api;
mod apps;
mod browser;
mod budgets;
pub mod file_urls;
mod hidden_facts;
mod http2;
mod irc_clients;
mod irc_listener;
mod irc_commands;
mod irc_privacy;
mod irc_messages;
pub mod irc_replay;
mod plain;
mod single_sign_on;
mod terminal;
mod web_onboarding;
pub mod web_push;
