/** Stands in for the state machine until that has started: shows the stored snapshot, and queues what the user does. */

import type { ChatSession } from "../app/chat-session.js";
import { deepEqual } from "../app/util/deep-equal.js";
import type { Action, ActiveConversation, ConversationId, Snapshot } from "../types.js";
import type { StoredSnapshot } from "./snapshot.js";

/** What the user has written in a conversation. */
export interface Typed {
  conversation: ConversationId;
  submitted: string[];
  draft: string;
  /** Whether the conversation's earlier draft was not on screen, and so must be kept. */
  is_addition?: boolean;
}

const is_command = (text: string) => /^\s*\//m.test(text);

/** Whether an action leads to a conversation that only the state machine can determine. */
function leads_elsewhere(action: Action): boolean {
  if (typeof action === "string") return action === "next_unread";
  return (
    ["open_by_name", "open_message", "leave", "request"].some((name) => name in action) ||
    ("link" in action && "forward" in action.link)
  );
}

export class StandIn {
  readonly stored: StoredSnapshot;
  readonly typed: Typed[] = [];
  /** The other actions. They take effect after `typed`, so that text goes where the user saw it go. */
  readonly actions: Action[] = [];
  readonly #save: (typed: Typed[]) => void;
  /** Null while it is unknown where the user has gone, so that there is no composer. */
  #active: ActiveConversation | null;

  /** `save` stores the text, in case the tab is closed first. It gets no commands, which may contain a password. */
  constructor(stored: StoredSnapshot, save: (typed: Typed[]) => void) {
    this.stored = stored;
    this.#save = save;
    this.#active = stored.snapshot.active;
  }

  show(): Snapshot {
    const { snapshot, sending } = this.stored;
    const active = this.#active;
    const conversations = snapshot.conversations.map((entry) => ({
      ...entry,
      is_active: deepEqual(entry.id, active?.id),
    }));
    if (!active) return { ...snapshot, conversations, active };
    const { submitted = [], draft = active.draft } = this.#typed_here() ?? {};
    const messages = submitted
      .filter((text) => !is_command(text))
      // The state machine ignores actions on IDs that it hasn't given out.
      .flatMap((text, nth) => (sending ? { ...sending, id: 2 ** 40 + nth, text: [{ text }] } : []));
    const composer_mode = submitted.length > 0 ? null : active.composer_mode;
    return {
      ...snapshot,
      conversations,
      active: { ...active, draft, composer_mode, entries: [...active.entries, ...messages] },
    };
  }

  act(action: Action): void {
    if (action === "submit" || (typeof action === "object" && "set_draft" in action)) {
      this.#write(action);
      return;
    }
    this.actions.push(action);
    if (typeof action === "object" && "open" in action) this.#active = this.#opened(action.open);
    else if (leads_elsewhere(action)) this.#active = null;
  }

  #typed_here(): Typed | undefined {
    return this.typed.find(({ conversation }) => deepEqual(conversation, this.#active?.id));
  }

  #write(action: "submit" | { set_draft: string }): void {
    const active = this.#active;
    if (!active) return;
    let typed = this.#typed_here();
    if (!typed) {
      typed = {
        conversation: active.id,
        submitted: [],
        draft: active.draft,
        is_addition: active !== this.stored.snapshot.active,
      };
      this.typed.push(typed);
    }
    if (action !== "submit") typed.draft = action.set_draft;
    else if (typed.draft.trim() && (this.stored.sending || is_command(typed.draft))) {
      typed.submitted.push(typed.draft);
      typed.draft = "";
    }
    this.#save(
      this.typed.map((one) => ({
        ...one,
        submitted: one.submitted.filter((text) => !is_command(text)),
        draft: is_command(one.draft) ? "" : one.draft,
      })),
    );
  }

  /** A listed conversation as it looks before its messages have loaded. */
  #opened(id: ConversationId): ActiveConversation | null {
    const { active, conversations } = this.stored.snapshot;
    if (!active || deepEqual(id, active.id)) return active;
    const listed = conversations.find((entry) => deepEqual(entry.id, id));
    if (!listed) return null;
    return {
      ...active,
      ...listed,
      is_group_conversation: listed.group !== null,
      entries: [],
      history: "loading",
      unread: 0,
      has_unread_above: false,
      members: { total: 0, online: 0, people: [] },

      topic: "",
      draft: "",
      composer_mode: null,
      read_only_reason: null,
    };
  }
}

/**
 * Enters the text into a started session. Whatever isn't accepted, as when the user is asked to confirm it, stays in the
 * draft with everything after it. Returns whether the draft is as the user left it.
 */
export function replay(all: Typed[], session: Pick<ChatSession, "act" | "show">): boolean {
  const active = () => session.show({ count: 0, last: null }).active;
  const first = active()?.id;
  const open = (id: ConversationId) => deepEqual(active()?.id, id) || session.act({ open: id });
  let is_unchanged = true;
  for (const typed of all) {
    open(typed.conversation);
    const is_there = deepEqual(active()?.id, typed.conversation);
    const earlier = typed.is_addition || !is_there ? active()?.draft : "";
    if (typed.is_addition && typed.submitted.length > 0) session.act("cancel_composer_mode");
    const rest: string[] = [];
    for (const text of typed.submitted) {
      if (rest.length > 0 || !is_there) {
        rest.push(text);
        continue;
      }
      session.act({ set_draft: text });
      session.act("submit");
      const draft = active()?.draft;
      if (draft) rest.push(draft);
    }
    session.act({ set_draft: [earlier, ...rest, typed.draft].filter(Boolean).join("\n") });
    is_unchanged &&= rest.length === 0 && !earlier;
  }
  // The other actions began there.
  if (first && all.some((typed) => typed.is_addition)) open(first);
  return is_unchanged;
}
