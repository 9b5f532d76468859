// Remembers across a reload which call the tab was in.

import type { ConversationId } from "../../types";

const KEY = "chatty call";

interface RememberedCall {
  conversation: ConversationId;
  isMuted: boolean;
}

export function rememberCall(call: RememberedCall): void {
  try {
    sessionStorage.setItem(KEY, JSON.stringify(call));
  } catch {
    // Without storage, the conversation's header still has the call's button.
  }
}

export function takeRememberedCall(): RememberedCall | null {
  try {
    const stored = sessionStorage.getItem(KEY);
    sessionStorage.removeItem(KEY);
    return JSON.parse(stored ?? "null") as RememberedCall | null;
  } catch {
    return null;
  }
}
