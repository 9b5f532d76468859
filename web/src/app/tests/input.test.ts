// Keyboards, input methods and scripts other than a desktop's Latin ones.

import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { entry } from "../../dev/conversation-fixtures";
import { button, composer, PHONE, rendered, sentActions, site, submitted, update } from "./helpers";

const chatty = await site();

/** Presses Enter without a key press of its own for Shift. */
async function pressEnter(page: Page, options: { windowsVirtualKeyCode: number; modifiers?: number }) {
  const browser = await page.context().newCDPSession(page);
  const enter = { key: "Enter", code: "Enter", ...options };
  await browser.send("Input.dispatchKeyEvent", { type: "keyDown", text: "\r", ...enter });
  await browser.send("Input.dispatchKeyEvent", { type: "keyUp", ...enter });
  await rendered(page);
}

test.each([
  ["the composer", null, "Message to deck"],
  ["Ctrl-K", "Jump to", "Room or person"],
  ["a form", "Browse or create", "Room name"],
])("Safari's Enter at the end of a composition confirms nothing in %s", async (_, button, label) => {
  const page = await chatty.open();
  if (button) await page.getByRole("button", { name: button }).click();
  await page.getByLabel(label).fill("日本");
  const confirmed = async () =>
    /"submit"|create_room|open_by_name/.test(JSON.stringify(await sentActions(page)));
  await pressEnter(page, { windowsVirtualKeyCode: 229 });
  expect(await confirmed()).toBe(false);
  expect(await page.getByLabel(label).inputValue()).toBe("日本");
  await pressEnter(page, { windowsVirtualKeyCode: 13 });
  expect(await confirmed()).toBe(true);
});

test("on a phone, Enter starts a new line and the button sends", async () => {
  const page = await chatty.open("/", PHONE);
  await composer(page).pressSequentially("One.\nTwo.");
  await button(page, "Send").tap();
  expect(await submitted(page)).toEqual(["One.\nTwo."]);
});

test("the composer follows the direction of its text", async () => {
  const page = await chatty.open();
  for (const [text, direction] of [
    ["שלום", "rtl"],
    ["hello", "ltr"],
  ] as const) {
    await composer(page).fill(text);
    expect(await composer(page).evaluate((composer) => getComputedStyle(composer).direction)).toBe(direction);
  }
});

test("a www address is shown as written and opens with https", async () => {
  const page = await chatty.open();
  await update(page, { add: [entry("message", "skipper", [{ link: "www.example.org/a" }])] });
  const link = page.getByRole("link", { name: "www.example.org/a", exact: true });
  expect(await link.getAttribute("href")).toBe("https://www.example.org/a");
});
