//! Derives a message's [`Notes`] from its record: the votes in its poll, and its link preview.
//!
//! Each note is stored as a reaction whose name no emoji can have. See [`MessageNote`].

use std::collections::BTreeMap;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{AccountId, Mid};
use chatty_protocol::types::message::{Edit, Reaction};
use chatty_protocol::types::note::{MessageNote, Notes};

use super::{AnnotationReader, StoredReaction};
use crate::store::StoreReader;

/// A user's vote in a poll.
struct Vote<'a> {
    account: AccountId,
    nick: &'a str,
    mid: Mid,
    /// One bit for each chosen option.
    choices: u16,
}

impl<S: StoreReader> AnnotationReader<'_, S> {
    pub(super) fn notes(
        &mut self,
        stored: &[StoredReaction],
        edit: Option<&Edit>,
    ) -> Result<Notes, S::Error> {
        let closings = parse_notes(stored).filter(|(_, note)| *note == MessageNote::Close);
        let closed = closings.map(|(reaction, _)| reaction.key).min();

        // The reactions are in ID order, so a later vote or preview replaces an earlier one.
        let mut notes = Notes::default();
        let mut latest = BTreeMap::new();
        for (reaction, note) in parse_notes(stored) {
            let account = reaction.account;
            let is_late = closed.is_some_and(|closed| closed < reaction.key);
            match note {
                MessageNote::Vote(..) if is_late && !bug!(LateVoteCounts) => {}
                MessageNote::Vote(choices, _) if self.erasure(account)?.is_none() => {
                    let vote = Vote { account, nick: &reaction.nick, mid: reaction.mid, choices };
                    latest.insert(account, vote);
                }
                MessageNote::Preview(page) => {
                    // An edit that removes the link also hides its preview.
                    notes.preview = page
                        .filter(|page| edit.is_none_or(|edit| edit.text.contains(&page.link)))
                        .map(Box::new);
                }
                _ => {}
            }
        }

        let mut votes: Vec<_> = latest.into_values().filter(|vote| vote.choices != 0).collect();
        votes.sort_by_key(|vote| vote.mid);

        // List the voters of each option, up to the last option that anyone has chosen.
        let chosen = votes.iter().fold(0_u16, |all, vote| all | vote.choices);
        for option in 0..u16::BITS - chosen.leading_zeros() {
            let for_option = votes.iter().filter(|vote| (vote.choices >> option) & 1 == 1);
            let users = for_option.map(|vote| (vote.account, vote.nick));
            notes.votes.push(Reaction::naming(self.voters_named, "", users));
        }

        notes.voters = u32::try_from(votes.len()).unwrap_or(u32::MAX);
        notes.is_closed = closed.is_some();
        Ok(notes)
    }
}

/// The reactions that stand for notes, each with its note.
fn parse_notes(stored: &[StoredReaction]) -> impl Iterator<Item = (&StoredReaction, MessageNote)> {
    stored.iter().filter_map(|reaction| Some((reaction, MessageNote::parse(&reaction.emoji)?)))
}
