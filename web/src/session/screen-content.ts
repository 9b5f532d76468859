/**
 * What the first screen shows. It is never copied from the page: a throwaway state machine computes it from the offline
 * cache's records, so it can't hold anything that they don't.
 */

import type { Machine } from "../../machine/chatty_page.js";
import type {
  Action,
  ActiveConversation,
  ConversationId,
  PeopleState,
  Snapshot,
  TimelineEntry,
} from "../types.js";

export interface ScreenContent {
  snapshot: Snapshot;
  active: ActiveConversation;
  people: PeopleState;
  /** How a new message looks while it is being sent. Null if the user can't send one. */
  sending: TimelineEntry | null;
}

/** About a screenful. */
const ENTRIES = 20;

/** Whether a start in this conversation needs the record with this key. See `crates/view/src/offline/records.rs`. */
export const is_needed = (key: string, active: ConversationId | undefined): boolean =>
  !key.includes("page of ") || Object.values(active ?? {}).some((id) => key.endsWith(id));

/** What a new state machine shows, unless it has no conversation or is in an edit or a reply. This uses up the machine. */
export function content_of(machine: Machine): ScreenContent | undefined {
  const act = (action: Action) => machine.act(0, JSON.stringify(action));
  const show = (count: number) => JSON.parse(machine.show(JSON.stringify({ count, last: null }))) as Snapshot;
  try {
    const snapshot = show(ENTRIES);
    const { active, conversations } = snapshot;
    if (active?.composer_mode !== null) return undefined;
    act({ people: { show: { accounts: accounts_in([active, conversations]), nicks: [] } } });
    const people = JSON.parse(machine.people() ?? "") as PeopleState;
    // Nothing executes this machine's output, so the message goes nowhere.
    act({ set_draft: "text" });
    act("submit");
    const after = show(1).active;
    const last = after?.draft === "" ? after.entries.at(-1) : undefined;
    return { snapshot, active, people, sending: last?.delivery === "sending" ? last : null };
  } finally {
    machine.free();
  }
}

function accounts_in(value: unknown): string[] {
  const matches = JSON.stringify(value).matchAll(/"(?:account|person)":"([\w-]+)"/g);
  return [...new Set(Array.from(matches, ([, account = ""]) => account))];
}
