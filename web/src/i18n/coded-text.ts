// Translates the texts that servers and the wasm module send as a code with arguments.

import { formatSize, perLocale } from "./format";
import { type Arguments, lookUp } from "./messages";

export interface CodedText {
  code: string;
  args?: Record<string, string | number | { bytes: number } | { time: number } | CodedText>;
}

/** The latest time that a `Date` can hold. */
const TIME_MAX = 8.64e15;
const dateTime = perLocale(
  (locale) => new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" }),
);

/** Undefined if this build doesn't know the text. The caller then shows the English that came with it. */
export function translate({ code, args = {} }: CodedText): string | undefined {
  const values: Arguments = {};
  for (const [name, value] of Object.entries(args)) {
    if (typeof value !== "object") values[name] = value;
    else if ("bytes" in value) values[name] = formatSize(value.bytes);
    else if ("time" in value) values[name] = dateTime().format(Math.min(value.time, TIME_MAX));
    else {
      const nested = translate(value);
      if (nested !== undefined) values[name] = nested;
    }
  }
  return lookUp(code, values);
}
