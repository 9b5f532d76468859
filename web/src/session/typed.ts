/** Text that the user has written on the first screen, before the state machine had started. */

import type { ChatSession } from "../app/chat-session.js";
import { deepEqual } from "../app/util/deep-equal.js";
import type { ConversationId } from "../types.js";

/** What the user has written in a conversation. */
export interface Typed {
  conversation: ConversationId;
  submitted: string[];
  draft: string;
  /** Whether the conversation's earlier draft was not on screen, and so must be kept. */
  is_addition?: boolean;
}

/** How it is stored: the account that wrote it, and the text. */
export type StoredTyped = [string, ...Typed[]];

/** How the keys of stored text start. A tab holds a lock with its key's name until it closes. */
export const TYPED_PREFIX = "typed";

/**
 * Enters the text into a started session, and leaves the last conversation open. Whatever isn't accepted, as when the user
 * is asked to confirm it or the session has ended, stays in the draft with everything after it.
 */
export function replay(all: Typed[], session: Pick<ChatSession, "act" | "show">): void {
  const active = () => session.show({ count: 0, last: null }).active;
  const { connection } = session.show({ count: 0, last: null });
  const has_ended = connection !== "connected" && "closed" in connection;
  for (const typed of all) {
    if (!deepEqual(active()?.id, typed.conversation)) session.act({ open: typed.conversation });
    const is_there = deepEqual(active()?.id, typed.conversation);
    let earlier = typed.is_addition || !is_there ? (active()?.draft ?? "") : "";
    if (typed.is_addition && typed.submitted.length > 0) session.act("cancel_composer_mode");
    const rest: string[] = [];
    for (const text of typed.submitted) {
      if (rest.length > 0 || !is_there || has_ended) {
        rest.push(text);
        continue;
      }
      const from = active()?.id;
      session.act({ set_draft: text });
      session.act("submit");
      const { id, draft = "" } = active() ?? {};
      if (deepEqual(id, from)) {
        if (draft) rest.push(draft);
        continue;
      }
      // A command has led to another conversation, and each keeps its own draft.
      if (from && id && earlier)
        for (const action of [{ open: from }, { set_draft: earlier }, { open: id }]) session.act(action);
      earlier = draft;
    }
    if (typed.draft.startsWith(earlier)) earlier = "";
    session.act({ set_draft: [earlier, ...rest, typed.draft].filter(Boolean).join("\n") });
  }
}
