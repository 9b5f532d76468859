// A scene for the fake session in which much needs the user's attention.

import type { TimelineEntry } from "../types";
import { MINUTE, NOW, author, entry, olderMessages, quoteOf, room } from "./conversation-fixtures";
import type { FakeSession } from "./fake-session";

/** Adds a long thread, an urgent message, and a room with 300 unread messages, every tenth of them a mention. */
export function addActivity(fake: FakeSession): void {
  const root = entry("message", "bosun", "Can we move the winch service to Friday?", 300);
  const replies = Array.from({ length: 40 }, (_, n): TimelineEntry => {
    const text = n === 10 ? "@bosun do we have the parts?" : `Reply ${String(n)}`;
    return {
      ...entry("message", n % 2 ? "mate" : "engineer", text, 200 - n),
      quote: quoteOf(root),
      is_first_unread: n === 38,
    };
  });
  root.reply_count = replies.length;
  root.thread = {
    repliers: ["mate", "engineer", "cook"].map(author),
    last_reply_ms: NOW - 161 * MINUTE,
    new_replies: 2,
  };
  const placeholder = {
    ...entry("event", "", "This message was deleted.", 100),
    is_placeholder: true,
    reply_count: 3,
  };
  const urgent = entry("message", "skipper", "@bosun @cook @radio the anchor drags. On deck, now.", 2);
  urgent.urgency = {
    acknowledged: [author("cook")],
    waiting: ["radio", "bosun"].map(author),
    needs_my_acknowledgement: true,
    missing_sites: [],
  };
  Object.assign(fake.conversation(room("deck")) ?? {}, {
    entries: [
      root,
      ...replies,
      placeholder,
      { ...entry("message", "cook", "Soup at seven.", 50), is_saved: true },
      urgent,
    ],
    threadOnly: replies.map(({ id }) => id),
  });
  fake.activity.items.set(urgent.id, { kind: "urgent", isUnread: true });
  fake.activity.items.set(replies[10]?.id ?? 0, { kind: "mention", isUnread: true });
  fake.activity.items.set(replies[39]?.id ?? 0, { kind: "thread", isUnread: true });

  const history = olderMessages(400);
  for (const [n, one] of history.entries()) {
    one.is_first_unread = n === 100;
    if (n < 100 || n % 10 !== 0) continue;
    one.text = [{ highlight: "@bosun" }, { text: ` question ${String(n)}` }];
    fake.activity.items.set(one.id, { kind: "mention", isUnread: true });
  }
  Object.assign(fake.conversation(room("engine-room")) ?? {}, {
    unloaded: history.slice(0, 70),
    entries: history.slice(70, 150),
    unloadedNewer: history.slice(150),
    focus: { entry: history[100]?.id, serial: 0, is_first_unread: true },
    unread: 300,
    mentions: 30,
  });
}
