// The timeline: scrolling, loading history and marking messages as read.

import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { sentActions, composer, rendered, receive, timeline, site, texts } from "./helpers";

const chatty = await site();

/** The topmost visible message and its offset. */
const topmost = (page: Page) =>
  timeline(page).evaluate((timeline) => {
    const { top } = timeline.getBoundingClientRect();
    const entries = [...timeline.querySelectorAll("[data-entry]")];
    const entry = entries.find((entry) => entry.getBoundingClientRect().bottom > top);
    return { text: entry?.textContent, top: (entry?.getBoundingClientRect().top ?? 0) - top };
  });

test("the scroll position holds while messages are added above and below", async () => {
  const page = await chatty.open("/?history=500&delay=150");
  // The first pages of history load without scrolling.
  await page.waitForFunction(() => (document.querySelector("[role=log]")?.scrollTop ?? 0) > 1000);
  const here = await page.evaluate(
    () => window.fake.conversation({ room: "room-deck" })?.entries.length ?? 0,
  );
  await timeline(page).evaluate((timeline) => (timeline.scrollTop = 300));
  await rendered(page);
  const before = await topmost(page);
  await receive(page, "soup!");
  // Wait for older messages, in addition to the one just received.
  await page.waitForFunction(
    (here) => (window.fake.conversation({ room: "room-deck" })?.entries.length ?? 0) > here + 1,
    here,
  );
  await rendered(page);
  const after = await topmost(page);
  expect(after.text).toBe(before.text);
  // Browsers scroll by whole pixels.
  expect(Math.abs(after.top - before.top)).toBeLessThanOrEqual(1);
});

test("the scroll position holds when the topmost visible message is deleted", async () => {
  const page = await chatty.open("/?history=300&delay=0");
  await page.waitForFunction(() => (document.querySelector("[role=log]")?.scrollTop ?? 0) > 1000);
  await timeline(page).evaluate((timeline) => (timeline.scrollTop -= 500));
  await rendered(page);
  const [first, second] = await timeline(page).evaluate((timeline) =>
    [...timeline.querySelectorAll<HTMLElement>("[data-entry]")]
      .filter((entry) => entry.getBoundingClientRect().bottom > timeline.getBoundingClientRect().top)
      .map((entry) => Number(entry.dataset.entry)),
  );
  const top = async () => (await page.locator(`[data-entry="${String(second)}"]`).boundingBox())?.y ?? NaN;
  const before = await top();
  await page.evaluate((id) => window.fake.act({ delete_message: id }), first ?? 0);
  await rendered(page);
  expect(Math.abs((await top()) - before)).toBeLessThanOrEqual(1);
});

test("the timeline stays at the bottom as messages arrive", async () => {
  const page = await chatty.open("/?history=100");
  for (let n = 0; n < 5; n++) await receive(page, `${String(n)}\n\n\n`);
  await composer(page).fill("a\nb\nc");
  await rendered(page);
  expect(
    await timeline(page).evaluate(
      (timeline) => timeline.scrollHeight - timeline.clientHeight - timeline.scrollTop,
    ),
  ).toBeLessThan(2);
});

test("scrolling up just as a message arrives doesn't jump back down", async () => {
  const page = await chatty.open("/?history=100");
  await timeline(page).evaluate((timeline) => {
    timeline.scrollTop -= 300;
    window.fake.receive("cook", "soup!");
  });
  await page.getByRole("button", { name: /more below/ }).waitFor();
  expect(
    await timeline(page).evaluate(
      (timeline) => timeline.scrollHeight - timeline.clientHeight - timeline.scrollTop,
    ),
  ).toBeGreaterThan(250);
});

test("scrolling through hundreds of messages renders at most 200 at a time", async () => {
  const page = await chatty.open("/?history=600&delay=0");
  /** Scrolls until the text `end` appears. Returns the most messages that were rendered at once. */
  const scroll = (by: number, end: string) =>
    timeline(page).evaluate(
      async (timeline, { by, end }) => {
        let max = 0;
        while (!timeline.textContent.includes(end)) {
          timeline.scrollBy(0, by);
          await new Promise((rendered) => requestAnimationFrame(() => requestAnimationFrame(rendered)));
          max = Math.max(max, timeline.querySelectorAll("[data-entry]").length);
        }
        return max;
      },
      { by, end },
    );
  expect(await scroll(-900, "This is the beginning of deck")).toBeLessThanOrEqual(200);
  expect((await texts(page))[0]).toMatch(/^0:/);
  expect(await scroll(900, "Anchor is out")).toBeLessThanOrEqual(200);
});

