// What waits for the user. Every badge, the tab's title and the Unread page come from here. The view decides what counts
// in a muted conversation.

import type { ConversationSummary, Snapshot } from "../../types";

export const isUnread = (entry: ConversationSummary): boolean => entry.unread + entry.mentions > 0;

export const isDirect = (entry: ConversationSummary): boolean => "person" in entry.id || entry.group !== null;

/** The direct messages, mentions and replies in these conversations. */
export const mentionsIn = (list: ConversationSummary[]): number =>
  list.reduce((sum, entry) => sum + entry.mentions, 0);

/** Those in all conversations, with due reminders, failed scheduled messages and reports. */
export function waitingCount({ conversations, activity, plans, reports }: Snapshot): number {
  const others = [
    ...(plans?.reminders.filter((reminder) => reminder.is_due) ?? []),
    ...(plans?.scheduled.filter((message) => message.failure !== null) ?? []),
    ...(reports?.queue ?? []),
  ];
  // Activity also has the mentions in rooms that the sidebar leaves out.
  return Math.max(activity?.unread ?? 0, mentionsIn(conversations) + others.length);
}

/** Formats a count. The view caps counts at 100. */
export const formatCount = (count: number): string => (count < 100 ? String(count) : "99+");
