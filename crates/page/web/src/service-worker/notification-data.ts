// The data attached to a notification. A tab passes it to the service worker, which may pass it to another tab.

import type { ConversationId } from "../types.js";

export interface NotificationData {
  /** The conversation to open. */
  go: ConversationId;
  /** That conversation's URL, in case a new tab is needed. */
  link: string;
}
