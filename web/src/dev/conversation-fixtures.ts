// Fixtures for the fake session: the conversations of a ship's crew.

import type {
  Author,
  ComposerMode,
  ConversationId,
  Focus,
  TimelineEntry,
  Member,
  Quote,
  TextSpan,
} from "../types";
import { plainText } from "../app/timeline/message-text";

export const NOW = new Date(2026, 11, 18, 17, 34).getTime();
export const MINUTE = 60_000;

/** A conversation's state in the fake session. */
export interface FakeConversation {
  conversationId: ConversationId;
  name: string;
  topic: string;
  pins: number;
  entries: TimelineEntry[];
  /** Older entries that haven't been loaded yet. */
  unloaded: TimelineEntry[];
  /** Newer entries that haven't been loaded, after a jump to an old message. */
  unloadedNewer: TimelineEntry[];
  focus: Focus | null;
  mode: ComposerMode | null;
  /** The first entry of the open thread. */
  threadRoot: number | null;
  threadDraft: { draft: string; quote: Quote | null };
  /** The replies that appear only in their thread. */
  threadOnly: number[];
  isFollowing: boolean;
  alsoSendsToRoom: boolean;
  isDraftUrgent: boolean;
  restrictsRoomMentions: boolean;
  typing: string[];
  people: Member[];
  draft: string;
  unread: number;
  mentions: number;
  isMuted: boolean;
  isLoading: boolean;
  /** Whether it is a private room. */
  isPrivate: boolean;
  /** Why the user can't post, or null if they can. */
  readOnlyReason: string | null;
}

export const room = (name: string): ConversationId => ({ room: `room-${name}` });
export const person = (nick: string): ConversationId => ({ person: `account-${nick}` });

export const author = (nick: string): Author => ({
  account: `account-${nick}`,
  nick,
  is_me: nick === "bosun",
  tag: null,
});

let lastId = 0;

/** Makes a replicated timeline entry. */
export function entry(
  kind: TimelineEntry["kind"],
  nick: string,
  text: TextSpan[] | string,
  minutesAgo = 0,
): TimelineEntry {
  const spans = typeof text === "string" ? spansOf(text) : text;
  const id = ++lastId;
  const isMessage = ["message", "emote", "notice"].includes(kind);
  return {
    id,
    kind,
    author: nick ? author(nick) : null,
    time_ms: NOW - minutesAgo * MINUTE,
    text: spans,
    rich_text: null,
    delivery: "replicated",
    mentions_me: nick !== "bosun" && spans.some((span) => "highlight" in span),
    is_first_unread: false,
    mid: isMessage ? String(id) : null,
    link: isMessage ? `message/${String(id)}` : null,
    pending: null,
    is_edited: false,
    quote: null,
    reactions: [],
    reply_count: 0,
    can_edit: isMessage && nick === "bosun",
    can_delete: isMessage && nick === "bosun",
    can_react: isMessage,
    can_reply: isMessage,
    file: null,
    thread: null,
    is_placeholder: false,
    urgency: null,
    is_saved: false,
    is_pinned: false,
    membership: null,
  };
}

export const quoteOf = ({ author, text, link }: TimelineEntry): Quote => ({
  state: "loaded",
  author,
  text: plainText(text),
  link: link ?? "",
});

/** A conversation with reactions, a thread, an edit and every kind of formatting. */
export function discussion(): TimelineEntry[] {
  const root = entry(
    "message",
    "skipper",
    [
      { text: "Wind turns " },
      { bold: [{ text: "south-west" }] },
      { text: " tonight. Second anchor before dinner, please." },
    ],
    92,
  );
  root.reply_count = 2;
  root.reactions = [
    { emoji: "👍", count: 3, is_mine: true, names: ["cook", "radio", "bosun"] },
    { emoji: "⚓", count: 12, is_mine: false, names: ["mate", "cook"] },
  ];
  const formatted: TextSpan[] = [
    { block_quote: [{ text: "Gale warning, " }, { italic: [{ text: "imminent" }] }] },
    { list: { start: null, items: [[{ strikethrough: [{ text: "Swim" }] }], [{ text: "Reef" }]] } },
    { list: { start: 3, items: [[{ text: "Close the hatches" }]] } },
    { text: "See " },
    { labelled_link: { label: [{ text: "the forecast" }], url: "https://example.org/gale" } },
  ];
  return [
    root,
    { ...entry("message", "bosun", "Sixty metres of chain?", 89), quote: quoteOf(root) },
    entry("message", "radio", formatted, 74),
    {
      ...entry("message", "engineer", "The port winch still slips. Use gear `2` only.", 70),
      quote: quoteOf(root),
      is_edited: true,
    },
    entry("message", "cook", "@bosun dinner is at seven.", 3),
    entry("message", "bosun", "Anchor is out.", 1),
  ];
}

