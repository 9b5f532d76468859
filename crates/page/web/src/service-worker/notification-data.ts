// Message notifications, as both the tabs and the service worker show them.

import type { ConversationId } from "../types.js";

/** What a click opens. The service worker posts it to a tab. */
export interface NotificationTarget {
  /** The conversation to open. */
  go?: ConversationId;
  /** The link of a message in it, if known. */
  message?: string;
}

/** The data attached to a notification. */
export interface NotificationData extends NotificationTarget {
  /** The target's URL, in case a new tab is needed. */
  link: string;
  /** The message's time. It identifies the message, because a tab may not know its link. */
  time_ms: number;
}

export interface MessageNotification extends NotificationOptions {
  /** The conversation's key. A conversation has one notification at a time. */
  tag: string;
  data: NotificationData;
}

/**
 * Shows a notification in place of its conversation's previous one. An open tab and a push can report the same message,
 * in either order, so only a newer message alerts. Something is shown in any case, because Safari cancels a
 * subscription after three pushes that show nothing.
 */
export async function show_notification(
  registration: ServiceWorkerRegistration,
  title: string,
  options: MessageNotification,
): Promise<void> {
  const shown = (await registration.getNotifications({ tag: options.tag }).catch(() => [])).at(-1);
  const shown_ms = (shown?.data as Partial<NotificationData> | null | undefined)?.time_ms ?? -1;
  const is_new = options.data.time_ms > shown_ms;
  const alert = { renotify: is_new, silent: options.silent === true || !is_new ? true : null };
  // Pushes can arrive out of order.
  const newer = shown && shown_ms > options.data.time_ms ? shown : undefined;
  const content = newer && { body: newer.body, data: newer.data as unknown };
  await registration.showNotification(newer?.title ?? title, { ...options, ...alert, ...content });
}
