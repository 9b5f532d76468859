// The first screen's content, and the text that is typed on it, with the real state machine.

import { readFileSync } from "node:fs";

import { afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";

import { initSync } from "../../../machine/chatty_page.js";
import { Browser, type Page } from "../../dev/fake-browser.js";
import { FakeServers } from "../../dev/fake-servers.js";
import { WAIT_MS } from "../../dev/timeouts.js";
import type { ConversationId } from "../../types.js";
import { read_screen } from "../cache-format.js";
import { OfflineCache } from "../cache.js";
import { Database } from "../database.js";
import type { ScreenContent } from "../screen-content.js";
import { Session } from "../session.js";
import { account_of } from "../storage.js";
import type { Typed } from "../typed.js";

const ORIGIN = "http://127.0.0.1:1";
/** The fake servers' token of their first account. */
const TOKEN = new Uint8Array([1, 1]);
const viewport = { count: 20, last: null };
let servers: FakeServers;
let browser: Browser;
/** The latest tab. The next one is a reload of it. */
let page: Page;
let lobby: ConversationId;

const until = (assertion: () => unknown) => vi.waitFor(assertion, { interval: 5, timeout: WAIT_MS });
const sent = () => servers.sent.map(({ text }) => text);
const cache = () => new OfflineCache(page, () => Promise.resolve({ token: TOKEN, inputs: "" }));

async function stored_screen(): Promise<ScreenContent | undefined> {
  const json = await read_screen(page.database, page.build);
  return json === undefined ? undefined : (JSON.parse(json) as ScreenContent);
}

/** The cache's list of conversations, with one room. The fake servers are too old to allow a cache. */
function list_record(room: string, name: string) {
  const id = Buffer.from(room.replaceAll("-", ""), "hex");
  const listing = [0, ...id, name.length, ...Buffer.from(name), 0, 0, 0, 0, 0, 0];
  return new Uint8Array([1, 0, ...new Uint8Array(16).fill(1), 0, 1, ...listing]);
}

async function reload(): Promise<Session> {
  page = browser.open(ORIGIN, page);
  const session = await Session.open({}, page);
  session.keepScreen((content) => JSON.stringify(content));
  return session;
}

/** Stores text as the boot script does. */
async function store_typed(key: string, typed: Typed[], token = TOKEN): Promise<void> {
  await Database.with(page.database, undefined, (database) =>
    database.transact("readwrite", (store) => store.put([account_of(token), ...typed], key)),
  );
}

function send(session: Session, text: string): void {
  session.act({ set_draft: text });
  session.act("submit");
}

/** Waits until all earlier messages have arrived, and returns them. */
async function all_sent(session: Session): Promise<string[]> {
  servers.dead.clear();
  page.listener?.woke();
  send(session, "last");
  await until(() => expect(sent().at(-1)).toBe("last"));
  return sent().slice(0, -1);
}

beforeAll(() => {
  // This clock only advances while the process runs, so a stalled machine trips none of the session's timeouts.
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"], shouldAdvanceTime: true });
  initSync({ module: readFileSync("machine/chatty_page_bg.wasm") });
});

// A user who has a first screen of the lobby, and whose servers are down.
beforeEach(async () => {
  vi.spyOn(AbortSignal, "timeout").mockImplementation(() => new AbortController().signal);
  servers = new FakeServers();
  browser = new Browser(servers);
  page = browser.open(ORIGIN);
  const first = await Session.open({}, page);
  await until(() => expect(first.show(viewport).active?.name).toBe("lobby"));
  const [room = ""] = Object.values(first.show(viewport).active?.id ?? {});
  lobby = { room };
  for (const server of servers.pages) servers.kill(server);
  await reload();
  page.listener?.ends();
  const seeded = cache();
  seeded.put(TOKEN, "list", list_record(room, "lobby"), 1);
  await seeded.read(TOKEN);
  page.listener?.hidden();
  await until(async () => expect(await stored_screen()).toBeDefined());
});

afterEach(() => {
  page.close();
  vi.restoreAllMocks();
});

test("the first screen is what the state machine then shows", async () => {
  const screen = await stored_screen();
  expect(screen?.active.name).toBe("lobby");
  const { conversations, active } = (await reload()).show(viewport);
  expect(screen?.snapshot).toMatchObject({ conversations, active });
});

test("early messages are sent once, and the draft stays", async () => {
  const session = await reload();
  const typed = [{ conversation: lobby, submitted: ["one", "two"], draft: "half a sen" }];
  await store_typed("typed here", typed);
  session.enterTyped([account_of(TOKEN), ...typed], "typed here");
  const entries = ["one", "two"].map((text) => ({ text: [{ text }], delivery: "sending" }));
  expect(session.show(viewport).active).toMatchObject({ draft: "half a sen", entries });
  const again = await reload();
  expect(again.show(viewport).active).toMatchObject({ draft: "half a sen", entries });
  expect(await all_sent(again)).toEqual(["one", "two"]);
});

// Version 0.4.0 has the first key.
test.each(["typed", "typed 1"])(
  "the text under '%s' of a tab that closed before its start is sent once",
  async (key) => {
    await store_typed(key, [{ conversation: lobby, submitted: ["one"], draft: "half a sen" }]);
    await reload();
    const session = await reload();
    expect(session.show(viewport).active?.draft).toBe("half a sen");
    expect(await all_sent(session)).toEqual(["one"]);
  },
);

test("the text of a tab that is still starting, or of another account, is not sent", async () => {
  const typed = [{ conversation: lobby, submitted: ["one"], draft: "" }];
  await store_typed("typed open", typed);
  void browser.open(ORIGIN).locks.request("typed open", {}, () => new Promise(() => undefined));
  await store_typed("typed other", typed, new Uint8Array([1, 2]));
  expect(await all_sent(await reload())).toEqual([]);
});

test("text that isn't accepted stays in the draft, with what was written after it", async () => {
  const session = await reload();
  session.enterTyped(
    [account_of(TOKEN), { conversation: lobby, submitted: ["one", "/nonsense", "two"], draft: "three" }],
    "typed",
  );
  expect(session.show(viewport).active?.draft).toBe("/nonsense\ntwo\nthree");
  expect(await all_sent(session)).toEqual(["one"]);
});

test("an early message goes to the conversation that the user chose, which keeps its draft", async () => {
  const before = await reload();
  before.act({ open_by_name: "deck" });
  before.act({ set_draft: "half a sen" });
  const deck = before.show(viewport).active?.id ?? { room: "" };
  before.act({ open: lobby });
  const session = await reload();
  const typed = [
    { conversation: lobby, submitted: [], draft: "" },
    { conversation: deck, submitted: ["one"], draft: "", is_addition: true },
  ];
  session.enterTyped([account_of(TOKEN), ...typed], "typed");
  const sent = { name: "deck", entries: [{ text: [{ text: "one" }] }] };
  expect(session.show(viewport).active).toMatchObject({ ...sent, draft: "half a sen" });
  session.act({ open: lobby });
  expect(session.show(viewport).active?.entries).toEqual([]);
});

test("a message after a command goes to the command's room, whose draft stays", async () => {
  const session = await reload();
  session.act({ open_by_name: "deck" });
  session.act({ set_draft: "half a sen" });
  session.enterTyped(
    [account_of(TOKEN), { conversation: lobby, submitted: ["/join deck", "one"], draft: "" }],
    "typed",
  );
  const entries = [{ text: [{ text: "one" }] }];
  expect(session.show(viewport).active).toMatchObject({ name: "deck", entries, draft: "half a sen" });
});

test("an open tab sends the text of one that closed before its start, and stays where it is", async () => {
  const session = await reload();
  session.act({ open_by_name: "deck" });
  session.act({ set_draft: "half a sen" });
  await store_typed("typed 1", [{ conversation: lobby, submitted: ["one"], draft: "" }]);
  servers.dead.clear();
  page.listener?.focused();
  await until(() => expect(sent()).toEqual(["one"]));
  expect(session.show(viewport).active).toMatchObject({ name: "deck", draft: "half a sen" });
});

test("text on another account's first screen is not entered", async () => {
  const session = await reload();
  session.enterTyped(["1,2", { conversation: lobby, submitted: ["one"], draft: "two" }], "typed");
  expect(session.show(viewport).active?.draft).toBe("");
  expect(await all_sent(session)).toEqual([]);
});

test("an early message stays in the draft if the session has ended meanwhile", async () => {
  const session = await reload();
  session.act("quit");
  await until(() => expect(session.show(viewport).connection).toHaveProperty("closed"));
  session.enterTyped([account_of(TOKEN), { conversation: lobby, submitted: ["one"], draft: "" }], "typed");
  expect((await reload()).show(viewport).active?.draft).toBe("one");
});

test("a tab reloads once another one has switched accounts", async () => {
  const session = await reload();
  await session.followAccount();
  expect(page.reloads).toBe(0);
  await Database.with(page.database, undefined, (database) =>
    database.transact("readwrite", (store) => store.put(new Uint8Array([1, 2]), "token")),
  );
  await session.followAccount();
  expect(page.reloads).toBe(1);
});

test("the first screen has the draft", async () => {
  (await reload()).act({ set_draft: "half a sen" });
  await until(async () => expect((await stored_screen())?.active.draft).toBe("half a sen"));
});

test.each([
  ["the device was logged out", "log in again"],
  ["the account was deleted", "this account was deleted"],
])("the first screen is deleted when the app learns that %s", async (_, reason) => {
  [servers.locked, servers.lock_reason] = [true, reason];
  servers.dead.clear();
  const session = await reload();
  await new Promise((resolve) => session.onLoginRequired(resolve));
  expect((await page.database.databases()).filter(({ name }) => name?.startsWith("chatty cache"))).toEqual(
    [],
  );
});

test("logging out deletes the first screen and early text", async () => {
  const session = await reload();
  await store_typed("typed 1", [{ conversation: lobby, submitted: ["one"], draft: "" }]);
  await session.forget();
  const database = await Database.open(page.database);
  const { result } = await database.transact("readonly", (store) => store.count());
  expect([result, await stored_screen()]).toEqual([0, undefined]);
});
