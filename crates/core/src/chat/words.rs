//! Ephemeral events, which servers exchange and never persist: [`Words`].
//!
//! Each kind has a number that is never reused. A server skips the kinds that it does not know.

use crate::chat::{Chat, addresses, aways, lately, listeners, marks};
use crate::node::Node;
use crate::types::id::{LinkId, Slot};
use crate::types::time::Now;
use crate::wire::frame::{Frame, WORDS_MAX, Word, Words};

/// The maximum size of the events in one frame, unless a single event is larger.
const WORDS_BYTES_MAX: usize = 128 * 1024;
/// The size of an event in bytes, excluding its payload.
const WORD_BYTES: usize = 40;

impl Chat {
    /// Handles an ephemeral event from another server.
    pub(crate) fn on_word(&mut self, node: &mut Node, now: Now, slot: &Slot, word: Word) {
        match word.number {
            marks::WORD => self.read_elsewhere(node, now, &word),
            aways::AWAY => {
                if let Ok(said) = postcard::from_bytes(&word.what) {
                    self.away_said(node, word.account, said);
                }
            }
            lately::LATELY => self.lately.hear(now.wall_ms, &word),
            addresses::WORD => {
                if let Ok(seen) = postcard::from_bytes(&word.what) {
                    self.addresses.hear(word.account, seen);
                }
            }
            listeners::WORD => self.listeners.receive(slot, &word),
            _ => {
                // A kind from a newer server.
            }
        }
    }

    /// Broadcasts the events collected in `Chat::ephemeral_outbox`.
    pub(crate) fn send_words(&mut self, node: &mut Node, links: &[LinkId]) {
        let words = std::mem::take(&mut self.words);
        if !links.is_empty() {
            send(node, links, words);
        }
    }

    /// Sends the current ephemeral state to a newly linked server.
    pub(crate) fn greet(&self, node: &mut Node, link: LinkId) {
        let people = self.marks.unwritten().chain(self.aways.words()).chain(self.lately.words());
        let own = self.listeners.word(&node.config.me.slot);
        send(node, &[link], people.chain(self.addresses.words()).chain(own).collect());
    }
}

fn send(node: &mut Node, links: &[LinkId], words: Vec<Word>) {
    for words in frames(words) {
        node.broadcast.send_presence(links.to_vec(), Frame::Words(Words { words }));
    }
}

/// Splits events into frames.
fn frames(words: Vec<Word>) -> Vec<Vec<Word>> {
    let mut frames: Vec<Vec<Word>> = Vec::new();
    let mut bytes = 0;
    for word in words {
        bytes += WORD_BYTES + word.what.len();
        match frames.last_mut() {
            Some(frame) if frame.len() < WORDS_MAX && bytes <= WORDS_BYTES_MAX => frame.push(word),
            _ => {
                bytes = WORD_BYTES + word.what.len();
                frames.push(vec![word]);
            }
        }
    }
    frames
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::id::{AccountId, RoomId};

    #[test]
    fn events_are_split_into_bounded_frames() {
        let word = |bytes: usize| {
            let (account, room, what) = (AccountId::new(1), RoomId::new(2), vec![0; bytes]);
            Word { account, room, number: 1, what }
        };
        let lengths =
            |words: Vec<Word>| -> Vec<usize> { frames(words).iter().map(Vec::len).collect() };
        assert_eq!(lengths(Vec::new()), []);
        assert_eq!(lengths(vec![word(0); 2 * WORDS_MAX + 1]), [WORDS_MAX, WORDS_MAX, 1]);
        let half = WORDS_BYTES_MAX / 2 - WORD_BYTES;
        assert_eq!(lengths(vec![word(half); 3]), [2, 1]);
        assert_eq!(lengths(vec![word(1), word(3 * half), word(1)]), [1, 1, 1]);
    }
}
