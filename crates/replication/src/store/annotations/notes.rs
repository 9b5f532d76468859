//! Derives a message's [`Notes`] from its record.

use std::collections::BTreeMap;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::message::{Edit, Reaction};
use chatty_protocol::types::note::{MessageNote, Notes};

use super::{AnnotationReader, StoredReaction};
use crate::store::StoreReader;

impl<S: StoreReader> AnnotationReader<'_, S> {
    pub(super) fn notes(
        &mut self,
        stored: &[StoredReaction],
        edit: Option<&Edit>,
    ) -> Result<Notes, S::Error> {
        let all = || {
            stored
                .iter()
                .filter_map(|reaction| Some((reaction, MessageNote::parse(&reaction.emoji)?)))
        };

        let closed =
            all().filter(|(_, note)| *note == MessageNote::Close).map(|(by, _)| by.key).min();
        let mut notes = Notes::default();
        let mut latest = BTreeMap::new();
        for (by, note) in all() {
            match note {
                MessageNote::Vote(..)
                    if closed.is_some_and(|closed| closed < by.key) && !bug!(LateVoteCounts) => {}
                MessageNote::Vote(choices, _) if self.erasure(by.account)?.is_none() => {
                    latest.insert(by.account, (by.mid, choices, by.nick.as_str()));
                }
                MessageNote::Preview(page) => {
                    notes.preview = page
                        .filter(|page| edit.is_none_or(|edit| edit.text.contains(&page.link)))
                        .map(Box::new);
                }
                _ => {}
            }
        }

        let mut votes: Vec<_> =
            latest.into_iter().filter(|(_, (_, choices, _))| *choices != 0).collect();
        votes.sort_by_key(|(_, (mid, ..))| *mid);

        let chosen = votes.iter().fold(0, |all, (_, (_, choices, _))| all | choices);
        for option in 0..u16::BITS - chosen.leading_zeros() {
            let users = votes.iter().filter(|(_, (_, choices, _))| choices >> option & 1 == 1);
            notes.votes.push(Reaction::naming(
                self.voters_named,
                "",
                users.map(|(user, (.., nick))| (*user, *nick)),
            ));
        }

        notes.voters = u32::try_from(votes.len()).unwrap_or(u32::MAX);
        notes.is_closed = closed.is_some();
        Ok(notes)
    }
}
