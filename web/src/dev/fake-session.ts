// A fake session for development and UI tests. It imitates the view with the data in `conversation-fixtures.ts`, and
// needs no server.

import type {
  Action,
  AccountAction,
  AccountState,
  LoginSummary,
  ChatNotification,
  ChatSummary,
  ConversationId,
  ConversationSummary,
  ActiveConversation,
  TimelineEntry,
  Viewport,
  PeopleState,
  Quote,
  Request,
  Role,
  Snapshot,
  ConnectionState,
} from "../types";
import {
  MINUTE,
  NOW,
  type FakeConversation,
  author,
  entry,
  olderMessages,
  person,
  fakeConversation,
  room,
  sampleConversations,
  spansOf,
} from "./conversation-fixtures";
import { users, rooms, devices, directory, identities, restrictions } from "./account-fixtures";
import { FakeActivity } from "./fake-activity";
import { FakeAdmin } from "./fake-admin";
import { FakeCredentials } from "./fake-credentials";
import { FakeFiles, checksum } from "./fake-files";
import { FakeMessages, THREAD_IDS, rootOf, threadOf } from "./fake-messages";
import { FakePeople } from "./fake-people";
import { handleSecurity, noSecurity, passwordLogin } from "./fake-security";
import { FakeRooms, PLAIN_ROOM } from "./fake-rooms";
import { type ChatSession, conversationKey } from "../app/chat-session";

/** How many older entries are loaded at a time. */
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
  /** How many older messages `deck` has. They are loaded as the user scrolls up. */
  history?: number;
  /** The simulated latency, in milliseconds. */
  delay?: number;
}

export class FakeSession implements ChatSession {
  /** Every action that the UI sent, in order, except those about people. */
  readonly sentActions: Action[] = [];
  connectionState: ConnectionState = "connected";
  servers = [
    { name: "s1", is_up: true, is_current: false },
    { name: "s2", is_up: true, is_current: true },
    { name: "s3", is_up: true, is_current: false },
  ];
  problems: Snapshot["problems"] = [];
  me = "bosun";
  /** If not empty, messages are rejected with this reason. */
  rejection = "";
  role: Role = "member";
  chat: ChatSummary = { name: null, is_owner: false, can_administer: false, can_invite: false };
  guests = true;
  push: Snapshot["push"] = { key: null, account: "account-bosun", status: "idle", test: "idle" };
  /** The accounts that can't post. */
  readOnly = ["account-radio"];
  /** The names of rooms that the user was just added to. */
  added: string[] = [];
  readonly messages = new FakeMessages({
    conversations: () => this.#conversations,
    active: () => this.#active,
    open: (conversation) => this.#go(conversation),
    send: (text, quote) => this.#send(spansOf(text), "message", quote),
  });
  readonly activity = new FakeActivity({
    conversations: () => this.#conversations,
    active: () => this.#active,
    openMessage: (link) => this.messages.act({ open_message: link }),
  });
  readonly profiles: FakePeople = new FakePeople(this);
  readonly admin = new FakeAdmin();
  readonly rooms = new FakeRooms();
  readonly files = new FakeFiles({ put: (entry) => this.put(entry), remove: (id) => this.#take(id) });
  /** The addresses of the servers for files. */
  fileOrigins: string[] = [];
  renewal: Snapshot["renewal"] = null;
  requireFactor: () => void = () => undefined;
  #onPickFile: (() => void) | undefined;
  #accountState: AccountState = {
    status: "idle",
    devices: [],
    resets: [],
    reset_links: [],
    settings: [],
    setting_warning: null,
    is_guest: true,
    security: noSecurity(),
    is_owner: false,
    links: [],
    created_invitation: null,
    invitations: [],
    users: [],
    accounts: { users: [], has_more: false, status: "idle" },
    audit: { entries: [], has_more: false, is_partial: false, status: "idle" },
    rooms: [],
    directory: { rooms: [], status: "idle" },
    read_only: null,
    restrictions: null,
    credentials: null,
    new_credential: null,
    identities: [],
  };
  identityOffer: Snapshot["identity_offer"] = null;
  #credentials = new FakeCredentials();
  #conversations = sampleConversations();
  #active = this.#conversations[0];
  #changeListeners = new Set<() => void>();
  #notificationListeners = new Set<(notification: ChatNotification) => void>();
  #isChangePending = false;
  #seeksNew = false;
  #delay: number;

  constructor({ history = 0, delay = 40 }: Options = {}) {
    this.#delay = delay;
    const deck = this.#conversations[0];
    if (deck && history) deck.unloaded = olderMessages(history);
  }

  act(act: Action): void {
    if (typeof act === "object" && "people" in act) {
      this.profiles.act(act.people);
      return;
    }
    this.sentActions.push(act);
    const conversation = this.#active;
    if (act === "submit" || act === "submit_confirmed") this.#submit();
    else if (this.files.act(act)) this.changed();
    else if (act === "load_older") this.#older();
    else if (act === "load_first_unread") this.#toFirstUnread();
    else if (act === "quit") this.connectionState = { closed: "" };
    else if (act === "next_unread")
      this.#go(
        this.#conversations.find((p) => p.mentions > 0) ??
          this.#conversations.find((p) => p.unread > 0 && !p.isMuted),
      );
    else if (typeof act === "string") this.messages.act(act);
    else if ("set_draft" in act) {
      if (conversation) conversation.draft = act.set_draft;
      return;
    } else if ("attention" in act) {
      if (!this.activity.act(act.attention)) return;
    } else if ("request" in act) this.#handleRequest(act.request);
    else if ("rooms" in act) this.rooms.act(act.rooms, conversation?.conversationId);
    else if ("account" in act) this.#handleAccountAction(act.account);
    else if ("open" in act) {
      // A direct conversation can be opened before it has any messages.
      if ("person" in act.open && !this.conversation(act.open))
        this.#find(act.open.person.replace("account-", "@"));
      else this.#go(this.conversation(act.open));
    } else if ("open_by_name" in act) this.#find(act.open_by_name);
    else if ("leave" in act) {
      this.#conversations = this.#conversations.filter(
        (target) => conversationKey(target.conversationId) !== conversationKey(act.leave),
      );
      if (conversation && !this.#conversations.includes(conversation)) this.#go(this.#conversations[0]);
    } else if ("mute" in act || "unmute" in act) {
      const target = this.conversation("mute" in act ? act.mute : act.unmute);
      if (target) target.isMuted = "mute" in act;
    } else if ("mark_read" in act) {
      if (conversation) conversation.unread = conversation.mentions = 0;
      if (!conversation || !this.messages.loadNewer(conversation, act.mark_read)) return;
    } else if ("retry" in act) {
      const again = this.#take(act.retry);
      if (again) this.#send(again.text);
    } else if ("dismiss" in act) this.#take(act.dismiss);
    else this.messages.act(act);
    this.changed();
  }

