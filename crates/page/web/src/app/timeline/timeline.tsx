// The lines of the conversation. What somebody reads stays where it is, whatever comes above or below. If the newest
// line is in sight, it stays in sight.

import { Component, createRef } from "preact";
import type { ActiveConversation, TimelineEntry } from "../../types";
import { type Deeds, LineRow } from "./message-row";
import type { Mark, Pane } from "./message-window";
import { rowsOf } from "./message-grouping";
import { isSame } from "../util/deep-equal";
import { type Talk, keyOf } from "../chat-session";

/** If less than this many pixels are left above or below, the window moves on, so that more lines are there in time. */
const AHEAD = 1200;
/** Within this many pixels of the end, one is at the end. */
const NEAR = 8;
/** From this distance on, it is told how many newer lines are out of sight. */
const FAR = 80;
/** How many pixels stay free above the first new line when a conversation opens there. */
const CONTEXT = 90;

interface Props {
  /** Where the page finds it. */
  handle: { current: Log | null };
  front: ActiveConversation;
  now: number;
  pane: Pane;
  talk: Talk;
  deeds: Deeds;
  redraw: () => void;
}

interface State {
  /** How many lines are below the screen; 0 if that is not told. */
  below: number;
  /** Whether the new lines begin above the screen, and nobody saw that beginning yet. */
  isNewAbove: boolean;
  isLive: boolean;
}

export class Log extends Component<Props, State> {
  override state = { below: 0, isNewAbove: false, isLive: true };
  #box = createRef<HTMLDivElement>();
  #sizes: ResizeObserver | null = null;
  /** Whether the newest line should stay in sight. */
  #isAtEnd = true;
  #isPlaced = false;
  #mark: Mark | null = null;
  #top = 0;
  #shown = 0;
  /** The last line that was the first new one and was on the screen. */
  #seenNew: number | null = null;
  #isReadOut = false;

  /** The highest line in sight; null: the newest ones are. */
  anchor(): number | null {
    return this.#isAtEnd ? null : (this.#measure()?.id ?? null);
  }

  /** Shows the newest lines. */
  toNewest = () => {
    this.#isAtEnd = true;
    this.#top = this.#box.current?.scrollTop ?? 0;
    this.props.pane.newest();
    this.props.redraw();
  };

  /** Shows where the new lines begin, as soon as that is here. */
  toNew = () => {
    this.props.pane.seekNew();
    this.props.redraw();
  };

  /** Scrolls by pages, or to an end. */
  turn(by: "page_up" | "page_down" | "row_up" | "row_down" | "oldest"): void {
    const box = this.#box.current;
    if (!box) return;
    const page = box.clientHeight - 60;
    const steps = { page_up: -page, page_down: page, row_up: -30, row_down: 30, oldest: -box.scrollTop };
    box.scrollBy({ top: steps[by] });
  }

