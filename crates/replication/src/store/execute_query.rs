//! Executes a [`Query`] against a disk's contents, for both the database and the simulator's disk.
//!
//! Many queries have a version vector `within`, and return only the events that it covers. A key
//! *fits* if its event may be returned.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::Event;
use chatty_protocol::types::id::{AccountId, RoomId};
use chatty_protocol::types::time::Key;
use chatty_protocol::types::vector::Vector;
use chatty_protocol::wire::session::Line;

use super::annotations::AnnotationReader;
use super::selection::{entries_of, select, select_merged};
use super::timeline::{self, Timeline};
use super::{Query, Rows, StoreReader, activity, count, cutoff_of, is_retained, search};
use crate::store::register::RegisterKey;
use crate::store::scrub;

/// How many bytes of a log are read at once when scanning for a client's missed entries.
const SCAN_BYTES: usize = 256 * 1024;
/// The most urgent messages that are read, and the most open alerts.
const URGENT_MAX: usize = 4096;
/// The search for those ends after this many steps of [`URGENT_MAX`] keys.
const URGENT_STEPS_MAX: usize = 64;
/// A page scans at most this many steps, each with as many keys as the page can hold.
const PAGE_STEPS_MAX: usize = 10;

/// Answers a query.
///
/// # Errors
/// A read failed.
pub fn answer<S: StoreReader>(store: &S, query: &Query) -> Result<Rows, S::Error> {
    Ok(match query {
        Query::Events { log, from, to, bytes_max } => {
            Rows::Events(store.events(*log, *from, *to, *bytes_max)?)
        }
        Query::Page { room, before, limit, within } => {
            let fits = |key: Key| within.covers(key.event());
            let (entries, more) =
                page(store, *room, Timeline::whole(*room), *before, *limit, fits)?;
            Rows::Page(entries, more)
        }
        Query::Lines(messages) => Rows::Page(entries_of(store, messages.iter().copied())?, false),
        Query::Select { room, selection, within } => {
            let (entries, more) = select(store, *room, selection, within)?;
            Rows::Page(entries, more)
        }
        Query::SelectMerged { room, earlier, selection, within } => {
            let (entries, more) = select_merged(store, *room, earlier, selection, within)?;
            Rows::Page(entries, more)
        }
        Query::Activity(query) => Rows::Activity(Box::new(activity::answer(store, query)?)),
        Query::Plans(query) => Rows::Plans(Box::new(query.answer(store)?)),
        Query::Voters(message) => {
            let mut annotations = AnnotationReader::new(store).naming_voters();
            let entries =
                entries_of(store, [*message])?.into_iter().map(|entry| annotations.current(entry));
            Rows::Page(entries.collect::<Result<_, _>>()?, false)
        }
        Query::Audit(query) => Rows::Audit(query.answer(store)?),
        Query::Urgent { since_ms, within } => urgent(store, *since_ms, within)?,
        Query::Search(query) => Rows::Searched(search::scan(store, query)?),
        Query::Since { cursor, within, rooms, scan_max, bytes_max } => {
            let news = if bug!(ImportReplayed) { &**within } else { &within.without_imports() };
            since(store, cursor, news, rooms, *scan_max, *bytes_max)?
        }
        Query::Waiting { account, rooms, within, limit, bytes_max, scan_max } => {
            let budget = QueryBudget { keys: *scan_max, bytes: *bytes_max };
            waiting(store, *account, rooms, within, *limit, budget)?
        }
        Query::Scrub { at, within, rooms } => {
            Rows::Scrubbed(scrub::step(store, at, within, rooms)?)
        }
        Query::Expiring { rooms, before_ms } => {
            Rows::Expiring(super::expiring::count(store, rooms, *before_ms)?)
        }
        Query::Count { room, count } => Rows::Counted(count::advance(store, *room, count.clone())?),
        Query::Message(identity) => Rows::Message(AnnotationReader::new(store).find(identity)?),
    })
}

