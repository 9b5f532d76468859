//! Comparing a client's cached messages with the server's.

use super::*;
use crate::chat::features::timeline::compare::{
    ChangedRanges, CompareMessages, MessageRange, RANGE_ENTRIES_MAX, RANGES_MAX, digest,
};
use crate::types::time::Key;

impl Lobby {
    /// The messages as a client would cache them.
    fn cached(&mut self) -> Vec<Line> {
        let selection = Selection::Before { key: Key::MAX, limit: 500 };
        let items = self.submit(self.bob, &ReadMessages::new(RoomId::public("lobby"), selection));
        let page = items.iter().find_map(|item| match &**item {
            Item::Page(page) => Some(page.lines.clone()),
            _ => None,
        });
        page.unwrap()
    }

    fn compare(&mut self, ranges: &[MessageRange]) -> Vec<bool> {
        let items = self.submit(self.bob, &CompareMessages::new(ranges.to_vec()));
        assert!(matches!(items.last().map(|item| &**item), Some(Item::Done(_))), "{items:?}");
        updates_of::<ChangedRanges>(&items).remove(0).is_changed
    }
}

fn range(from: Key, lines: &[Line]) -> MessageRange {
    MessageRange::new(RoomId::public("lobby"), from, None, true, digest(lines))
}

#[test]
fn every_change_to_a_message_changes_its_range_and_no_later_one() {
    let changes: [fn(&mut Lobby, Identity); 3] = [
        |lobby, message| drop(lobby.submit(lobby.ann, &EditMessage::new(message, "tea".into()))),
        |lobby, message| drop(lobby.submit(lobby.ann, &React::new(message, "👍".into(), true))),
        |lobby, message| drop(lobby.submit(lobby.ann, &DeleteMessage::new(message))),
    ];
    for (nth, change) in changes.into_iter().enumerate() {
        let mut lobby = lobby();
        let first = lobby.send(lobby.ann, 1, "tee", None);
        lobby.send(lobby.ann, 2, "soup", None);
        let lines = lobby.cached();
        let last = &lines[lines.len() - 1..];
        let ranges = [range(Key::MIN, &lines), range(last[0].key(), last)];
        assert_eq!(lobby.compare(&ranges), [false, false]);
        change(&mut lobby, first);
        assert_eq!(lobby.compare(&ranges), [true, false], "change {nth}");
    }
}

#[test]
fn new_message_changes_only_a_range_that_reaches_it() {
    let mut lobby = lobby();
    lobby.send(lobby.ann, 1, "tea", None);
    let lines = lobby.cached();
    lobby.send(lobby.ann, 2, "soup", None);
    let before = lobby.cached().last().map(Line::key);
    let whole = range(Key::MIN, &lines);
    let older = MessageRange::new(whole.room, Key::MIN, before, false, whole.digest);
    assert_eq!(lobby.compare(&[whole, older]), [true, false]);
}

#[test]
fn range_that_is_too_long_to_read_or_not_readable_counts_as_changed() {
    let mut lobby = lobby();
    for id in 0..=RANGE_ENTRIES_MAX {
        lobby.send(lobby.ann, u128::from(id) + 1, "tea", None);
    }
    let read = &lobby.cached()[..RANGE_ENTRIES_MAX as usize];
    let of_others = RoomId::direct(lobby.ann.account, AccountId::new(7));
    let hidden = MessageRange::new(of_others, Key::MIN, None, true, digest([]));
    assert_eq!(lobby.compare(&[range(Key::MIN, read), hidden]), [true, true]);
    let too_many = CompareMessages::new(vec![hidden; RANGES_MAX + 1]);
    assert_eq!(lobby.refusal(lobby.bob, &too_many), Some(Code::Invalid));
}
