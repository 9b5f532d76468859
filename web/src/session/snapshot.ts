/**
 * The stored snapshot: what the state machine shows when it starts, so that the app can paint before it has.
 *
 * It is never copied from the screen. A throwaway state machine computes it from the offline cache's records, so it
 * can't hold anything that they don't. It is used only by a start with the same inputs, whose entries get the same IDs.
 */

import type { Machine } from "../../machine/chatty_page.js";
import type { AccountState, Action, ConversationId, PeopleState, Snapshot, TimelineEntry } from "../types.js";

export interface StoredSnapshot {
  /** Identifies everything besides the cache that it was computed from. */
  inputs: string;
  snapshot: Snapshot;
  account: AccountState;
  people: PeopleState;
  /** How a new message looks while it is being sent. Null if the user can't send one. */
  sending: TimelineEntry | null;
}

/** About a screenful. */
const ENTRIES = 20;
/** The state machine's own records start with a version number, and it ignores this one. */
const FIRST_BYTE = "{".charCodeAt(0);

/** Whether a start in this conversation needs the record with this key. See `crates/view/src/offline/records.rs`. */
export const is_needed = (key: string, active: ConversationId | undefined): boolean =>
  !key.includes("page of ") || Object.values(active ?? {}).some((id) => key.endsWith(id));

/** Encodes what a new state machine shows, unless it has no conversation. This uses up the machine. */
export function take_snapshot(machine: Machine, inputs: string): Uint8Array<ArrayBuffer> | undefined {
  const act = (action: Action) => machine.act(0, JSON.stringify(action));
  const show = (count: number) => JSON.parse(machine.show(JSON.stringify({ count, last: null }))) as Snapshot;
  try {
    const snapshot = show(ENTRIES);
    const { active, conversations } = snapshot;
    if (!active) return undefined;
    // Otherwise the timeline would keep asking for the rest.
    if (active.history === "loaded") active.history = "loading";
    act({ people: { show: { accounts: accounts_in([active, conversations]), nicks: [] } } });
    const people = JSON.parse(machine.people() ?? "") as PeopleState;
    const account = JSON.parse(machine.affairs()) as AccountState;
    // Nothing executes this machine's output, so the message goes nowhere.
    act({ set_draft: "text" });
    act("submit");
    const after = show(1).active;
    const last = after?.draft === "" ? after.entries.at(-1) : undefined;
    const sending = last?.delivery === "sending" ? last : null;
    const stored: StoredSnapshot = { inputs, snapshot, account, people, sending };
    return new TextEncoder().encode(JSON.stringify(stored));
  } finally {
    machine.free();
  }
}

/** The snapshot among the cache's records, if it was computed from these inputs. */
export function find_snapshot(records: Uint8Array[], inputs: string): StoredSnapshot | undefined {
  const bytes = records.find((record) => record[0] === FIRST_BYTE);
  try {
    const stored = JSON.parse(new TextDecoder().decode(bytes)) as StoredSnapshot;
    return stored.inputs === inputs ? stored : undefined;
  } catch {
    return undefined;
  }
}

function accounts_in(value: unknown): string[] {
  const matches = JSON.stringify(value).matchAll(/"(?:account|person)":"([\w-]+)"/g);
  return [...new Set(Array.from(matches, ([, account = ""]) => account))];
}
