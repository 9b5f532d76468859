// Favourites, archiving, default rooms, adding people, and the panel of pins and files.

import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { PHONE, button, composer, focused, heading, sentActions, site } from "./helpers";

const chatty = await site();
const OWNER = "/?scene=owner";

const refuse = (page: Page, reason: string): Promise<string> =>
  page.evaluate((reason) => (window.fake.rooms.refusal = reason), reason);

test("a favourite moves to the top, and so does its shortcut", async () => {
  const page = await chatty.open("/#/room/room-galley");
  const favourites = page.getByRole("list", { name: "Favourites" });
  await button(page, "Favourite").click();
  await button(favourites, /^galley/).waitFor();
  for (const [key, name] of [
    ["Alt+2", "deck"],
    ["Alt+1", "galley"],
  ] as const) {
    await page.keyboard.press(key);
    await expect.poll(() => heading(page)).toBe(name);
  }
  await button(page, "About galley").click();
  await button(page, "Remove from favourites").click();
  await favourites.waitFor({ state: "detached" });
});

test("an archived room leaves the sidebar, and returns from Browse with its draft", async () => {
  const page = await chatty.open(OWNER);
  await composer(page).fill("half a sen");
  await button(page, "About deck").click();
  await page.getByText("Room settings").click();
  await button(page, "Archive room…").click();
  await button(page, "Archive room").press("Enter");
  await composer(page).waitFor({ state: "hidden" });
  await button(page, /^galley/).click();
  await button(page, /^deck/).waitFor({ state: "detached" });
  await button(page, "Browse or create").click();
  await button(page, "Join tea-time").waitFor();
  expect(await button(page, "Open deck").count()).toBe(0);
  await button(page, "Archived").click();
  await button(page, "Open deck").click();
  await button(page, "Unarchive").click();
  expect(await composer(page).inputValue()).toBe("half a sen");
});

test("a refusal to add people keeps the choice", async () => {
  const page = await chatty.open(OWNER);
  await page.evaluate(() => window.fake.act({ open_by_name: "hold" }));
  await button(page, "Add people to this room").click();
  await page.getByRole("option", { name: /^cook/ }).click();
  await refuse(page, "cook can't be added.");
  await button(page, "Add").click();
  await page.getByRole("alert").getByText("cook can't be added.").waitFor();
  await refuse(page, "");
  await button(page, "Add").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  const sent = (await sentActions(page)).filter((action) => typeof action === "object" && "rooms" in action);
  expect(sent).toEqual(Array(2).fill({ rooms: { add_people: ["room-hold", ["cook"]] } }));
});

test("a profile offers only the rooms that the user can add to", async () => {
  const page = await chatty.open("/#/room/room-deck?profile=account-cook");
  await button(page, "Add to a room").click();
  await page.getByRole("combobox", { name: "Room" }).selectOption("galley");
  expect(await page.getByRole("option").allTextContents()).not.toContain("watch-plan");
  await button(page, "Add").click();
  await expect.poll(() => heading(page)).toBe("galley");
  expect(await sentActions(page)).toContainEqual({ rooms: { add_people: ["room-galley", ["cook"]] } });
});

test("the offer to add people to a private room says what they could read", async () => {
  const page = await chatty.open(`${OWNER}#/room/room-watch-plan`);
  await page.evaluate(() => {
    window.fake.rooms.offer = ["cook", "mate"].map((nick) => ({
      account: `account-${nick}`,
      nick,
      is_me: false,
      tag: null,
    }));
    window.fake.changed();
  });
  await page.getByText(/cook and mate aren't in this room.*can read its earlier messages/).waitFor();
  await button(page, "Don't add").click();
  await focused(composer(page));
  expect(await sentActions(page)).toContainEqual({ rooms: "dismiss_add_offer" });
});

test("the owner chooses the rooms for newcomers", async () => {
  const page = await chatty.open(OWNER);
  await button(page, "About deck").click();
  await button(page, "Rooms for newcomers").click();
  for (const name of ["tea-time", "deck"]) await page.getByRole("switch", { name }).check();
  await page.getByText("Newcomers start in tea-time.").waitFor();
  await page.getByRole("switch", { name: "tea-time" }).uncheck();
  await page.getByText("Newcomers start in deck.").waitFor();
});

test("on a phone a pin leads to its message, and Back and a reload return to the panel", async () => {
  const page = await chatty.open(OWNER, PHONE);
  await button(page, "Pins and files").tap();
  await page.getByRole("link", { name: "Show in conversation" }).first().tap();
  await page.locator(".log .target").waitFor();
  expect(await sentActions(page)).toContainEqual({ rooms: "close_panel" });
  await page.goBack();
  await button(page, "Unpin").first().tap();
  await expect.poll(() => page.locator(".pins-item").count()).toBe(1);
  await button(page, "Files").tap();
  await page.reload();
  await page.getByText("No files have been shared here yet.").waitFor();
});

test("servers are named only in the details behind the logo", async () => {
  const page = await chatty.open();
  expect(await page.locator("body").ariaSnapshot()).not.toMatch(/\bs[123]\b|server/);
  await button(page, "Connection details").click();
  await expect
    .poll(() => page.locator("dialog li").allTextContents())
    .toEqual(["s1Running", "s2Connected", "s3Running"]);
});
