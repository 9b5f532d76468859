// Fuzzy search for the quick switcher. It ranks conversations like the terminal client does.

import type { ConversationSummary, DirectoryRoom } from "../../types";
import { conversationKey } from "../chat-session";

/** One of the user's conversations, a room to join, someone to message, or the name for a new room. */
export type SearchResult =
  { entry: ConversationSummary } | { join: DirectoryRoom } | { person: string } | { create: string };

/** What matches the typed text, best first. Among equal matches, mentions come first, then unread conversations, and
 *  rooms that the user hasn't joined come last. `@` asks for people only, `#` for rooms only. */
export function search(
  typed: string,
  list: ConversationSummary[],
  directory: DirectoryRoom[],
): SearchResult[] {
  const [, mark = "", name = ""] = /^([#@]?)(.*)$/su.exec(typed.trim()) ?? [];
  const match = (found: SearchResult, title: string, order: number) => ({
    found,
    title,
    order,
    fit: fit(title.toLowerCase(), name.toLowerCase()),
  });
  const joined = new Set(list.map((entry) => conversationKey(entry.id)));
  const matches = [
    ...list
      .filter((entry) => mark !== ("room" in entry.id ? "@" : "#"))
      .map((entry) => match({ entry }, entry.name, entry.mentions ? 0 : entry.unread ? 1 : 2)),
    ...directory
      .filter((room) => mark !== "@" && !joined.has(conversationKey({ room: room.id })))
      .map((room) => match({ join: room }, room.name, 3)),
  ].filter(({ fit }) => fit < NO_MATCH);
  matches.sort((a, b) => a.fit - b.fit || a.order - b.order || a.title.localeCompare(b.title));
  const all = matches.slice(0, MATCHES_MAX).map(({ found }) => found);
  const isThere = matches[0]?.fit === 0;
  if (name && !isThere && mark !== "#") all.push({ person: name });
  if (name && !isThere && mark !== "@") all.push({ create: name });
  return all;
}

/** The most matches that are offered. */
const MATCHES_MAX = 200;
const NO_MATCH = 5;

/** Ranks a match, best first: exact (0), prefix, prefix of a word, substring, subsequence. */
function fit(name: string, letters: string): number {
  if (name === letters) return 0;
  if (name.startsWith(letters)) return 1;
  for (let at = name.indexOf(letters); at > 0; at = name.indexOf(letters, at + 1)) {
    if (!/[\p{L}\p{N}]$/u.test(name.slice(0, at))) return 2;
  }
  if (name.includes(letters)) return 3;
  let rest = name;
  for (const letter of letters.replace(/\s/g, "")) {
    const at = rest.indexOf(letter);
    if (at < 0) return NO_MATCH;
    rest = rest.slice(at + letter.length);
  }
  return 4;
}
