// The emoji data, the picker and `:name:` completion.

import { expect, test } from "vitest";
import { emojiData } from "../../../emoji-data.js";
import { EMOJI } from "../../dev/test-site";
import { type EmojiFile, EmojiList, QUICK_REACTIONS } from "../emoji/emoji";
import { acceptReaction, button, clickAction, composer, focused, message, site, submitted } from "./helpers";

const chatty = await site();
const list = new EmojiList(JSON.parse(emojiData()) as EmojiFile);

test("every emoji is fully qualified, so that reactions from all clients add up", () => {
  const all = list.groups.flatMap((group) => group.emoji).flatMap(({ text, tones }) => [text, ...tones]);
  const qualified = new RegExp("^\\p{RGI_Emoji}$", "v");
  expect(all.length).toBeGreaterThan(3000);
  expect([...all, ...QUICK_REACTIONS].filter((text) => !qualified.test(text))).toEqual([]);
});

test("a search finds names before keywords", () => {
  const best = (query: string) => list.search(query)[0]?.text;
  expect(["cat", ":+1:", "Thumbs up", "red hea", "🎉", "zzzz"].map(best)).toEqual([
    "🐱",
    "👍",
    "👍",
    "❤️",
    "🎉",
    undefined,
  ]);
  expect(list.search("ship").map(({ text }) => text)).toContain("⚓");
});

test("the picker loads on demand, is searched by keyboard, and remembers the choice and skin tone", async () => {
  const page = await chatty.open("/?scene=discussion");
  const downloads = () =>
    page.evaluate((path) => performance.getEntriesByName(location.origin + path).length, EMOJI);
  const row = message(page, "dinner is at");
  expect(await downloads()).toBe(0);
  await acceptReaction(row, "👎");
  await clickAction(row, "Add reaction");
  await page.getByRole("listbox").waitFor();
  await page.keyboard.type("thumbs");
  await page.getByText(":+1:").waitFor();
  await page.keyboard.press("ArrowRight");
  await page.getByText(":-1:").waitFor();
  await page.keyboard.press("Enter");
  await button(row, "👎 1: bosun").waitFor();

  await composer(page).fill("No soup");
  await page.keyboard.press("Home");
  await button(page, "Insert emoji").click();
  await page.getByLabel("Skin tone").selectOption({ index: 3 });
  await page
    .getByRole("group", { name: "Recently used" })
    .getByRole("option", { name: "thumbs down" })
    .click();
  await expect.poll(() => composer(page).inputValue()).toBe("👎🏽No soup");
  await focused(composer(page));
  expect(await downloads()).toBe(1);
});

test("a name after a colon is completed, and a whole shortcode is left to the session", async () => {
  const page = await chatty.open();
  await page.keyboard.type(":tad");
  await page.getByRole("option", { name: "🎉 :tada:" }).waitFor();
  await page.keyboard.press("Enter");
  await page.keyboard.type(":anchor: `:anchor:` :D");
  await page.keyboard.press("Enter");
  await expect.poll(() => submitted(page)).toEqual(["🎉 :anchor: `:anchor:` :D"]);
});

test("the picker offers to try again if the download fails", async () => {
  const page = await chatty.open();
  await page.route(`**${EMOJI}`, (route) => route.fulfill({ body: "" }), { times: 1 });
  await button(page, "Insert emoji").click();
  await button(page, "Try again").click();
  await page.getByRole("option", { name: "grinning face", exact: true }).waitFor();
});