/// A room's retention cutoff in Unix milliseconds.
pub(super) fn cutoff_ms<S: StoreReader>(store: &S, room: RoomId) -> Result<u64, S::Error> {
    Ok(cutoff_of(store.register(&RegisterKey::Floor(room))?.as_ref()))
}

/// The event with this key as it is stored, without its annotations.
pub(super) fn entry_at<S: StoreReader>(store: &S, key: Key) -> Result<Option<Line>, S::Error> {
    let entries = store.events(key.event().log, key.seq, key.seq, 1)?;
    Ok(entries.into_iter().next().map(|entry| Line { origin: key.origin, event: entry.event }))
}

/// The newest urgent messages and open alerts, and whether open alerts were left out.
fn urgent<S: StoreReader>(store: &S, since_ms: u64, within: &Vector) -> Result<Rows, S::Error> {
    let mut messages = Vec::new();
    let mut alerts = Vec::new();
    let mut below = Key::MAX;
    for _ in 0..URGENT_STEPS_MAX {
        let mut keys = store.keys_before(timeline::urgent(), below, URGENT_MAX)?;
        keys.retain(|key| key.hlc.ms() >= since_ms);
        let Some(oldest) = keys.last() else { break };
        below = *oldest;

        for key in keys.into_iter().filter(|key| within.covers(key.event())) {
            let message = entry_at(store, key)?.and_then(|entry| entry.identity());
            for entry in entries_of(store, message)? {
                // A deleted message is read as an update.
                if entry.event.is_update() {
                    continue;
                }

                if entry.event.is_alert() {
                    // One alert beyond the limit is kept, to tell whether any were left out.
                    if alerts.len() <= URGENT_MAX && entry.event.details().open_alert().is_some() {
                        alerts.push(entry);
                    }
                } else if messages.len() < URGENT_MAX {
                    messages.push(entry);
                }
            }
        }
    }

    let has_more = alerts.len() > URGENT_MAX;
    messages.extend(alerts.into_iter().take(URGENT_MAX));
    messages.sort_by_key(Line::key);
    Ok(Rows::Page(messages, has_more))
}

/// Returns up to `limit` entries before `before` that `fits` accepts, oldest first, and whether
/// there may be more. It scans at most ten times `limit` keys to bound the work. A message that has
/// just moved to a key that does not fit yet is shown at its old key.
pub(super) fn page<S: StoreReader>(
    store: &S,
    room: RoomId,
    timeline: Timeline,
    before: Key,
    limit: usize,
    fits: impl Fn(Key) -> bool,
) -> Result<(Vec<Line>, bool), S::Error> {
    let cutoff = cutoff_ms(store, room)?;
    let mut annotations = AnnotationReader::new(store);
    let is_shown = |entry: &Line| {
        entry.event.room == room && !entry.event.is_update() && is_retained(&entry.event, cutoff)
    };

    let mut entries = Vec::new();
    let mut below = before;
    for _ in 0..PAGE_STEPS_MAX {
        if entries.len() >= limit {
            break;
        }

        let keys = timeline.before(store, below, limit)?;
        let is_last_step = keys.len() < limit;
        for key in keys {
            if entries.len() >= limit {
                // The page is full and this key is left over, so there is more.
                entries.sort_by_key(Line::key);
                return Ok((entries, true));
            }

            below = key;
            let shown_at = if fits(key) { Some(key) } else { previous_key(store, key, &fits)? };
            if let Some(key) = shown_at.filter(|key| *key < before)
                && let Some(entry) = entry_at(store, key)?
                && timeline.shows(store, &entry, cutoff)?
            {
                let entry = annotations.current(entry)?;
                if is_shown(&entry) {
                    entries.push(entry);
                }
            }
        }

        if is_last_step {
            entries.sort_by_key(Line::key);
            return Ok((entries, false));
        }
    }

    let more = !timeline.before(store, below, 1)?.is_empty();
    entries.sort_by_key(Line::key);
    Ok((entries, more))
}

