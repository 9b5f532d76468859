//! Tests of a conversation's timeline.

use chatty_protocol::id::Origin;
use chatty_protocol::time::Hlc;

use super::*;

const ANN: AccountId = AccountId::new(1);

fn key(at: u64) -> Key {
    Key { hlc: Hlc::from_bits(at), origin: Origin::new(1), seq: at }
}

fn entry(id: u64, mid: Option<u128>) -> RawEntry {
    RawEntry {
        id: EntryId(id),
        kind: EntryKind::Message,
        who: Some((ANN, "ann".into())),
        mid: mid.map(Mid::new),
        ..RawEntry::default()
    }
}

fn ids(window: &Window<'_>) -> Vec<u64> {
    window.lines.iter().map(|entry| entry.id.0).collect()
}

fn lines(count: u64) -> Timeline {
    let mut timeline = Timeline::default();
    for n in 1..=count {
        assert!(timeline.insert(key(n), entry(n, Some(n.into()))));
    }
    timeline
}

#[test]
fn entries_are_ordered_by_key_with_outgoing_last() {
    let mut timeline = Timeline::default();
    timeline.push_outgoing(Ticket(1), entry(9, None));
    for at in [5, 2, 7] {
        timeline.insert(key(at), entry(at, Some(at.into())));
    }
    assert_eq!(ids(&timeline.window(10, None, |_| true)), [2, 5, 7, 9]);
}

#[test]
fn moved_message_appears_once_with_original_id() {
    let mut lines = lines(3);
    assert!(!lines.insert(key(9), entry(50, Some(1))));
    assert_eq!(ids(&lines.window(10, None, |_| true)), [2, 3, 1]);
}

#[test]
fn note_stays_after_entry_it_followed() {
    let mut lines = lines(2);
    lines.note(entry(10, None));
    lines.note(entry(11, None));
    lines.insert(key(3), entry(3, Some(3)));
    assert_eq!(ids(&lines.window(10, None, |_| true)), [1, 2, 10, 11, 3]);
}

#[test]
fn window_reports_older_and_newer_entries() {
    let lines = lines(9);
    let window = lines.window(3, Some(EntryId(5)), |entry| entry.id != EntryId(4));
    assert_eq!(
        (ids(&window), window.older, window.newer),
        (vec![2, 3, 5], HistoryState::Loaded, 4)
    );
    let window = lines.window(9, None, |_| true);
    assert_eq!((window.older, window.newer), (HistoryState::Unloaded, 0));
}

#[test]
fn trim_evicts_far_end() {
    let mut near = lines(9);
    near.trim(4, KeepEnd::Newest);
    assert_eq!(ids(&near.window(9, None, |_| true)), [6, 7, 8, 9]);
    let mut far = lines(9);
    far.trim(4, KeepEnd::Oldest);
    far.insert_live(key(20), entry(20, Some(20)));
    assert_eq!(ids(&far.window(9, None, |_| true)), [1, 2, 3, 4], "no hole that nobody sees");
    assert_eq!((far.ids.len(), far.by_identity.len()), (4, 4));
}

#[test]
fn clear_keeps_notes() {
    let mut lines = lines(3);
    lines.note(entry(10, None));
    lines.clear();
    assert_eq!(ids(&lines.window(9, None, |_| true)), [10]);
}

#[test]
fn late_entry_before_loaded_range_waits_for_its_page() {
    let mut lines = lines(3);
    lines.trim(2, KeepEnd::Newest);
    assert!(lines.insert_live(key(1), entry(9, Some(9))));
    assert_eq!(ids(&lines.window(9, None, |_| true)), [2, 3]);
    lines.set_above(OlderEntries::Nothing);
    lines.insert_live(key(1), entry(9, Some(9)));
    assert_eq!(ids(&lines.window(9, None, |_| true)), [9, 2, 3]);
}

#[test]
fn early_notes_move_after_first_entry() {
    let mut timeline = Timeline::default();
    timeline.note(entry(10, None));
    timeline.note(entry(11, None));
    timeline.insert(key(1), entry(1, Some(1)));
    timeline.lower_notes();
    assert_eq!(ids(&timeline.window(10, None, |_| true)), [1, 10, 11]);
}

#[test]
fn newest_page_replaces_older_entries_and_keeps_later_ones() {
    let newest = |lines: [u64; 2]| lines.map(|at| (key(at), entry(at, Some(at.into())))).to_vec();
    let mut lines = lines(9);
    lines.trim(3, KeepEnd::Oldest);
    lines.set_below(NewerEntries::Loading);
    lines.insert_live(key(22), entry(22, Some(22)));
    lines.replace_newest(newest([20, 21]), OlderEntries::Unloaded);
    assert_eq!(ids(&lines.window(9, None, |_| true)), [20, 21, 22]);
    // These are all that the server has.
    lines.replace_newest(newest([22, 23]), OlderEntries::Nothing);
    assert_eq!(ids(&lines.window(9, None, |_| true)), [20, 21, 22, 23]);
}
