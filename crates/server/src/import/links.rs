//! Rewrites the links from one imported message to another, so that they lead to the imported copy
//! instead of the exported chat. Two forms of link are recognized:
//!
//! ```text
//! https://old.example/#message/ROOM/AUTHOR/MID             in an export of chatty
//! https://team.slack.com/archives/C0123/p1700000000123456  in an export of Slack
//! ```
//!
//! Either form gives the [`message_hash`] of its *target*, the message that it leads to. But the
//! new link needs the target's whole identity. So the archive (the export) is read twice:
//!
//! 1. [`Links::find`] collects the hashes of all targets, including the originals of forwards.
//! 2. While the messages are imported, [`Links::record_if_target`] stores each target's identity,
//!    and [`Links::rewrite`] replaces the links. Messages are imported oldest first, so a target
//!    comes before the links to it.
//!
//! A link stays as it is if it is inside Markdown code, or if its target is not imported.

use std::collections::HashMap;
use std::io;
use std::ops::Range;

use chatty_archive::additions::ExportedContent;
use chatty_archive::{Archive, record};
use chatty_core::event::{Identity, TEXT_BYTES_MAX};
use chatty_core::types::message_link;

use super::convert::message_hash;

const HTTPS: &str = "https://";
/// What stands between the workspace's name and the channel in a Slack link.
const SLACK_INFIX: &str = ".slack.com/archives/";
/// Slack's ID of a message is its time, such as `1700000000.123456`. A link omits the dot, which
/// belongs before this many last digits.
const FRACTION_DIGITS: usize = 6;
/// The bytes that a rewritten text must leave free, because the server adds a label to the text of
/// a message with a file.
const FILE_LABEL_BYTES: usize = 512;

/// The targets of an archive's links.
pub(super) struct Links {
    /// Each target's new identity, by its [`message_hash`]. `None` until the target is converted.
    targets: HashMap<u128, Option<Identity>>,
    /// The address of this cluster's web app. Empty if it has none.
    web_address: String,
}

/// A link to a message, found in a text.
struct FoundLink {
    /// The bytes of the text that the link takes up.
    range: Range<usize>,
    /// The [`message_hash`] of the link's target.
    target_hash: u128,
}

impl Links {
    /// Reads all messages of the archive, and collects the targets of their links and forwards.
    pub(super) fn find(archive: &Archive, web_address: String) -> io::Result<Self> {
        let mut targets = HashMap::new();
        if archive.catalog().source.starts_with("mattermost") {
            // Links in an export of Mattermost are not rewritten.
            return Ok(Self { targets, web_address });
        }

        let mut records = archive.messages();
        while let Some(next) = records.next_with_additions() {
            let (record, additions) = next.map_err(|error| io::Error::other(error.to_string()))?;
            for link in slack_links_in(&record.text).chain(chatty_links_in(&record.text)) {
                targets.insert(link.target_hash, None);
            }
            if let Some(ExportedContent::Forward { room, message }) = additions.content {
                targets.insert(message_hash(&room, &message), None);
            }
        }
        Ok(Self { targets, web_address })
    }

    /// The address of this cluster's web app, without a final slash.
    pub(super) fn web_address(&self) -> &str {
        self.web_address.trim_end_matches('/')
    }

    /// The new identity of the target with this [`message_hash`]. `None` if the message is not a
    /// target, or has not been converted.
    pub(super) fn target(&self, hash: u128) -> Option<Identity> {
        self.targets.get(&hash).copied().flatten()
    }

    /// Stores the new identity of a converted message, if a link or a forward leads to it.
    pub(super) fn record_if_target(&mut self, record: &record::Message, identity: Identity) {
        if let Some(target) = self.targets.get_mut(&message_hash(&record.room, &record.id)) {
            *target = Some(identity);
        }
    }

    /// Points the links in a message's text at the imported copies of their targets.
    pub(super) fn rewrite(&self, text: &mut String) {
        self.rewrite_chatty_links(text);
        self.rewrite_slack_links(text);
    }

    /// Replaces each chatty link. A link that has no address before its `#` gets none.
    fn rewrite_chatty_links(&self, text: &mut String) {
        // `rewritten` is the new version of `text[..rewritten_until]`.
        let mut rewritten = String::new();
        let mut rewritten_until = 0;
        for FoundLink { range, target_hash } in chatty_links_in(text) {
            let Some(target) = self.target(target_hash) else { continue };
            // This fails if the link overlaps the previous one.
            let Some(before_link) = text.get(rewritten_until..range.start) else { continue };

            let new_link = if text[range.start..].starts_with('#') {
                format!("#{}", message_link::format(target))
            } else {
                message_link::url(self.web_address(), target)
            };
            rewritten.extend([before_link, &new_link]);
            rewritten_until = range.end;
        }
        replace_prefix(text, rewritten_until, rewritten);
    }

