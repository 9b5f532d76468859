// Which lines of the conversation in front are in the document: a window of at most `MOST` lines, which moves with what
// somebody reads, however far he scrolls.

import type { ActiveConversation, TimelineEntry, Snapshot } from "../../types";
import { type Talk, keyOf } from "../chat-session";

/** Lines at first. */
export const FIRST = 60;
/** By how many lines the window moves. */
export const STEP = 50;
/** Far more than fit on any screen. */
export const MOST = 200;

/** Whether a line has a place among all others. Lines on their way have none yet. */
const isPlaced = (line: TimelineEntry) => line.delivery !== "sending";

/** Where a message stood on the screen. */
export interface Mark {
  id: number;
  top: number;
}

export class Pane {
  #talk: Talk;
  #conv = "";
  #count = FIRST;
  /** The lowest line; null: always the newest. */
  #upto: number | null = null;
  /** Known lines below it, the nearest first. */
  #below: number[] = [];
  #front: ActiveConversation | null = null;
  /** The conversation whose first new line is being looked for. */
  #seeksIn: string | null = null;
  #hasFound = false;
  /** The scroll position of each conversation that the user left while scrolled up. */
  #positions = new Map<string, Mark>();

  constructor(talk: Talk) {
    this.#talk = talk;
  }

  /** Whether new lines are drawn as they come. */
  get isAtNewest(): boolean {
    return this.#upto === null;
  }

  /** The screen now. `anchor` is the highest line in sight, which must stay; null: the newest lines are in sight. */
  see(anchor: number | null): Snapshot {
    const before = this.#front?.entries ?? [];
    let screen = this.#ask();
    const conv = screen.active ? keyOf(screen.active.id) : "";
    const isGone = this.#upto !== null && screen.active?.entries.at(-1)?.id !== this.#upto;
    const firstNew = conv === this.#seeksIn ? (screen.active?.first_unread ?? null) : null;
    if (firstNew !== null) {
      this.#hasFound = true;
      this.#goTo(firstNew);
      screen = this.#ask();
    } else if (conv !== this.#conv) {
      this.#conv = conv;
      this.#restore();
      screen = this.#ask();
    } else if (isGone) {
      this.newest();
      screen = this.#ask();
    } else if (this.#upto === null && anchor !== null) {
      while (!this.#has(anchor) && this.#count < MOST && this.#front?.history === "loaded") {
        this.#count += STEP;
        screen = this.#ask();
      }
      if (!this.#has(anchor)) {
        this.#hold(before, anchor);
        screen = this.#ask();
      }
    }
    return screen;
  }

  /** Moves the window up, or has older lines fetched. Returns whether something else is to be drawn. */
  up(): boolean {
    const front = this.#front;
    if (front?.history === "unloaded") this.#talk.act("load_older");
    if (front?.history !== "loaded") return false;
    this.#count = front.entries.length + STEP;
    const last = front.entries.findLastIndex(
      (line, at) => isPlaced(line) && at < front.entries.length + MOST - this.#count,
    );
    if (this.#count <= MOST || last < 0) return true;
    const cut = front.entries.slice(last + 1).filter(isPlaced);
    this.#below = [...cut.map((line) => line.id), ...this.#below];
    this.#upto = front.entries[last]?.id ?? null;
    this.#count = MOST;
    return true;
  }

  /** Moves the window down. Returns whether something else is to be drawn. */
  down(): boolean {
    const front = this.#front;
    if (this.#upto === null || !front) return false;
    this.#count = Math.min(MOST, front.entries.length + Math.min(STEP, front.newer));
    if (front.newer <= STEP) {
      this.#upto = null;
      this.#below = [];
      return true;
    }
    if (this.#below.length < STEP) {
      const below = this.#talk.show({ count: front.newer, last: null }).active?.entries ?? [];
      this.#below = below.filter(isPlaced).map((line) => line.id);
    }
    this.#upto = this.#below[STEP - 1] ?? null;
    this.#below.splice(0, STEP);
    return true;
  }

  /** Moves the window to the first new line as soon as that is here. */
  seekNew(): void {
    const front = this.#front;
    if (!front || (front.first_unread === null && !front.has_unread_above)) return;
    this.#seeksIn = this.#conv;
    this.#talk.act("load_first_unread");
  }

  /** Whether the window went there since the last call of this. */
  hasFoundNew(): boolean {
    const hasFound = this.#hasFound;
    this.#hasFound = false;
    return hasFound;
  }

  /** Notes where the user left a conversation. `null` means at its end. */
  savePosition(conversation: string, mark: Mark | null): void {
    if (mark) this.#positions.set(conversation, mark);
    else this.#positions.delete(conversation);
  }

  /** Where the user last left the active conversation, if that message is still loaded. */
  get savedPosition(): Mark | null {
    const mark = this.#positions.get(this.#conv);
    return mark && this.#has(mark.id) ? mark : null;
  }

  /** Back to the newest lines. */
  newest(): void {
    this.#seeksIn = null;
    this.#upto = null;
    this.#below = [];
    this.#count = FIRST;
  }

  /** Moves the window to the saved position, or else to the newest messages. */
  #restore(): void {
    const mark = this.#positions.get(this.#conv);
    if (mark) {
      this.#goTo(mark.id);
      this.#ask();
    }
    if (!this.savedPosition) this.newest();
  }

  /** Puts a message into the middle of the window. */
  #goTo(id: number): void {
    this.#seeksIn = null;
    this.#upto = id;
    this.#below = [];
    this.#count = STEP;
    this.#ask();
    this.down();
  }

  #ask(): Snapshot {
    const screen = this.#talk.show({ count: this.#count, last: this.#upto });
    this.#front = screen.active;
    return screen;
  }

  #has(id: number): boolean {
    return this.#front?.entries.some((line) => line.id === id) ?? false;
  }

  /** More lines came below than fit: the window stays where it was. */
  #hold(lines: TimelineEntry[], anchor: number): void {
    const at = lines.findIndex((line) => line.id === anchor);
    const last = lines.slice(0, at + MOST / 2).findLast(isPlaced);
    this.#upto = at < 0 ? null : (last?.id ?? null);
    this.#below = [];
    this.#count = MOST;
  }
}
