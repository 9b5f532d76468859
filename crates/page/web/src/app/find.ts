// What typed letters mean: all conversations, narrowed down as in the terminal.

import type { Action, ConversationSummary } from "../types";

/** A conversation, or one that is not there yet, by its name. */
export type Found = { entry: ConversationSummary } | { room: string } | { person: string };

/** What the letters fit, best first: of those that fit equally well, first where somebody calls, then where
 *  something is unread. `@` wants people only, `#` rooms only. */
export function find(typed: string, list: ConversationSummary[]): Found[] {
  const [, mark = "", name = ""] = /^([#@]?)(.*)$/su.exec(typed.trim()) ?? [];
  const letters = name.toLowerCase();
  const found = list
    .filter((entry) => mark !== ("room" in entry.id ? "@" : "#"))
    .map((entry) => ({ entry, fit: fit(entry.name.toLowerCase(), letters) }))
    .filter(({ fit }) => fit < NO);
  const order = ({ mentions: calls, unread }: ConversationSummary) => (calls ? 0 : unread ? 1 : 2);
  found.sort(
    (a, b) => a.fit - b.fit || order(a.entry) - order(b.entry) || a.entry.name.localeCompare(b.entry.name),
  );
  const all: Found[] = found.map(({ entry }) => ({ entry }));
  const isThere = found[0]?.fit === 0;
  if (name && !isThere && mark !== "@") all.push({ room: name });
  if (name && !isThere && mark !== "#") all.push({ person: name });
  return all;
}

/** How to get there. */
export function actOf(found: Found): Action {
  if ("entry" in found) return { open: found.entry.id };
  return { open_by_name: "room" in found ? found.room : `@${found.person}` };
}

const NO = 5;

/** How well a name fits: 0 is whole, then how it begins, how a word in it begins, anywhere, the letters in order. */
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
    if (at < 0) return NO;
    rest = rest.slice(at + letter.length);
  }
  return 4;
}
