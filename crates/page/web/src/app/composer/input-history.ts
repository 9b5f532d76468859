// Earlier texts, which the arrow keys bring back as in the terminal.

/** Most texts that are remembered. */
const ENTRIES_MAX = 200;

export class InputHistory {
  #texts: string[] = [];
  /** Which of them is in the box; beyond the last: a new one. */
  #at = 0;
  /** The new one, while an older one is in the box. */
  #draft = "";

  /** Remembers a text that left the box. */
  add(text: string): void {
    if (text.trim() && this.#texts.at(-1) !== text) this.#texts.push(text);
    if (this.#texts.length > ENTRIES_MAX) this.#texts.shift();
    this.#at = this.#texts.length;
  }

  /** The text before or after the one in the box; null: there is none. A text that was changed counts as new. */
  step(by: -1 | 1, text: string): string | null {
    if (text !== this.#texts[this.#at]) {
      this.#at = this.#texts.length;
      this.#draft = text;
    }
    const to = this.#at + by;
    if (to < 0 || to > this.#texts.length) return null;
    this.#at = to;
    return this.#texts[to] ?? this.#draft;
  }
}
