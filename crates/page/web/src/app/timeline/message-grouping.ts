// Groups consecutive messages by author, and inserts day dividers and the unread marker.

import type { TimelineEntry } from "../../types";
import { dayNumber, formatDay } from "../util/time-format";

/** One author's messages are grouped if they are less than this far apart. */
const GROUP_MS = 5 * 60_000;

export type Row =
  | { day: string }
  | { isNew: true }
  /** `isContinuation` means that the entry is grouped with the previous one. */
  | { line: TimelineEntry; isContinuation: boolean };

/** Turns entries into rows, starting with a day divider. `now` is the servers' time. */
export function groupMessages(lines: TimelineEntry[], now: number): Row[] {
  const rows: Row[] = [];
  let day = 0;
  let before: TimelineEntry | null = null;
  for (const line of lines) {
    const time = line.time_ms || now;
    const today = time ? dayNumber(time) : day;
    if (today !== day) {
      rows.push({ day: formatDay(time, now) });
      day = today;
      before = null;
    }
    if (line.is_first_unread) {
      rows.push({ isNew: true });
      before = null;
    }
    rows.push({ line, isContinuation: before !== null && isContinuationOf(before, line) });
    before = line;
  }
  return rows;
}

function isContinuationOf(before: TimelineEntry, line: TimelineEntry): boolean {
  const isOneSpeaker =
    before.kind === "message" && line.kind === "message" && before.author?.account === line.author?.account;
  const isSoon = !line.time_ms || !before.time_ms || line.time_ms - before.time_ms < GROUP_MS;
  return isOneSpeaker && isSoon;
}
