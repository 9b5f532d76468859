// The interface between the UI and a session. `Session` implements it with real servers, `FakeSession` with fixtures.

import type { Action, AccountState, ChatNotification, ConversationId, Viewport, Snapshot } from "../types";

export interface ChatSession {
  act(act: Action): void;
  show(viewport: Viewport): Snapshot;
  accountState(): AccountState;
  /** Whether people without an invitation can join at this address. False while that is unknown. */
  allowsGuests(): boolean;
  complete(before: string): string[];
  /** Whether one of this chat's servers has this web address. */
  hasOrigin(origin: string): boolean;
  /** Downloads one of the web app's JSON files from any server. */
  fetchJson(path: string): Promise<unknown>;
  onChange(then: () => void): () => void;
  onNotification(then: (notification: ChatNotification) => void): () => void;
}

/** A unique string key for a conversation. */
export function conversationKey(conversationId: ConversationId): string {
  return "room" in conversationId ? `#${conversationId.room}` : `@${conversationId.person}`;
}
