// Starting from the stored snapshot, with the real state machine.

import { readFileSync } from "node:fs";

import { afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";

import { initSync } from "../../../machine/chatty_page.js";
import { Browser, type Page } from "../../dev/fake-browser.js";
import { FakeServers } from "../../dev/fake-servers.js";
import { WAIT_MS } from "../../dev/timeouts.js";
import { OfflineCache } from "../cache.js";
import { Database } from "../database.js";
import { Session } from "../session.js";

const ORIGIN = "http://127.0.0.1:1";
/** The fake servers' token of their first account. */
const TOKEN = new Uint8Array([1, 1]);
const viewport = { count: 20, last: null };
let servers: FakeServers;
let browser: Browser;
/** The latest tab. The next one is a reload of it. */
let page: Page;

const until = (assertion: () => unknown) => vi.waitFor(assertion, { interval: 5, timeout: WAIT_MS });
const sent = () => servers.sent.map(({ text }) => text);
const cache = () => new OfflineCache(page, () => Promise.resolve(TOKEN));
const snapshots = async () =>
  (await cache().read(TOKEN))
    .map((bytes) => new TextDecoder().decode(bytes))
    .filter((it) => it.startsWith("{"));

/** The cache's list of conversations, with one room. The fake servers are too old to allow a cache. */
function list_record(room: string, name: string) {
  const id = Buffer.from(room.replaceAll("-", ""), "hex");
  const listing = [0, ...id, name.length, ...Buffer.from(name), 0, 0, 0, 0, 0, 0];
  return new Uint8Array([1, 0, ...new Uint8Array(16).fill(1), 0, 1, ...listing]);
}

/** Reloads. `early` is the session if it shows a snapshot. Its state machine then waits for `start`. */
async function reload(prepare?: (page: Page) => void) {
  page = browser.open(ORIGIN, page);
  prepare?.(page);
  let opening!: Promise<Session>;
  let release: () => void = () => undefined;
  const early = await new Promise<Session | undefined>((resolve) => {
    opening = Session.open({}, page, (session) => {
      page.load_machine = () => new Promise((loaded) => (release = loaded));
      resolve(session);
      return Promise.resolve();
    });
    void opening.then(() => resolve(undefined));
  });
  const start = () => {
    page.load_machine = () => Promise.resolve();
    release();
    return opening;
  };
  return { early, start };
}

function send(session: Session | undefined, text: string): void {
  session?.act({ set_draft: text });
  session?.act("submit");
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

// A user who has a snapshot of the lobby, and whose servers are down.
beforeEach(async () => {
  vi.spyOn(AbortSignal, "timeout").mockImplementation(() => new AbortController().signal);
  servers = new FakeServers();
  browser = new Browser(servers);
  page = browser.open(ORIGIN);
  const first = await Session.open({}, page);
  await until(() => expect(first.show(viewport).active?.name).toBe("lobby"));
  const [room = ""] = Object.values(first.show(viewport).active?.id ?? {});
  for (const server of servers.pages) servers.kill(server);
  await reload();
  page.listener?.ends();
  const seeded = cache();
  seeded.put(TOKEN, "list", list_record(room, "lobby"), 1);
  await seeded.read(TOKEN);
  page.listener?.hidden();
  await until(async () => expect(await snapshots()).toHaveLength(1));
});

afterEach(() => {
  page.close();
  vi.restoreAllMocks();
});

test("the snapshot is what the state machine then shows", async () => {
  const { early, start } = await reload();
  const { conversations, active } = early?.show(viewport) ?? {};
  expect(active?.name).toBe("lobby");
  expect((await start()).show(viewport)).toMatchObject({ conversations, active });
});

test("early messages show at once and are sent once, and the draft stays", async () => {
  const { early, start } = await reload();
  for (const text of ["one", "two"]) send(early, text);
  early?.act({ set_draft: "half a sen" });
  const entries = ["one", "two"].map((text) => ({ text: [{ text }], delivery: "sending" }));
  expect(early?.show(viewport).active).toMatchObject({ draft: "half a sen", entries });
  expect((await start()).show(viewport).active).toMatchObject({ draft: "half a sen", entries });
  const again = await (await reload()).start();
  expect(again.show(viewport).active).toMatchObject({ draft: "half a sen", entries });
  expect(await all_sent(again)).toEqual(["one", "two"]);
});

test("early text survives closing the tab before the start, except for commands", async () => {
  const { early } = await reload();
  for (const text of ["one", "/login ann secret"]) send(early, text);
  early?.act({ set_draft: "half a sen" });
  const database = await Database.open(page.database);
  const stored = await database.transact("readonly", (store) => store.getAll());
  expect(JSON.stringify(stored.result)).not.toContain("secret");
  await (await reload()).start();
  const session = await (await reload()).start();
  expect(session.show(viewport).active?.draft).toBe("half a sen");
  expect(await all_sent(session)).toEqual(["one"]);
});

test("early text is not sent from another account", async () => {
  send((await reload()).early, "one");
  const database = await Database.open(page.database);
  await database.transact("readwrite", (store) => store.put(new Uint8Array([1, 2]), "token"));
  servers.dead.clear();
  const { early, start } = await reload();
  const session = await start();
  await until(() => expect(session.show(viewport).active?.name).toBe("lobby"));
  expect([early, await all_sent(session)]).toEqual([undefined, []]);
});

test("text that isn't accepted stays in the draft, with what was written after it", async () => {
  const { early, start } = await reload();
  for (const text of ["one", "/nonsense", "two"]) send(early, text);
  early?.act({ set_draft: "three" });
  const session = await start();
  expect(session.show(viewport).active?.draft).toBe("/nonsense\ntwo\nthree");
  expect(await all_sent(session)).toEqual(["one"]);
});

test("there is no composer while it is unknown where the user has gone", async () => {
  const { early, start } = await reload();
  const lobby = early?.show(viewport).active?.id ?? { room: "" };
  send(early, "one");
  early?.act({ open_by_name: "deck" });
  expect(early?.show(viewport).active).toBeNull();
  const session = await start();
  expect(session.show(viewport).active).toMatchObject({ name: "deck", entries: [] });
  session.act({ open: lobby });
  expect(session.show(viewport).active?.entries).toMatchObject([{ text: [{ text: "one" }] }]);
});

test("an early message goes to the conversation that the user chose, which keeps its draft", async () => {
  const before = await (await reload()).start();
  const lobby = before.show(viewport).active?.id ?? { room: "" };
  before.act({ open_by_name: "deck" });
  before.act({ set_draft: "half a sen" });
  const deck = before.show(viewport).active?.id ?? { room: "" };
  before.act({ open: lobby });
  await until(async () => expect(String(await snapshots())).toContain("deck"));
  const { early, start } = await reload();
  early?.act({ open: deck });
  send(early, "one");
  const sent = { name: "deck", entries: [{ text: [{ text: "one" }] }] };
  expect(early?.show(viewport).active).toMatchObject(sent);
  const session = await start();
  expect(session.show(viewport).active).toMatchObject({ ...sent, draft: "half a sen" });
  session.act({ open: lobby });
  expect(session.show(viewport).active?.entries).toEqual([]);
});

test("a snapshot isn't shown by another build, with newer drafts, or once it has expired", async () => {
  expect((await reload((page) => (page.build = "second"))).early).toBeUndefined();
  const { early, start } = await reload();
  expect(early).toBeDefined();
  (await start()).act({ set_draft: "half a sen" });
  expect((await reload()).early).toBeUndefined();
  await until(async () => expect(String(await snapshots())).toContain("half a sen"));
  expect((await reload()).early?.show(viewport).active?.draft).toBe("half a sen");
  vi.spyOn(Date, "now").mockReturnValue(Date.now() + 2 * 86_400_000);
  expect([(await reload()).early, await snapshots()]).toEqual([undefined, []]);
});

test.each([
  ["the device was logged out", "log in again"],
  ["the account was deleted", "this account was deleted"],
])("the snapshot is deleted when the app learns that %s", async (_, reason) => {
  [servers.locked, servers.lock_reason] = [true, reason];
  servers.dead.clear();
  const session = await (await reload()).start();
  await new Promise((resolve) => session.onLoginRequired(resolve));
  expect(await snapshots()).toEqual([]);
});

test("logging out before the start deletes the snapshot and the early text", async () => {
  const { early } = await reload();
  send(early, "one");
  await early?.forget();
  const database = await Database.open(page.database);
  const { result } = await database.transact("readonly", (store) => store.count());
  expect([result, await snapshots()]).toEqual([0, []]);
});
