// The lines of the conversation. What somebody reads stays where it is, whatever comes above or below. If the newest
// line is in sight, it stays in sight.

import { Component, createRef } from "preact";
import type { ActiveConversation, TimelineEntry } from "../../types";
import { type MessageActions, MessageRow } from "./message-row";
import type { ScrollAnchor, MessageWindow } from "./message-window";
import { groupMessages } from "./message-grouping";
import { deepEqual } from "../util/deep-equal";
import { type ChatSession, conversationKey } from "../chat-session";

/** If less than this many pixels are left above or below, the window moves on, so that more lines are there in time. */
const PRELOAD_PX = 1200;
/** Within this many pixels of the end, one is at the end. */
const AT_END_PX = 8;
/** From this distance on, it is told how many newer lines are out of sight. */
const SHOW_COUNT_PX = 80;
/** How many pixels stay free above the first new line when a conversation opens there. */
const CONTEXT_PX = 90;

interface Props {
  /** Where the page finds it. */
  handle: { current: Timeline | null };
  conversation: ActiveConversation;
  now: number;
  messageWindow: MessageWindow;
  session: ChatSession;
  actions: MessageActions;
  redraw: () => void;
}

interface State {
  /** How many lines are below the screen; 0 if that is not told. */
  below: number;
  /** Whether the new lines begin above the screen, and nobody saw that beginning yet. */
  isNewAbove: boolean;
  isLive: boolean;
}

export class Timeline extends Component<Props, State> {
  override state = { below: 0, isNewAbove: false, isLive: true };
  #scroller = createRef<HTMLDivElement>();
  #sizes: ResizeObserver | null = null;
  /** Whether the newest line should stay in sight. */
  #isAtEnd = true;
  #isPlaced = false;
  #scrollAnchor: ScrollAnchor | null = null;
  #top = 0;
  #lastRead = 0;
  /** The last line that was the first new one and was on the screen. */
  #seenNew: number | null = null;
  #isAnnouncing = false;

  /** The highest line in sight; null: the newest ones are. */
  anchor(): number | null {
    return this.#isAtEnd ? null : (this.#measure()?.id ?? null);
  }

  /** Shows the newest lines. */
  toNewest = () => {
    this.#isAtEnd = true;
    this.#top = this.#scroller.current?.scrollTop ?? 0;
    this.props.messageWindow.newest();
    this.props.redraw();
  };

  /** Shows where the new lines begin, as soon as that is here. */
  toFirstUnread = () => {
    this.props.messageWindow.seekFirstUnread();
    this.props.redraw();
  };

  /** Scrolls by pages, or to an end. */
  scroll(by: "page_up" | "page_down" | "row_up" | "row_down" | "oldest"): void {
    const scroller = this.#scroller.current;
    if (!scroller) return;
    const page = scroller.clientHeight - 60;
    const steps = { page_up: -page, page_down: page, row_up: -30, row_down: 30, oldest: -scroller.scrollTop };
    scroller.scrollBy({ top: steps[by] });
  }

