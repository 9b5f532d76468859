// Describes a time zone by its offsets from UTC, because the servers have no time zone database.

import { OFFSETS_MAX } from "../../limits";
const MINUTE = 60_000;
const WEEK = 7 * 24 * 60 * MINUTE;
/** How far ahead the offsets reach: two years. */
const WEEKS = 105;

/** The IANA name of this device's time zone. */
export const localTimeZone = () => new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** From which Unix millisecond the zone is how many minutes ahead of UTC, oldest first. The first applies at `now`. */
export function offsetsOf(timeZone: string, now: number): [number, number][] {
  const format = new Intl.DateTimeFormat("en-GB", { timeZone, timeZoneName: "longOffset" });
  const offsetAt = (ms: number) => {
    const [, sign = "", hours = 0, minutes = 0] = /GMT([+-])(\d+):(\d+)/.exec(format.format(ms)) ?? [];
    return (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
  };
  const start = now - (now % MINUTE);
  const offsets: [number, number][] = [[0, offsetAt(start)]];
  for (let week = 0; week < WEEKS; week++) {
    let [before, after] = [start + week * WEEK, start + (week + 1) * WEEK];
    const next = offsetAt(after);
    if (next === offsets.at(-1)?.[1]) continue;
    while (after - before > MINUTE) {
      const middle = before + Math.floor((after - before) / MINUTE / 2) * MINUTE;
      if (offsetAt(middle) === next) after = middle;
      else before = middle;
    }
    offsets.push([after, next]);
  }
  return offsets.slice(0, OFFSETS_MAX);
}
