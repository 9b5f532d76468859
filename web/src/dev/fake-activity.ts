// The fake session's Activity, saved messages, urgent messages and notification settings.

import type {
  ActivityFilter,
  ActivityItem,
  ActivityKind,
  ActivityState,
  AttentionAction,
  NotificationSettings,
  TimelineEntry,
} from "../types";
import { conversationKey } from "../app/chat-session";
import type { FakeConversation } from "./conversation-fixtures";
import { THREAD_IDS, allOf } from "./fake-messages";

const ITEMS_PER_PAGE = 20;

const TITLES: Record<ActivityKind, string> = {
  urgent: "Urgent",
  mention: "Mention",
  room_mention: "@channel",
  thread: "New replies",
  saved: "Saved",
};

/** What these features need from the session. */
interface Host {
  conversations: () => FakeConversation[];
  active: () => FakeConversation | undefined;
  openMessage: (link: string) => void;
}

export class FakeActivity {
  /** Whether the server has Activity. */
  isSupported = true;
  /** The items, by the ID of their entry. */
  readonly items = new Map<number, { kind: ActivityKind; isUnread: boolean }>();
  /** The entries that the UI last reported as being on screen. */
  shown: number[] = [];
  readonly #host: Host;
  #filter: ActivityFilter | null = null;
  #pages = 0;
  #settings: NotificationSettings = {
    do_not_disturb: "off",
    quiet_hours: null,
    time_zone: "",
    is_quiet: false,
    requires_at: false,
    silences_urgent: false,
  };

  constructor(host: Host) {
    this.#host = host;
  }

  /** Performs an action. Returns whether the snapshot may have changed. */
  act(action: AttentionAction): boolean {
    const [all, active, settings] = [this.#host.conversations(), this.#host.active(), this.#settings];
    const withEntry = (id: number, change: (entry: TimelineEntry) => unknown) =>
      all
        .flatMap(allOf)
        .filter((entry) => entry.id === id % THREAD_IDS)
        .forEach(change);
    if (!active) return false;
    if (action === "close_activity") this.#filter = null;
    else if (action === "load_more_activity") this.#pages += 1;
    else if (action === "mark_activity_read") this.#see([...this.items.keys()]);
    else if (action === "mark_everything_read") all.forEach((one) => this.#markRead(one));
    else if (typeof action === "string") return false;
    else if ("shown" in action) return this.#see((this.shown = action.shown));
    else if ("open_activity" in action) [this.#filter, this.#pages] = [action.open_activity, 1];
    else if ("open_item" in action) this.#host.openMessage(`message/${action.open_item}`);
    else if ("dismiss_item" in action) {
      if (this.#filter === "saved")
        withEntry(Number(action.dismiss_item), (entry) => (entry.is_saved = false));
      else this.#see([Number(action.dismiss_item)]);
    } else if ("mark_conversation_read" in action) {
      const key = conversationKey(action.mark_conversation_read);
      all.filter((one) => conversationKey(one.conversationId) === key).forEach((one) => this.#markRead(one));
    } else if ("set_saved" in action)
      withEntry(action.set_saved[0], (entry) => (entry.is_saved = action.set_saved[1]));
    else if ("acknowledge" in action) withEntry(action.acknowledge, acknowledge);
    else if ("set_following" in action) active.isFollowing = action.set_following;
    else if ("set_also_send_to_room" in action) active.alsoSendsToRoom = action.set_also_send_to_room;
    else if ("set_urgent" in action) active.isDraftUrgent = action.set_urgent;
    else if ("restrict_room_mentions" in action) active.restrictsRoomMentions = action.restrict_room_mentions;
    else if ("set_do_not_disturb" in action) {
      settings.do_not_disturb = action.set_do_not_disturb;
      settings.is_quiet = action.set_do_not_disturb !== "off";
    } else if ("set_quiet_hours" in action) settings.quiet_hours = action.set_quiet_hours;
    else if ("set_requires_at" in action) settings.requires_at = action.set_requires_at;
    else if ("set_silences_urgent" in action) settings.silences_urgent = action.set_silences_urgent;
    else if ("set_time_zone" in action) [settings.time_zone] = action.set_time_zone;
    return true;
  }

  state(): ActivityState | null {
    if (!this.isSupported) return null;
    const filter = this.#filter;
    const items = filter ? this.#list(filter) : [];
    const count = this.#pages * ITEMS_PER_PAGE;
    return {
      unread: [...this.items.values()].filter(({ isUnread }) => isUnread).length,
      panel: filter && {
        filter,
        status: "done",
        items: items.slice(0, count),
        has_more: items.length > count,
        is_incomplete: false,
      },
      notifications: this.#settings,
    };
  }

  #list(filter: ActivityFilter): ActivityItem[] {
    const itemOf = ({ conversationId, name }: FakeConversation, entry: TimelineEntry): ActivityItem[] => {
      const { id, link, author, time_ms, text } = entry;
      const saved = entry.is_saved ? ({ kind: "saved", isUnread: false } as const) : undefined;
      const item = filter === "saved" ? saved : this.items.get(id);
      if (!item || link === null || author === null) return [];
      const { kind, isUnread } = item;
      const matches = {
        all: true,
        saved: true,
        unread: isUnread,
        mentions: kind !== "thread",
        threads: kind === "thread",
      };
      if (!matches[filter]) return [];
      const place = { conversation: conversationId, name, title: `${TITLES[kind]} in ${name}` };
      return [
        {
          ...place,
          id: String(id),
          kind,
          link,
          author,
          time_ms,
          excerpt: text,
          is_unread: isUnread,
          new_replies: 0,
        },
      ];
    };
    return this.#host
      .conversations()
      .flatMap((conversation) => allOf(conversation).flatMap((entry) => itemOf(conversation, entry)))
      .sort((a, b) => b.time_ms - a.time_ms);
  }

  /** Marks the items of these entries as read. Returns whether any was unread. */
  #see(ids: number[]): boolean {
    const unread = ids
      .flatMap((id) => this.items.get(id % THREAD_IDS) ?? [])
      .filter(({ isUnread }) => isUnread);
    for (const item of unread) item.isUnread = false;
    return unread.length > 0;
  }

  #markRead(conversation: FakeConversation): void {
    conversation.unread = conversation.mentions = 0;
    this.#see(allOf(conversation).map(({ id }) => id));
  }
}

function acknowledge({ urgency }: TimelineEntry): void {
  if (!urgency) return;
  urgency.acknowledged.push(...urgency.waiting.filter((one) => one.is_me));
  urgency.waiting = urgency.waiting.filter((one) => !one.is_me);
  urgency.needs_my_acknowledgement = false;
}
