// What Tab makes of the word before the cursor. Which names there are is the session's to say.

/** A text, and where the cursor stands in it. */
export interface TextAndCursor {
  text: string;
  at: number;
}

/** The word that ends at the cursor. */
export const wordOf = ({ text, at }: TextAndCursor) => /\S*$/.exec(text.slice(0, at))?.[0] ?? "";

/** Puts a whole name in the place of the word: with a colon where it opens the text, else with a blank. */
export function applyCompletion(typed: TextAndCursor, name: string): TextAndCursor {
  const word = wordOf(typed);
  const from = typed.at - word.length;
  const isAddressed = !typed.text.slice(0, from).trim() && !/^[/#@]/.test(word);
  const put = name + (isAddressed ? ": " : " ");
  const rest = typed.text.slice(typed.at).replace(/^ /, "");
  return { text: typed.text.slice(0, from) + put + rest, at: from + put.length };
}

/** The word as far as all names agree that it may become. */
export function commonPrefix(word: string, names: string[]): string {
  const [first = ""] = names;
  const begins = (end: number) =>
    names.every((name) => name.slice(0, end).toLowerCase() === first.slice(0, end).toLowerCase());
  let end = first.length;
  while (end > word.length && !begins(end)) end -= 1;
  return end > word.length ? first.slice(0, end) : word;
}
