// Groups consecutive messages by author, collects albums and joins, and inserts day dividers and the unread marker.

import type { TimelineEntry } from "../../types";
import { isCallEntry } from "../calls/calls";
import { isGif, previewStyle } from "../files/preview-size";
import { dayNumber, formatDay } from "../util/time-format";

/** One author's messages are grouped if they are less than this far apart. */
const GROUP_MS = 5 * 60_000;
/** Photos count as sent together if they are less than this far apart. */
const ALBUM_MS = 10_000;

export type Row =
  | { day: string }
  | { isNew: true }
  /** Consecutive events in which people joined, or in which they left. */
  | { membership: Entries }
  /** One entry, or the photos of an album. `isContinuation` means that it is grouped with the previous one. */
  | { entries: Entries; isContinuation: boolean };

export type Entries = [TimelineEntry, ...TimelineEntry[]];

/** Turns entries into rows. Given the servers' time, it adds a divider before each day. */
export function groupMessages(entries: TimelineEntry[], now?: number): Row[] {
  const rows: Row[] = [];
  let day = 0;
  for (const entry of entries) {
    const time = entry.time_ms || now;
    if (now !== undefined && time && dayNumber(time) !== day) {
      rows.push({ day: formatDay(time, now) });
      day = dayNumber(time);
    }
    if (entry.is_first_unread) rows.push({ isNew: true });
    const row = rows.at(-1);
    const group: TimelineEntry[] =
      row && "entries" in row ? row.entries : row && "membership" in row ? row.membership : [];
    const before = group.at(-1);
    if (before && sharesRow(before, entry)) group.push(entry);
    else if (entry.membership) rows.push({ membership: [entry] });
    else
      rows.push({
        entries: [entry],
        isContinuation: before !== undefined && isContinuationOf(before, entry),
      });
  }
  return rows;
}

/** Files that are sent together become one message each, and only the first has a caption. */
function sharesRow(before: TimelineEntry, entry: TimelineEntry): boolean {
  if (entry.membership) return entry.membership === before.membership;
  if (isCallEntry(entry)) {
    const isSameCall = !before.call_ending && before.author?.account === entry.author?.account;
    return isCallEntry(before) && isSameCall && entry.time_ms - before.time_ms < GROUP_MS;
  }
  return (
    fitsAlbum(before) &&
    fitsAlbum(entry) &&
    entry.text.length === 0 &&
    isContinuationOf(before, entry, ALBUM_MS)
  );
}

const fitsAlbum = ({ file, delivery }: TimelineEntry): boolean =>
  file !== null && previewStyle(file) !== null && !isGif(file) && typeof delivery === "string";

/** Whether an entry is shown under the heading of the one before it. */
export function isContinuationOf(before: TimelineEntry, entry: TimelineEntry, withinMs = GROUP_MS): boolean {
  const isOneSpeaker =
    before.kind === "message" && entry.kind === "message" && before.author?.account === entry.author?.account;
  const isSoon = !entry.time_ms || !before.time_ms || entry.time_ms - before.time_ms < withinMs;
  if (entry.alert && before.alert) return isOneSpeaker && isSoon;
  // Unlike a card, a bot's text needs a heading of its own to show where it starts.
  if (entry.author?.tag === "bot" || entry.author?.tag === "app") return false;
  // One imported bot can post under several names.
  const isOneName = !entry.author?.tag || before.author?.nick === entry.author.nick;
  return (
    isOneSpeaker &&
    isOneName &&
    isSoon &&
    entry.quote === null &&
    !entry.urgency &&
    !before.urgency &&
    !before.is_placeholder
  );
}
