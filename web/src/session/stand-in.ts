/** Stands in for the state machine until that has started: shows the stored snapshot, and queues what the user does. */

import type { ChatSession } from "../app/chat-session.js";
import type { Action, ConversationId, Snapshot } from "../types.js";
import type { StoredSnapshot } from "./snapshot.js";

/** What the user has written in the snapshot's conversation. */
export interface Typed {
  conversation: ConversationId;
  submitted: string[];
  draft: string;
}

const is_command = (text: string) => /^\s*\//m.test(text);

export class StandIn {
  readonly stored: StoredSnapshot;
  /** Undefined until the user types. */
  typed: Typed | undefined;
  /** The other actions. They take effect after `typed`, so that text goes where the user saw it go. */
  readonly actions: Action[] = [];
  readonly #save: (typed: Typed) => void;

  /** `save` stores the text, in case the tab is closed first. It gets no commands, which may contain a password. */
  constructor(stored: StoredSnapshot, save: (typed: Typed) => void) {
    this.stored = stored;
    this.#save = save;
  }

  show(): Snapshot {
    const { snapshot, sending } = this.stored;
    const { active } = snapshot;
    if (!active) return snapshot;
    const { submitted = [], draft = active.draft } = this.typed ?? {};
    const messages = submitted
      .filter((text) => !is_command(text))
      // The state machine ignores actions on IDs that it hasn't given out.
      .flatMap((text, nth) => (sending ? { ...sending, id: 2 ** 40 + nth, text: [{ text }] } : []));
    const composer_mode = submitted.length > 0 ? null : active.composer_mode;
    return {
      ...snapshot,
      active: { ...active, draft, composer_mode, entries: [...active.entries, ...messages] },
    };
  }

  act(action: Action): void {
    const { active } = this.stored.snapshot;
    if (!active) return;
    let { submitted = [], draft = active.draft } = this.typed ?? {};
    if (typeof action === "object" && "set_draft" in action) draft = action.set_draft;
    else if (action !== "submit") return void this.actions.push(action);
    else if (draft.trim() && (this.stored.sending || is_command(draft)))
      [submitted, draft] = [[...submitted, draft], ""];
    this.typed = { conversation: active.id, submitted, draft };
    this.#save({
      conversation: active.id,
      submitted: submitted.filter((text) => !is_command(text)),
      draft: is_command(draft) ? "" : draft,
    });
  }
}

/**
 * Enters the text into a started session. Whatever isn't accepted, as when the user is asked to confirm it, stays in the
 * draft with everything after it. Returns whether the draft is as the user left it.
 */
export function replay(typed: Typed, session: Pick<ChatSession, "act" | "show">): boolean {
  const active = () => session.show({ count: 0, last: null }).active;
  if (JSON.stringify(active()?.id) !== JSON.stringify(typed.conversation))
    session.act({ open: typed.conversation });
  const rest: string[] = [];
  for (const text of typed.submitted) {
    if (rest.length > 0) {
      rest.push(text);
      continue;
    }
    session.act({ set_draft: text });
    session.act("submit");
    const draft = active()?.draft;
    if (draft) rest.push(draft);
  }
  session.act({ set_draft: [...rest, typed.draft].filter(Boolean).join("\n") });
  return rest.length === 0;
}
