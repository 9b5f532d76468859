// Records what the app shows in the browser's history, and reports Back and Forward.
//
// Each conversation, panel and dialog gets an entry, even a menu without an address. Closing one doesn't go back by
// script, which is asynchronous and can cancel a reload. Its entry becomes a copy of the page below instead: the next
// navigation reuses it, and Back and Forward skip it.

import { type Route, formatRoute, parseRoute } from "./route";

/** The state of a history entry. */
interface Entry {
  /** Its position among the app's entries. */
  index: number;
  /** How many dialogs are open. */
  dialogs: number;
  /** The address of the page that Back leads to. */
  below: string | null;
}

/** The address of what is behind any dialogs. */
const pageOf = ({ conversation, panel }: Route): string => formatRoute({ conversation, panel });

/** Whether two routes differ at most in their dialogs and in the content of their panel. */
const isSameLayout = (a: Route, b: Route): boolean =>
  a.panel?.kind === b.panel?.kind &&
  pageOf({ conversation: a.conversation }) === pageOf({ conversation: b.conversation });

/** The current entry, unless the browser has just created it. */
function storedEntry(): Entry | null {
  const state = history.state as Partial<Entry> | null;
  return state?.index === undefined ? null : (state as Entry);
}

/** A link may hold a secret, so no entry may be added before it is removed from the address. */
const hasLink = (): boolean => location.hash !== "" && !parseRoute(location.hash);

class Router {
  /** The functions that close the open dialogs, the topmost last. */
  #dialogs: (() => void)[] = [];
  /** What the app shows. Null while it is on its way to the route in the address. */
  #shown: Route | null = null;
  #recorded: { route: Route; entry: Entry } | null = null;
  #shouldReplace = false;
  /** Whether the browser is passing an entry that must not be overwritten. */
  #isSkipping = false;
  #hasHome = false;

  /**
   * Calls back with the route to open, now and after Back or Forward. With `hasHome`, Back leads to the list of
   * conversations before it leaves the app. Returns a function that stops routing.
   */
  start(open: (route: Route) => void, hasHome: boolean): () => void {
    const restore = () => {
      const route = parseRoute(location.hash);
      this.#shown = null;
      this.#shouldReplace = true;
      if (route) open(route);
    };
    const onPopState = () => {
      this.#isSkipping = false;
      if (!parseRoute(location.hash) || this.#skip()) return;
      for (const close of this.#dialogs.slice(storedEntry()?.dialogs ?? 0).reverse()) close();
      restore();
    };
    this.#hasHome = hasHome;
    addEventListener("popstate", onPopState);
    restore();
    return () => {
      removeEventListener("popstate", onPopState);
      this.#shown = null;
      // Whoever logs in next starts afresh.
      if (!hasLink()) this.clearAddress();
    };
  }

  /** Goes to a route, as a link to it would. */
  open(route: Route): void {
    location.hash = formatRoute(route);
  }

  /** Reports what the app shows. */
  show(route: Route): void {
    this.#shown = route;
    this.#recordSoon();
  }

  /** Lets Back close a dialog. Returns a function to call when it has closed. */
  addDialog(close: () => void): () => void {
    this.#dialogs.push(close);
    this.#recordSoon();
    return () => {
      this.#dialogs = this.#dialogs.filter((other) => other !== close);
      this.#recordSoon();
    };
  }

  /** Reports that the user is closing a panel or a phone's conversation, so that Back doesn't reopen it. */
  dismiss(): void {
    this.#shouldReplace = true;
  }

  /** Removes the fragment from the address and from the history. */
  clearAddress(): void {
    history.replaceState(history.state, "", location.pathname + location.search);
    this.#recordSoon();
  }

  /** Waits for the end of the render, in which one dialog may replace another. */
  #recordSoon(): void {
    queueMicrotask(() => {
      if (this.#shown && !this.#isSkipping && !hasLink()) this.#record(this.#shown);
    });
  }

  #record(route: Route): void {
    const [address, dialogs, stored] = [formatRoute(route), this.#dialogs.length, storedEntry()];
    const shouldReplace = this.#shouldReplace;
    this.#shouldReplace = false;
    const isFirst = !stored && !this.#recorded;
    if (isFirst && this.#hasHome && route.conversation) {
      this.#write("replaceState", {}, this.#nextEntry(0));
      this.#write("pushState", route, this.#nextEntry(dialogs));
    } else if (!stored) this.#write("replaceState", route, this.#nextEntry(dialogs));
    else if (address === location.hash && dialogs === stored.dialogs)
      this.#recorded = { route, entry: stored };
    else if (!shouldReplace && this.#needsEntry(route))
      this.#write("pushState", route, this.#nextEntry(dialogs));
    else this.#write("replaceState", route, { ...stored, dialogs });
  }

  #needsEntry(next: Route): boolean {
    if (!this.#recorded) return false;
    const { route, entry } = this.#recorded;
    const opensDialog = this.#dialogs.length > entry.dialogs;
    if (entry.dialogs > 0) return opensDialog;
    const isCopy = pageOf(route) === entry.below;
    return !isCopy && (opensDialog || !isSameLayout(route, next));
  }

  #nextEntry(dialogs: number): Entry {
    if (!this.#recorded) return { index: 0, dialogs, below: null };
    const { route, entry } = this.#recorded;
    return { index: entry.index + 1, dialogs, below: entry.dialogs > 0 ? entry.below : pageOf(route) };
  }

  #write(method: "pushState" | "replaceState", route: Route, entry: Entry): void {
    history[method](entry, "", formatRoute(route));
    this.#recorded = { route, entry };
  }

  /** Moves on if the entry would change nothing, or if Back would reopen a dialog. Returns whether it did. */
  #skip(): boolean {
    const entry = storedEntry();
    if (!entry || !this.#recorded) return false;
    const isBack = entry.index < this.#recorded.entry.index;
    const dialogs = this.#dialogs.length;
    this.#recorded.entry = entry;
    if (!this.#shown) return false;
    const isCopy = location.hash === formatRoute(this.#shown) && entry.dialogs === dialogs;
    const reopensDialog = isBack && entry.index > 0 && entry.dialogs > 0 && entry.dialogs >= dialogs;
    if (!isCopy && !reopensDialog) return false;
    this.#isSkipping = reopensDialog;
    history.go(isBack ? -1 : 1);
    return true;
  }
}

export const router = new Router();
