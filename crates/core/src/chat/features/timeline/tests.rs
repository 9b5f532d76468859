//! Tests of the requests that concern messages.

mod activity;
mod annotations;
mod files;
mod hidden_mentions;
mod pins;
mod promises;
mod search;
