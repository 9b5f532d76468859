// The rooms that `#name` can refer to: the user's own, and those in the directory, which is loaded on demand.

import { useLayoutEffect, useState } from "preact/hooks";
import type { Action, DirectoryRoom } from "../../types";
import type { ChatSession } from "../chat-session";
import { deepEqual } from "../util/deep-equal";

/** The directory is loaded at most this often. */
const RELOAD_MS = 5000;
/** What can't follow a room's name. Scripts without spaces can. */
const CONTINUES_NAME = /^(?![\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}])[\p{L}\p{M}\p{N}_-]/u;

class KnownRooms {
  /** Each room's name with its `#`, by the same in lower case. */
  names = new Map<string, string>();
  readonly #session: ChatSession;
  readonly #listeners = new Set<() => void>();
  #own: string[] = [];
  #directory: DirectoryRoom[] = [];
  #load: "idle" | "due" | "pending" = "idle";
  #loadedAt = -RELOAD_MS;

  constructor(session: ChatSession) {
    this.#session = session;
    session.onChange(() => this.#listeners.size > 0 && this.#refresh());
  }

  watch(callback: () => void): () => void {
    this.#listeners.add(callback);
    this.#refresh();
    return () => this.#listeners.delete(callback);
  }

  loadDirectory(): void {
    if (this.#load === "due") return;
    this.#load = "due";
    setTimeout(
      () => {
        this.#load = "pending";
        this.#loadedAt = performance.now();
        this.#session.act({ account: "load_directory" });
      },
      this.#loadedAt + RELOAD_MS - performance.now(),
    );
  }

  /** The longest start of a word that names a room, such as `#deck` in `#deck's`. */
  nameIn(word: string): string | null {
    for (let end = word.length; end > 1; end--)
      if (this.names.has(word.slice(0, end).toLowerCase()) && !CONTINUES_NAME.test(word.slice(end)))
        return word.slice(0, end);
    return null;
  }

  isOwn(name: string | null): boolean {
    return this.#own.some((own) => own.toLowerCase() === name?.toLowerCase());
  }

  /** The action that opens a room. */
  opening(name: string): Action {
    const isIt = (room: { name: string }): boolean => `#${room.name}`.toLowerCase() === name.toLowerCase();
    const own = this.#session
      .show({ count: 0, last: null })
      .conversations.find((it) => "room" in it.id && isIt(it));
    const listed = this.#directory.find(isIt);
    if (own) return { open: own.id };
    return listed?.is_archived ? { rooms: { preview: [listed.id, listed.name] } } : { open_by_name: name };
  }

  #refresh(): void {
    const own = this.#session.complete("#");
    if (this.#load !== "idle") {
      const { rooms, status } = this.#session.accountState().directory;
      this.#directory = rooms;
      if (this.#load === "pending" && status !== "pending") this.#load = "idle";
    } else if (deepEqual(own, this.#own)) return;
    this.#own = own;
    const all = [...own, ...this.#directory.map(({ name }) => `#${name}`)];
    this.names = new Map(all.map((name) => [name.toLowerCase(), name]));
    for (const callback of this.#listeners) callback();
  }
}

const bySession = new WeakMap<ChatSession, KnownRooms>();

/** The component renders again when the rooms change. */
export function useKnownRooms(session: ChatSession): KnownRooms {
  const rooms = bySession.get(session) ?? new KnownRooms(session);
  bySession.set(session, rooms);
  const [, setNames] = useState(rooms.names);
  useLayoutEffect(() => {
    const stop = rooms.watch(() => setNames(rooms.names));
    setNames(rooms.names);
    return stop;
  }, [rooms]);
  return rooms;
}