/// The key that a message had before it moved to `position`: its smallest key that fits.
fn previous_key<S: StoreReader>(
    store: &S,
    position: Key,
    fits: impl Fn(Key) -> bool,
) -> Result<Option<Key>, S::Error> {
    let identity = entry_at(store, position)?.and_then(|entry| entry.identity());
    let Some(identity) = identity else { return Ok(None) };
    Ok(store.keys(&identity)?.into_iter().find(|key| fits(*key)))
}

/// How much a query may still scan and return.
struct QueryBudget {
    keys: usize,
    bytes: usize,
}

/// The entries found in one room.
struct RoomEntries {
    lines: Vec<Line>,
    /// If entries were omitted, a lower bound of their keys.
    cut_above: Option<Key>,
}

/// How many keys are read at once when scanning for unread direct messages.
const KEYS_STEP: usize = 256;

/// Answers [`Query::Waiting`]: the entries from others that an account has not seen in these rooms.
fn waiting<S: StoreReader>(
    store: &S,
    account: AccountId,
    rooms: &[(RoomId, Vector)],
    within: &Vector,
    limit: usize,
    mut left: QueryBudget,
) -> Result<Rows, S::Error> {
    let mut entries = Vec::new();
    let mut cut = Vec::new();
    for (nth, (room, seen)) in rooms.iter().enumerate() {
        // The remaining rooms share equally what the earlier ones have left of the budget.
        let rooms_left = rooms.len() - nth;
        let share = QueryBudget {
            keys: left.keys.div_ceil(rooms_left),
            bytes: left.bytes.div_ceil(rooms_left),
        };

        let is_unseen = |key: Key| within.covers(key.event()) && !seen.covers(key.event());
        let found = newest(store, *room, is_unseen, limit, share, &mut left)?;
        entries.extend(found.lines.into_iter().filter(|entry| entry.event.actor != account));
        if let Some(key) = found.cut_above {
            cut.push((*room, key));
        }
    }

    entries.sort_by_key(Line::key);
    Ok(Rows::Waiting(entries, cut))
}

/// The newest entries of a room that `fits` accepts, up to `limit` and the room's share of bytes.
/// One entry may exceed that share if the total budget allows. The scan stops at the room's share
/// of keys. The first page of the room's history shows the rest.
fn newest<S: StoreReader>(
    store: &S,
    room: RoomId,
    fits: impl Fn(Key) -> bool,
    limit: usize,
    share: QueryBudget,
    left: &mut QueryBudget,
) -> Result<RoomEntries, S::Error> {
    let mut found = RoomEntries { lines: Vec::new(), cut_above: None };
    let mut fitting = Vec::new();
    let mut below = Key::MAX;
    let mut keys_left = share.keys;
    while fitting.len() < limit && keys_left > 0 {
        let step = KEYS_STEP.min(keys_left);
        let keys = Timeline::whole(room).before(store, below, step)?;
        keys_left -= keys.len().min(keys_left);
        left.keys -= keys.len().min(left.keys);
        let is_last_step = keys.len() < step;
        below = keys.last().copied().unwrap_or(below);
        fitting.extend(keys.into_iter().filter(|key| fits(*key)));
        if is_last_step {
            break;
        }
    }

    fitting.truncate(limit);
    let mut bytes = 0;
    let mut annotations = AnnotationReader::new(store);
    for key in &fitting {
        if left.bytes == 0 || bytes >= share.bytes {
            found.cut_above = fitting.last().copied();
            break;
        }
        if let Some(entry) = entry_at(store, *key)? {
            let entry = annotations.current(entry)?;
            bytes += entry.event.cost();
            left.bytes = left.bytes.saturating_sub(entry.event.cost());
            found.lines.push(entry);
        }
    }
    Ok(found)
}

