// Favourites, archiving, default rooms, adding people, and pins and files, for the fake session.

import { conversationKey } from "../app/chat-session";
import type { Author, ConversationId, DirectoryRoom, RoomAction, RoomPanel, Snapshot } from "../types";

/** The fields of a conversation before `FakeRooms.addTo` sets them. */
export const PLAIN_ROOM = {
  is_favourite: false,
  is_archived: false,
  is_dormant: false,
  can_add_people: false,
  group: null,
};

export class FakeRooms {
  /** If not empty, changes fail with this reason. */
  refusal = "";
  /** The non-members whom the user has mentioned. */
  offer: Author[] = [];
  /** The other members of groups, by the room's name. */
  readonly groups = new Map<string, Author[]>();
  /** The keys of conversations. */
  readonly archived = new Set<string>();
  readonly #favourites = new Set<string>();
  readonly #defaults = new Set<string>();
  readonly #unpinned = new Set<string | null>();
  #tab: RoomPanel["tab"] | null = null;

  act(action: RoomAction, active: ConversationId | undefined): void {
    const set = (keys: Set<string>, key: string, isOn: boolean) => {
      if (!this.refusal) keys[isOn ? "add" : "delete"](key);
    };
    if (action === "close_panel") this.#tab = null;
    else if (action === "load_more_files") return;
    else if (typeof action === "string") this.offer = [];
    else if ("open_panel" in action) this.#tab = action.open_panel;
    else if ("unpin" in action) this.#unpinned.add(action.unpin);
    else if ("set_default" in action) set(this.#defaults, ...action.set_default);
    else if ("set_archived" in action && active)
      set(this.archived, conversationKey(active), action.set_archived);
    else if ("set_favourite" in action)
      set(this.#favourites, conversationKey(action.set_favourite[0]), action.set_favourite[1]);
  }

  state(): Snapshot["rooms"] {
    return { status: this.refusal ? { failed: this.refusal } : "done", defaults: [...this.#defaults] };
  }

  listed(rooms: DirectoryRoom[]): DirectoryRoom[] {
    return rooms.map((room) => ({
      ...room,
      is_archived: this.archived.has(conversationKey({ room: room.id })),
    }));
  }

  /** Adds this state to a snapshot. A room's first messages count as its pins. */
  addTo(snapshot: Snapshot): Snapshot {
    const { active, conversations } = snapshot;
    for (const one of active ? [active, ...conversations] : conversations) {
      one.is_favourite = this.#favourites.has(conversationKey(one.id));
      one.group = this.groups.get(one.name) ?? null;
      one.is_archived = this.archived.has(conversationKey(one.id));
      one.can_add_people =
        "room" in one.id && !one.is_archived && (!one.is_private || snapshot.chat.is_owner);
    }
    if (!active) return snapshot;
    const messages = active.entries.filter(({ link }) => link !== null);
    const entries =
      this.#tab === "files"
        ? messages.filter(({ file }) => file)
        : messages.slice(0, active.pins).filter(({ link }) => !this.#unpinned.has(link));
    active.panel = this.#tab && {
      tab: this.#tab,
      status: "done",
      entries: entries.reverse(),
      has_more: false,
    };
    active.add_offer = this.offer;
    active.can_archive = active.role === "founder";
    return snapshot;
  }
}
