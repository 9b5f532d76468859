// The banner of a page, and the warnings that paging depends on a user.

import { expect, test } from "vitest";
import type { AlertCard, PagingWebhook } from "../../types";
import { PHONE, button, entriesOf, focused, sent, site, update } from "./helpers";

const chatty = await site();

const WEBHOOK: PagingWebhook = {
  id: "0123456789ab",
  name: "monitor",
  creator: "cook",
  room: "deck",
  group: "crew",
  fallback: null,
  members: [{ nick: "cook", reach: "ntfy" }],
  fallback_members: [],
  open_alerts: 0,
  problem: null,
};

test("the banner of a page from another room ends with the last of its alerts", async () => {
  const page = await chatty.open();
  const message = { link: "message/alert", conversation: { room: "room-watch-plan" }, edited_text: null };
  await page.evaluate(({ link, conversation }) => {
    window.stub.notify(conversation, { link, text: "Firing: disk", is_urgent: true });
  }, message);
  const banner = page.locator(".urgent-banner");
  await banner.getByText("Firing: disk").waitFor();

  await update(page, { paging: { notified: [{ ...message, is_waiting: true, other_alerts: 2 }] } });
  await banner.getByText(/Open alerts\D+3\D+Firing: disk/).waitFor();

  await update(page, { paging: { notified: [{ ...message, is_waiting: false, other_alerts: 2 }] } });
  await banner.getByText("Firing: disk").waitFor({ state: "detached" });
  await banner.getByText("Open alerts").waitFor();
  await update(page, { paging: { notified: [{ ...message, is_waiting: false, other_alerts: 0 }] } });
  await banner.waitFor({ state: "detached" });
  expect(await page.getByText("Firing: disk").count()).toBe(0);
});

test("the banner of an urgent message follows its edit", async () => {
  const page = await chatty.open();
  const message = { link: "message/pickup", conversation: { room: "room-watch-plan" } };
  await page.evaluate(({ link, conversation }) => {
    window.stub.notify(conversation, { link, text: "pickup at 3", is_urgent: true });
  }, message);
  const banner = page.locator(".urgent-banner");
  await banner.getByText("pickup at 3").waitFor();

  const edited = { ...message, is_waiting: true, other_alerts: 0, edited_text: "pickup at 1" };
  await update(page, { paging: { notified: [edited] } });
  await banner.getByText("pickup at 1").waitFor();
  expect(await page.getByText("pickup at 3").count()).toBe(0);
});

test("the banner says that push is turned off, and does not offer to set up ntfy", async () => {
  const page = await chatty.open("/?scene=owner");
  const ntfy = { host: "ntfy.example", shows_text: false, has_ended: true };
  await update(page, { paging: { ntfy, ntfy_failure: "turned_off" } });

  await page.getByText("the operator has turned off push notifications").waitFor();
  expect(await button(page, "Set up ntfy").count()).toBe(0);
});

test("an older page is counted in the banner, and returns when the newer one is over", async () => {
  const page = await chatty.open();
  const waiting = { is_waiting: true, other_alerts: 0, edited_text: null };
  const older = { link: "message/disk", conversation: { room: "room-watch-plan" }, ...waiting };
  const newer = { link: "message/load", conversation: { room: "room-engine-room" }, ...waiting };
  const banner = page.locator(".urgent-banner");
  await update(page, { paging: { notified: [older, newer] } });
  for (const message of [older, newer]) {
    await page.evaluate(({ link, conversation }) => {
      window.stub.notify(conversation, { link, text: link, is_urgent: true });
    }, message);
    await banner.getByText(message.link).waitFor();
  }
  await banner.getByText(/\+\D*1\D+more/).waitFor();

  await update(page, { paging: { notified: [older, { ...newer, is_waiting: false }] } });
  await banner.getByText(older.link).waitFor();
  expect(await banner.locator(".more-urgent").count()).toBe(0);

  await banner.locator(".icon-button").click();
  await banner.waitFor({ state: "detached" });
});

test.each(["Suspend", "Delete account"])("%s warns that paging depends on the user", async (action) => {
  const page = await chatty.open("/?scene=owner");
  await update(page, { user_groups: { names: [["crew", 1]] } });
  await page.getByTitle("Administration").click();
  await page.locator("summary", { hasText: "cook" }).click();
  await button(page, `${action}…`).click();

  await sent(page, { paging: "load" });
  await update(page, { paging: { webhooks: [WEBHOOK] } });
  const question = page.getByRole("alertdialog");
  await question.getByText("is on call in").waitFor();
  await question.getByText("created the webhook").waitFor();
});

test("deleting an account warns that alerts reopen, if its reactions are deleted too", async () => {
  const page = await chatty.open("/?scene=owner");
  await update(page, { user_groups: { names: [["crew", 1]] } });
  await page.getByTitle("Administration").click();
  await page.locator("summary", { hasText: "cook" }).click();
  await button(page, "Delete account…").click();

  await sent(page, { paging: "load" });
  await update(page, { paging: { webhooks: [WEBHOOK] } });
  const question = page.getByRole("alertdialog");
  const warning = question.getByText("has acknowledged will reopen");
  await question.getByText("is on call in").waitFor();
  expect(await warning.count()).toBe(0);

  await question.getByRole("checkbox").check();
  await warning.waitFor();
});

