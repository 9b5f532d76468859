// A scene in which much needs the user's attention.

import type { ActivityFilter, ActivityItem, TimelineEntry } from "../types";
import { MINUTE, NOW, author, entry, olderMessages, room, thread } from "./conversation-fixtures";
import type { Change, Reply, StubSession } from "./stub-session";

const TITLES = { urgent: "Urgent", mention: "Mention", thread: "New replies", saved: "Saved" };

/** A message in a room as an item of Activity. */
export const activityItem = (
  kind: keyof typeof TITLES,
  name: string,
  message: TimelineEntry,
): ActivityItem => ({
  ...{ id: String(message.id), kind, title: `${TITLES[kind]} in ${name}`, conversation: room(name), name },
  ...{ link: message.link ?? "", author: message.author ?? author(""), time_ms: message.time_ms },
  ...{ excerpt: message.text, is_unread: kind !== "saved", new_replies: 0, subject: null },
});

/** Shows the first `count` of these items. */
export const activityPanel = (filter: ActivityFilter, items: ActivityItem[], count = 20): Change => ({
  activity: {
    panel: {
      ...{ filter, status: "done", is_incomplete: false },
      ...{ items: items.slice(0, count), has_more: items.length > count },
    },
  },
});

/** Adds a long thread, an urgent message, and a room with 300 unread messages, every tenth of them a mention. */
export function addActivity(stub: StubSession): void {
  const root = entry("message", "bosun", "Can we move the winch service to Friday?", 300);
  const replies = Array.from({ length: 40 }, (_, n): TimelineEntry => {
    const text = n === 10 ? "@bosun do we have the parts?" : `Reply ${String(n)}`;
    return {
      ...entry("message", n % 2 ? "mate" : "engineer", text, 200 - n),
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
    is_acknowledgement_unsent: false,
    missing_sites: [],
  };
  const soup = { ...entry("message", "cook", "Soup at seven.", 50), is_saved: true };

  const history = olderMessages(400);
  const questions = history.filter((_, n) => n >= 100 && n % 10 === 0).reverse();
  for (const [n, one] of history.entries()) {
    one.is_first_unread = n === 100;
    if (questions.includes(one)) one.text = [{ highlight: "@bosun" }, { text: ` question ${String(n)}` }];
  }
  const focusOn = ({ id }: TimelineEntry) => ({ entry: id, serial: id, is_first_unread: false });
  stub.update({
    activity: { unread: 32 },
    here: { entries: [root, placeholder, soup, urgent] },
    conversations: {
      "engine-room": {
        ...{ entries: history.slice(70, 150), history: "unloaded", has_unloaded_newer: true, unread: 100 },
        focus: { entry: history[100]?.id ?? 0, serial: 0, is_first_unread: true },
        sidebar: { unread: 100, mentions: 30 },
      },
    },
  });

  const [parts = root, newest = root] = [replies[10], replies[39]];
  const threads = [activityItem("thread", "deck", newest)];
  const mentions = [
    activityItem("mention", "deck", parts),
    ...questions.map((one) => activityItem("mention", "engine-room", one)),
  ];
  const unread = [...threads, ...mentions];
  const all = [{ ...activityItem("urgent", "deck", urgent), is_unread: false }, ...unread];
  const lists = { all, unread, mentions, threads, saved: [activityItem("saved", "deck", soup)] };
  stub.replies.push(
    ...(Object.keys(lists) as ActivityFilter[]).map((filter): Reply => [
      { attention: { open_activity: filter } },
      activityPanel(filter, lists[filter]),
    ]),
    [{ attention: "load_more_activity" }, activityPanel("all", all, 40)],
    [{ open_thread: root.id }, { here: { thread: thread(root, replies) } }],
    [{ open_thread: placeholder.id }, { here: { thread: thread(placeholder, []) } }],
    [
      { attention: { open_item: String(parts.id) } },
      { here: { thread: { ...thread(root, replies), focus: focusOn(parts) } } },
    ],
    ...questions.map((one): Reply => {
      const at = history.indexOf(one);
      const here = { entries: history.slice(at - 30, at + 30), focus: focusOn(one) };
      return [{ attention: { open_item: String(one.id) } }, { active: "engine-room", here }];
    }),
    [
      "jump_to_latest",
      {
        conversations: {
          "engine-room": { entries: history, has_unloaded_newer: false, unread: 0, focus: null },
        },
      },
    ],
  );
}
