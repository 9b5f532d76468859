//! Derives a message's [`Notes`] from its record: the result of its poll, and its link preview.
//!
//! A *note* is a vote, the closing of a poll, or a link preview. Each is stored among the message's
//! reactions, encoded in a name that no emoji can have. See [`MessageNote`].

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
    /// The vote's ID, by which voters are listed.
    mid: Mid,
    /// One bit for each chosen option.
    choices: u16,
}

impl<S: StoreReader> AnnotationReader<'_, S> {
    /// Evaluates the notes among a message's stored reactions. `edit` is its latest edit, if any.
    pub(super) fn notes(
        &mut self,
        stored: &[StoredReaction],
        edit: Option<&Edit>,
    ) -> Result<Notes, S::Error> {
        let closings = parse_notes(stored).filter(|(_, note)| *note == MessageNote::Close);
        let closed_at = closings.map(|(reaction, _)| reaction.key).min();

        // The reactions are in ID order, so a later vote or preview replaces an earlier one.
        let mut notes = Notes::default();
        let mut latest_votes = BTreeMap::new();
        for (reaction, note) in parse_notes(stored) {
            let account = reaction.account;
            let is_after_closing = closed_at.is_some_and(|closed_at| closed_at < reaction.key);
            match note {
                MessageNote::Vote(choices, _) => {
                    if is_after_closing && !bug!(LateVoteCounts) {
                        continue;
                    }
                    if self.erasure(account)?.is_some() {
                        continue;
                    }

                    let vote = Vote { account, nick: &reaction.nick, mid: reaction.mid, choices };
                    latest_votes.insert(account, vote);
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

        // A vote without choices withdraws the user's earlier vote.
        let mut votes: Vec<_> =
            latest_votes.into_values().filter(|vote| vote.choices != 0).collect();
        votes.sort_by_key(|vote| vote.mid);

        // List the voters of each option, up to the last option that anyone has chosen.
        let chosen_by_anyone = votes.iter().fold(0_u16, |chosen, vote| chosen | vote.choices);
        let option_count = u16::BITS - chosen_by_anyone.leading_zeros();
        for option in 0..option_count {
            let for_option = votes.iter().filter(|vote| (vote.choices >> option) & 1 == 1);
            let users = for_option.map(|vote| (vote.account, vote.nick));

            // An option's voters are sent in the form of a reaction, of which the first few users
            // are listed by name.
            let no_emoji = "";
            notes.votes.push(Reaction::naming(self.voters_named, no_emoji, users));
        }

        notes.voters = u32::try_from(votes.len()).unwrap_or(u32::MAX);
        notes.is_closed = closed_at.is_some();
        Ok(notes)
    }
}

/// The reactions that stand for notes, each with its note.
fn parse_notes(stored: &[StoredReaction]) -> impl Iterator<Item = (&StoredReaction, MessageNote)> {
    stored.iter().filter_map(|reaction| Some((reaction, MessageNote::parse(&reaction.emoji)?)))
}
