// The notice that the user's server has lost contact with the others.

import { expect, test } from "vitest";
import { PHONE, button, composer, site, update, violations } from "./helpers";

const chatty = await site();
const NOTICE = "Your server has lost contact with the others, or can't store messages. You can keep writing;";
const RESTORED = "You are in contact with the other servers again.";

test("the notice can't be dismissed, lets the user write, and leaves by itself", async () => {
  const page = await chatty.open("/", PHONE);
  const notice = page.locator(".cut-off", { hasText: NOTICE });
  await update(page, { is_cut_off: true });
  await notice.waitFor();

  expect(await notice.getByRole("button").count()).toBe(0);
  expect(await composer(page).isEditable()).toBe(true);
  expect(await violations(page)).toEqual([]);

  await update(page, { is_cut_off: false });
  await notice.waitFor({ state: "detached" });
});

test("a screen reader gets the notice and its end from a live region that was already there", async () => {
  const page = await chatty.open("/");
  await composer(page).waitFor();
  await page.locator("[aria-live=polite]").evaluateAll((regions) => {
    for (const region of regions) region.classList.add("known");
  });

  await update(page, { is_cut_off: true });
  await page.locator(".known", { hasText: NOTICE }).waitFor();

  await update(page, { is_cut_off: false });
  await page.locator(".known", { hasText: RESTORED }).waitFor({ state: "attached" });
});

test("the offline banner replaces the notice", async () => {
  const page = await chatty.open("/");
  await update(page, { is_cut_off: true });
  await page.getByText(NOTICE).waitFor();

  await update(page, { connection: { connecting: { elapsed_ms: 25_000, errors: [] } } });
  await page.getByText("No server is available.").waitFor();
  expect(await page.getByText(NOTICE).count()).toBe(0);
  expect(await page.getByText(RESTORED).count()).toBe(0);
});

test("a panel that covers the conversation shows the notice too", async () => {
  const page = await chatty.open("/", PHONE);
  await update(page, { is_cut_off: true });
  await button(page, /^Conversations/).tap();
  await button(page, /^Activity/).tap();

  await page.getByRole("main", { name: "Activity" }).getByText(NOTICE).waitFor();
  expect(await page.getByText(NOTICE).filter({ visible: true }).count()).toBe(1);
});

test("a settings dialog shows the notice too", async () => {
  const page = await chatty.open("/?scene=owner#/room/room-deck?dialog=settings");
  await update(page, { is_cut_off: true });
  await page.getByRole("dialog").getByText(NOTICE).waitFor();
});
