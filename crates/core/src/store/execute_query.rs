//! Executes queries against a disk's contents.

use std::collections::{BTreeMap, BTreeSet};

use super::annotations::AnnotationReader;
use super::selection::{lines_of, select};
use super::{Query, Rows, View, count, cutoff_of, is_retained, search};
use crate::bugs::bug;
use crate::store::register::RegisterKey;
use crate::store::scrub;
use crate::types::event::Event;
use crate::types::id::RoomId;
use crate::types::time::Key;
use crate::types::vector::Vector;
use crate::wire::session::Line;

/// How many bytes of a log are read at once when scanning for a client's missed entries.
const SCAN_BYTES: usize = 256 * 1024;

/// Answers a query.
///
/// # Errors
/// Any error of the view.
pub fn answer<V: View>(view: &V, query: &Query) -> Result<Rows, V::Error> {
    Ok(match query {
        Query::Events { log, from, to, bytes_max } => {
            Rows::Events(view.events(*log, *from, *to, *bytes_max)?)
        }
        Query::Page { room, before, limit, within } => {
            let (lines, more) =
                page(view, (*room, *room), *before, *limit, |key| within.covers(key.event()))?;
            Rows::Page(lines, more)
        }
        Query::Lines(messages) => Rows::Page(lines_of(view, messages.iter().copied())?, false),
        Query::Select { room, selection, within } => select(view, *room, selection, within)?,
        Query::Search(query) => Rows::Searched(search::scan(view, query)?),
        Query::Since { cursor, within, rooms, scan_max, bytes_max } => {
            let news = if bug!(ImportReplayed) { &**within } else { &within.without_imports() };
            since(view, cursor, news, rooms, (*scan_max, *bytes_max))?
        }
        Query::Waiting { account, rooms, within, limit, bytes_max, scan_max } => {
            let mut left = QueryBudget { keys: *scan_max, bytes: *bytes_max };
            let share = |left: usize, nth: usize| left.div_ceil(rooms.len() - nth);
            let (mut waiting, mut cut) = (Vec::new(), Vec::new());
            for (nth, (room, seen)) in rooms.iter().enumerate() {
                let unseen = |key: Key| within.covers(key.event()) && !seen.covers(key.event());
                let of = QueryBudget { keys: share(left.keys, nth), bytes: share(left.bytes, nth) };
                let found = newest(view, *room, unseen, *limit, of, &mut left)?;
                let others = found.lines.into_iter().filter(|line| line.event.actor != *account);
                waiting.extend(others);
                cut.extend(found.cut_above.map(|key| (*room, key)));
            }
            waiting.sort_by_key(Line::key);
            Rows::Waiting(waiting, cut)
        }
        Query::Scrub { at, within, rooms } => Rows::Scrubbed(scrub::step(view, at, within, rooms)?),
        Query::Count { room, count } => Rows::Counted(count::advance(view, *room, count.clone())?),
        Query::Message(identity) => Rows::Message(AnnotationReader::new(view).find(identity)?),
    })
}

/// A room's retention cutoff in Unix milliseconds.
pub(super) fn cutoff_ms<V: View>(view: &V, room: RoomId) -> Result<u64, V::Error> {
    Ok(cutoff_of(view.register(&RegisterKey::Floor(room))?.as_ref()))
}

pub(super) fn line<V: View>(view: &V, key: Key) -> Result<Option<Line>, V::Error> {
    let entries = view.events(key.event().log, key.seq, key.seq, 1)?;
    Ok(entries.into_iter().next().map(|e| Line { origin: key.origin, event: e.event }))
}

/// Returns up to `limit` entries before `before` that `fits` accepts, oldest first, and whether
/// there may be more. It scans at most ten times `limit` keys to bound the work. A message that has
/// just moved to a key that does not fit yet is shown at its old key. `timeline` is the room or one
/// of its threads.
pub(super) fn page<V: View>(
    view: &V,
    (room, timeline): (RoomId, RoomId),
    before: Key,
    limit: usize,
    fits: impl Fn(Key) -> bool,
) -> Result<(Vec<Line>, bool), V::Error> {
    let (floor_ms, mut annotations) = (cutoff_ms(view, room)?, AnnotationReader::new(view));
    let is_shown = |line: &Line| {
        line.event.room == room && !line.event.is_update() && is_retained(&line.event, floor_ms)
    };
    let mut lines = Vec::new();
    let mut below = before;
    for _ in 0..10 {
        if lines.len() >= limit {
            break;
        }
        let places = view.keys_before(timeline, below, limit)?;
        let end = places.len() < limit;
        for key in places {
            if lines.len() >= limit {
                // This key does not fit in the page, so there is more.
                lines.sort_by_key(Line::key);
                return Ok((lines, true));
            }
            below = key;
            let here = if fits(key) { Some(key) } else { previous_key(view, key, &fits)? };
            if let Some(key) = here.filter(|key| *key < before)
                && let Some(line) = line(view, key)?
            {
                lines.extend(Some(annotations.current(line)?).filter(is_shown));
            }
        }
        if end {
            lines.sort_by_key(Line::key);
            return Ok((lines, false));
        }
    }
    let more = !view.keys_before(timeline, below, 1)?.is_empty();
    lines.sort_by_key(Line::key);
    Ok((lines, more))
}

