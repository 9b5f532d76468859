// Remembers across a reload which call the tab was in.

import type { ConversationId } from "../../types";

const KEY = "chatty call";

export function rememberCall(conversation: ConversationId): void {
  try {
    sessionStorage.setItem(KEY, JSON.stringify(conversation));
  } catch {
    // Without storage, the conversation's header still has the call's button.
  }
}

export function takeRememberedCall(): ConversationId | null {
  try {
    const stored = sessionStorage.getItem(KEY);
    sessionStorage.removeItem(KEY);
    return JSON.parse(stored ?? "null") as ConversationId | null;
  } catch {
    return null;
  }
}
