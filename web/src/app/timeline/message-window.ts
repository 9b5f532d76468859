// Virtual scrolling: selects which entries of the active conversation are rendered. The window has at most
// `ENTRIES_MAX` entries, and moves as the user scrolls.

import type { ActiveConversation, TimelineEntry, Snapshot } from "../../types";
import { type ChatSession, conversationKey } from "../chat-session";

/** The window's initial size. */
export const INITIAL_ENTRIES = 60;
/** About a screenful. The app paints these first, so that it is usable sooner. */
const START_ENTRIES = 20;
/** How many entries the window moves at a time. */
export const STEP = 50;
/** Far more than fit on any screen. */
export const ENTRIES_MAX = 200;

/** Whether an entry has its final position in the timeline. Messages that are still being sent don't. */
const hasPosition = (entry: TimelineEntry) => entry.delivery !== "sending";

/** Where a message stood on the screen. */
export interface ScrollAnchor {
  id: number;
  top: number;
  /** The message below it, in case this one is deleted. */
  next?: ScrollAnchor;
}

export class MessageWindow {
  /** Whether the app has yet to paint its first entries. */
  isStarting = true;
  #session: ChatSession;
  #conversationKey = "";
  #count = INITIAL_ENTRIES;
  /** The window's last entry, or null to follow the newest. */
  #lastId: number | null = null;
  /** The IDs of known entries below the window, nearest first. */
  #below: number[] = [];
  #active: ActiveConversation | null = null;
  /** The conversation whose first unread entry is being loaded. */
  #seeksIn: string | null = null;
  #hasFound = false;
  /** The serial number of the latest jump to a message, and its entry until the timeline has scrolled there. */
  #focusSerial: number | null = null;
  #target: number | null = null;
  /** The scroll position of each conversation that the user left while scrolled up. */
  #positions = new Map<string, ScrollAnchor>();

  constructor(session: ChatSession) {
    this.#session = session;
  }

  /** Whether the window follows new entries. */
  get isAtNewest(): boolean {
    return this.#lastId === null && !this.#active?.has_unloaded_newer;
  }

