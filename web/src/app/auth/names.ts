// Derives a newcomer's nickname from their name.

import { NICK_CHARS_MAX } from "../../limits";

/** A typed nickname, without the spaces and the leading `@` that it can't contain. */
export const withoutSpaces = (typed: string): string => typed.trim().replace(/^@/, "").replace(/\s+/g, "-");

/** `ann-lee` for `Ann Lee`. A single word stays as it is. */
export function nickFor(name: string): string {
  const words =
    name
      .toLowerCase()
      .replace(/['’]/g, "")
      .match(/[\p{L}\p{N}][\p{L}\p{M}\p{N}]*/gu) ?? [];
  const nick = /\s/.test(name) ? words.join("-") : withoutSpaces(name);
  return Array.from(nick).slice(0, NICK_CHARS_MAX).join("");
}
