//! Converts between Slack's formats and chatty's. Webhook payloads and exported messages have the
//! same shape, so apps and imports share this code.
//!
//! - `mrkdwn.rs`: converts Slack's markup, *mrkdwn*, to chatty's Markdown
//! - `to_mrkdwn.rs`: converts the other way
//! - `layout.rs`: flattens blocks and attachments to text
//! - `blocks.rs`, `controls.rs`: convert blocks and attachments to layouts that clients draw
//! - `rich_text.rs`: converts the blocks that Slack's editor writes
//! - `files.rs`: describes a message's files in text
//! - `emoji.rs`: looks up Slack's names for emoji
//! - `export.rs`: reads a workspace's export

mod blocks;
mod controls;
pub(crate) mod emoji;
pub(crate) mod export;
mod files;
mod layout;
mod mrkdwn;
mod rich_text;
mod to_mrkdwn;

use std::collections::BTreeMap;

pub use blocks::{InvalidBlocks, Surface, assign_ids, draw, message_layout, pack, unpack};
pub use controls::{Directory, plain_label};
use serde_json::Value;
pub use to_mrkdwn::to_mrkdwn;

/// Flattens a message's `text`, `blocks` and `attachments` to chatty's Markdown. It ignores what it
/// doesn't understand, so the result may be empty. It may also be longer than a message.
pub fn payload_text(payload: &Value) -> String {
    mrkdwn::Converter::new(&mrkdwn::Names::default()).message(payload)
}

/// Like [`payload_text`], with the names of the users and channels whose IDs occur in it.
pub fn payload_text_with(payload: &Value, names: &BTreeMap<String, String>) -> String {
    let names =
        mrkdwn::Names { users: names.clone(), channels: names.clone(), emoji: BTreeMap::new() };
    mrkdwn::Converter::new(&names).message(payload)
}

/// Converts the mentions in Markdown that an app has written, given the names for their IDs.
pub fn markdown_with(markdown: &str, names: &BTreeMap<String, String>) -> String {
    let names =
        mrkdwn::Names { users: names.clone(), channels: names.clone(), emoji: BTreeMap::new() };
    mrkdwn::Converter::new(&names).references(markdown)
}

/// The reaction with one of Slack's names. Any other name is taken for a custom emoji.
pub fn reaction_named(name: &str) -> String {
    emoji::by_name(name).map_or_else(|| format!(":{name}:"), str::to_owned)
}

/// The reverse of [`reaction_named`].
pub fn reaction_name(reaction: &str) -> String {
    emoji::name_of(reaction).unwrap_or_else(|| reaction.trim_matches(':').to_owned())
}

/// A field's text. Empty if it is missing or not a string.
pub(crate) fn text<'a>(object: &'a Value, key: &str) -> &'a str {
    object[key].as_str().unwrap_or_default()
}

/// The first of these fields that has text.
pub(crate) fn first_text<'a>(object: &'a Value, keys: &[&str]) -> &'a str {
    keys.iter().map(|key| text(object, key)).find(|text| !text.is_empty()).unwrap_or_default()
}

/// A field's elements. Empty if it is missing or not an array.
pub(crate) fn list<'a>(object: &'a Value, key: &str) -> &'a [Value] {
    object[key].as_array().map_or(&[], Vec::as_slice)
}

/// A text's letters and digits, which don't depend on its markup.
fn letters(text: &str) -> impl Iterator<Item = char> {
    text.chars().filter(|c| c.is_alphanumeric())
}

/// Whether a text repeats part of another, apart from punctuation and case.
fn is_within(part: &str, whole: &str) -> bool {
    let bare = |text| letters(text).collect::<String>().to_lowercase();
    part.is_empty() || bare(whole).contains(&bare(part))
}

#[cfg(test)]
mod tests;
