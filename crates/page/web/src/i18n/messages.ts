// Looks up Fluent messages in the current language, and then in English.

import { FluentBundle, FluentResource } from "@fluent/bundle";

/** The English messages, defined by `build.js`. */
declare const ENGLISH: string;

export type Arguments = Record<string, string | number>;

/** English has a 24-hour clock and the day before the month, like the terminal client. */
const ENGLISH_LOCALE = "en-GB";

function bundleOf(locale: string, source: string): FluentBundle {
  // Isolation marks would end up in copied text.
  const bundle = new FluentBundle(locale, { useIsolating: false });
  bundle.addResource(new FluentResource(source));
  return bundle;
}

const english = bundleOf(ENGLISH_LOCALE, ENGLISH);

/** The locale to pass to `Intl`. */
export const locale = (): string => ENGLISH_LOCALE;

/** The message with this ID. Don't call it at module level, where the language isn't loaded yet. */
export function t(id: string, args?: Arguments): string {
  const pattern = english.getMessage(id)?.value;
  const errors: Error[] = [];
  const text = pattern ? english.formatPattern(pattern, args, errors) : id;
  if (!pattern || errors.length > 0) console.error(`the message ${id} or one of its arguments is missing`);
  return text;
}
