// Unread and mention counts. The view decides what counts in a muted conversation.

import type { Snapshot } from "../../types";

/** The number of unread mentions in all conversations. These include their items of Activity. */
export const totalMentions = ({ conversations, activity }: Snapshot) =>
  Math.max(
    activity?.unread ?? 0,
    conversations.reduce((sum, entry) => sum + entry.mentions, 0),
  );

/** Formats a count. The view caps counts at 100. */
export const formatCount = (count: number) => (count < 100 ? String(count) : "99+");
