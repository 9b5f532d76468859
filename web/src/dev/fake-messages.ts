// The fake session's edits, reactions, replies, threads and search.

import type { Action, Quote, SearchMatch, SearchState, Thread, TimelineEntry } from "../types";
import { plainText } from "../app/timeline/message-text";
import { filterOf } from "../app/search/search-query";
import { type FakeConversation, quoteOf, spansOf } from "./conversation-fixtures";

/** Added to a reply's ID in a thread, where the view gives it another one. */
export const THREAD_IDS = 1_000_000;
const HITS_PER_PAGE = 20;
/** How many entries are loaded after an old message, at first and with each further page. */
const PAGE = 30;

/** What these features need from the session. */
interface Host {
  conversations: () => FakeConversation[];
  active: () => FakeConversation | undefined;
  open: (conversation: FakeConversation) => void;
  send: (text: string, quote: Quote) => TimelineEntry;
}

export class FakeMessages {
  /** Whether searches report that hits may be missing. */
  isIndexing = false;
  readonly #host: Host;
  #query = "";
  #pages = 0;
  #jumps = 0;
  /** The draft that an edit has set aside. */
  #draft = "";

  constructor(host: Host) {
    this.#host = host;
  }

  /** Performs an action, and ignores those of other features. */
  act(action: Action): void {
    const conversation = this.#host.active();
    if (!conversation) return;
    const { entries } = conversation;
    const find = (id: number) => entries.find((entry) => entry.id === id % THREAD_IDS);
    const withEntry = (id: number, change: (entry: TimelineEntry) => unknown) => {
      const entry = find(id);
      if (entry) change(entry);
    };
    if (action === "cancel_composer_mode") {
      if (conversation.mode && "edit" in conversation.mode) conversation.draft = this.#draft;
      conversation.mode = null;
    } else if (action === "close_thread") conversation.threadRoot = null;
    else if (action === "jump_to_latest") {
      entries.push(...conversation.unloadedNewer.splice(0));
      conversation.focus = null;
    } else if (action === "search_more") this.#pages += 1;
    else if (action === "close_search") this.#query = "";
    else if (typeof action === "string") return;
    else if ("start_edit" in action) {
      withEntry(action.start_edit, ({ text }) => {
        [this.#draft, conversation.draft] = [conversation.draft, plainText(text)];
        conversation.mode = { edit: action.start_edit };
      });
    } else if ("start_reply" in action)
      withEntry(action.start_reply, (entry) => (conversation.mode = { reply: quoteOf(entry) }));
    else if ("in_thread" in action) this.#actInThread(conversation, action.in_thread);
    else if ("delete_message" in action)
      withEntry(action.delete_message, (entry) => entries.splice(entries.indexOf(entry), 1));
    else if ("toggle_reaction" in action)
      withEntry(action.toggle_reaction[0], (entry) => toggle(entry, action.toggle_reaction[1]));
    else if ("open_thread" in action)
      withEntry(action.open_thread, (entry) => (conversation.threadRoot = rootOf(entries, entry).id));
    else if ("open_message" in action) this.#openMessage(action.open_message);
    else if ("search" in action) [this.#query, this.#pages] = [action.search, 1];
  }

  #actInThread(conversation: FakeConversation, action: Action): void {
    const { entries, threadRoot, threadDraft } = conversation;
    const quote = (id: number | null) => entries.filter((it) => it.id === id).map(quoteOf)[0] ?? null;
    const parent = threadDraft.quote ?? quote(threadRoot);
    if (action === "submit" && parent) {
      const { id } = this.#host.send(threadDraft.draft, parent);
      if (!conversation.alsoSendsToRoom) conversation.threadOnly.push(id);
      conversation.alsoSendsToRoom = false;
      Object.assign(threadDraft, { draft: "", quote: null });
    } else if (typeof action === "string") threadDraft.quote = null;
    else if ("set_draft" in action) threadDraft.draft = action.set_draft;
    else if ("start_reply" in action) threadDraft.quote = quote(action.start_reply % THREAD_IDS);
    else this.act(action);
  }

  /** Submits the draft if it is an edit or a reply. Returns whether it was. */
  submit(conversation: FakeConversation): boolean {
    const { mode, draft, entries } = conversation;
    if (!mode) return false;
    if ("reply" in mode) {
      this.#host.send(draft, mode.reply);
      conversation.draft = "";
    } else {
      const edited = entries.find(({ id }) => id === mode.edit % THREAD_IDS);
      if (edited) Object.assign(edited, { text: spansOf(draft), is_edited: true });
    }
    this.act("cancel_composer_mode");
    return true;
  }

  /** Loads the next page if the user has read up to the last loaded entry. Returns whether it did. */
  loadNewer({ entries, unloadedNewer }: FakeConversation, read: number): boolean {
    if (entries.at(-1)?.id !== read || unloadedNewer.length === 0) return false;
    entries.push(...unloadedNewer.splice(0, PAGE));
    return true;
  }

  search(): SearchState | null {
    const query = this.#query;
    if (!query) return null;
    const [word = ""] = query.split(" ").filter((word) => !word.includes(":"));
    const [within, from] = [filterOf(query, "in"), filterOf(query, "from")];
    const hits = this.#host
      .conversations()
      .filter(({ name }) => !within || name === within.replace("@", ""))
      .flatMap((conversation) => allOf(conversation).flatMap((entry) => hitOf(conversation, entry, word)))
      .filter(({ author }) => !from || author.nick === from)
      .sort((a, b) => b.time_ms - a.time_ms);
    const shown = this.#pages * HITS_PER_PAGE;
    return {
      query,
      status: from === "nobody" ? { failed: "There is no user named nobody." } : "done",
      hits: hits.slice(0, shown),
      has_more: hits.length > shown,
      is_incomplete: this.isIndexing,
    };
  }

  #openMessage(link: string): void {
    for (const conversation of this.#host.conversations()) {
      const all = allOf(conversation);
      const at = all.findIndex((entry) => entry.link === link);
      const entry = all[at];
      if (!entry) continue;
      if (!conversation.entries.includes(entry)) {
        const [start, end] = [Math.max(0, at - PAGE), at + PAGE];
        conversation.unloaded = all.slice(0, start);
        conversation.entries = all.slice(start, end);
        conversation.unloadedNewer = all.slice(end);
      }
      this.#host.open(conversation);
      const isInThread = conversation.threadOnly.includes(entry.id);
      if (isInThread) conversation.threadRoot = rootOf(all, entry).id;
      conversation.focus = {
        entry: entry.id + (isInThread ? THREAD_IDS : 0),
        serial: ++this.#jumps,
        is_first_unread: false,
      };
    }
  }
}