  override componentDidMount() {
    this.props.handle.current = this;
    this.#sizes = new ResizeObserver(() => this.#settle(this.#follow() ? null : this.#mark));
    if (this.#box.current) this.#sizes.observe(this.#box.current);
    document.addEventListener("visibilitychange", this.#lookAgain);
    this.#settle(null);
  }

  override componentWillUnmount() {
    this.props.handle.current = null;
    this.#sizes?.disconnect();
    document.removeEventListener("visibilitychange", this.#lookAgain);
  }

  override getSnapshotBeforeUpdate() {
    this.#follow();
    return this.#measure();
  }

  override componentDidUpdate(before: Props, _: unknown, mark: Mark | null) {
    const { pane } = this.props;
    if (keyOf(before.front.id) !== keyOf(this.props.front.id)) {
      pane.savePosition(keyOf(before.front.id), this.#isAtEnd ? null : mark);
      mark = pane.savedPosition;
      this.#isAtEnd = mark === null;
      this.#isPlaced = mark !== null;
      this.#shown = 0;
    }
    if (pane.hasFoundNew()) this.#isPlaced = false;
    if (before.front !== this.props.front) this.#settle(mark);
  }

  /**
   * Takes in how far somebody has scrolled. Returns whether he has. The browser reports it only with its next frame,
   * and until then he must not be taken back.
   */
  #follow(): boolean {
    const box = this.#box.current;
    if (!box || box.scrollTop === this.#top) return false;
    this.#top = box.scrollTop;
    this.#isAtEnd = this.props.pane.isAtNewest && this.#rest(box) < NEAR;
    return true;
  }

  /** Puts the lines where they belong after anything has changed. */
  #settle(mark: Mark | null) {
    const box = this.#box.current;
    if (!box) return;
    if (!this.#isPlaced && this.props.front.entries.length) {
      this.#isPlaced = true;
      const fresh = box.querySelector<HTMLElement>(".new");
      // If more is new than fits, one begins to read at the first new line.
      const fits = !fresh || box.scrollHeight - fresh.offsetTop + CONTEXT < box.clientHeight;
      this.#isAtEnd = fits && this.props.pane.isAtNewest;
      if (fresh) box.scrollTop = fresh.offsetTop - CONTEXT;
    } else if (mark && !this.#isAtEnd) {
      const line = box.querySelector(`[data-line="${String(mark.id)}"]`);
      if (line) box.scrollTop += this.#topOf(line) - mark.top;
    }
    if (this.#isAtEnd) box.scrollTop = box.scrollHeight;
    this.#top = box.scrollTop;
    this.#look("still");
  }

  #onScroll = () => {
    const box = this.#box.current;
    if (!box || box.scrollTop === this.#top) return;
    const way = box.scrollTop < this.#top ? "up" : "down";
    this.#follow();
    this.#look(way);
  };

  #lookAgain = () => {
    this.#shown = 0;
    this.#look("still");
  };

  /** Tells the session what is seen, and moves the window on in time. */
  #look(way: "up" | "down" | "still") {
    const { front, pane, talk, redraw } = this.props;
    const box = this.#box.current;
    if (!box?.clientHeight) return;
    this.#mark = this.#measure();
    const lines = [...box.querySelectorAll<HTMLElement>("[data-line]")];
    const end = box.getBoundingClientRect().bottom + 2;
    const seen = firstFrom(lines, (line) => line.getBoundingClientRect().bottom > end);
    const placed = front.entries.slice(0, seen).findLast((line) => line.delivery !== "sending");
    if (placed && placed.id !== this.#shown && document.visibilityState === "visible") {
      this.#shown = placed.id;
      talk.act({ mark_read: placed.id });
    }
    const isFar = this.#rest(box) > FAR || front.newer > 0;
    const below = isFar ? lines.length - seen + front.newer : 0;
    const state = { below, isNewAbove: this.#isNewAbove(box), isLive: this.#isAtEnd };
    if (!isSame(state, this.state)) this.setState(state);

    const isShort = box.scrollHeight <= box.clientHeight;
    const goesUp = isShort || (!this.#isAtEnd && way !== "down" && box.scrollTop < AHEAD);
    const goesDown = way !== "up" && this.#rest(box) < AHEAD;
    if ((goesUp && pane.up()) || (goesDown && pane.down())) redraw();
  }

  /** Whether the new lines begin above the screen. Somebody who saw that beginning is not told of it again. */
  #isNewAbove(box: HTMLElement): boolean {
    const { first_unread: firstNew, has_unread_above: hasNewAbove } = this.props.front;
    const fresh = box.querySelector(".new");
    const top = fresh && this.#topOf(fresh);
    if (top !== null && top >= 0 && top < box.clientHeight) this.#seenNew = firstNew;
    const isAbove = top === null ? hasNewAbove : top < 0;
    return isAbove && (firstNew === null || firstNew !== this.#seenNew);
  }

  #rest(box: HTMLElement): number {
    return box.scrollHeight - box.scrollTop - box.clientHeight;
  }

  #topOf(line: Element): number {
    return line.getBoundingClientRect().top - (this.#box.current?.getBoundingClientRect().top ?? 0);
  }

  /**
   * Whether lines are read out to somebody who does not see them. He hears lines that come below those that are here,
   * but neither all lines of a conversation that opens, nor older ones.
   */
  #readsOut(lines: TimelineEntry[]): boolean {
    const isHere = (line: TimelineEntry | undefined) =>
      line !== undefined && this.#box.current?.querySelector(`[data-line="${String(line.id)}"]`);
    if (!isHere(lines[0])) this.#isReadOut = false;
    else if (!isHere(lines.at(-1))) this.#isReadOut = true;
    return this.#isReadOut;
  }

  #measure(): Mark | null {
    const lines = [...(this.#box.current?.querySelectorAll<HTMLElement>("[data-line]") ?? [])];
    const line = lines[firstFrom(lines, (line) => this.#topOf(line) + line.offsetHeight > 0)];
    return line ? { id: Number(line.dataset.line), top: this.#topOf(line) } : null;
  }

  override render({ front, now, deeds }: Props) {
    const { below, isNewAbove, isLive } = this.state;
    return (
      <div class="talk">
        <div
          class={isLive ? "log" : "log back"}
          ref={this.#box}
          role="log"
          aria-label={front.name}
          // Nothing is read out while one scrolls back, either.
          aria-live={this.#readsOut(front.entries) && isLive ? "polite" : "off"}
          tabIndex={0}
          onScroll={this.#onScroll}
        >
          <Above older={front.history} isEmpty={!front.entries.length} name={front.name} />
          {rowsOf(front.entries, now).map((row) => {
            if ("day" in row)
              return (
                <p key={row.day} class="day">
                  <span>{row.day}</span>
                </p>
              );
            if ("isNew" in row)
              return (
                <p key="new" class="new">
                  new
                </p>
              );
            return <LineRow key={row.line.id} line={row.line} isMore={row.isMore} deeds={deeds} />;
          })}
        </div>
        {isNewAbove && (
          <button class="to-new" onClick={this.toNew}>
            Jump to first unread
          </button>
        )}
        {below > 0 && (
          <button class="below" onClick={this.toNewest}>
            {below} more below
          </button>
        )}
      </div>
    );
  }
}

/** What is above the first line. */
function Above({
  older,
  isEmpty,
  name,
}: {
  older: ActiveConversation["history"];
  isEmpty: boolean;
  name: string;
}) {
  if (older === "loading") return <p class="above">Loading older messages…</p>;
  if (older !== "complete") return null;
  return (
    <p class="above">
      {isEmpty ? (
        "No messages yet."
      ) : (
        <>
          This is the beginning of <bdi>{name}</bdi>.
        </>
      )}
    </p>
  );
}

/** The place of the first one that is so, if all later ones are so, too; the length if none is. */
function firstFrom<T>(all: T[], isSo: (one: T) => boolean): number {
  let [from, to] = [0, all.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if (isSo(all[middle] as T)) to = middle;
    else from = middle + 1;
  }
  return from;
}
