// What stands between the lines, and which of them belong together. Only the lines decide it.

import type { TimelineEntry } from "../../types";
import { dayNumber, formatDay } from "../util/time-format";

/** Lines that one person says within this time stand below his name together. */
const GROUP_MS = 5 * 60_000;

export type Row =
  | { day: string }
  | { isNew: true }
  /** `isMore`: it is by the same person as the one before. */
  | { line: TimelineEntry; isContinuation: boolean };

/** The rows of a window of lines. The first one always tells its day. `now` is the servers' clock. */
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
