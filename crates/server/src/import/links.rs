//! Points links to the messages of Slack or another chatty at the imported ones.

use std::collections::HashMap;
use std::io;
use std::ops::Range;

use chatty_archive::additions::ExportedContent;
use chatty_archive::{Archive, record};
use chatty_core::event::{Identity, TEXT_BYTES_MAX};
use chatty_core::types::message_link;

use super::convert::hash;

const PATH: &str = ".slack.com/archives/";
/// The digits of a message's ID that are fractions of a second.
const FRACTION_DIGITS: usize = 6;
/// What a text must leave free for its file's label.
const LABEL_BYTES: usize = 512;

pub(super) struct Links {
    /// The linked messages by [`hash`], with their identities once they are converted. A link is newer than its message.
    targets: HashMap<u128, Option<Identity>>,
    web_address: String,
}

/// Each link to a message of chatty outside code, with the hash that it has in an export.
fn own_links_in(text: &str) -> impl Iterator<Item = (Range<usize>, u128)> {
    text.match_indices("#message/").filter_map(|(at, _)| {
        let link = text[at + 1..]
            .split(|c: char| !c.is_ascii_alphanumeric() && !"/-".contains(c))
            .next()?;
        let Identity { room, account, mid } = message_link::parse(link)?;
        let address = text[..at].rsplit(|c: char| c.is_whitespace() || "(<".contains(c)).next()?;
        let start = address.find("http").map_or(at, |offset| at - address.len() + offset);
        let is_code = text[..start].matches('`').count() % 2 == 1;
        (!is_code).then(|| {
            (start..at + 1 + link.len(), hash(&room.to_string(), &format!("{account}/{mid}")))
        })
    })
}

/// Each link to a message of Slack outside code, with the hash of that message.
fn links_in(text: &str) -> impl Iterator<Item = (Range<usize>, u128)> {
    text.match_indices(PATH).filter_map(|(at, _)| {
        let start = text[..at]
            .rfind("https://")
            .filter(|start| !text[start + 8..at].contains(['/', ' ']))?;
        let path = text[at + PATH.len()..].split(|c: char| c.is_whitespace() || c == ')').next()?;
        let path = path.trim_end_matches(|c: char| !c.is_ascii_alphanumeric());
        let (channel, digits) = path.split('?').next()?.split_once("/p")?;
        let (seconds, fraction) =
            digits.split_at_checked(digits.len().checked_sub(FRACTION_DIGITS)?)?;
        let is_code = text[..start].matches('`').count() % 2 == 1;
        (!is_code).then(|| {
            (start..at + PATH.len() + path.len(), hash(channel, &format!("{seconds}.{fraction}")))
        })
    })
}

impl Links {
    pub(super) fn find(archive: &Archive, web_address: String) -> io::Result<Self> {
        let mut targets = HashMap::new();
        let mut records = archive.messages();
        let can_have_links = !archive.catalog().source.starts_with("mattermost");
        while can_have_links && let Some(next) = records.next_with_additions() {
            let (record, additions) = next.map_err(|error| io::Error::other(error.to_string()))?;
            targets.extend(
                links_in(&record.text)
                    .chain(own_links_in(&record.text))
                    .map(|(_, key)| (key, None)),
            );
            if let Some(ExportedContent::Forward { room, message }) = additions.content {
                targets.insert(hash(&room, &message), None);
            }
        }
        Ok(Self { targets, web_address })
    }

    pub(super) fn web_address(&self) -> &str {
        self.web_address.trim_end_matches('/')
    }

    /// The imported message with this [`hash`].
    pub(super) fn target(&self, key: u128) -> Option<Identity> {
        *self.targets.get(&key)?
    }

    pub(super) fn observe(&mut self, record: &record::Message, identity: Identity) {
        if let Some(target) = self.targets.get_mut(&hash(&record.room, &record.id)) {
            *target = Some(identity);
        }
    }

    pub(super) fn rewrite(&self, text: &mut String) {
        let mut rewritten = String::new();
        let mut copied = 0;
        for (range, key) in own_links_in(text) {
            if let Some(target) = self.target(key)
                && let Some(before) = text.get(copied..range.start)
            {
                let link = if text[range.start..].starts_with('#') {
                    format!("#{}", message_link::format(target))
                } else {
                    message_link::url(self.web_address(), target)
                };
                rewritten.extend([before, &link]);
                copied = range.end;
            }
        }
        replace_start(text, copied, rewritten);
        self.rewrite_slack(text);
    }

    /// A link that has no label gets its old address as one.
    fn rewrite_slack(&self, text: &mut String) {
        let mut out = String::new();
        let mut copied = 0;
        for (range, key) in links_in(text) {
            let Some(Identity { room, account, mid }) = self.target(key) else {
                continue;
            };
            let Some(before) =
                text.get(copied..range.start).filter(|before| !before.ends_with('['))
            else {
                continue;
            };

            let target = format!("#message/{room}/{account}/{mid}");
            let link = if before.ends_with("](") {
                target
            } else {
                format!("[{}]({target})", &text[range.clone()])
            };
            out.extend([before, &link]);
            copied = range.end;
        }
        replace_start(text, copied, out);
    }
}

/// Replaces the first bytes of a text, unless it would become too long.
fn replace_start(text: &mut String, bytes: usize, start: String) {
    if bytes > 0 && start.len() + text.len() - bytes + LABEL_BYTES <= TEXT_BYTES_MAX {
        *text = start + &text[bytes..];
    }
}
