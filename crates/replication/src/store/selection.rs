//! Reads the messages of a room that a [`Selection`] asks for: by identity, by ID, by thread, or as
//! a page before or after a position.
//!
//! Pages have only events that the version vector `within` covers. The keys of those events *fit*.

pub use chatty_protocol::types::selection::Selection;

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::{AccountId, Mid, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::session::{Line, PAGE_LINES_MAX};

use super::annotations::AnnotationReader;
use super::execute_query::{cutoff_ms, entry_at, page};
use super::timeline::{Timeline, just_before};
use super::{StoreReader, is_retained};

/// How many identities are scanned for the messages that share an ID.
const SAME_ID_MAX: usize = 256;
/// A forward page ends after this many bytes, so that it is never cut at its start.
const FORWARD_BYTES: usize = 256 * 1024;
/// A forward page scans at most this many keys for each message that it can hold.
const SCANNED_PER_MESSAGE: usize = 10;
/// How many keys are read at once in the search for the first unread message. The search goes
/// backwards, and ends at a step without unread keys.
const UNREAD_STEP: usize = 512;
/// The most steps of that search, which is half a million messages.
const UNREAD_STEPS_MAX: usize = 1024;

/// The selected entries, oldest first, and whether there are more.
pub(super) fn select<S: StoreReader>(
    store: &S,
    room: RoomId,
    selection: &Selection,
    within: &Vector,
) -> Result<(Vec<Line>, bool), S::Error> {
    let fits = |key: Key| within.covers(key.event());
    let bounded = |limit: &u32| (*limit).clamp(1, PAGE_LINES_MAX) as usize;
    let (entries, more) = match selection {
        Selection::These(messages) => {
            (entries_of(store, messages.iter().map(|message| message.in_room(room)))?, false)
        }
        Selection::WithId(mid) => (entries_with_ids(store, room, *mid, *mid)?, false),
        Selection::WithIds(first, last) => (entries_with_ids(store, room, *first, *last)?, false),
        Selection::After { key, limit } => {
            forward_page(store, room, Timeline::whole(room), *key, bounded(limit), fits)?
        }
        Selection::Before { key, limit } => {
            page(store, room, Timeline::whole(room), *key, bounded(limit), fits)?
        }
        Selection::RoomBefore { key, limit } => {
            page(store, room, Timeline::room(room), *key, bounded(limit), fits)?
        }
        Selection::RoomAfter { key, limit } => {
            forward_page(store, room, Timeline::room(room), *key, bounded(limit), fits)?
        }
        Selection::FirstUnread { reader, since, seen, limit } => {
            let is_unread =
                |key: Key| fits(key) && !seen.covers(key.event()) && !key.origin.is_import();
            let Some(first) = first_unread(store, room, *reader, *since, is_unread)? else {
                return Ok((Vec::new(), false));
            };
            let above = just_before(first);
            forward_page(store, room, Timeline::room(room), above, bounded(limit), fits)?
        }
        Selection::Thread { root, before, limit } => {
            let thread = Timeline::thread(&root.in_room(room));
            page(store, room, thread, before.unwrap_or(Key::MAX), bounded(limit), fits)?
        }
        _ => (Vec::new(), false),
    };
    Ok((entries, more))
}

/// The messages of a room with IDs from `first` to `last`, which must be of the same millisecond.
fn entries_with_ids<S: StoreReader>(
    store: &S,
    room: RoomId,
    first: Mid,
    last: Mid,
) -> Result<Vec<Line>, S::Error> {
    // Start after the greatest possible identity with the preceding ID.
    let previous_mid = first.bits().checked_sub(1).map(Mid::new);
    let after = previous_mid.map(|mid| Identity {
        room: RoomId::new(u128::MAX),
        account: AccountId::new(u128::MAX),
        mid,
    });

    let found = store.identities(after.as_ref(), first.unix_ms(), SAME_ID_MAX)?;
    let messages = found.into_iter().map(|(identity, _)| identity);
    entries_of(store, messages.filter(|message| message.mid <= last && message.room == room))
}

/// Selects the messages of several rooms as if they were one. A page ends where any room's own page does, so it has no
/// gaps.
pub(super) fn select_merged<S: StoreReader>(
    store: &S,
    room: RoomId,
    earlier: &[RoomId],
    selection: &Selection,
    within: &Vector,
) -> Result<(Vec<Line>, bool), S::Error> {
    if let Selection::FirstUnread { limit, .. } = *selection {
        let (unread, _) = select(store, room, selection, within)?;
        let Some(first) = unread.first() else { return Ok((unread, false)) };
        let from_there = Selection::RoomAfter { key: just_before(first.key()), limit };
        return select_merged(store, room, earlier, &from_there, within);
    }

    let is_forward = matches!(selection, Selection::After { .. } | Selection::RoomAfter { .. });
    let mut entries = Vec::new();
    let mut more = false;

    // The range of keys in which no room's page has left anything out.
    let mut from = Key::MIN;
    let mut to = Key::MAX;
    for room in earlier.iter().chain([&room]) {
        let (page, is_cut) = select(store, *room, selection, within)?;
        if is_cut && is_forward {
            to = page.last().map_or(to, |last| to.min(last.key()));
        } else if is_cut {
            from = page.first().map_or(from, |first| from.max(first.key()));
        }

        more |= is_cut;
        entries.extend(
            page.into_iter().filter(|entry| entry.identity().is_some() || entry.event.is_update()),
        );
    }

    entries.retain(|entry| (from..=to).contains(&entry.key()));
    entries.sort_by_key(Line::key);

    if is_forward {
        let count = entries.len();
        let mut bytes = 0;
        entries.retain(|entry| {
            let has_space = bytes < FORWARD_BYTES;
            bytes += entry.event.cost();
            has_space
        });
        more |= entries.len() < count;
    }
    Ok((entries, more))
}

/// The retained messages with these identities, sorted by key. Deleted ones are updates.
pub(super) fn entries_of<S: StoreReader>(
    store: &S,
    messages: impl IntoIterator<Item = Identity>,
) -> Result<Vec<Line>, S::Error> {
    let mut annotations = AnnotationReader::new(store);
    let mut entries = Vec::new();
    for message in messages {
        if let Some(entry) = annotations.find(&message)?
            && is_retained(&entry.event, cutoff_ms(store, message.room)?)
        {
            entries.push(annotations.current(entry)?);
        }
    }
    entries.sort_by_key(Line::key);
    Ok(entries)
}

/// The oldest unread message after `since` that is shown in the room and is not the reader's own.
fn first_unread<S: StoreReader>(
    store: &S,
    room: RoomId,
    reader: AccountId,
    since: Key,
    is_unread: impl Fn(Key) -> bool,
) -> Result<Option<Key>, S::Error> {
    let mut below = Key::MAX;
    // The oldest unread keys so far, in ascending order. Several are kept, since the first may turn
    // out to be the reader's own message or an expired one.
    let mut oldest = Vec::new();
    for _ in 0..UNREAD_STEPS_MAX {
        let keys = store.keys_before(room, below, UNREAD_STEP)?;
        below = keys.last().copied().unwrap_or(Key::MIN);
        let mut unread: Vec<_> =
            keys.into_iter().rev().filter(|key| *key > since && is_unread(*key)).collect();
        if unread.is_empty() {
            break;
        }

        unread.append(&mut oldest);
        unread.truncate(UNREAD_STEP);
        oldest = unread;
    }

    let cutoff_ms = cutoff_ms(store, room)?;
    for key in oldest {
        let Some(entry) = entry_at(store, key)? else { continue };
        if entry.event.actor != reader && is_retained(&entry.event, cutoff_ms) {
            return Ok(Some(key));
        }
    }
    Ok(None)
}

/// Up to `limit` messages after `above`, oldest first, and whether there may be more. It scans at
/// most ten times `limit` keys.
fn forward_page<S: StoreReader>(
    store: &S,
    room: RoomId,
    timeline: Timeline,
    above: Key,
    limit: usize,
    fits: impl Fn(Key) -> bool,
) -> Result<(Vec<Line>, bool), S::Error> {
    let cutoff_ms = cutoff_ms(store, room)?;
    let mut annotations = AnnotationReader::new(store);
    let scan_max = SCANNED_PER_MESSAGE * limit;
    let keys = timeline.after(store, above, scan_max)?;
    let is_cut = keys.len() == scan_max;

    let mut entries = Vec::new();
    let mut bytes = 0;
    for key in keys.into_iter().filter(|key| fits(*key)) {
        if entries.len() >= limit || bytes >= FORWARD_BYTES {
            return Ok((entries, true));
        }

        let Some(entry) = entry_at(store, key)? else { continue };
        let entry = annotations.current(entry)?;
        if entry.event.room == room
            && entry.identity().is_some()
            && is_retained(&entry.event, cutoff_ms)
            && timeline.shows(store, &entry, cutoff_ms)?
        {
            bytes += entry.event.cost();
            entries.push(entry);
        }
    }
    Ok((entries, is_cut))
}
