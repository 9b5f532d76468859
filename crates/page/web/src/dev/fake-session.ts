// A session without a server, for development and tests: the ship of `ship.ts`. Nobody aboard answers. It behaves like
// the view, as far as a page can tell.

import type {
  Action,
  AccountAction,
  AccountState,
  ChatNotification,
  ChatSummary,
  ConversationId,
  ConversationSummary,
  ActiveConversation,
  TimelineEntry,
  Viewport,
  Role,
  Snapshot,
  ConnectionState,
} from "../types";
import { MINUTE, NOW, type Place, line, longAgo, person, place, room, ship, spansOf } from "./conversation-fixtures";
import { crew, decks, devices, directory } from "./account-fixtures";
import { type Talk, keyOf } from "../app/chat-session";

/** How many older lines come at once. */
const PAGE = 50;
const COMMANDS = [
  "/me",
  "/msg",
  "/join",
  "/leave",
  "/rooms",
  "/who",
  "/topic",
  "/pins",
  "/nick",
  "/away",
  "/back",
  "/help",
];

export interface Options {
  /** How many older lines `deck` has, which are fetched when one scrolls up. */
  history?: number;
  /** How long a server takes. */
  delay?: number;
}

export class FakeSession implements Talk {
  /** All that the page did, in order. */
  readonly acts: Action[] = [];
  standing: ConnectionState = "connected";
  servers = [
    { name: "s1", is_up: true, is_current: false },
    { name: "s2", is_up: true, is_current: true },
    { name: "s3", is_up: true, is_current: false },
  ];
  me = "bosun";
  /** Why nothing can be said; empty: it can. */
  refusal = "";
  rank: Role = "member";
  chat: ChatSummary = { name: null, is_owner: false, can_invite: false };
  guests = true;
  /** The accounts that can't post. */
  readOnly = ["account-radio"];
  /** The names of rooms that the user was just added to. */
  added: string[] = [];
  #affairs: AccountState = {
    status: "idle",
    devices: [],
    resets: [],
    reset_links: [],
    is_owner: false,
    links: [],
    created_invitation: null,
    invitations: [],
    users: [],
    rooms: [],
    directory: { rooms: [], status: "idle" },
    read_only: null,
  };
  #places = ship();
  #front = this.#places[0];
  #change = new Set<() => void>();
  #calls = new Set<(call: ChatNotification) => void>();
  #isTold = false;
  #seeksNew = false;
  #delay: number;

  constructor({ history = 0, delay = 40 }: Options = {}) {
    this.#delay = delay;
    const deck = this.#places[0];
    if (deck && history) deck.far = longAgo(history);
  }

  act(act: Action): void {
    this.acts.push(act);
    const front = this.#front;
    if (act === "submit" || act === "submit_confirmed") this.#enter();
    else if (act === "load_older") this.#older();
    else if (act === "load_first_unread") this.#toNew();
    else if (act === "quit") this.standing = { closed: "" };
    else if (act === "next_unread")
      this.#go(this.#places.find((p) => p.calls > 0) ?? this.#places.find((p) => p.unread > 0 && !p.isMuted));
    else if ("set_draft" in act) {
      if (front) front.draft = act.set_draft;
      return;
    } else if ("run_command" in act) this.#carryOut(act.run_command);
    else if ("account" in act) this.#settle(act.account);
    else if ("open" in act) {
      // One can go to anybody who is seen, even if nothing was said to him yet.
      if ("person" in act.open && !this.place(act.open)) this.#find(act.open.person.replace("account-", "@"));
      else this.#go(this.place(act.open));
    } else if ("open_by_name" in act) this.#find(act.open_by_name);
    else if ("leave" in act) {
      this.#places = this.#places.filter((place) => keyOf(place.conv) !== keyOf(act.leave));
      if (front && !this.#places.includes(front)) this.#go(this.#places[0]);
    } else if ("mute" in act || "unmute" in act) {
      const place = this.place("mute" in act ? act.mute : act.unmute);
      if (place) place.isMuted = "mute" in act;
    } else if ("mark_read" in act) {
      if (front) front.unread = front.calls = 0;
      return;
    } else if ("retry" in act) {
      const again = this.#take(act.retry);
      if (again) this.#say(again.text);
    } else if ("dismiss" in act) this.#take(act.dismiss);
    this.changed();
  }

  show(look: Viewport): Snapshot {
    return structuredClone({
      me: this.me,
      chat: this.chat,
      offers_password: false,
      connection: this.standing,
      servers: this.servers,
      conversations: this.#places.map((place) => this.#entry(place)),
      active: this.#front ? showFront(this.#front, look, this.rank) : null,
      clock_ms: NOW,
    });
  }

  affairs(): AccountState {
    return structuredClone(this.#affairs);
  }

  allowsGuests(): boolean {
    return this.guests;
  }

  complete(before: string): string[] {
    const word = before.split(/\s/).at(-1) ?? "";
    const names =
      word.startsWith("/") && word === before
        ? COMMANDS
        : word.startsWith("#")
          ? this.#places.filter((p) => "room" in p.conv).map((p) => `#${p.name}`)
          : ["cook", "skipper", "radio", "engineer", "mate"].map((nick) =>
              word.startsWith("@") ? `@${nick}` : nick,
            );
    return word ? names.filter((name) => name.startsWith(word.toLowerCase())) : [];
  }

  onChange(then: () => void): () => void {
    this.#change.add(then);
    return () => this.#change.delete(then);
  }

  onCall(then: (call: ChatNotification) => void): () => void {
    this.#calls.add(then);
    return () => this.#calls.delete(then);
  }

  // What happens on the ship.

  /** Somebody says something. */
  hear(nick: string, text: string, conv: ConversationId = room("deck")): void {
    const place = this.place(conv);
    if (!place) return;
    const said = line("message", nick, text);
    place.lines.push(said);
    const calls = said.mentions_me || "person" in conv;
    if (place !== this.#front || document.hidden) {
      place.unread += 1;
      place.calls += Number(calls);
      for (const then of calls ? this.#calls : [])
        then({ conversation: conv, name: place.name, author: nick, text });
    }
    this.changed();
  }

  /** Puts a line of any kind into the conversation in front. */
  put(line: TimelineEntry): void {
    this.#front?.lines.push(line);
    this.changed();
  }

  place(conv: ConversationId): Place | undefined {
    return this.#places.find((place) => keyOf(place.conv) === keyOf(conv));
  }

  /** Tells the page of a change, once for all that happens now. */
  changed(): void {
    if (this.#isTold) return;
    this.#isTold = true;
    const tell = () => {
      this.#isTold = false;
      for (const then of this.#change) then();
    };
    if (document.hidden) setTimeout(tell, 50);
    else requestAnimationFrame(tell);
  }

  #entry(place: Place): ConversationSummary {
    const isSeen = place === this.#front;
    const isStill = place.isMuted && "person" in place.conv;
    return {
      id: place.conv,
      name: place.name,
      unread: isSeen || place.isMuted ? 0 : Math.min(place.unread, 100),
      mentions: isSeen || isStill ? 0 : place.calls,
      is_muted: place.isMuted,
      is_active: isSeen,
      has_draft: place.draft !== "",
      is_private: place.isClosed,
      is_new: this.added.includes(place.name),
    };
  }

  #go(place: Place | undefined): void {
    if (place) this.#front = place;
  }

  #find(name: string): void {
    const conv = name.startsWith("@") ? person(name.slice(1)) : room(name.replace(/^#/, ""));
    if (!this.place(conv)) {
      const bare = name.replace(/^[#@]/, "");
      const lines = "room" in conv ? [line("event", "bosun", "bosun joined")] : [];
      const made = place(conv, bare, { lines, people: [] });
      this.#places.splice(
        "room" in conv ? this.#places.findIndex((p) => "person" in p.conv) : this.#places.length,
        0,
        made,
      );
    }
    this.#go(this.place(conv));
  }

  #older(): void {
    const front = this.#front;
    if (!front || front.isComing || !front.far.length) return;
    front.isComing = true;
    setTimeout(() => {
      front.lines.unshift(...front.far.splice(-PAGE));
      front.isComing = false;
      if (this.#seeksNew) this.#toNew();
      this.changed();
    }, this.#delay);
  }

  /** Fetches older lines until the first new one is here. */
  #toNew(): void {
    this.#seeksNew = this.#front?.far.some((line) => line.is_first_unread) ?? false;
    if (this.#seeksNew) this.#older();
  }

  #enter(): void {
    const front = this.#front;
    const draft = front?.draft.trim();
    if (!front || !draft) return;
    front.draft = "";
    if (!this.#carryOut(draft)) front.draft = draft;
  }

  /** Says it, or carries it out. Returns whether it was understood. */
  #carryOut(draft: string): boolean {
    const front = this.#front;
    if (!front) return true;
    const [, word, rest = ""] = /^\/(\w+)\s*([^]*)$/.exec(draft) ?? [];
    if (word === undefined) this.#say(spansOf(draft));
    else if (word === "me") this.#say(spansOf(rest), "emote");
    else if (word === "notice") this.#say(spansOf(rest), "notice");
    else if (word === "nick") this.me = rest;
    else if (word === "topic" && rest) front.topic = rest;
    else if (word === "quit") this.standing = { closed: "" };
    else if (word === "join" || word === "msg") this.#find(word === "msg" ? `@${rest}` : rest);
    else if (word === "help") this.put(line("info", "", `\`\`\`\n${HELP}\n\`\`\``));
    else if (COMMANDS.includes(`/${word}`)) this.put(line("info", "", `/${word}: done`));
    else {
      this.put(
        line("error", "", `Unknown command /${word}. See /help. To send it as a message, type //${word}`),
      );
      return false;
    }
    return true;
  }

  #settle(affair: AccountAction): void {
    const affairs = this.#affairs;
    if (affair === "load_directory") affairs.directory = { rooms: directory(), status: "done" };
    if (typeof affair === "string") return;
    if ("load_read_only" in affair) {
      const { room, account } = affair.load_read_only;
      affairs.read_only = { room, account, is_read_only: this.readOnly.includes(account) };
      return;
    }
    affairs.status = "pending";
    setTimeout(() => {
      if ("register" in affair) {
        const [name, password] = affair.register;
        affairs.status =
          password.length < 8 ? { failed: "a password must have at least 8 characters" } : "done";
        if (affairs.status === "done") affairs.devices = devices(name);
      } else if ("create_room" in affair) {
        const { name } = affair.create_room;
        const isTaken = directory().some((room) => room.name === name);
        affairs.status = isTaken ? { failed: `The name ${name} is taken. Choose another one.` } : "done";
        if (!isTaken) this.#find(name);
      } else {
        if ("revoke_device" in affair)
          affairs.devices = affairs.devices.filter((device) => device.id !== affair.revoke_device);
        if ("invite" in affair) this.#invite(...affair.invite);
        if ("revoke_invitation" in affair)
          affairs.invitations = affairs.invitations.filter(({ id }) => id !== affair.revoke_invitation);
        if ("set_chat_name" in affair) this.chat.name = affair.set_chat_name || null;
        affairs.status = "done";
      }
      this.changed();
    }, this.#delay);
  }

  #invite(roomId: string | null, people: number): void {
    const affairs = this.#affairs;
    const room = roomId === null ? null : (this.place({ room: roomId })?.name ?? null);
    const created = {
      id: String(this.acts.length).padStart(12, "0"),
      creator: this.me,
      has_room: room !== null,
      room,
      expires_ms: NOW + 7 * 24 * 60 * MINUTE,
      people,
      used: 0,
      admits_newcomers: this.chat.can_invite,
    };
    // The address of another server, as after a failover.
    affairs.links = ["http://127.0.0.1:7402/#join/000038n377p41b4z2fw0n4rp1j"];
    affairs.created_invitation = created;
    affairs.invitations.unshift(created);
  }

  /** The cluster belongs to the person at this page. */
  own(): void {
    Object.assign(this.#affairs, {
      is_owner: true,
      devices: devices(this.me),
      users: crew(),
      rooms: decks(),
    });
    this.rank = "founder";
    Object.assign(this.chat, { is_owner: true, can_invite: true });
    this.changed();
  }

  #say(text: TimelineEntry["text"], kind: TimelineEntry["kind"] = "message"): void {
    const said: TimelineEntry = { ...line(kind, this.me, text), delivery: "sending" };
    if (said.author) said.author.is_me = true;
    this.put(said);
    if (this.standing !== "connected") return;
    setTimeout(() => {
      said.delivery = this.refusal ? { rejected: this.refusal } : "replicated";
      this.changed();
    }, this.#delay);
  }

  #take(id: number): TimelineEntry | undefined {
    const lines = this.#front?.lines ?? [];
    const at = lines.findIndex((line) => line.id === id);
    return at < 0 ? undefined : lines.splice(at, 1)[0];
  }
}

function showFront(place: Place, look: Viewport, rank: Role): ActiveConversation {
  const found =
    look.last === null
      ? -1
      : place.lines.findIndex((line) => line.id === look.last && line.delivery !== "sending");
  const end = found < 0 ? place.lines.length : found + 1;
  const start = Math.max(0, end - look.count);
  const { conv, name, topic, pins, people, draft, silence } = place;
  const here = people.filter((one) => one.presence === "online").length;
  const firstNew = place.lines.findIndex((line) => line.is_first_unread);
  return {
    id: conv,
    name,
    topic,
    pins,
    draft,
    entries: place.lines.slice(start, end),
    history: start > 0 ? "loaded" : place.isComing ? "loading" : place.far.length ? "unloaded" : "complete",
    newer: place.lines.length - end,
    first_unread: place.lines[firstNew]?.id ?? null,
    has_unread_above: place.far.some((line) => line.is_first_unread) || (firstNew >= 0 && firstNew < start),
    members: { total: people.length, online: here, people },
    is_private: place.isClosed,
    role: "room" in conv ? rank : null,
    read_only_reason: silence,
    draft_has_password: false,
    is_draft_pending: false,
    rules: [place.isClosed ? "invited" : "open", "listed", "all"],
  };
}

const HELP = `Chat   /me TEXT                              send an action
       /msg NICK [TEXT]                      send a direct message
Rooms  /join ROOM                            join or create a room
       /leave [ROOM]                         leave a room
       /topic [TEXT]                         show or set the topic
You    /nick NAME                            change your nickname
       /away [REASON], /back                 set yourself away, or back`;

export { MINUTE, NOW, line, person, room };
