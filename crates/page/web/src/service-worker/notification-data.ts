// What a notification knows of its call. A page gives it to the worker, and the worker to a page, perhaps another one.

import type { ConversationId } from "../types.js";

export interface NotificationData {
  /** Where somebody was called. */
  go: ConversationId;
  /** The address of that conversation, for a page that is opened for it. */
  link: string;
}
