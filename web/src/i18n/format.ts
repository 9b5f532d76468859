// Formats lists, numbers and sizes. Dates are in `app/util/time-format.ts`.

import { locale, t } from "./messages";

/** Creates a formatter on first use in each locale, because creating one is slow. */
export function perLocale<T>(create: (locale: string) => T): () => T {
  const created: Record<string, T> = {};
  return () => (created[locale()] ??= create(locale()));
}

const list = perLocale((locale) => new Intl.ListFormat(locale));
const number = perLocale((locale) => new Intl.NumberFormat(locale));

/** `ann, bob and cy`. */
export const formatList = (items: string[]): string => list().format(items);

/** `10,000`. */
export const formatNumber = (value: number): string => number().format(value);

/** `1.5 MB`. */
export function formatSize(bytes: number): string {
  const units = ["size-bytes", "size-kilobytes", "size-megabytes", "size-gigabytes"];
  let power = 0;
  while (power < units.length - 1 && Math.round(bytes / 1000 ** power) >= 1000) power += 1;
  const exact = bytes / 1000 ** power;
  return t(units[power] ?? "", { amount: exact < 10 ? Math.round(exact * 10) / 10 : Math.round(exact) });
}
