//! Converts between Slack's formats and chatty's, for imports, webhooks and the Slack-compatible
//! API. They share this code, because a message has the same JSON in all three.
//!
//! That JSON is called a *payload*. It can hold its content in three fields: `text` in Slack's
//! markup, `blocks` such as sections and rows of buttons, and `attachments`, the older cards with a
//! coloured bar. A payload is either flattened to Markdown, or turned into a layout for clients.
//!
//! - `mrkdwn.rs`: converts Slack's markup, *mrkdwn*, to chatty's Markdown
//! - `mention_bounds.rs`: keeps a mention apart from the text that touches it
//! - `to_mrkdwn.rs`: converts the other way
//! - `layout.rs`: flattens blocks and attachments to text
//! - `blocks.rs`, `controls.rs`: convert blocks and attachments to layouts that clients draw
//! - `message_text.rs`: derives a message's text from its layout
//! - `defaults.rs`: adds the fields that Slack fills in when an app reads its blocks back
//! - `budget.rs`: limits the work of a conversion
//! - `rich_text.rs`: converts the blocks that Slack's editor writes
//! - `files.rs`: describes a message's files in text
//! - `emoji.rs`: looks up Slack's names for emoji
//! - `export.rs`: reads a workspace's export
//!
//! This file has the entry points for text and reactions, and small functions for reading JSON.

mod blocks;
mod budget;
mod controls;
mod defaults;
pub(crate) mod emoji;
pub(crate) mod export;
mod files;
mod layout;
mod mention_bounds;
mod message_text;
mod mrkdwn;
mod rich_text;
mod to_mrkdwn;

use std::collections::BTreeMap;

pub use blocks::{InvalidBlocks, Surface, assign_ids, draw, message_layout, pack, unpack};
pub use budget::{OverBudget, check_budget};
pub use controls::{Directory, plain_label};
pub use defaults::{add_defaults, read_back};
pub use message_text::message_text;
use serde_json::Value;
pub use to_mrkdwn::to_mrkdwn;

/// Flattens a message's `text`, `blocks` and `attachments` to chatty's Markdown. It ignores what it
/// doesn't understand, so the result may be empty. The result may also be too long for a message.
/// Of a payload that is [over budget](OverBudget), only the words are kept.
pub fn payload_text(payload: &Value) -> String {
    mrkdwn::Converter::new(&mrkdwn::Names::default()).message(payload)
}

/// Like [`payload_text`], but shows a mention such as `<@U123>` by name. `names` has the names of
/// users and channels by their Slack IDs.
pub fn payload_text_with(payload: &Value, names: &BTreeMap<String, String>) -> String {
    mrkdwn::Converter::new(&converter_names(names)).message(payload)
}

/// Converts only the mentions, such as `<@U123>`, in a text that an app has written in Markdown.
/// `names` has the names of users and channels by their Slack IDs.
pub fn markdown_with(markdown: &str, names: &BTreeMap<String, String>) -> String {
    mrkdwn::Converter::new(&converter_names(names)).references(markdown)
}

/// Prepares names by Slack ID for a converter. The same map serves for users and for channels,
/// because their IDs never coincide.
fn converter_names(names: &BTreeMap<String, String>) -> mrkdwn::Names {
    mrkdwn::Names { users: names.clone(), channels: names.clone(), emoji: BTreeMap::new() }
}

/// Converts Slack's name for an emoji, such as `tada`, to a reaction in chatty, such as `🎉`. An
/// unknown name is taken for a custom emoji, and becomes `:name:`.
pub fn reaction_named(name: &str) -> String {
    emoji::by_name(name).map_or_else(|| format!(":{name}:"), str::to_owned)
}

/// Converts a reaction in chatty to Slack's name for it. This is the reverse of [`reaction_named`].
pub fn reaction_name(reaction: &str) -> String {
    emoji::name_of(reaction).unwrap_or_else(|| reaction.trim_matches(':').to_owned())
}

/// A field's text. Empty if it is missing or not a string.
pub(crate) fn text<'a>(object: &'a Value, key: &str) -> &'a str {
    object[key].as_str().unwrap_or_default()
}

/// The text of the first of these fields that has any. Empty if none has.
pub(crate) fn first_text<'a>(object: &'a Value, keys: &[&str]) -> &'a str {
    keys.iter().map(|key| text(object, key)).find(|text| !text.is_empty()).unwrap_or_default()
}

/// A field's elements. Empty if it is missing or not an array.
pub(crate) fn list<'a>(object: &'a Value, key: &str) -> &'a [Value] {
    object[key].as_array().map_or(&[], Vec::as_slice)
}

/// A text's letters and digits. Two texts can be compared by these even if their markup differs.
fn letters(text: &str) -> impl Iterator<Item = char> {
    text.chars().filter(|c| c.is_alphanumeric())
}

/// Whether `whole` contains `part`, if only letters and digits are compared, and case is ignored.
fn is_within(part: &str, whole: &str) -> bool {
    let lowercase_letters = |text| letters(text).collect::<String>().to_lowercase();
    part.is_empty() || lowercase_letters(whole).contains(&lowercase_letters(part))
}

#[cfg(test)]
mod budget_tests;
#[cfg(test)]
mod growth_tests;
#[cfg(test)]
mod mention_tests;
#[cfg(test)]
mod tests;
