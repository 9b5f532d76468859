//! Tests of the requests that concern messages.

mod activity;
mod annotations;
mod files;
mod pins;
mod promises;
mod search;
