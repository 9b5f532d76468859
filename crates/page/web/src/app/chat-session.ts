// What the page needs of a session. The real one talks to the servers; `fake.ts` plays a ship.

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

/** A text that is the same for the same conversation, and for no other. */
export function conversationKey(conversationId: ConversationId): string {
  return "room" in conversationId ? `#${conversationId.room}` : `@${conversationId.person}`;
}
