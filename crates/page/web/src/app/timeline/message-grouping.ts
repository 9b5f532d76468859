// Groups consecutive messages by author, and inserts day dividers and the unread marker.

import type { TimelineEntry } from "../../types";
import { dayNumber, formatDay } from "../util/time-format";

/** One author's messages are grouped if they are less than this far apart. */
const GROUP_MS = 5 * 60_000;

export type Row =
  | { day: string }
  | { isNew: true }
  /** `isContinuation` means that the entry is grouped with the previous one. */
  | { entry: TimelineEntry; isContinuation: boolean };

/** Turns entries into rows, starting with a day divider. `now` is the servers' time. */
export function groupMessages(entries: TimelineEntry[], now: number): Row[] {
  const rows: Row[] = [];
  let day = 0;
  let before: TimelineEntry | null = null;
  for (const entry of entries) {
    const time = entry.time_ms || now;
    const today = time ? dayNumber(time) : day;
    if (today !== day) {
      rows.push({ day: formatDay(time, now) });
      day = today;
      before = null;
    }
    if (entry.is_first_unread) {
      rows.push({ isNew: true });
      before = null;
    }
    rows.push({ entry, isContinuation: before !== null && isContinuationOf(before, entry) });
    before = entry;
  }
  return rows;
}

/** Whether an entry is shown under the heading of the one before it. */
export function isContinuationOf(before: TimelineEntry, entry: TimelineEntry): boolean {
  const isOneSpeaker =
    before.kind === "message" && entry.kind === "message" && before.author?.account === entry.author?.account;
  const isSoon = !entry.time_ms || !before.time_ms || entry.time_ms - before.time_ms < GROUP_MS;
  // Each alert gets a heading of its own, which shows where it starts.
  if (entry.author?.tag === "bot") return false;
  // One imported bot can post under several names.
  const isOneName = !entry.author?.tag || before.author?.nick === entry.author.nick;
  return (
    isOneSpeaker && isOneName && isSoon && entry.quote === null && !entry.urgency && !before.is_placeholder
  );
}
