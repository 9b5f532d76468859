import type { ComponentChild, JSX } from "preact";
import { type Arguments, t } from "./messages";

/** Surrounds an element's name in the formatted text. It is random, so that no user's text contains it. */
const MARK = `\0${String(Math.random())}\0`;

/** Like `t`, but arguments can be elements: `tx("joined", { name: <b>{name}</b> })`. Nothing is parsed as HTML. */
export function tx(id: string, args: Record<string, string | number | JSX.Element>): ComponentChild[] {
  const marked: Arguments = {};
  for (const [name, value] of Object.entries(args))
    marked[name] = typeof value === "object" ? MARK + name + MARK : value;
  return t(id, marked)
    .split(MARK)
    .map((part, index) => (index % 2 === 0 ? part : args[part]));
}