/// Answers [`Query::Since`]: what a reconnecting client has missed in its rooms after its cursor.
fn since<S: StoreReader>(
    store: &S,
    cursor: &Vector,
    within: &Vector,
    rooms: &BTreeSet<RoomId>,
    scan_max: usize,
    bytes_max: usize,
) -> Result<Rows, S::Error> {
    if within.ahead_of(cursor) > scan_max as u64 {
        return too_far(store, cursor, within);
    }

    let mut cutoffs: BTreeMap<RoomId, u64> = BTreeMap::new();
    for room in rooms {
        cutoffs.insert(*room, cutoff_ms(store, *room)?);
    }

    let is_current =
        |event: &Event| cutoffs.get(&event.room).is_some_and(|ms| is_retained(event, *ms));
    let mut annotations = AnnotationReader::new(store);
    let mut timeline_entries = Vec::new();
    let mut bytes = 0;
    for (log, upto) in within.iter() {
        // The cursor comes from a client and is untrusted.
        let mut from = cursor.upto(log).saturating_add(1);
        while from <= upto {
            let entries = store.events(log, from, upto, SCAN_BYTES)?;
            let Some(last) = entries.last() else { break };
            from = last.event.seq.saturating_add(1);

            for entry in entries.into_iter().filter(|entry| is_current(&entry.event)) {
                let timeline_entry = Line { origin: log.origin, event: entry.event };
                if bug!(CursorAsPosition) && is_below(store, cursor, &timeline_entry)? {
                    continue;
                }
                if is_delivered_as_alias(store, cursor, within, &timeline_entry)? {
                    continue;
                }

                // The client gets the updates that an annotation causes, but not the annotation.
                let mut events = timeline_entry.event.updates(timeline_entry.key());
                events.retain(|update| is_current(update) && !bug!(ReplaySkipsUpdates));
                if timeline_entry.event.annotation().is_none() {
                    events.push(timeline_entry.event);
                }

                for event in events {
                    let timeline_entry = annotations.current(Line { origin: log.origin, event })?;
                    bytes += timeline_entry.event.cost();
                    timeline_entries.push(timeline_entry);
                }
            }

            if bytes > bytes_max {
                return too_far(store, cursor, within);
            }
        }
    }
    timeline_entries.sort_by_key(Line::key);
    Ok(Rows::Since(timeline_entries))
}

/// The answer for a client that is too far behind. It has a key below which nothing is missing.
fn too_far<S: StoreReader>(store: &S, cursor: &Vector, within: &Vector) -> Result<Rows, S::Error> {
    // Timestamps increase within a log, so its first missing event bounds all the others.
    let mut least = Key::MAX;
    for (log, upto) in within.iter() {
        let next = cursor.upto(log).saturating_add(1);
        if next <= upto
            && let Some(entry) = store.events(log, next, next, 1)?.first()
        {
            least = least.min(entry.event.key(log.origin));
        }
    }
    Ok(Rows::TooFar(least))
}

/// Whether an entry sorts before some event of a cursor.
fn is_below<S: StoreReader>(
    store: &S,
    cursor: &Vector,
    timeline_entry: &Line,
) -> Result<bool, S::Error> {
    for (log, upto) in cursor.iter() {
        let newest = store.events(log, upto, upto, 1)?;
        if newest.iter().any(|entry| timeline_entry.key() < entry.event.key(log.origin)) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a client with this cursor already has the message under another key, or will receive it
/// under a smaller one.
fn is_delivered_as_alias<S: StoreReader>(
    store: &S,
    cursor: &Vector,
    within: &Vector,
    entry: &Line,
) -> Result<bool, S::Error> {
    let Some(identity) = entry.identity() else { return Ok(false) };
    let key = entry.key();
    let was_delivered = |other: &Key| {
        cursor.covers(other.event()) || (*other < key && within.covers(other.event()))
    };
    Ok(store.keys(&identity)?.iter().filter(|other| **other != key).any(was_delivered))
}
