// Hooks for components that show people or custom emoji.

import { useEffect, useLayoutEffect, useReducer, useRef } from "preact/hooks";
import type { ConversationId, ConversationSummary, CustomEmoji, PeopleSearch, Profile } from "../../types";
import type { ChatSession } from "../chat-session";
import type { Navigation } from "../navigation";
import { deepEqual } from "../util/deep-equal";
import { localTimeZone } from "../util/time-zone";
import { type ConversationRef, plainName, titleParts } from "./names";
import { type PersonRef, changePeople, store } from "./store";

export type { PersonRef };

const isProfile = (person: PersonRef): person is Profile => "is_name_ambiguous" in person;

/** Reads from the store during one render, and remembers what it has read. */
export class PeopleReader {
  readonly people: PersonRef[] = [];
  readonly queries: string[] = [];
  readonly #checks: (() => boolean)[] = [];

  /** Null until it is loaded, and for bots. */
  profile(person: PersonRef): Profile | null {
    if (isProfile(person)) return person;
    this.people.push({ account: person.account, nick: person.nick, tag: person.tag });
    return this.#read(() => store.profile(person));
  }

  /** See `plainName`. */
  name(person: PersonRef): string {
    return plainName(person, this.profile(person));
  }

  /** Whether this is a private room among the user's conversations. */
  isPrivate(conversation: ConversationId): boolean {
    return store.conversations.some(({ id, is_private }) => is_private && deepEqual(id, conversation));
  }

  /** `general`, `Ann Lee` or `Dana, Cid`. */
  conversationName(conversation: ConversationRef): string {
    // A search hit or an item of Activity doesn't say whether its room is a group.
    const listed =
      "group" in conversation ? null : store.conversations.find(({ id }) => deepEqual(id, conversation.id));
    return titleParts(listed ?? conversation, (person) => this.profile(person)).join(", ");
  }

  me(): Profile | null {
    return this.#read(() => store.state?.me ?? null);
  }

  blocked(): string[] {
    return this.#read(() => store.state?.blocked ?? []);
  }

  emoji(): CustomEmoji[] {
    return this.#read(() => store.state?.emoji ?? []);
  }

  /** The custom emoji with this name, which has no colons. */
  findEmoji(name: string): CustomEmoji | null {
    return this.#read(() => store.emoji(name));
  }

  imageTicket(): string | null {
    return this.#read(() => store.state?.image_ticket ?? null);
  }

  /** False if the server is too old for profiles and custom emoji. */
  isSupported(): boolean {
    return this.#read(() => store.state?.is_supported ?? true);
  }

  search(query: string): PeopleSearch | undefined {
    this.queries.push(query);
    return this.#read(() => store.state?.searches.find((search) => search.query === query));
  }

  isOutdated(): boolean {
    return !this.#checks.every((isCurrent) => isCurrent());
  }

  #read<T>(get: () => T): T {
    const value = get();
    this.#checks.push(() => deepEqual(value, get()));
    return value;
  }
}

/** Fetches each user that the component looks up while it renders, and renders it again when they change. */
export function usePeople(): PeopleReader {
  const [, redraw] = useReducer((drawn: number) => drawn + 1, 0);
  const reader = new PeopleReader();
  const watched = useRef<{ reader: PeopleReader; stop: () => void } | null>(null);
  useLayoutEffect(() => {
    const { people, queries } = reader;
    const before = watched.current;
    if (before && deepEqual([people, queries], [before.reader.people, before.reader.queries])) {
      before.reader = reader;
      return;
    }
    before?.stop();
    const onChange = (): void => {
      if (watched.current?.reader.isOutdated()) redraw(undefined);
    };
    watched.current = { reader, stop: store.watch({ people, queries, onChange }) };
  });
  useLayoutEffect(() => () => watched.current?.stop(), []);
  return reader;
}

/** Searches everyone in the chat, including the user. An empty query lists them all, and null searches for nothing. */
export function usePeopleSearch(typed: string | null): PeopleSearch & { loadMore: () => void } {
  const people = usePeople();
  const query = typed?.trim().replace(/^@/, "") ?? "";
  const found = typed === null ? undefined : people.search(query);
  return {
    ...(found ?? { query, people: [], has_more: false, status: typed === null ? "idle" : "pending" }),
    loadMore: () => store.session?.act({ people: { search_more: query } }),
  };
}

/** Connects all these hooks to the session. The root component calls it. */
export function usePeopleSession(
  session: ChatSession,
  navigation: Navigation,
  conversations: ConversationSummary[],
): void {
  store.navigation = navigation;
  store.conversations = conversations;
  // The first render already has the stored names.
  if (!store.session) {
    store.session = session;
    store.refresh();
  }
  useLayoutEffect(() => store.connect(session), [session]);
  // A profile starts with this device's time zone. Users who gave no name don't get one unasked.
  const me = usePeople().me();
  const lacksTimeZone = me !== null && me.is_online && me.name !== "" && me.time_zone === "";
  useEffect(() => {
    const update_profile = { name: null, title: null, time_zone: localTimeZone() };
    // The next connection tries again.
    if (lacksTimeZone) changePeople({ update_profile }).catch(() => undefined);
  }, [lacksTimeZone]);
}