    /// Replaces each Slack link. In Markdown, `[label](OLD)` becomes `[label](NEW)`, and a bare
    /// `OLD` becomes `[OLD](NEW)`.
    fn rewrite_slack_links(&self, text: &mut String) {
        // `rewritten` is the new version of `text[..rewritten_until]`.
        let mut rewritten = String::new();
        let mut rewritten_until = 0;
        for FoundLink { range, target_hash } in slack_links_in(text) {
            let Some(Identity { room, account, mid }) = self.target(target_hash) else { continue };
            // This fails if the link overlaps the previous one.
            let Some(before_link) = text.get(rewritten_until..range.start) else { continue };
            let is_label = before_link.ends_with('[');
            if is_label {
                continue;
            }

            let new_url = format!("#message/{room}/{account}/{mid}");
            let has_label = before_link.ends_with("](");
            let new_link =
                if has_label { new_url } else { format!("[{}]({new_url})", &text[range.clone()]) };
            rewritten.extend([before_link, &new_link]);
            rewritten_until = range.end;
        }
        replace_prefix(text, rewritten_until, rewritten);
    }
}

/// Finds the links to chatty messages in a text, except for those inside code.
fn chatty_links_in(text: &str) -> impl Iterator<Item = FoundLink> {
    text.match_indices("#message/").filter_map(move |(number_sign, _)| {
        // The fragment is `message/ROOM/AUTHOR/MID`.
        let fragment_start = number_sign + 1;
        let ends_fragment = |c: char| !c.is_ascii_alphanumeric() && !"/-".contains(c);
        let fragment = text[fragment_start..].split(ends_fragment).next()?;
        let Identity { room, account, mid } = message_link::parse(fragment)?;

        // If the word before the `#` has a web address, the link starts with that address.
        let separates_words = |c: char| c.is_whitespace() || "(<".contains(c);
        let word = text[..number_sign].rsplit(separates_words).next()?;
        let word_start = number_sign - word.len();
        let start = word.find("http").map_or(number_sign, |offset| word_start + offset);
        if is_in_code(text, start) {
            return None;
        }

        // In an export of chatty, a message's ID is `AUTHOR/MID`.
        let target_hash = message_hash(&room.to_string(), &format!("{account}/{mid}"));
        Some(FoundLink { range: start..fragment_start + fragment.len(), target_hash })
    })
}

/// Finds the links to Slack messages in a text, except for those inside code.
fn slack_links_in(text: &str) -> impl Iterator<Item = FoundLink> {
    text.match_indices(SLACK_INFIX).filter_map(move |(infix_start, _)| {
        let start = text[..infix_start].rfind(HTTPS)?;
        let workspace = &text[start + HTTPS.len()..infix_start];
        if workspace.contains(['/', ' ']) {
            // That `https://` belongs to another URL.
            return None;
        }

        // The rest is `CHANNEL/pDIGITS`, perhaps with a query. Punctuation at its end belongs to
        // the surrounding sentence.
        let rest_start = infix_start + SLACK_INFIX.len();
        let word = text[rest_start..].split(|c: char| c.is_whitespace() || c == ')').next()?;
        let rest = word.trim_end_matches(|c: char| !c.is_ascii_alphanumeric());
        let without_query = rest.split('?').next()?;
        let (channel, digits) = without_query.split_once("/p")?;

        let dot_position = digits.len().checked_sub(FRACTION_DIGITS)?;
        let (seconds, fraction) = digits.split_at_checked(dot_position)?;
        if is_in_code(text, start) {
            return None;
        }

        let target_hash = message_hash(channel, &format!("{seconds}.{fraction}"));
        Some(FoundLink { range: start..rest_start + rest.len(), target_hash })
    })
}

/// Whether the byte at `position` is inside Markdown code, judging by an odd number of backticks
/// before it.
fn is_in_code(text: &str, position: usize) -> bool {
    text[..position].matches('`').count() % 2 == 1
}

/// Replaces the first `old_length` bytes of a text with `new_prefix`, unless the text would become
/// too long for a message.
fn replace_prefix(text: &mut String, old_length: usize, new_prefix: String) {
    let new_text_length = new_prefix.len() + text.len() - old_length;
    if old_length > 0 && new_text_length + FILE_LABEL_BYTES <= TEXT_BYTES_MAX {
        *text = new_prefix + &text[old_length..];
    }
}
