// What pasting and line breaks do to a draft, besides inserting text.

import { localSettings } from "../local-settings";
import { isInCodeBlock } from "./code-block";
import type { TextAndSelection } from "./formatting";
import { markdownLink, markdownOf, WEB_ADDRESS } from "./pasted-html";

/** The indentation and the mark of a list item or a quotation. */
const LINE_MARK = /^( *)(?:(\d{1,3})\. |([-*] |> ))/;
/** The longest HTML in which formatting is looked for. */
const HTML_LENGTH_MAX = 500_000;

function inserting({ text, at, end }: TextAndSelection, piece: string): TextAndSelection {
  return { text: text.slice(0, at) + piece + text.slice(end), at: at + piece.length, end: at + piece.length };
}

/** The draft after a paste that has formatting, or null if pasting the plain text is right. */
export function withPasted(typed: TextAndSelection, plain: string, html: string): TextAndSelection | null {
  if (isInCodeBlock(typed) || typed.text.startsWith("/")) return null;
  const selected = typed.text.slice(typed.at, typed.end);
  if (WEB_ADDRESS.test(plain.trim())) {
    const isLabel = selected.trim() !== "" && !/\n|:\/\/|^mailto:/i.test(selected);
    return isLabel ? inserting(typed, markdownLink(selected, plain.trim())) : null;
  }
  const markdown = html && html.length <= HTML_LENGTH_MAX ? markdownOf(html) : null;
  return markdown === null ? null : inserting(typed, markdown);
}

/** The draft after a line break, which continues a list or a quotation, or ends it at an empty line. */
export function withLineBreak(typed: TextAndSelection): TextAndSelection {
  const from = typed.text.slice(0, typed.at).lastIndexOf("\n") + 1;
  const line = typed.text.slice(from, typed.at);
  const [mark, indent = "", number, sign = ""] = (isInCodeBlock(typed) ? null : LINE_MARK.exec(line)) ?? [];
  if (mark === line) return inserting({ ...typed, at: from }, "");
  return inserting(typed, `\n${indent}${number ? `${String(Number(number) + 1)}. ` : sign}`);
}

/** An on-screen keyboard has no other way to start a new line. */
export const isTouchDevice = (): boolean => matchMedia("(pointer: coarse)").matches;

export const sendsOnEnter = (): boolean => !isTouchDevice() && !localSettings.breaksLineOnEnter;
