// The interface between the UI and a session. `Session` implements it with real servers, `FakeSession` with fixtures.

import type { Action, AccountState, ChatNotification, ConversationId, Viewport, Snapshot } from "../types";

export interface ChatSession {
  act(act: Action): void;
  show(viewport: Viewport): Snapshot;
  accountState(): AccountState;
  /** Whether people without an invitation can join at this address. False while that is unknown. */
  allowsGuests(): boolean;
  complete(before: string): string[];
  onChange(then: () => void): () => void;
  onNotification(then: (notification: ChatNotification) => void): () => void;
}

/** A unique string key for a conversation. */
export function conversationKey(conversationId: ConversationId): string {
  return "room" in conversationId ? `#${conversationId.room}` : `@${conversationId.person}`;
}