  override componentDidMount() {
    this.props.handle.current = this;
    this.#sizes = new ResizeObserver(() =>
      this.#restoreScroll(this.#trackScroll() ? null : this.#scrollAnchor),
    );
    if (this.#scroller.current) this.#sizes.observe(this.#scroller.current);
    document.addEventListener("visibilitychange", this.#onVisibilityChange);
    this.#restoreScroll(null);
  }

  override componentWillUnmount() {
    this.props.handle.current = null;
    this.#sizes?.disconnect();
    document.removeEventListener("visibilitychange", this.#onVisibilityChange);
  }

  override getSnapshotBeforeUpdate() {
    this.#trackScroll();
    return this.#measure();
  }

  override componentDidUpdate(before: Props, _: unknown, scrollAnchor: ScrollAnchor | null) {
    const { messageWindow } = this.props;
    if (conversationKey(before.conversation.id) !== conversationKey(this.props.conversation.id)) {
      messageWindow.savePosition(
        conversationKey(before.conversation.id),
        this.#isAtEnd ? null : scrollAnchor,
      );
      scrollAnchor = messageWindow.savedPosition;
      this.#isAtEnd = scrollAnchor === null;
      this.#isPlaced = scrollAnchor !== null;
      this.#lastRead = 0;
    }
    if (messageWindow.hasFoundFirstUnread()) this.#isPlaced = false;
    if (before.conversation !== this.props.conversation) this.#restoreScroll(scrollAnchor);
  }

  /**
   * Takes in how far somebody has scrolled. Returns whether he has. The browser reports it only with its next frame,
   * and until then he must not be taken back.
   */
  #trackScroll(): boolean {
    const scroller = this.#scroller.current;
    if (!scroller || scroller.scrollTop === this.#top) return false;
    this.#top = scroller.scrollTop;
    this.#isAtEnd = this.props.messageWindow.isAtNewest && this.#distanceToEnd(scroller) < AT_END_PX;
    return true;
  }

  /** Puts the lines where they belong after anything has changed. */
  #restoreScroll(scrollAnchor: ScrollAnchor | null) {
    const scroller = this.#scroller.current;
    if (!scroller) return;
    if (!this.#isPlaced && this.props.conversation.entries.length) {
      this.#isPlaced = true;
      const fresh = scroller.querySelector<HTMLElement>(".new");
      // If more is new than fits, one begins to read at the first new line.
      const fits = !fresh || scroller.scrollHeight - fresh.offsetTop + CONTEXT_PX < scroller.clientHeight;
      this.#isAtEnd = fits && this.props.messageWindow.isAtNewest;
      if (fresh) scroller.scrollTop = fresh.offsetTop - CONTEXT_PX;
    } else if (scrollAnchor && !this.#isAtEnd) {
      const line = scroller.querySelector(`[data-line="${String(scrollAnchor.id)}"]`);
      if (line) scroller.scrollTop += this.#topOf(line) - scrollAnchor.top;
    }
    if (this.#isAtEnd) scroller.scrollTop = scroller.scrollHeight;
    this.#top = scroller.scrollTop;
    this.#reportVisible("still");
  }

  #onScroll = () => {
    const scroller = this.#scroller.current;
    if (!scroller || scroller.scrollTop === this.#top) return;
    const way = scroller.scrollTop < this.#top ? "up" : "down";
    this.#trackScroll();
    this.#reportVisible(way);
  };

  #onVisibilityChange = () => {
    this.#lastRead = 0;
    this.#reportVisible("still");
  };

  /** Tells the session what is seen, and moves the window on in time. */
  #reportVisible(way: "up" | "down" | "still") {
    const { conversation, messageWindow, session, redraw } = this.props;
    const scroller = this.#scroller.current;
    if (!scroller?.clientHeight) return;
    this.#scrollAnchor = this.#measure();
    const lines = [...scroller.querySelectorAll<HTMLElement>("[data-line]")];
    const end = scroller.getBoundingClientRect().bottom + 2;
    const seen = partitionPoint(lines, (line) => line.getBoundingClientRect().bottom > end);
    const placed = conversation.entries.slice(0, seen).findLast((line) => line.delivery !== "sending");
    if (placed && placed.id !== this.#lastRead && document.visibilityState === "visible") {
      this.#lastRead = placed.id;
      session.act({ mark_read: placed.id });
    }
    const isFar = this.#distanceToEnd(scroller) > SHOW_COUNT_PX || conversation.newer > 0;
    const below = isFar ? lines.length - seen + conversation.newer : 0;
    const state = { below, isNewAbove: this.#isNewAbove(scroller), isLive: this.#isAtEnd };
    if (!deepEqual(state, this.state)) this.setState(state);

    const isShort = scroller.scrollHeight <= scroller.clientHeight;
    const goesUp = isShort || (!this.#isAtEnd && way !== "down" && scroller.scrollTop < PRELOAD_PX);
    const goesDown = way !== "up" && this.#distanceToEnd(scroller) < PRELOAD_PX;
    if ((goesUp && messageWindow.up()) || (goesDown && messageWindow.down())) redraw();
  }

  /** Whether the new lines begin above the screen. Somebody who saw that beginning is not told of it again. */
  #isNewAbove(scroller: HTMLElement): boolean {
    const { first_unread: firstUnread, has_unread_above: hasNewAbove } = this.props.conversation;
    const fresh = scroller.querySelector(".new");
    const top = fresh && this.#topOf(fresh);
    if (top !== null && top >= 0 && top < scroller.clientHeight) this.#seenNew = firstUnread;
    const isAbove = top === null ? hasNewAbove : top < 0;
    return isAbove && (firstUnread === null || firstUnread !== this.#seenNew);
  }

  #distanceToEnd(scroller: HTMLElement): number {
    return scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight;
  }

  #topOf(line: Element): number {
    return line.getBoundingClientRect().top - (this.#scroller.current?.getBoundingClientRect().top ?? 0);
  }

  /**
   * Whether lines are read out to somebody who does not see them. He hears lines that come below those that are here,
   * but neither all lines of a conversation that opens, nor older ones.
   */
  #shouldAnnounce(lines: TimelineEntry[]): boolean {
    const isHere = (line: TimelineEntry | undefined) =>
      line !== undefined && this.#scroller.current?.querySelector(`[data-line="${String(line.id)}"]`);
    if (!isHere(lines[0])) this.#isAnnouncing = false;
    else if (!isHere(lines.at(-1))) this.#isAnnouncing = true;
    return this.#isAnnouncing;
  }

  #measure(): ScrollAnchor | null {
    const lines = [...(this.#scroller.current?.querySelectorAll<HTMLElement>("[data-line]") ?? [])];
    const line = lines[partitionPoint(lines, (line) => this.#topOf(line) + line.offsetHeight > 0)];
    return line ? { id: Number(line.dataset.line), top: this.#topOf(line) } : null;
  }

  override render({ conversation, now, actions }: Props) {
    const { below, isNewAbove, isLive } = this.state;
    return (
      <div class="talk">
        <div
          class={isLive ? "log" : "log back"}
          ref={this.#scroller}
          role="log"
          aria-label={conversation.name}
          // Nothing is read out while one scrolls back, either.
          aria-live={this.#shouldAnnounce(conversation.entries) && isLive ? "polite" : "off"}
          tabIndex={0}
          onScroll={this.#onScroll}
        >
          <HistoryStart
            older={conversation.history}
            isEmpty={!conversation.entries.length}
            name={conversation.name}
          />
          {groupMessages(conversation.entries, now).map((row) => {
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
            return (
              <MessageRow
                key={row.line.id}
                line={row.line}
                isContinuation={row.isContinuation}
                actions={actions}
              />
            );
          })}
        </div>
        {isNewAbove && (
          <button class="to-new" onClick={this.toFirstUnread}>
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
function HistoryStart({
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
function partitionPoint<T>(all: T[], predicate: (one: T) => boolean): number {
  let [from, to] = [0, all.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if (predicate(all[middle] as T)) to = middle;
    else from = middle + 1;
  }
  return from;
}
