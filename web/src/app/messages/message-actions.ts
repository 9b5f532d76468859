// What the user can do with a message, wherever it is shown.

import type { Action, ActiveConversation, Author, EntryId, Focus, TimelineEntry } from "../../types";

/** A dialog about one message. */
export interface MessageDialog {
  kind: "message_menu" | "add_reaction" | "reactions" | "delete_message" | "remind" | "forward" | "report";
  entry: EntryId;
  beside: DOMRect;
}

/** Rows keep the object that they were first given, so these functions must not depend on the current render. */
export interface MessageActions {
  act: (action: Action) => void;
  /** Called when an author's name is clicked. */
  openUserCard: (who: Author, beside: Element) => void;
  openDialog: (dialog: MessageDialog) => void;
  reply: (entry: TimelineEntry) => void;
  edit: (entry: TimelineEntry) => void;
  openThread: (entry: TimelineEntry) => void;
  markUnread: (entry: TimelineEntry) => void;
  copyText: (entry: TimelineEntry) => void;
  copyLink: (entry: TimelineEntry) => void;
}

/** Why a row stands out: a link led to it, it is being edited, or a dialog about it is open. */
export type RowHighlight = "target" | "editing" | "selected";

/** Whether the entry is a message, as opposed to an event or the output of a command. */
export const isMessage = ({ kind }: TimelineEntry) =>
  kind === "message" || kind === "emote" || kind === "notice";

/** The open thread's root and replies. */
export const threadEntries = ({ thread }: ActiveConversation): TimelineEntry[] =>
  thread ? [...(thread.root ? [thread.root] : []), ...thread.replies] : [];

/** Whether the entry is one of the open thread's. */
export const isInThread = (conversation: ActiveConversation, id: EntryId | null) =>
  threadEntries(conversation).some((entry) => entry.id === id);

/** The entry that the composer is editing. */
export const editedEntry = ({ composer_mode: mode }: ActiveConversation): EntryId | null =>
  mode && "edit" in mode ? mode.edit : null;

/** How a row is highlighted. `selected` is the entry whose dialog is open. */
export function highlightOf(
  conversation: ActiveConversation,
  id: EntryId,
  selected: EntryId | null,
): RowHighlight | null {
  if (id === editedEntry(conversation)) return "editing";
  if (id === selected) return "selected";
  const isTarget = (focus: Focus | null | undefined) => focus?.entry === id && !focus.is_first_unread;
  return isTarget(conversation.focus) || isTarget(conversation.thread?.focus) ? "target" : null;
}