test("silencing urgent messages warns someone on call, and ntfy no longer promises pages", async () => {
  const page = await chatty.open();
  const webhook: PagingWebhook = { ...WEBHOOK, members: [{ nick: "bosun", reach: "ntfy" }] };
  await update(page, {
    user_groups: { names: [["crew", 1]] },
    paging: { webhooks: [webhook], ntfy: { host: "ntfy.sh" } },
    activity: { notifications: { do_not_disturb: "on", is_quiet: true } },
  });
  await page.getByRole("button", { name: "profile and settings" }).click();
  await button(page, "Preferences").click();
  await button(page, "Notifications").click();
  const promise = page.getByText("Your pages and urgent messages go to");
  const warning = page.getByText("You are on call in");
  await promise.waitFor();
  expect(await warning.count()).toBe(0);

  await update(page, { activity: { notifications: { silences_urgent: true } } });

  await sent(page, { paging: "load" });
  await warning.waitFor();
  await page.getByText("Nothing goes to").waitFor();
  expect(await promise.count()).toBe(0);
});

test("on a phone, the banners show a page's text and leave space for the conversation", async () => {
  const page = await chatty.open("/", PHONE);
  await update(page, { offers_password: true, paging: { ntfy: { host: "ntfy.sh", has_ended: true } } });
  await page.locator(".offers .banner").first().waitFor();

  await page.evaluate(() => {
    const alert = { author: "prometheus (bot)", text: "Firing: db1 is down", is_urgent: true };
    window.stub.notify({ room: "room-watch-plan" }, alert);
  });

  const text = page.locator(".urgent-banner p");
  await text.waitFor();
  const isWhole = (p: Element) => p.scrollWidth <= p.clientWidth && p.scrollHeight <= p.clientHeight + 2;
  expect(await text.evaluate(isWhole)).toBe(true);
  expect((await page.getByRole("log").boundingBox())?.y).toBeLessThan(PHONE.viewport.height / 3);
});

test("on a phone, “Mark as read” doesn't cover the last message after a jump to it", async () => {
  const page = await chatty.open("/", PHONE);
  await page.getByRole("log").waitFor();
  const entry = (await entriesOf(page)).at(-1)?.id ?? 0;

  await update(page, { here: { unread: 5, focus: { entry, serial: 1, is_first_unread: false } } });

  const gap = async () => {
    const strip = await button(page, "Mark as read").boundingBox();
    const last = await page.locator(".log [data-entry]").last().boundingBox();
    return strip && last ? last.y - (strip.y + strip.height) : -1;
  };
  await expect.poll(gap).toBeGreaterThanOrEqual(0);
});

test("the banner about ntfy opens the notification settings at its form", async () => {
  const page = await chatty.open("/", PHONE);
  await update(page, { paging: { ntfy: { host: "ntfy.sh", has_ended: true } } });

  await button(page, "Set up ntfy").click();

  await focused(page.getByRole("heading", { name: "Pages on your phone" }));
  const save = await button(page.locator(".ntfy"), "Save").boundingBox();
  expect(save && save.y + save.height).toBeLessThan(PHONE.viewport.height);
});

test("an alert counts down to its fallback by the device's clock while the servers' time is unknown", async () => {
  const page = await chatty.open();
  const entry = (await entriesOf(page)).at(-1)?.id ?? 0;
  const alert: AlertCard = {
    state: "firing",
    title: "Disk full",
    description: "",
    labels: [],
    source: "",
    runbook: "",
    group: "crew",
    paged: [],
    skipped_group: false,
    is_group_unreachable: false,
    is_unpaged: false,
    started_ms: 1,
    lasted_ms: null,
    escalation: ["leads", (await page.evaluate(() => Date.now())) + 600_000],
    pages_until_ms: Number.MAX_SAFE_INTEGER,
    is_last_of_several: false,
  };

  await update(page, { clock_ms: 0, entries: { [entry]: { alert } } });
  await page.getByText(/@leads\D+\d+\smin/).waitFor();
});

test("the note about an ordinary message does not cover an urgent one on a phone", async () => {
  const page = await chatty.open("/", PHONE);
  await page.evaluate(() => {
    const elsewhere = { room: "room-watch-plan" };
    window.stub.notify(elsewhere, { link: "message/fire", text: "Fire", is_urgent: true });
    window.stub.notify(elsewhere, { link: "message/tea", text: "Tea", time_ms: Number.MAX_SAFE_INTEGER });
  });

  const note = await page.locator(".message-alert button").boundingBox();
  const banner = await page.locator(".urgent-banner").boundingBox();
  expect(note && banner && note.y + note.height <= banner.y).toBe(true);
});