test("messages that arrive while scrolled up are counted, and a click jumps to them", async () => {
  const page = await chatty.open("/?history=100");
  await timeline(page).evaluate((timeline) => (timeline.scrollTop -= 700));
  await rendered(page);
  const below = page.getByRole("button", { name: /more below/ });
  const before = parseInt((await below.textContent()) ?? "");
  await receive(page, "soup!");
  await rendered(page);
  expect(await below.textContent()).toBe(`${String(before + 1)} more below`);
  await below.click();
  await rendered(page);
  expect(await below.count()).toBe(0);
  expect((await texts(page)).at(-1)).toBe("soup!");
});

test("a button jumps to the first unread message, and disappears once that was seen", async () => {
  const page = await chatty.open("/?history=300");
  const above = page.getByRole("button", { name: "Jump to first unread" });
  expect(await above.count()).toBe(0);
  await page.evaluate(() => {
    const deck = window.fake.conversation({ room: "room-deck" });
    for (const entry of [...(deck?.unloaded ?? []), ...(deck?.entries ?? [])])
      entry.is_first_unread = entry === deck?.unloaded[120];
    window.fake.changed();
  });
  await above.click();
  await above.waitFor({ state: "detached" });
  expect(await page.locator(".unread-marker + .entry .text").textContent()).toMatch(/^120:/);
  await page.keyboard.press("Escape");
  await rendered(page);
  expect((await texts(page)).at(-1)).toMatch(/^It holds/);
  expect(await above.count()).toBe(0);
});

test("only messages that were visible are marked as read", async () => {
  const page = await chatty.open("/", { viewport: { width: 1280, height: 420 } });
  await page.getByRole("button", { name: /^engine-room/ }).click();
  await rendered(page);
  const entries = await page.evaluate(() =>
    window.fake.conversation({ room: "room-engine-room" })?.entries.map((l) => l.id),
  );
  const shown = async () =>
    (await sentActions(page)).findLast((act) => typeof act === "object" && "mark_read" in act);
  // Twelve are unread, so the room opens at the first of them.
  expect(entries?.slice(0, 8)).toContain(((await shown()) as { mark_read: number }).mark_read);
  await page.keyboard.press("Escape");
  await rendered(page);
  expect(await shown()).toEqual({ mark_read: entries?.at(-1) });
});

test("messages that arrive in a hidden tab are marked as read when it becomes visible", async () => {
  const page = await chatty.open();
  const setVisibility = (state: string) =>
    page.evaluate((state) => {
      Object.defineProperty(document, "visibilityState", { value: state, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, state);
  const count = async () =>
    (await sentActions(page)).filter((act) => typeof act === "object" && "mark_read" in act).length;
  await setVisibility("hidden");
  const before = await count();
  await receive(page, "soup!");
  await rendered(page);
  expect(await count()).toBe(before);
  await setVisibility("visible");
  expect(await count()).toBe(before + 1);
});

test("user content is never interpreted as HTML", async () => {
  const page = await chatty.open();
  const evil = `<img src=x onerror="document.title='got you'"><script>alert(1)</script>`;
  await page.evaluate((evil) => {
    const { fake } = window;
    fake.me = evil;
    fake.receive(evil, evil);
    fake.receive("cook", "javascript:alert(1) \u202egnp.exe");
    const conversation = fake.conversation({ room: "room-deck" });
    if (conversation) [conversation.topic, conversation.name] = [evil, evil];
    conversation?.people.push({ account: evil, nick: evil, role: "moderator", presence: "online" });
    const [entry] = conversation?.entries ?? [];
    if (entry) fake.put({ ...entry, id: 9999, text: [{ link: "javascript:alert(1)" }] });
    fake.changed();
  }, evil);
  await rendered(page);
  expect(await page.locator("img, main script, aside script, a[href^=javascript]").count()).toBe(0);
  expect(await page.locator("bdi", { hasText: evil }).count()).toBeGreaterThan(5);
  expect(await page.title()).toContain(evil);
});