/** Approximates how the view splits a text into spans. */
export function spansOf(text: string): TextSpan[] {
  const pieces =
    /```\n([^]*?)\n```|`([^`\n]+)`|(https?:\/\/[^\s),]*[\w/])|(@?bosun\b)|(@(?:cook|radio|skipper|engineer)\b)/g;
  const spans: TextSpan[] = [];
  let at = 0;
  for (const found of text.matchAll(pieces)) {
    if (found.index > at) spans.push({ text: text.slice(at, found.index) });
    const [whole, block, code, link, me, name] = found;
    at = found.index + whole.length;
    if (block !== undefined) spans.push({ code_block: block });
    else if (code !== undefined) spans.push({ code });
    else if (link !== undefined) spans.push({ link });
    else if (me !== undefined) spans.push({ highlight: me });
    else if (name !== undefined) spans.push({ mention: name });
  }
  if (at < text.length) spans.push({ text: text.slice(at) });
  return spans;
}

const here = (nick: string, role: Member["role"] = "member"): Member => ({
  account: `account-${nick}`,
  nick,
  role,
  presence: "online",
});

const CREW: Member[] = [
  here("bosun"),
  here("cook"),
  here("radio"),
  here("skipper", "founder"),
  { ...here("engineer"), presence: { away: { since_ms: NOW - 20 * MINUTE, reason: "under the winch" } } },
  { ...here("mate"), presence: { offline: { since_ms: NOW - 190 * MINUTE } } },
];

export function fakeConversation(
  conversationId: ConversationId,
  name: string,
  more: Partial<FakeConversation> = {},
): FakeConversation {
  return {
    conversationId,
    name,
    topic: "",
    pins: 0,
    entries: [],
    unloaded: [],
    unloadedNewer: [],
    focus: null,
    mode: null,
    threadRoot: null,
    threadDraft: { draft: "", quote: null },
    threadOnly: [],
    isFollowing: true,
    alsoSendsToRoom: false,
    isDraftUrgent: false,
    restrictsRoomMentions: false,
    typing: [],
    people: "room" in conversationId ? CREW : [],
    draft: "",
    unread: 0,
    mentions: 0,
    isMuted: false,
    isLoading: false,
    isPrivate: false,
    readOnlyReason: null,
    ...more,
  };
}

const first = (entry: TimelineEntry): TimelineEntry => ({ ...entry, is_first_unread: true });

/** The initial conversations, as of `NOW`. */
export function sampleConversations(): FakeConversation[] {
  const forecast =
    "New forecast, more at https://example.org/gale:```\n18:00  SW 6, sea 3 m\n00:00  SW 7 to 8, sea 4 m\n06:00  W 5, falling\n```";
  return [
    fakeConversation(room("deck"), "deck", {
      topic: "Anchor watch from eight. Harnesses on.",
      pins: 2,
      entries: [
        entry(
          "message",
          "skipper",
          "The wind turns to south-west tonight, 6 to 7. Second anchor before dinner, please.",
          92,
        ),
        entry(
          "message",
          "engineer",
          "On it. The port winch still slips, so I need a second pair of hands.",
          90,
        ),
        entry("message", "engineer", "After that it comes apart. I have the parts.", 89),
        entry("message", "radio", forecast, 74),
        entry("event", "skipper", "skipper set the topic: Anchor watch from eight. Harnesses on.", 60),
        first(
          entry(
            "message",
            "cook",
            "@bosun dinner at seven. It's soup, and it stays in the plate if you anchor well.",
            3,
          ),
        ),
        entry("message", "bosun", "Anchor is out, sixty metres of chain.", 1),
        { ...entry("message", "bosun", "It holds.", 1), delivery: "sending" },
      ],
    }),
    fakeConversation(room("engine-room"), "engine-room", {
      topic: "Oil, heat, noise",
      unread: 12,
      entries: Array.from({ length: 12 }, (_, n) => {
        const one = entry("message", n % 3 ? "engineer" : "mate", ENGINE[n % ENGINE.length] ?? "", 60 - n);
        return n ? one : first(one);
      }),
    }),
    fakeConversation(room("watch-plan"), "watch-plan", {
      isPrivate: true,
      readOnlyReason: "Only moderators can post in watch-plan",
      unread: 3,
      mentions: 2,
      entries: [
        entry("message", "skipper", "Eight to midnight: @bosun and radio.", 40),
        first(entry("message", "skipper", "bosun, can you take the dog watch too?", 12)),
        entry("message", "mate", "I can, if bosun can't.", 11),
      ],
    }),
    fakeConversation(room("galley"), "galley", {
      entries: [entry("emote", "cook", "stirs the soup", 30)],
      draft: "is there any coffee",
    }),
    fakeConversation(room("lobby"), "lobby", { isMuted: true, unread: 40 }),
    fakeConversation(person("radio"), "radio", {
      unread: 1,
      mentions: 1,
      entries: [first(entry("message", "radio", "Your mother called. She says: socks.", 8))],
    }),
    fakeConversation(person("cook"), "cook", {
      entries: [
        entry("message", "bosun", "Is there bread?", 300),
        entry("message", "cook", "There was.", 299),
      ],
    }),
  ];
}

const ENGINE = [
  "Port winch apart.",
  "The pawl is worn on one side, that is why it slips.",
  "`torque 24 Nm`, not more, it is bronze.",
  "Who has the small circlip pliers?",
  "They are in the galley. Do not ask.",
];

/** Makes numbered messages that are older than all others. */
export function olderMessages(count: number): TimelineEntry[] {
  const who = ["skipper", "engineer", "radio", "cook", "mate"];
  return Array.from({ length: count }, (_, n) => {
    const words = ENGINE[n % ENGINE.length] ?? "";
    const text = n % 17 ? `${String(n)}: ${words.repeat(1 + (n % 4))}` : `${String(n)}:\n${words}\n${words}`;
    return entry("message", who[Math.floor(n / 3) % who.length] ?? "", text, 200 + (count - n) * 7);
  });
}
