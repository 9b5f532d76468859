// The times that reminders and scheduled messages are offered. Days are counted in the device's time zone.

const MINUTE = 60_000;
const MORNING_HOUR = 9;

/** 09:00 on a later day. A day on which the clocks change doesn't have 24 hours, so this adds no milliseconds. */
export function morningAfter(now: number, days: number): number {
  const at = new Date(now);
  return new Date(at.getFullYear(), at.getMonth(), at.getDate() + days, MORNING_HOUR).getTime();
}

/** The ID of each choice's label, and its time. */
export const TIME_CHOICES: [string, (now: number) => number][] = [
  ["later-in-20-minutes", (now) => now + 20 * MINUTE],
  ["later-in-1-hour", (now) => now + 60 * MINUTE],
  ["later-tomorrow", (now) => morningAfter(now, 1)],
  ["later-monday", (now) => morningAfter(now, 7 - ((new Date(now).getDay() + 6) % 7))],
];

/** The value of a `datetime-local` field. */
export const fieldValueOf = (ms: number): string =>
  new Date(ms - new Date(ms).getTimezoneOffset() * MINUTE).toISOString().slice(0, 16);