  show(viewport: Viewport): Snapshot {
    const snapshot = structuredClone({
      me: this.me,
      chat: this.chat,
      offers_password: false,
      identity_offer: this.identityOffer,
      renewal: this.renewal,
      sites_away: [],
      connection: this.connectionState,
      servers: this.servers,
      problems: this.problems,
      conversations: this.#conversations.map((target) => this.#entry(target)),
      active: this.#active ? activeConversationOf(this.#active, viewport, this.role) : null,
      search: this.messages.search(),
      clock_ms: NOW,
      uploads: this.files.uploads(),
      upload_checks: this.files.checks,
      push: this.push,
      activity: this.activity.state(),
      rooms: this.rooms.state(),
    });
    return this.rooms.addTo(snapshot);
  }

  accountState(): AccountState {
    return structuredClone(this.#accountState);
  }

  people(): PeopleState {
    return this.profiles.state();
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
          ? this.#conversations.filter((p) => "room" in p.conversationId).map((p) => `#${p.name}`)
          : ["cook", "skipper", "radio", "engineer", "mate"].map((nick) =>
              word.startsWith("@") ? `@${nick}` : nick,
            );
    return word ? names.filter((name) => name.startsWith(word.toLowerCase())) : [];
  }

  hasOrigin(origin: string): boolean {
    return origin === location.origin;
  }

  origins(): string[] {
    return this.fileOrigins;
  }

  hashPiece(_size: number, _index: number, piece: Uint8Array): Uint8Array {
    return new Uint8Array(Uint32Array.of(checksum(piece)).buffer);
  }

  hashFile(hashes: Uint8Array): string {
    return checksum(hashes).toString(16);
  }

  onPickFile(callback: () => void): () => void {
    this.#onPickFile = callback;
    return () => (this.#onPickFile = undefined);
  }

  save(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async fetchJson(path: string): Promise<unknown> {
    return (await fetch(path)).json();
  }

  onChange(callback: () => void): () => void {
    this.#changeListeners.add(callback);
    return () => this.#changeListeners.delete(callback);
  }

  onNotification(callback: (notification: ChatNotification) => void): () => void {
    this.#notificationListeners.add(callback);
    return () => this.#notificationListeners.delete(callback);
  }

  // Methods with which tests simulate events.

  /** Delivers a message from another user. */
  receive(nick: string, text: string, conversationId: ConversationId = room("deck")): void {
    const target = this.conversation(conversationId);
    if (!target) return;
    const sent = entry("message", nick, text);
    target.entries.push(sent);
    const mentions = sent.mentions_me || "person" in conversationId;
    if (target !== this.#active || document.hidden) {
      target.unread += 1;
      target.mentions += Number(mentions);
      for (const callback of mentions ? this.#notificationListeners : [])
        callback({
          conversation: conversationId,
          name: target.name,
          author: nick,
          text,
          time_ms: NOW,
          link: sent.link,
          is_urgent: false,
          round: 0,
        });
    }
    this.changed();
  }

  /** Notifies the user of the last urgent message in `deck`. */
  remind(round: number): void {
    const { link = null, time_ms = NOW } =
      this.conversation(room("deck"))?.entries.findLast((one) => one.urgency) ?? {};
    const message = {
      conversation: room("deck"),
      name: "deck",
      author: "skipper",
      text: "The anchor drags.",
    };
    for (const callback of this.#notificationListeners)
      callback({ ...message, time_ms, link, is_urgent: true, round });
  }

  /** Appends an entry to the active conversation. */
  put(entry: TimelineEntry): void {
    this.#active?.entries.push(entry);
    this.changed();
  }

  conversation(conversationId: ConversationId): FakeConversation | undefined {
    return this.#conversations.find(
      (target) => conversationKey(target.conversationId) === conversationKey(conversationId),
    );
  }

  /** Notifies the UI of a change, at most once per frame. */
  changed(): void {
    if (this.#isChangePending) return;
    this.#isChangePending = true;
    const notify = () => {
      this.#isChangePending = false;
      for (const callback of this.#changeListeners) callback();
    };
    if (document.hidden) setTimeout(notify, 50);
    else requestAnimationFrame(notify);
  }

  #entry(target: FakeConversation): ConversationSummary {
    const isSeen = target === this.#active;
    const isStill = target.isMuted && "person" in target.conversationId;
    return {
      ...PLAIN_ROOM,
      id: target.conversationId,
      name: target.name,
      unread: isSeen || target.isMuted ? 0 : Math.min(target.unread, 100),
      mentions: isSeen || isStill ? 0 : target.mentions,
      is_muted: target.isMuted,
      is_active: isSeen,
      has_draft: target.draft !== "",
      is_private: target.isPrivate,
      is_new: this.added.includes(target.name),
    };
  }

  #go(target: FakeConversation | undefined): void {
    if (!target || target === this.#active) return;
    if (this.#active) Object.assign(this.#active, { focus: null, threadRoot: null });
    this.#active = target;
  }

  #find(name: string): void {
    const conversationId = name.startsWith("@") ? person(name.slice(1)) : room(name.replace(/^#/, ""));
    if (!this.conversation(conversationId)) {
      const bare = name.replace(/^[#@]/, "");
      const entries = "room" in conversationId ? [entry("event", "bosun", "bosun joined")] : [];
      const created = fakeConversation(conversationId, bare, { entries, people: [] });
      this.#conversations.splice(
        "room" in conversationId
          ? this.#conversations.findIndex((p) => "person" in p.conversationId)
          : this.#conversations.length,
        0,
        created,
      );
    }
    this.#go(this.conversation(conversationId));
  }

  #older(): void {
    const conversation = this.#active;
    if (!conversation || conversation.isLoading || !conversation.unloaded.length) return;
    conversation.isLoading = true;
    setTimeout(() => {
      conversation.entries.unshift(...conversation.unloaded.splice(-PAGE));
      conversation.isLoading = false;
      if (this.#seeksNew) this.#toFirstUnread();
      this.changed();
    }, this.#delay);
  }

  /** Loads older entries up to the first unread one. */
  #toFirstUnread(): void {
    this.#seeksNew = this.#active?.unloaded.some((entry) => entry.is_first_unread) ?? false;
    if (this.#seeksNew) this.#older();
  }

  #submit(): void {
    const conversation = this.#active;
    const draft = conversation?.draft.trim();
    if (!conversation || !draft || this.messages.submit(conversation)) return;
    conversation.draft = "";
    if (!this.#execute(draft)) conversation.draft = draft;
  }

  /** Sends a message or runs a command. Returns false for an unknown command. */
  #execute(draft: string): boolean {
    const conversation = this.#active;
    if (!conversation) return true;
    const [, word, rest = ""] = /^\/(\w+)\s*([^]*)$/.exec(draft) ?? [];
    if (word === undefined) this.#send(spansOf(draft));
    else if (word === "me") this.#send(spansOf(rest), "emote");
    else if (word === "notice") this.#send(spansOf(rest), "notice");
    else if (word === "upload") this.#onPickFile?.();
    else if (word === "nick") this.me = rest;
    else if (word === "topic" && rest) conversation.topic = rest;
    else if (word === "quit") this.connectionState = { closed: "" };
    else if (word === "join" || word === "msg") this.#find(word === "msg" ? `@${rest}` : rest);
    else if (word === "help") this.put(entry("info", "", `\`\`\`\n${HELP}\n\`\`\``));
    else if (COMMANDS.includes(`/${word}`)) this.put(entry("info", "", `/${word}: done`));
    else {
      this.put(
        entry("error", "", `Unknown command /${word}. See /help. To send it as a message, type //${word}`),
      );
      return false;
    }
    return true;
  }

  #handleRequest(request: Request): void {
    if (typeof request === "string") return;
    if ("set_nick" in request) this.me = request.set_nick;
    else if ("set_topic" in request && this.#active) this.#active.topic = request.set_topic;
  }

  #handleAccountAction(request: AccountAction): void {
    const accountState = this.#accountState;
    if (this.admin.handle(request, accountState)) return;
    if (request === "load_directory")
      accountState.directory = { rooms: this.rooms.listed(directory()), status: "done" };
    if (typeof request === "string") return;
    if ("security" in request) {
      accountState.status = handleSecurity(request.security, accountState);
      this.changed();
      return;
    }
    if ("load_read_only" in request) {
      const { room, account } = request.load_read_only;
      accountState.read_only = { room, account, is_read_only: this.readOnly.includes(account) };
      return;
    }
    if ("load_credentials" in request) accountState.credentials = accountState.new_credential = null;
    accountState.status = "pending";
    setTimeout(() => {
      if ("register" in request) {
        const [name, password] = request.register;
        accountState.status =
          password.length < 8 ? { failed: "a password must have at least 8 characters" } : "done";
        if (accountState.status === "done")
          Object.assign(accountState, { devices: devices(name), is_guest: false });
      } else if ("create_room" in request) {
        const { name } = request.create_room;
        const isTaken = directory().some((room) => room.name === name);
        accountState.status = isTaken ? { failed: `The name ${name} is taken. Choose another one.` } : "done";
        if (!isTaken) this.#find(name);
      } else {
        if ("revoke_device" in request)
          accountState.devices = accountState.devices.filter((device) => device.id !== request.revoke_device);
        if ("invite" in request) this.#invite(...request.invite);
        if ("revoke_invitation" in request)
          accountState.invitations = accountState.invitations.filter(
            ({ id }) => id !== request.revoke_invitation,
          );
        if ("set_chat_name" in request) this.chat.name = request.set_chat_name || null;
        if ("load_restrictions" in request)
          accountState.restrictions = restrictions(request.load_restrictions);
        accountState.status = this.#credentials.handle(request, accountState);
      }
      this.changed();
    }, this.#delay);
  }

  #invite(roomId: string | null, people: number): void {
    const accountState = this.#accountState;
    const room = roomId === null ? null : (this.conversation({ room: roomId })?.name ?? null);
    const created = {
      id: String(this.sentActions.length).padStart(12, "0"),
      creator: this.me,
      has_room: room !== null,
      room,
      expires_ms: NOW + 7 * 24 * 60 * MINUTE,
      people,
      used: 0,
      admits_newcomers: this.chat.can_invite,
    };
    // The address of another server, as after a failover.
    accountState.links = ["http://127.0.0.1:7402/#join/000038n377p41b4z2fw0n4rp1j"];
    accountState.created_invitation = created;
    accountState.invitations.unshift(created);
  }

  /** Changes how the user logs in, starting from a plain password. */
  setLogin(change: Partial<LoginSummary> = {}): void {
    const { security } = this.#accountState;
    security.status = { ...(security.status ?? passwordLogin()), ...change };
    this.#accountState.is_guest = false;
    this.changed();
  }

  /** Makes the current user the owner. */
  own(): void {
    Object.assign(this.#accountState, {
      is_owner: true,
      devices: devices(this.me),
      users: users(),
      rooms: rooms(),
      identities: identities(),
    });
    this.role = "founder";
    this.setLogin();
    Object.assign(this.chat, { is_owner: true, can_administer: true, can_invite: true });
    this.changed();
  }

  #send(
    text: TimelineEntry["text"],
    kind: TimelineEntry["kind"] = "message",
    quote: Quote | null = null,
  ): TimelineEntry {
    const sent: TimelineEntry = { ...entry(kind, this.me, text), quote, delivery: "sending" };
    if (sent.author) sent.author.is_me = true;
    if (quote) rootOf(this.#active?.entries ?? [], sent).reply_count += 1;
    if (this.#active?.isDraftUrgent) {
      sent.urgency = {
        acknowledged: [],
        waiting: [author("cook")],
        needs_my_acknowledgement: false,
        missing_sites: ["ship"],
      };
      this.#active.isDraftUrgent = false;
    }
    this.put(sent);
    if (this.connectionState !== "connected") return sent;
    setTimeout(() => {
      sent.delivery = this.rejection ? { rejected: this.rejection } : "replicated";
      this.changed();
    }, this.#delay);
    return sent;
  }

  #take(id: number): TimelineEntry | undefined {
    const entries = this.#active?.entries ?? [];
    const at = entries.findIndex((entry) => entry.id === id);
    return at < 0 ? undefined : entries.splice(at, 1)[0];
  }
}

function activeConversationOf(target: FakeConversation, viewport: Viewport, role: Role): ActiveConversation {
  const entries = target.entries.filter(({ id }) => !target.threadOnly.includes(id));
  const found =
    viewport.last === null
      ? -1
      : entries.findIndex((entry) => entry.id === viewport.last && entry.delivery !== "sending");
  const end = found < 0 ? entries.length : found + 1;
  const start = Math.max(0, end - viewport.count);
  const { conversationId, name, topic, pins, people, draft, readOnlyReason } = target;
  const here = people.filter((one) => one.presence === "online").length;
  const firstUnread = entries.findIndex((entry) => entry.is_first_unread);
  return {
    ...PLAIN_ROOM,
    can_archive: false,
    can_pin: "room" in conversationId && role !== "member",
    add_offer: [],
    added_by: null,
    panel: null,
    id: conversationId,
    name,
    topic,
    pins,
    draft,
    entries: entries.slice(start, end),
    history:
      start > 0 ? "loaded" : target.isLoading ? "loading" : target.unloaded.length ? "unloaded" : "complete",
    newer: entries.length - end,
    has_unloaded_newer: target.unloadedNewer.length > 0,
    focus: target.focus && target.focus.entry < THREAD_IDS ? target.focus : null,
    thread: threadOf(target),
    typing: target.typing,
    composer_mode: target.mode,
    first_unread: entries[firstUnread]?.id ?? null,
    has_unread_above:
      target.unloaded.some((entry) => entry.is_first_unread) || (firstUnread >= 0 && firstUnread < start),
    members: { total: people.length, online: here, people },
    is_private: target.isPrivate,
    role: "room" in conversationId ? role : null,
    read_only_reason: readOnlyReason,
    draft_has_password: false,
    is_draft_pending: false,
    notifies_all: false,
    is_draft_urgent: target.isDraftUrgent,
    restricts_room_mentions: target.restrictsRoomMentions,
    unread: Math.min(target.unloadedNewer.length, 100),
    rules: [target.isPrivate ? "invited" : "open", "listed", "all"],
  };
}

const HELP = `Chat   /me TEXT                              send an action
       /msg NICK [TEXT]                      send a direct message
Rooms  /join ROOM [KEY]                      join or create a room
       /leave [ROOM]                         leave a room
       /topic [TEXT]                         show or set the topic
You    /nick NAME                            change your nickname
       /away [REASON], /back                 set yourself away, or back`;

export { MINUTE, NOW, entry, person, room };
