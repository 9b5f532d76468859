// The search panel, and opening a hit at its place in the history.

import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { filterOf, withFilter } from "../search/search-query";
import {
  PHONE,
  button,
  composer,
  focused,
  heading,
  rendered,
  sentActions,
  site,
  texts,
  timeline,
} from "./helpers";

const chatty = await site();

const field = (page: Page) => page.getByRole("textbox", { name: "Search messages" });
const hits = (page: Page) => page.locator(".hit");

async function search(page: Page, query: string): Promise<void> {
  await page.keyboard.press("Control+f");
  await field(page).fill(query);
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: `Results for “${query}”` }).waitFor();
}

test("filters are read and replaced outside phrases only", () => {
  const query = 'winch "a from:x" from:ann';
  expect([filterOf(query, "from"), filterOf(query, "in")]).toEqual(["ann", ""]);
  expect(withFilter(query, "from", "")).toBe('winch "a from:x"');
  expect(withFilter('"port winch', "in", "@cook")).toBe('"port winch" in:@cook');
});

test("hits are highlighted and can be filtered by room, author and date", async () => {
  const page = await chatty.open("/", { timezoneId: "America/Lima" });
  await search(page, "winch");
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
  await page.evaluate(() => (window.fake.messages.isIndexing = true));
  await search(page, "winch");
  expect(await status()).toContain("Some messages may be missing");
  await search(page, "from:nobody");
  expect(await status()).toBe("There is no user named nobody.");
});

test("an old hit opens in the history, which pages forward on scrolling and returns to the newest", async () => {
  const page = await chatty.open("/?history=600&delay=0");
  const unloaded = () =>
    page.evaluate(() => window.fake.conversation({ room: "room-deck" })?.unloadedNewer.length ?? 0);
  await search(page, "pliers");
  expect(await hits(page).count()).toBe(20);
  await button(page, "More results").click();
  await hits(page).nth(39).click();
  const target = await page.locator(".target").boundingBox();
  expect(Math.abs((target?.y ?? 0) - 360)).toBeLessThan(60);
  const before = await unloaded();
  expect(before).toBeGreaterThan(100);
  await timeline(page).evaluate((timeline) => (timeline.scrollTop = timeline.scrollHeight));
  await expect.poll(unloaded).toBeLessThan(before);
  await rendered(page);
  await rendered(page);
  expect(await unloaded()).toBe(before - 30);
  await button(page, "Jump to newest").click();
  await rendered(page);
  expect((await texts(page)).at(-1)).toMatch(/^It holds/);
  expect(await page.locator(".target, .jump-to-newest").count()).toBe(0);
});

test("on a phone a hit hides the results, and the search button brings them back", async () => {
  const page = await chatty.open("/", PHONE);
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
