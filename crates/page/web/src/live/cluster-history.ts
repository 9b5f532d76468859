// What happened since the page was opened, told from what changed between two answers.

import { formatDuration } from "../app/util/time-format";
import {
  type Status,
  isUp,
  linkOf,
  messageCount,
  namesOf,
  pairsOf,
  formatUsers,
  sessionCount,
} from "./status";

/** Most events that are remembered. */
const EVENTS = 50;
/** Seconds that the bars show. */
export const SECONDS = 90;
/** Somebody who has not come back within this time went home. */
const RETURN_MS = 60_000;

export interface Event {
  id: number;
  at: number;
  text: string;
  isBad: boolean;
}

/** One second: how many messages there were, and whether all servers answered. */
export interface Second {
  messages: number;
  areAllUp: boolean;
}

export class ClusterHistory {
  all: Status[] = [];
  /** Since when nobody answers; 0: somebody does. */
  lostAt = 0;
  /** Newest first. */
  events: Event[] = [];
  /** Newest last. */
  seconds: Second[] = [];
  /** Since when each server is down. */
  readonly downSince = new Map<string, number>();
  #lastId = 0;
  #lastSampleAt = 0;
  /** The people who were on a server when it went, until as many are connected again. */
  #lost: { event: Event; server: string; before: Status[] } | null = null;

  /** Takes in an answer. */
  update(all: Status[], now: number): void {
    this.lostAt = 0;
    const before = new Map(this.all.map((one) => [one.server, one]));
    for (const one of all) {
      const last = before.get(one.server);
      if (last && isUp(last) !== isUp(one)) this.#recordUpOrDown(last, one, now);
      else if (last && last.state !== one.state)
        this.#add(`${one.server} changed from ${last.state} to ${one.state}.`, now, one.state !== "ready");
      if (!last && !isUp(one)) this.downSince.set(one.server, 0);
    }
    for (const [a, b] of pairsOf(all)) this.#link(before, a, b, now);
    this.#count(all, now);
    this.all = all;
    this.#recordReconnects(now);
  }

  /** Nobody answers: the page's own server is gone, and nothing is known of the others. */
  markUnreachable(server: string, now: number): void {
    if (this.lostAt) return;
    const gone = (one: Status): Status => ({ server, address: one.address, state: "down" });
    this.update(
      this.all.map((one) => (one.server === server ? gone(one) : one)),
      now,
    );
    this.lostAt = now;
  }

  #recordUpOrDown(last: Status, one: Status, now: number) {
    if (isUp(one)) {
      const since = this.downSince.get(one.server);
      this.downSince.delete(one.server);
      this.#add(
        `${one.server} is back up${since ? ` after ${formatDuration(now - since)}` : ""}.`,
        now,
        false,
      );
      return;
    }
    this.downSince.set(one.server, now);
    const left = last.sessions ?? 0;
    const event = this.#add(
      `${one.server} stopped responding.${left ? ` ${formatUsers(left)} ${left === 1 ? "was" : "were"} connected to it.` : ""}`,
      now,
      true,
    );
    if (left) this.#lost = { event, server: one.server, before: this.all };
  }

  #link(before: Map<string, Status>, a: Status, b: Status, now: number) {
    const [lastA, lastB] = [before.get(a.server), before.get(b.server)];
    const [last, link] = [lastA && lastB && linkOf(lastA, lastB), linkOf(a, b)];
    if (!last || !link || (last.state === "up") === (link.state === "up")) return;
    const names = namesOf([a, b]);
    if (link.state === "up") this.#add(`${names} are connected again.`, now, false);
    else this.#add(`${names} can't reach each other.`, now, true);
  }

  /** Tells once all who were on a dead server are somewhere else. */
  #recordReconnects(now: number) {
    if (!this.#lost) return;
    const { event, server: lost, before } = this.#lost;
    // If the lost server is back already, it started with nobody.
    const had = ({ server }: Status) =>
      server === lost ? 0 : sessionCount(before.filter((one) => one.server === server));
    const gained = this.all.filter((one) => (one.sessions ?? 0) > had(one));
    const areBack = sessionCount(this.all) >= sessionCount(before);
    if (areBack) {
      this.events = this.events.map((one) =>
        one.id === event.id
          ? {
              ...one,
              text: `${one.text} They reconnected to ${namesOf(gained)} within ${formatDuration(Math.max(1000, now - event.at))}.`,
            }
          : one,
      );
    }
    if (areBack || now - event.at > RETURN_MS) this.#lost = null;
  }

  #count(all: Status[], now: number) {
    const [before, messages] = [messageCount(this.all), messageCount(all)];
    const passed = this.#lastSampleAt ? Math.max(1, (now - this.#lastSampleAt) / 1000) : 0;
    this.#lastSampleAt = now;
    if (passed)
      this.seconds.push({ messages: Math.max(0, messages - before) / passed, areAllUp: all.every(isUp) });
    this.seconds.splice(0, this.seconds.length - SECONDS);
  }

  #add(text: string, at: number, isBad: boolean): Event {
    const event = { id: ++this.#lastId, at, text, isBad };
    this.events = [event, ...this.events].slice(0, EVENTS);
    return event;
  }
}
