// Counts of new lines. Which lines count in a muted conversation is decided by the view.

import type { ConversationSummary } from "../../types";

/** Lines that call, in all conversations. */
export const totalMentions = (list: ConversationSummary[]) =>
  list.reduce((sum, entry) => sum + entry.mentions, 0);

/** 100 stands for 100 or more. */
export const formatCount = (lines: number) => (lines < 100 ? String(lines) : "99+");