/// The key that a message had before it moved to `place`: its smallest key that fits.
fn previous_key<V: View>(
    view: &V,
    place: Key,
    fits: impl Fn(Key) -> bool,
) -> Result<Option<Key>, V::Error> {
    let identity = line(view, place)?.and_then(|line| line.identity());
    let Some(identity) = identity else { return Ok(None) };
    Ok(view.keys(&identity)?.into_iter().find(|key| fits(*key)))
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

/// The newest entries of a room that `fits` accepts, up to `limit` and the room's share of bytes.
/// One entry may exceed that share if the total budget allows. The scan stops at the room's share
/// of keys. The first page of the room's history shows the rest.
fn newest<V: View>(
    view: &V,
    room: RoomId,
    fits: impl Fn(Key) -> bool,
    limit: usize,
    share: QueryBudget,
    left: &mut QueryBudget,
) -> Result<RoomEntries, V::Error> {
    let mut found = RoomEntries { lines: Vec::new(), cut_above: None };
    let mut fitting = Vec::new();
    let mut below = Key::MAX;
    let mut places_left = share.keys;
    while fitting.len() < limit && places_left > 0 {
        let step = KEYS_STEP.min(places_left);
        let places = view.keys_before(room, below, step)?;
        places_left -= places.len().min(places_left);
        left.keys -= places.len().min(left.keys);
        let end = places.len() < step;
        below = places.last().copied().unwrap_or(below);
        fitting.extend(places.into_iter().filter(|key| fits(*key)));
        if end {
            break;
        }
    }
    fitting.truncate(limit);
    let (mut bytes, mut annotations) = (0, AnnotationReader::new(view));
    for key in &fitting {
        if left.bytes == 0 || bytes >= share.bytes {
            found.cut_above = fitting.last().copied();
            break;
        }
        if let Some(line) = line(view, *key)? {
            let line = annotations.current(line)?;
            bytes += line.event.cost();
            left.bytes = left.bytes.saturating_sub(line.event.cost());
            found.lines.push(line);
        }
    }
    Ok(found)
}

fn since<V: View>(
    view: &V,
    cursor: &Vector,
    within: &Vector,
    rooms: &BTreeSet<RoomId>,
    (scan_max, bytes_max): (usize, usize),
) -> Result<Rows, V::Error> {
    if within.ahead_of(cursor) > scan_max as u64 {
        return too_far(view, cursor, within);
    }
    let mut floors: BTreeMap<RoomId, u64> = BTreeMap::new();
    for room in rooms {
        floors.insert(*room, cutoff_ms(view, *room)?);
    }
    let kept = |event: &Event| floors.get(&event.room).is_some_and(|ms| is_retained(event, *ms));
    let mut annotations = AnnotationReader::new(view);
    let mut lines = Vec::new();
    let mut bytes = 0;
    for (log, upto) in within.iter() {
        // The cursor comes from a client and is untrusted.
        let mut from = cursor.upto(log).saturating_add(1);
        while from <= upto {
            let entries = view.events(log, from, upto, SCAN_BYTES)?;
            let Some(last) = entries.last() else { break };
            from = last.event.seq.saturating_add(1);
            for entry in entries.into_iter().filter(|entry| kept(&entry.event)) {
                let line = Line { origin: log.origin, event: entry.event };
                if bug!(CursorAsPosition) && is_below(view, cursor, &line)? {
                    continue;
                }
                if is_delivered_as_alias(view, cursor, within, &line)? {
                    continue;
                }
                let mut events = line.event.updates(line.key());
                events.retain(|update| kept(update) && !bug!(ReplaySkipsUpdates));
                if line.event.annotation().is_none() {
                    events.push(line.event);
                }
                for event in events {
                    let line = annotations.current(Line { origin: log.origin, event })?;
                    bytes += line.event.cost();
                    lines.push(line);
                }
            }
            if bytes > bytes_max {
                return too_far(view, cursor, within);
            }
        }
    }
    lines.sort_by_key(Line::key);
    Ok(Rows::Since(lines))
}

/// Returns a key below which nothing is missing.
fn too_far<V: View>(view: &V, cursor: &Vector, within: &Vector) -> Result<Rows, V::Error> {
    // Timestamps increase within a log, so its first missing event bounds all the others.
    let mut least = Key::MAX;
    for (log, upto) in within.iter() {
        let next = cursor.upto(log).saturating_add(1);
        if next <= upto
            && let Some(entry) = view.events(log, next, next, 1)?.first()
        {
            least = least.min(entry.event.key(log.origin));
        }
    }
    Ok(Rows::TooFar(least))
}

/// Whether an entry sorts before some event of a cursor.
fn is_below<V: View>(view: &V, cursor: &Vector, line: &Line) -> Result<bool, V::Error> {
    for (log, upto) in cursor.iter() {
        let newest = view.events(log, upto, upto, 1)?;
        if newest.iter().any(|entry| line.key() < entry.event.key(log.origin)) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a client with this cursor already has the message under another key, or will receive it
/// under a smaller one.
fn is_delivered_as_alias<V: View>(
    view: &V,
    cursor: &Vector,
    within: &Vector,
    line: &Line,
) -> Result<bool, V::Error> {
    let Some(identity) = line.identity() else { return Ok(false) };
    let key = line.key();
    let told = |other: &Key| {
        cursor.covers(other.event()) || (*other < key && within.covers(other.event()))
    };
    Ok(view.keys(&identity)?.iter().filter(|other| **other != key).any(told))
}
