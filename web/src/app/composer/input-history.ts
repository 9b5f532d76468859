// The composer's input history, which Ctrl-Up and Ctrl-Down step through as in the terminal client.

/** The most entries that are remembered. */
const ENTRIES_MAX = 200;

export class InputHistory {
  #texts: string[] = [];
  /** The index of the entry in the composer. One past the end means the unsent draft. */
  #at = 0;
  /** The unsent draft, saved while an older entry is shown. */
  #draft = "";

  /** Records a submitted text. */
  add(text: string): void {
    if (text.trim() && this.#texts.at(-1) !== text) this.#texts.push(text);
    if (this.#texts.length > ENTRIES_MAX) this.#texts.shift();
    this.#at = this.#texts.length;
  }

  /** Returns the previous or next entry, or null if there is none. An edited entry becomes the unsent draft. */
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
