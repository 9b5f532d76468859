//! Reads the messages of a room that a [`Selection`] asks for: by identity, by ID, by thread, or as
//! a page before or after a key. `execute_query.rs` calls this to answer clients' history requests.
//!
//! A *backward* page has the newest messages before a key, and a *forward* page has the oldest ones
//! after a key. Both are returned oldest first. Pages have only the events that the version vector
//! `within` covers, which are those that are synced to this server's disk.
//!
//! A message that is asked for by identity or by ID may have been deleted. It is then replaced by
//! an *update*, an entry that only reports the deletion.

pub use chatty_protocol::types::selection::Selection;

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::id::{AccountId, Mid, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::session::{Line, PAGE_LINES_MAX};

use super::annotations::AnnotationReader;
use super::execute_query::{cutoff_ms, entry_at, page as backward_page};
use super::timeline::{Timeline, just_before};
use super::{StoreReader, is_retained};

/// How many identities are scanned, in all rooms together, to find messages by their IDs.
const SCANNED_IDS_MAX: usize = 256;
/// A forward page ends after this many bytes. A page that is too large to send loses its oldest
/// entries, which would leave a gap between the requested key and a forward page.
const FORWARD_BYTES: usize = 256 * 1024;
/// A forward page scans at most this many keys for each message that it can hold.
const SCANNED_PER_MESSAGE: usize = 10;
/// How many keys one step of [`first_unread`] reads.
const UNREAD_STEP: usize = 512;
/// The most steps that [`first_unread`] takes, which covers half a million messages.
const UNREAD_STEPS_MAX: usize = 1024;

/// Returns the selected entries, oldest first, and whether more may follow in the direction of the
/// page.
pub(super) fn select<S: StoreReader>(
    store: &S,
    room: RoomId,
    selection: &Selection,
    within: &Vector,
) -> Result<(Vec<Line>, bool), S::Error> {
    let is_durable = |key: Key| within.covers(key.event());
    let page_size = |limit: &u32| (*limit).clamp(1, PAGE_LINES_MAX) as usize;
    let (entries, has_more) = match selection {
        Selection::These(messages) => {
            (entries_of(store, messages.iter().map(|message| message.in_room(room)))?, false)
        }
        Selection::WithId(mid) => (entries_with_ids(store, room, *mid, *mid)?, false),
        Selection::WithIds(first, last) => (entries_with_ids(store, room, *first, *last)?, false),
        Selection::After { key, limit } => {
            forward_page(store, room, Timeline::whole(room), *key, page_size(limit), is_durable)?
        }
        Selection::Before { key, limit } => {
            backward_page(store, room, Timeline::whole(room), *key, page_size(limit), is_durable)?
        }
        Selection::RoomBefore { key, limit } => {
            backward_page(store, room, Timeline::room(room), *key, page_size(limit), is_durable)?
        }
        Selection::RoomAfter { key, limit } => {
            forward_page(store, room, Timeline::room(room), *key, page_size(limit), is_durable)?
        }
        Selection::FirstUnread { reader, since, seen, limit } => {
            // Imported history is never unread.
            let is_unread =
                |key: Key| is_durable(key) && !seen.covers(key.event()) && !key.origin.is_import();
            let Some(first) = first_unread(store, room, *reader, *since, is_unread)? else {
                return Ok((Vec::new(), false));
            };
            let above = just_before(first);
            forward_page(store, room, Timeline::room(room), above, page_size(limit), is_durable)?
        }
        Selection::Thread { root, before, limit } => {
            let thread = Timeline::thread(&root.in_room(room));
            backward_page(
                store,
                room,
                thread,
                before.unwrap_or(Key::MAX),
                page_size(limit),
                is_durable,
            )?
        }
        // `Selection` is non-exhaustive.
        _ => (Vec::new(), false),
    };
    Ok((entries, has_more))
}

/// The messages of a room with IDs from `first` to `last`. An ID begins with a time, and both must
/// have the same millisecond.
fn entries_with_ids<S: StoreReader>(
    store: &S,
    room: RoomId,
    first: Mid,
    last: Mid,
) -> Result<Vec<Line>, S::Error> {
    // The store lists identities in ID order, after an exclusive bound. To include all with the ID
    // `first`, the bound is the greatest possible identity with the preceding ID.
    let previous_mid = first.bits().checked_sub(1).map(Mid::new);
    let after = previous_mid.map(|mid| Identity {
        room: RoomId::new(u128::MAX),
        account: AccountId::new(u128::MAX),
        mid,
    });

    let found = store.identities(after.as_ref(), first.unix_ms(), SCANNED_IDS_MAX)?;
    let messages = found.into_iter().map(|(identity, _)| identity);
    entries_of(store, messages.filter(|message| message.mid <= last && message.room == room))
}

/// Like [`select`], for a conversation that continues the history of the `earlier` rooms, such as
/// imported ones. It selects from each room, and merges the results by key.
pub(super) fn select_merged<S: StoreReader>(
    store: &S,
    room: RoomId,
    earlier: &[RoomId],
    selection: &Selection,
    within: &Vector,
) -> Result<(Vec<Line>, bool), S::Error> {
    // The first unread message is looked for in `room` alone. The page from there on is merged.
    if let Selection::FirstUnread { limit, .. } = *selection {
        let (unread, _) = select(store, room, selection, within)?;
        let Some(first) = unread.first() else { return Ok((unread, false)) };
        let from_there = Selection::RoomAfter { key: just_before(first.key()), limit };
        return select_merged(store, room, earlier, &from_there, within);
    }

    let is_forward = matches!(selection, Selection::After { .. } | Selection::RoomAfter { .. });
    let mut entries = Vec::new();
    let mut has_more = false;

    // Beyond the end of one room's page, the merged page would lack that room's messages. So it is
    // limited to the range of keys in which every room's page is complete.
    let mut complete_from = Key::MIN;
    let mut complete_to = Key::MAX;
    for source_room in earlier.iter().chain([&room]) {
        let (page, room_has_more) = select(store, *source_room, selection, within)?;
        if room_has_more {
            has_more = true;
            if is_forward {
                if let Some(newest) = page.last() {
                    complete_to = complete_to.min(newest.key());
                }
            } else if let Some(oldest) = page.first() {
                complete_from = complete_from.max(oldest.key());
            }
        }

        let is_message_or_update =
            |entry: &Line| entry.identity().is_some() || entry.event.is_update();
        entries.extend(page.into_iter().filter(is_message_or_update));
    }

    entries.retain(|entry| (complete_from..=complete_to).contains(&entry.key()));
    entries.sort_by_key(Line::key);

    if is_forward {
        let fitting = count_fitting_forward_page(&entries);
        has_more |= fitting < entries.len();
        entries.truncate(fitting);
    }
    Ok((entries, has_more))
}

/// How many of these entries a forward page can hold. The last of them may cross [`FORWARD_BYTES`].
fn count_fitting_forward_page(entries: &[Line]) -> usize {
    let mut bytes = 0;
    for (count, entry) in entries.iter().enumerate() {
        if bytes >= FORWARD_BYTES {
            return count;
        }
        bytes += entry.event.cost();
    }
    entries.len()
}

/// Reads these messages with their edits and reactions, sorted by key. Unknown and expired messages
/// are left out, and deleted ones are replaced by updates.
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

/// The key of the oldest unread message after `since` that is shown in the room and is not the
/// reader's own.
///
/// The search goes backwards from the newest message, in steps. It ends at the first step that
/// finds nothing unread.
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
    let mut oldest_unread = Vec::new();
    for _ in 0..UNREAD_STEPS_MAX {
        let newest_first = store.keys_before(room, below, UNREAD_STEP)?;
        below = newest_first.last().copied().unwrap_or(Key::MIN);
        let mut unread: Vec<_> =
            newest_first.into_iter().rev().filter(|key| *key > since && is_unread(*key)).collect();
        if unread.is_empty() {
            break;
        }

        // This step's keys are older than those found before, so they go in front.
        unread.append(&mut oldest_unread);
        unread.truncate(UNREAD_STEP);
        oldest_unread = unread;
    }

    let cutoff_ms = cutoff_ms(store, room)?;
    for key in oldest_unread {
        let Some(entry) = entry_at(store, key)? else { continue };
        if entry.event.actor != reader && is_retained(&entry.event, cutoff_ms) {
            return Ok(Some(key));
        }
    }
    Ok(None)
}

/// Up to `limit` messages of a room's `timeline` after the key `above`, oldest first, and whether
/// there may be more. Keys that `is_durable` rejects are skipped.
fn forward_page<S: StoreReader>(
    store: &S,
    room: RoomId,
    timeline: Timeline,
    above: Key,
    limit: usize,
    is_durable: impl Fn(Key) -> bool,
) -> Result<(Vec<Line>, bool), S::Error> {
    let cutoff_ms = cutoff_ms(store, room)?;
    let mut annotations = AnnotationReader::new(store);
    let scan_max = SCANNED_PER_MESSAGE * limit;
    let keys = timeline.after(store, above, scan_max)?;
    let may_have_more_keys = keys.len() == scan_max;

    let mut entries = Vec::new();
    let mut bytes = 0;
    for key in keys.into_iter().filter(|key| is_durable(*key)) {
        if entries.len() >= limit || bytes >= FORWARD_BYTES {
            return Ok((entries, true));
        }

        let Some(entry) = entry_at(store, key)? else { continue };
        // This applies edits and reactions. A deleted message becomes an update, without an
        // identity.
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
    Ok((entries, may_have_more_keys))
}