  /**
   * Returns the current snapshot. `anchor` is the topmost visible entry, which must stay in the window. It is null if
   * the user is at the bottom.
   */
  update(anchor: number | null): Snapshot {
    const before = this.#active?.entries ?? [];
    let snapshot = this.#refresh();
    const key = snapshot.active ? conversationKey(snapshot.active.id) : "";
    const isGone = this.#lastId !== null && snapshot.active?.entries.at(-1)?.id !== this.#lastId;
    const firstUnread = key === this.#seeksIn ? (snapshot.active?.first_unread ?? null) : null;
    const focus = snapshot.active?.focus;
    if (anchor !== null && !this.#has(anchor)) {
      // If the entry above it is still in the window, it was deleted.
      const above = before[before.findIndex((entry) => entry.id === anchor) - 1];
      if (above && this.#has(above.id)) anchor = above.id;
    }
    if (focus && (focus.serial !== this.#focusSerial || key !== this.#conversationKey)) {
      this.#conversationKey = key;
      this.#focusSerial = focus.serial;
      this.#target = focus.entry;
      this.#goTo(focus.entry);
      snapshot = this.#refresh();
    } else if (firstUnread !== null) {
      this.#hasFound = true;
      this.#goTo(firstUnread);
      snapshot = this.#refresh();
    } else if (key !== this.#conversationKey) {
      this.#conversationKey = key;
      this.#restore();
      snapshot = this.#refresh();
    } else if (isGone) {
      if (anchor !== null) this.#goTo(anchor);
      this.#refresh();
      if (anchor === null || !this.#has(anchor)) this.newest();
      snapshot = this.#refresh();
    } else if (this.#lastId === null && anchor !== null) {
      while (!this.#has(anchor) && this.#count < ENTRIES_MAX && this.#active?.history === "loaded") {
        this.#count += STEP;
        snapshot = this.#refresh();
      }
      if (!this.#has(anchor)) {
        this.#hold(before, anchor);
        snapshot = this.#refresh();
      }
    }
    return snapshot;
  }

  /** Moves the window up, or requests older entries. Returns whether a render is needed. */
  up(): boolean {
    const conversation = this.#active;
    if (conversation?.history === "unloaded") this.#session.act("load_older");
    if (conversation?.history !== "loaded") return false;
    this.#count = conversation.entries.length + STEP;
    const last = conversation.entries.findLastIndex(
      (entry, at) => hasPosition(entry) && at < conversation.entries.length + ENTRIES_MAX - this.#count,
    );
    if (this.#count <= ENTRIES_MAX || last < 0) return true;
    const cut = conversation.entries.slice(last + 1).filter(hasPosition);
    this.#below = [...cut.map((entry) => entry.id), ...this.#below];
    this.#lastId = conversation.entries[last]?.id ?? null;
    this.#count = ENTRIES_MAX;
    return true;
  }

  /** Moves the window down. Returns whether a render is needed. */
  down(): boolean {
    const conversation = this.#active;
    if (this.#lastId === null || !conversation) return false;
    this.#count = Math.min(ENTRIES_MAX, conversation.entries.length + Math.min(STEP, conversation.newer));
    if (conversation.newer <= STEP) {
      this.#lastId = null;
      this.#below = [];
      return true;
    }
    if (this.#below.length < STEP) {
      const below = this.#session.show({ count: conversation.newer, last: null }).active?.entries ?? [];
      this.#below = below.filter(hasPosition).map((entry) => entry.id);
    }
    this.#lastId = this.#below[STEP - 1] ?? null;
    this.#below.splice(0, STEP);
    return true;
  }

  /** Moves the window to the first unread entry once that is loaded. */
  seekFirstUnread(): void {
    const conversation = this.#active;
    if (!conversation || (conversation.first_unread === null && !conversation.has_unread_above)) return;
    this.#seeksIn = this.#conversationKey;
    this.#session.act("load_first_unread");
  }

  /** Whether the window moved to the first unread entry since the last call. */
  hasFoundFirstUnread(): boolean {
    const hasFound = this.#hasFound;
    this.#hasFound = false;
    return hasFound;
  }

  /** The entry that a link led to since the last call. */
  takeTarget(): number | null {
    const target = this.#target;
    this.#target = null;
    return target;
  }

  /** Notes where the user left a conversation. `null` means at its end. */
  savePosition(conversation: string, scrollAnchor: ScrollAnchor | null): void {
    if (scrollAnchor) this.#positions.set(conversation, scrollAnchor);
    else this.#positions.delete(conversation);
  }

  /** Where the user last left the active conversation, if that message is still loaded. */
  get savedPosition(): ScrollAnchor | null {
    const scrollAnchor = this.#positions.get(this.#conversationKey);
    return scrollAnchor && this.#has(scrollAnchor.id) ? scrollAnchor : null;
  }

  /** Moves the window to the newest entries. */
  newest(): void {
    this.#seeksIn = null;
    this.#lastId = null;
    this.#below = [];
    this.#count = INITIAL_ENTRIES;
  }

  /** Moves the window to the saved position, or else to the newest messages. */
  #restore(): void {
    const scrollAnchor = this.#positions.get(this.#conversationKey);
    if (scrollAnchor) {
      this.#goTo(scrollAnchor.id);
      this.#refresh();
    }
    if (!this.savedPosition) this.newest();
  }

  /** Puts a message into the middle of the window. */
  #goTo(id: number): void {
    this.#seeksIn = null;
    this.#lastId = id;
    this.#below = [];
    this.#count = STEP;
    this.#refresh();
    this.down();
  }

  #refresh(): Snapshot {
    const isShort = this.isStarting && this.#lastId === null && this.#count === INITIAL_ENTRIES;
    let snapshot = this.#session.draw({ count: isShort ? START_ENTRIES : this.#count, last: this.#lastId });
    // The timeline opens at the first unread entry if the whole window has it.
    if (isShort && snapshot.active?.has_unread_above)
      snapshot = this.#session.draw({ count: this.#count, last: null });
    this.#active = snapshot.active;
    return snapshot;
  }

  #has(id: number): boolean {
    return this.#active?.entries.some((entry) => entry.id === id) ?? false;
  }

  /** Stops following new entries, because more have arrived than fit into the window. */
  #hold(entries: TimelineEntry[], anchor: number): void {
    const at = entries.findIndex((entry) => entry.id === anchor);
    const last = entries.slice(0, at + ENTRIES_MAX / 2).findLast(hasPosition);
    this.#lastId = at < 0 ? null : (last?.id ?? null);
    this.#below = [];
    this.#count = ENTRIES_MAX;
  }
}
