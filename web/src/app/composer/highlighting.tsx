// Shows a draft's formatting. It is drawn behind the text area, whose own text is then transparent, so the styles must
// not change the width of any character.

import type { ComponentChildren } from "preact";

/** A longer draft stays plain, so that typing stays fast. */
const LENGTH_MAX = 4000;
const DEPTH_MAX = 3;
/** The groups are: code, a URL, a link's label and target, a mark and the text within it, a mention, a line's mark. */
const TOKEN =
  /(```[^]*?(?:```|$(?![^]))|`[^`\n]+`)|(https?:\/\/[^\s<>]+)|\[([^\]\n]+)\](\((?:https?:\/\/|mailto:)[^\s)]+\))|(?<![A-Za-z\d*_/\\])(\*\*|~~|[*_]|(?<![^\s(])~(?!\/)(?=[^\n~`]*[^\s~`]~(?![\p{L}\p{N}~/])))(?=[^\s*_])([^\n]*?[^\s])\5(?![A-Za-z\d])|(?<![\p{L}\p{N}])(@[\p{L}\p{N}_](?:[.~-]?[\p{L}\p{M}\p{N}_])*)|^( *(?:[-*>]|\d+\.) )/gmu;
const STYLES: Record<string, string> = { "~": "is-struck", "**": "is-bold", "~~": "is-struck" };

const mark = (text: string): ComponentChildren => <span class="is-mark">{text}</span>;

function parts(text: string, names: string[], depth: number): ComponentChildren[] {
  const all: ComponentChildren[] = [];
  let copied = 0;
  for (const found of depth < DEPTH_MAX ? text.matchAll(TOKEN) : []) {
    const [typed, code, url, label, target = "", sign, inner = "", mention] = found;
    if (found.index < copied) continue;
    all.push(text.slice(copied, found.index));
    copied = found.index + typed.length;
    if (code) all.push(<span class="is-code">{code}</span>);
    else if (url) all.push(<span class="is-link">{url}</span>);
    else if (label) all.push(mark("["), <span class="is-link">{label}</span>, mark(`]${target}`));
    else if (sign)
      all.push(
        mark(sign),
        <span class={STYLES[sign] ?? "is-italic"}>{parts(inner, names, depth + 1)}</span>,
        mark(sign),
      );
    else if (mention) {
      const name = names.find((name) => name.includes(" ") && text.startsWith(name, found.index + 1));
      if (name) copied = found.index + 1 + name.length;
      all.push(<span class="is-mention">{text.slice(found.index, copied)}</span>);
    } else all.push(mark(typed));
  }
  return [...all, text.slice(copied)];
}

/** The styled text, or null if it has no formatting. `names` are the full names that can be mentioned. */
export function highlighted(text: string, names: string[]): ComponentChildren[] | null {
  const all = text.length <= LENGTH_MAX ? parts(text, names, 0) : [];
  // An empty last line has no height without the space.
  return all.length > 1 ? [...all, " "] : null;
}
