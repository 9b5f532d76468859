// Applies to urgent notifications what has become of their messages.

import { t } from "../../i18n";
import type { ChatNotification, ConversationId, NotifiedMessage } from "../../types";
import { deepEqual } from "../util/deep-equal";

const isOver = (message: NotifiedMessage): boolean => !message.is_waiting && message.other_alerts === 0;

/** The notifications whose messages the view still follows. It drops a page when its webhook sends the next. */
export const stillFollowed = (all: ChatNotification[], notified: NotifiedMessage[]): ChatNotification[] =>
  all.filter((urgent) => notified.some(({ link }) => link === urgent.link));

/** What the banner should say for each notification that still waits. `earlier` and the result have the oldest first. */
export function waitingBanners(
  latest: ChatNotification | null,
  earlier: ChatNotification[],
  notified: NotifiedMessage[],
): ChatNotification[] {
  const banners = [...stillFollowed(earlier, notified), latest].map((urgent) => bannerOf(urgent, notified));
  return banners.filter((banner) => banner !== null);
}

function bannerOf(urgent: ChatNotification | null, notified: NotifiedMessage[]): ChatNotification | null {
  const message = notified.find(({ link }) => link === urgent?.link);
  if (!urgent || !message) return urgent;
  if (isOver(message)) return null;
  if (message.other_alerts === 0) return { ...urgent, text: message.edited_text ?? urgent.text };

  if (message.is_waiting) {
    const total = t("paging-open-alerts", { count: message.other_alerts + 1 });
    return { ...urgent, text: `${total} · ${urgent.text}` };
  }

  // The page's own alert has ended, but the page stands for the others too.
  return { ...urgent, text: t("paging-open-alerts", { count: message.other_alerts }) };
}

/** The conversations whose urgent notifications are all over. */
export function settledConversations(notified: NotifiedMessage[]): ConversationId[] {
  const unfinished = notified.filter((message) => !isOver(message));
  return notified
    .map(({ conversation }) => conversation)
    .filter((id) => !unfinished.some(({ conversation }) => deepEqual(conversation, id)));
}
