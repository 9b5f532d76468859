// Decides when a call ends by itself, so that the microphone is on only while its user expects that.

import type { CallSummary } from "../../types";

/** For how long a direct call rings, as `RING_MS` in `crates/view/src/calls.rs`. */
export const RING_MS = 45_000;
/** Someone who has been alone for this long is asked whether they want to stay. */
export const ALONE_MS = 5 * 60_000;
/** How long they have to answer. */
export const ASK_MS = 30_000;

export type CallEnd = "declined" | "unanswered" | "hung_up" | "alone";

export class CallProgress {
  /** `calling` lasts until the other person of a direct call has joined. */
  phase: "calling" | "connected" | "asking";
  /** Since when nobody else has been heard of, or null. */
  #aloneSince: number | null;
  /** The others in the previous list, and whether each was within reach. Null if there is no current list. */
  #others: Map<string, boolean> | null = null;

  constructor(
    readonly isDirect: boolean,
    now: number,
    readonly onJoin: () => void,
  ) {
    this.phase = isDirect ? "calling" : "connected";
    this.#aloneSince = now;
  }

  /** Takes the call as the current server lists it, or null while there is no such list. Returns why it ends, if it does. */
  step(call: CallSummary | null, now: number): CallEnd | null {
    const before = this.#others;
    const members = call?.members.filter(({ user }) => !user.is_me);
    this.#others = members ? new Map(members.map((it) => [it.user.account, !it.is_lost])) : null;
    const present = members?.filter((member) => !member.is_lost) ?? [];
    if (present.length > 0) {
      const wasAlone = this.#aloneSince !== null && before !== null;
      if (wasAlone || present.some(({ user }) => before?.has(user.account) === false)) this.onJoin();
      [this.phase, this.#aloneSince] = ["connected", null];
      return null;
    }
    // Someone whose connection fails is listed as lost first.
    if (this.isDirect && members?.length === 0 && [...(before?.values() ?? [])].includes(true))
      return "hung_up";
    const aloneFor = now - (this.#aloneSince ??= now);
    if (this.phase === "calling") {
      if (members?.length) this.phase = "connected";
      else if (call?.declined.length) return "declined";
      else if (aloneFor >= RING_MS) return "unanswered";
    } else if (aloneFor >= ALONE_MS) {
      if (aloneFor >= ALONE_MS + ASK_MS) return "alone";
      this.phase = "asking";
    }
    return null;
  }

  /** The user wants to go on waiting. */
  stay(now: number): void {
    [this.phase, this.#aloneSince] = ["connected", now];
  }
}
