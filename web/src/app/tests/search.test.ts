// The search panel, and opening a hit at its place in the history.

import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import type { SearchState } from "../../types";
import { plainText } from "../timeline/message-text";
import { results } from "../../dev/scenes";
import { hit, person, room } from "../../dev/conversation-fixtures";
import { filterOf, withFilter } from "../search/search-query";
import {
  PHONE,
  button,
  composer,
  entriesOf,
  focused,
  heading,
  rendered,
  reply,
  sent,
  sentActions,
  site,
  texts,
  timeline,
} from "./helpers";

const chatty = await site();

const field = (page: Page) => page.getByRole("textbox", { name: "Search messages" });
const hits = (page: Page) => page.locator(".hit");

async function search(page: Page, query: string, found: Partial<SearchState> = {}): Promise<void> {
  await reply(page, { search: query }, results(query, found));
  await page.keyboard.press("Control+f");
  await field(page).fill(query);
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: `Results for “${query}”` }).waitFor();
}

/** The messages of a conversation that contain a word, newest first. */
const hitsIn = async (page: Page, name: string, word: string, id = room(name)) =>
  (await entriesOf(page, name))
    .filter(({ text }) => plainText(text).includes(word))
    .map((message) => hit(name, message, word, id))
    .reverse();

test("filters are read and replaced outside phrases only", () => {
  const query = 'winch "a from:x" from:ann';
  expect([filterOf(query, "from"), filterOf(query, "in")]).toEqual(["ann", ""]);
  expect(withFilter("", "from", "Dan Ito")).toBe('from:"Dan Ito"');
  expect(filterOf('from:"Dan "', "from")).toBe("Dan ");
  expect(withFilter(query, "from", "")).toBe('winch "a from:x"');
  expect(withFilter('"port winch', "in", "@cook")).toBe('"port winch" in:@cook');
});

test("hits are highlighted and can be filtered by room, author and date", async () => {
  const page = await chatty.open("/", { timezoneId: "America/Lima" });
  const [deck, engine] = [await hitsIn(page, "deck", "winch"), await hitsIn(page, "engine-room", "winch")];
  const inRoom = "winch in:engine-room";
  await reply(page, { search: inRoom }, results(inRoom, { hits: engine }));
  for (const query of [`${inRoom} from:mate`, `${inRoom} from:mate after:2026-12-01`])
    await reply(page, { search: query }, results(query, { hits: engine.slice(-1) }));
  await search(page, "winch", { hits: [...engine, ...deck] });
  expect(await hits(page).locator("mark").allTextContents()).toEqual(Array(4).fill("winch"));
  await page.getByText("Filters").click();
  await page.getByLabel("In", { exact: true }).selectOption("engine-room");
  await page.getByLabel("From").pressSequentially("mate");
  await page.keyboard.press("Enter");
  await expect.poll(() => hits(page).count()).toBe(1);
  await page.getByLabel("On or after").fill("2026-12-01");
  expect((await sentActions(page)).slice(-2)).toEqual([
    { set_utc_offset: -300 },
    { search: "winch in:engine-room from:mate after:2026-12-01" },
  ]);
  await hits(page).click();
  await rendered(page);
  expect(await heading(page)).toBe("engine-room");
  await page.keyboard.press("Escape");
  await focused(composer(page));
  expect(await page.locator(".panel").count()).toBe(0);
});

test("the panel says when nothing was found, hits may be missing, or the search failed", async () => {
  const page = await chatty.open();
  const status = () => page.locator(".panel").getByRole("status").textContent();
  await search(page, "kraken");
  expect(await status()).toBe("No messages found. Try other words or fewer filters.");
  await search(page, "winch", { hits: await hitsIn(page, "deck", "winch"), is_incomplete: true });
  expect(await status()).toContain("Some messages may be missing");
  await search(page, "from:nobody", { status: { failed: "There is no user named nobody." } });
  expect(await status()).toBe("There is no user named nobody.");
});

test("an old hit opens in the history, which pages forward on scrolling and returns to the newest", async () => {
  const page = await chatty.open("/?history=600");
  const [all, found] = [await entriesOf(page), await hitsIn(page, "deck", "pliers")];
  const link = found[39]?.link ?? "";
  const at = all.findIndex((entry) => entry.link === link);
  const upTo = (end: number) => ({ here: { entries: all.slice(at - 30, end), has_unloaded_newer: true } });
  // Reading the last loaded message loads the next page.
  const readTo = (end: number) => ({ mark_read: all[end - 1]?.id ?? 0 });
  await reply(page, "search_more", { search: { hits: found.slice(0, 40) } });
  await reply(page, { open_message: link }, upTo(at + 30));
  await reply(page, readTo(at + 30), upTo(at + 60));
  await reply(page, "jump_to_latest", { here: { entries: all, has_unloaded_newer: false, focus: null } });
  await search(page, "pliers", { hits: found.slice(0, 20), has_more: true });
  expect(await hits(page).count()).toBe(20);
  await button(page, "More results").click();
  await hits(page).nth(39).click();
  const target = await page.locator(".target").boundingBox();
  expect(Math.abs((target?.y ?? 0) - 360)).toBeLessThan(60);
  expect(await sentActions(page)).not.toContainEqual(readTo(at + 30));
  await timeline(page).evaluate((timeline) => (timeline.scrollTop = timeline.scrollHeight));
  await sent(page, readTo(at + 30));
  await rendered(page);
  await rendered(page);
  expect(await sentActions(page)).not.toContainEqual(readTo(at + 60));
  await button(page, "Jump to newest").click();
  await rendered(page);
  expect((await texts(page)).at(-1)).toMatch(/^It holds/);
  expect(await page.locator(".target, .jump-to-newest").count()).toBe(0);
});

test("on a phone a hit hides the results, and the search button brings them back", async () => {
  const page = await chatty.open("/", PHONE);
  const found = await hitsIn(page, "radio", "socks", person("radio"));
  await reply(page, { search: "socks" }, results("socks", { hits: found }));
  await button(page, "Search").tap();
  await field(page).fill("socks");
  await page.keyboard.press("Enter");
  await hits(page).tap();
  await page.locator(".target").waitFor();
  expect(await heading(page)).toBe("radio");
  await button(page, "Search").tap();
  await hits(page).waitFor();
  expect(await field(page).inputValue()).toBe("socks");
});
