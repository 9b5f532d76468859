//! Points links to Slack's messages at the imported ones.

use std::collections::HashMap;
use std::io;
use std::ops::Range;

use chatty_archive::{Archive, record};
use chatty_core::event::{Identity, TEXT_BYTES_MAX};

use super::convert::hash;

const PATH: &str = ".slack.com/archives/";
/// The digits of a message's ID that are fractions of a second.
const FRACTION_DIGITS: usize = 6;
/// What a text must leave free for its file's label.
const LABEL_BYTES: usize = 512;

/// The linked messages by [`hash`], with their identities once they are converted. A link is newer than its message.
pub(super) struct Links(HashMap<u128, Option<Identity>>);

/// Each link to a message outside code, with the hash of that message.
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
    pub(super) fn find(archive: &Archive) -> io::Result<Self> {
        let mut linked = HashMap::new();
        for record in
            archive.messages().take_while(|_| archive.catalog().source.starts_with("slack"))
        {
            let record = record.map_err(|error| io::Error::other(error.to_string()))?;
            linked.extend(links_in(&record.text).map(|(_, key)| (key, None)));
        }
        Ok(Self(linked))
    }

    pub(super) fn observe(&mut self, record: &record::Message, identity: Identity) {
        if let Some(target) = self.0.get_mut(&hash(&record.room, &record.id)) {
            *target = Some(identity);
        }
    }

    /// A link that has no label gets its old address as one.
    pub(super) fn rewrite(&self, text: &mut String) {
        let (mut out, mut copied) = (String::new(), 0);
        for (range, key) in links_in(text) {
            let Some(Identity { room, account, mid }) = self.0.get(&key).copied().flatten() else {
                continue;
            };
            let Some(before) = text.get(copied..range.start).filter(|it| !it.ends_with('[')) else {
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
        if copied > 0 && out.len() + text.len() - copied + LABEL_BYTES <= TEXT_BYTES_MAX {
            *text = out + &text[copied..];
        }
    }
}
