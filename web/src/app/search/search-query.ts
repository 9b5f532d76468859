// Reads and changes the filters in a search query, such as `from:ann`. The session interprets them.

import type { Action } from "../../types";

export type Filter = "in" | "from" | "after" | "before";

/** The query's words. A quoted phrase is one word, so that nothing in it counts as a filter. */
const wordsOf = (query: string): string[] =>
  query.replace(/[“”„]/g, '"').match(/(?:"[^"]*"?|[^\s"])+/g) ?? [];

const isFilter = (word: string, filter: Filter) => word.toLowerCase().startsWith(`${filter}:`);

/** A filter's value, or an empty string. */
export function filterOf(query: string, filter: Filter): string {
  const word = wordsOf(query).findLast((word) => isFilter(word, filter));
  return word?.slice(filter.length + 1).replaceAll('"', "") ?? "";
}

/** Sets a filter. An empty value removes it. */
export function withFilter(query: string, filter: Filter, value: string): string {
  const others = wordsOf(query).filter((word) => !isFilter(word, filter));
  // An open quotation mark would swallow the filter.
  const closed = others.map((word) => (word.split('"').length % 2 ? word : `${word}"`));
  const bare = value.replaceAll('"', "").trimStart();
  const name = /\s/.test(bare) ? `"${bare}"` : bare;
  return [...closed, ...(name ? [`${filter}:${name}`] : [])].join(" ");
}

/** The actions that start a search. Its dates are in the user's time zone. */
export const searchActions = (query: string): Action[] => [
  { set_utc_offset: -new Date().getTimezoneOffset() },
  { search: query },
];
