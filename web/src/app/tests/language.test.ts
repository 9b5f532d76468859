// Choosing and loading a language.

import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { button, site } from "./helpers";

const chatty = await site();
const lang = (page: Page) => page.locator("html").getAttribute("lang");

test("the browser's language is downloaded once, and the setting overrides it without losing input", async () => {
  let downloads = 0;
  chatty.answer("/locale-de.txt", () => (++downloads === 1 ? "login-join = Beitreten" : null));
  const page = await chatty.open("/?scene=welcome", { locale: "de-CH" });
  await button(page, "Beitreten").waitFor();
  await expect.poll(() => page.evaluate(async () => (await caches.match("/translation"))?.ok)).toBe(true);
  await page.reload();
  await button(page, "Beitreten").waitFor();
  expect([await lang(page), downloads]).toEqual(["de-CH", 1]);

  await page.getByLabel("Your name").fill("Ann Lee");
  await page.getByLabel("Language").selectOption("English");
  await button(page, "Join").waitFor();
  expect(await page.getByLabel("Your name").inputValue()).toBe("Ann Lee");
  await page.reload();
  await button(page, "Join").waitFor();
  expect(await lang(page)).toBe("en");
});

test("a language that can't be downloaded changes nothing", async () => {
  const page = await chatty.open("/?scene=welcome");
  await page.evaluate(() => void (window.fetch = () => Promise.reject(new TypeError("Failed to fetch"))));
  await page.getByLabel("Language").selectOption("Deutsch");
  await page.getByText("That language couldn't be loaded.").waitFor();
  expect([await page.getByLabel("Language").inputValue(), await lang(page)]).toEqual(["", "en"]);
});
