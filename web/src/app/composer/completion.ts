// Tab completion of the word before the cursor. The session supplies the candidates.

/** A text and the cursor's position in it. */
export interface TextAndCursor {
  text: string;
  at: number;
}

/** The word that ends at the cursor. */
export const wordOf = ({ text, at }: TextAndCursor) => /\S*$/.exec(text.slice(0, at))?.[0] ?? "";

/** The same, or the two to four words after an `@` that may be the start of a full name. */
export const nameOrWordOf = (typed: TextAndCursor): string =>
  /(?<!\S)@[^\s@]{1,40}(?: [^\s@#:][^\s@]{0,40}){1,3}$/.exec(typed.text.slice(0, typed.at))?.[0] ??
  wordOf(typed);

/** Replaces the word with `name` and a space. A bare nickname at the start of a message also gets a colon. */
export function applyCompletion(typed: TextAndCursor, name: string, word = wordOf(typed)): TextAndCursor {
  const from = typed.at - word.length;
  const isAddressed = !typed.text.slice(0, from).trim() && !/^[/#@:]/.test(word);
  const put = name + (isAddressed ? ": " : " ");
  const rest = typed.text.slice(typed.at).replace(/^ /, "");
  return { text: typed.text.slice(0, from) + put + rest, at: from + put.length };
}

/** Extends the word to the longest prefix that all names share. */
export function commonPrefix(word: string, names: string[]): string {
  const [first = ""] = names;
  const begins = (end: number) =>
    names.every((name) => name.slice(0, end).toLowerCase() === first.slice(0, end).toLowerCase());
  let end = first.length;
  while (end > word.length && !begins(end)) end -= 1;
  return end > word.length ? first.slice(0, end) : word;
}
