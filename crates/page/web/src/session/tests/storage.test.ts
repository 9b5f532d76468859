import { expect, test } from "vitest";

import { Kept } from "../storage.js";
import { Browser } from "../../dev/fake-browser.js";
import { Servers } from "../../dev/fake-servers.js";

const told = { kept: () => undefined, unkept: () => undefined };

/** A token of that account. */
const token = (account: number, nth: number) => new Uint8Array(33).fill(account).fill(nth, 32);

test("what somebody left half said is nobody else's", async () => {
  const kept = await Kept.open(new Browser(new Servers()).open("http://127.0.0.1:1"), told);
  const drafts = new Uint8Array([1, 2, 3]);
  await kept.token();
  kept.keep_token(token(1, 1));
  kept.keep_drafts(drafts);
  await kept.read();
  expect([1, 2].map((account) => kept.drafts_of(token(account, 2)).length)).toEqual([3, 0]);
});

test("a page that goes on as somebody else than the browser is by now does not turn it back", async () => {
  const browser = new Browser(new Servers());
  const open = () => Kept.open(browser.open("http://127.0.0.1:1"), told);
  const found = async () => (await open()).token();
  const [one, two] = [await open(), await open()];
  await one.token();
  one.keep_token(token(1, 1));
  expect(await two.token()).toEqual(token(1, 1));
  two.keep_token(token(1, 2));
  expect(await found()).toEqual(token(1, 2));

  one.keep_token(token(2, 1)); // logs in
  two.keep_token(token(1, 3));
  expect(await found()).toEqual(token(2, 1));
  await one.forget(); // logs out
  two.keep_token(token(1, 4));
  expect(await found()).toHaveLength(0);
});

/** A logged-in page whose IndexedDB connection the browser has just closed. */
async function disconnected() {
  const browser = new Browser(new Servers());
  const page = browser.open("http://127.0.0.1:1");
  const reports: (number | string)[] = [];
  const report = (what: number | string) => void reports.push(what);
  const kept = await Kept.open(page, { kept: report, unkept: report });
  await kept.token();
  kept.keep_token(token(1, 1));
  await kept.read();
  page.close_database();
  const reload = () => Kept.open(browser.open("http://127.0.0.1:1", page), told);
  return { page, kept, reports, reload };
}

test("drafts and unsent messages are stored after the browser closed the connection", async () => {
  const { kept, reports, reload } = await disconnected();
  kept.keep_drafts(new Uint8Array([1]));
  kept.keep_drafts(new Uint8Array([2]));
  kept.keep_outbox(7, new Uint8Array([3]));
  await expect.poll(() => reports).toEqual([7]);
  const next = await reload();
  expect([next.drafts_of(token(1, 1)), ...next.left]).toEqual([new Uint8Array([2]), new Uint8Array([3])]);
});

test("a renewed token is stored after the browser closed the connection", async () => {
  const { kept } = await disconnected();
  kept.keep_token(token(1, 2));
  await expect.poll(() => kept.token()).toEqual(token(1, 2));
});

test("logging out removes the token after the browser closed the connection", async () => {
  const { kept, reload } = await disconnected();
  // This write fails, too, and its retry must not bring the account back.
  kept.keep_token(token(2, 1));
  await kept.forget();
  expect(await (await reload()).token()).toHaveLength(0);
});

test("the user is warned if the database can't be reopened", async () => {
  const { page, kept, reports } = await disconnected();
  page.database.open = () => {
    throw new Error("no storage");
  };
  kept.keep_outbox(7, new Uint8Array([3]));
  await expect.poll(() => reports).toEqual([expect.stringContaining("will be lost if you close this tab")]);
});