export const allOf = ({ unloaded, entries, unloadedNewer }: FakeConversation) => [
  ...unloaded,
  ...entries,
  ...unloadedNewer,
];

/** The first message of an entry's thread. */
export function rootOf(entries: TimelineEntry[], entry: TimelineEntry): TimelineEntry {
  const parent = entries.find(({ link }) => link === entry.quote?.link);
  return parent ? rootOf(entries, parent) : entry;
}

/** The conversation's open thread. */
export function threadOf({
  entries,
  threadRoot,
  threadDraft: { draft, quote },
  focus,
  isFollowing,
  alsoSendsToRoom,
}: FakeConversation): Thread | null {
  if (threadRoot === null) return null;
  const members = entries.filter((entry) => rootOf(entries, entry).id === threadRoot);
  const [root = null, ...replies] = members.map((entry) => ({
    ...entry,
    id: entry.id === threadRoot ? entry.id : entry.id + THREAD_IDS,
    quote: entry.quote?.link === members[0]?.link ? null : entry.quote,
  }));
  const composer = { draft, draft_has_password: false, composer_mode: quote && { reply: quote }, notes: [] };
  return {
    ...composer,
    root,
    root_status: root ? "loaded" : "deleted",
    replies,
    history: "complete",
    is_following: isFollowing,
    also_sends_to_room: alsoSendsToRoom,
    focus: focus && focus.entry > THREAD_IDS ? focus : null,
    has_unloaded_newer: false,
  };
}

function toggle(entry: TimelineEntry, emoji: string): void {
  let reaction = entry.reactions.find((reaction) => reaction.emoji === emoji);
  if (!reaction) entry.reactions.push((reaction = { emoji, count: 0, is_mine: false, names: [] }));
  reaction.is_mine = !reaction.is_mine;
  reaction.count += reaction.is_mine ? 1 : -1;
  reaction.names = reaction.is_mine
    ? [...reaction.names, "bosun"]
    : reaction.names.filter((name) => name !== "bosun");
  entry.reactions = entry.reactions.filter(({ count }) => count > 0);
}

function hitOf(
  { conversationId, name }: FakeConversation,
  entry: TimelineEntry,
  word: string,
): SearchMatch[] {
  const { link, author, time_ms } = entry;
  const text = plainText(entry.text);
  const at = text.indexOf(word);
  if (at < 0 || link === null || author === null) return [];
  const excerpt = [{ text: text.slice(0, at) }, { highlight: word }, { text: text.slice(at + word.length) }];
  return [{ link, conversation: conversationId, name, author, time_ms, excerpt }];
}
