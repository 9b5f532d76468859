// What pasting and line breaks do to a draft, besides inserting text.

import type { TextAndSelection } from "./formatting";

const WEB_ADDRESS = /^(https?:\/\/|mailto:)\S+$/i;
/** The indentation and the mark of a list item or a quotation. */
const LINE_MARK = /^( *)(?:(\d{1,3})\. |([-*] |> ))/;
/** The longest HTML in which links are looked for. */
const HTML_LENGTH_MAX = 500_000;

const markdownLink = (label: string, url: string): string =>
  `[${label.replaceAll("[", "(").replaceAll("]", ")")}](${url.replaceAll("(", "%28").replaceAll(")", "%29")})`;

function inserting({ text, at, end }: TextAndSelection, piece: string): TextAndSelection {
  return { text: text.slice(0, at) + piece + text.slice(end), at: at + piece.length, end: at + piece.length };
}

/** Whether the cursor is in a code block that has not ended before it. */
export const isInCodeBlock = ({ text, at }: TextAndSelection): boolean =>
  (text.slice(0, at).match(/`{3,}/g)?.length ?? 0) % 2 === 1;

/** The draft after a paste that has links, or null if pasting the plain text is right. */
export function withPasted(typed: TextAndSelection, plain: string, html: string): TextAndSelection | null {
  if (isInCodeBlock(typed) || typed.text.startsWith("/")) return null;
  const selected = typed.text.slice(typed.at, typed.end);
  if (WEB_ADDRESS.test(plain.trim())) {
    const isLabel = selected.trim() !== "" && !/\n|:\/\/|^mailto:/i.test(selected);
    return isLabel ? inserting(typed, markdownLink(selected, plain.trim())) : null;
  }
  if (!html.includes("href") || html.length > HTML_LENGTH_MAX) return null;
  // This document loads and runs nothing.
  const { body } = new DOMParser().parseFromString(html, "text/html");
  const before = document.createRange();
  before.setStart(body, 0);
  let [result, copied] = ["", 0];
  for (const anchor of body.querySelectorAll("a[href]")) {
    const [label, url] = [anchor.textContent.trim().replace(/\s+/g, " "), anchor.getAttribute("href") ?? ""];
    if (!label || !WEB_ADDRESS.test(url) || url.includes(label)) continue;
    // The label's words may also occur earlier, outside the link.
    before.setEndBefore(anchor);
    const earlier = before.toString().replace(/\s+/g, " ").split(label).length - 1;
    let at = plain.indexOf(label);
    for (let n = 0; n < earlier && at >= 0; n += 1) at = plain.indexOf(label, at + label.length);
    if (at < copied) continue;
    result += plain.slice(copied, at) + markdownLink(label, url);
    copied = at + label.length;
  }
  return copied > 0 ? inserting(typed, result + plain.slice(copied)) : null;
}

/** The draft after a line break, which continues a list or a quotation, or ends it at an empty line. */
export function withLineBreak(typed: TextAndSelection): TextAndSelection {
  const from = typed.text.slice(0, typed.at).lastIndexOf("\n") + 1;
  const line = typed.text.slice(from, typed.at);
  const [mark, indent = "", number, sign = ""] = (isInCodeBlock(typed) ? null : LINE_MARK.exec(line)) ?? [];
  if (mark === line) return inserting({ ...typed, at: from }, "");
  return inserting(typed, `\n${indent}${number ? `${String(Number(number) + 1)}. ` : sign}`);
}
