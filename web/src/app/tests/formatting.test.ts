// Formatting a draft, and what a message's text can show: tables, coloured code, people, rooms and custom emoji.

import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { opened } from "../../dev/scenes";
import { entry } from "../../dev/conversation-fixtures";
import type { TextSpan, TimelineEntry } from "../../types";
import { type Format, applyFormat } from "../composer/formatting";
import {
  acceptReaction,
  button,
  clickAction,
  clickInPlusMenu,
  composer,
  heading,
  message,
  receive,
  reply,
  sentActions,
  site,
  submitted,
  timeline,
  update,
  violations,
} from "./helpers";

const chatty = await site();

const put = (page: Page, ...add: TimelineEntry[]): Promise<void> => update(page, { add });
/** Shows the last submitted draft as a message. */
const echo = async (page: Page) => put(page, entry("message", "bosun", (await submitted(page)).at(-1) ?? ""));
const joined = (nick: string): TimelineEntry => ({ ...entry("event", nick, ""), membership: "joined" });
const rich = (...spans: TextSpan[]): TimelineEntry => ({
  ...entry("message", "cook", "plain"),
  rich_text: spans,
});

test.each<[Format, string, string]>([
  ["bold", "a ‹soup ›b", "a **‹soup›** b"],
  ["bold", "so‹›up", "**‹soup›**"],
  ["bold", "**‹soup›**", "‹soup›"],
  ["bold", "**soup‹›**", "**soup**‹›"],
  ["bold", "**‹›**", "‹›"],
  ["bold", "これは‹太字›です", "これは**‹太字›**です"],
  ["bold", "‹- a\n\n- b›", "‹- **a**\n\n- **b**›"],
  ["italic", "**‹soup›**", "***‹soup›***"],
  ["italic", "***‹soup›***", "**‹soup›**"],
  ["code", "run ‹a\nb›", "run \n```\n‹a\nb›\n```"],
  ["code_block", "```\n‹a›\n```", "‹a›"],
  ["link", "‹plan›", "[plan](‹https://›)"],
  ["numbered_list", "- ‹a\n- b\n›c", "‹1. a\n2. b›\nc"],
  ["numbered_list", "‹a\n\nb›", "‹1. a\n2. b›"],
  ["quote", "> a‹›", "a‹›"],
  ["table", "‹a\tb\n1|2\t3›", "| a | b |\n| --- | --- |\n| 1\\|2 | 3 |‹›"],
])("%s turns %j into %j", (format, before, after) => {
  const typed = { text: before.replace(/[‹›]/g, ""), at: before.indexOf("‹"), end: before.indexOf("›") - 1 };
  const { text, at, end } = applyFormat(typed, format);
  expect(`${text.slice(0, at)}‹${text.slice(at, end)}›${text.slice(end)}`).toBe(after);
});

test("a shortcut and a button format the draft, and each is undone by itself", async () => {
  const page = await chatty.open();
  await composer(page).pressSequentially("hot soup");
  await page.keyboard.press("Control+b");
  await button(page, "Formatting").click();
  await button(page, "Quote").click();
  for (const text of ["> hot **soup**", "hot **soup**", "hot soup"]) {
    expect(await composer(page).inputValue()).toBe(text);
    await page.keyboard.press("Control+z");
  }
});

test.each(["light", "dark"] as const)(
  "tables and coloured code fit 320 pixels and pass axe in the %s theme",
  async (colorScheme) => {
    const page = await chatty.open("/?scene=people", { viewport: { width: 320, height: 700 }, colorScheme });
    const code = '// &lt;\nfn main() -> u8 {\n  f("<img src=x>", 1)\n}';
    const row = ["Compressor", "Temperature", "Responsible", "@skipper"].map((text) => [{ text }]);
    expect(page.workers()).toEqual([]);
    await put(
      page,
      rich(
        { source_code: { language: "rust", code } },
        { table: { columns: ["start", "end", "center", "start"], rows: [row, row] } },
      ),
    );
    await page.locator(".syntax-keyword", { hasText: "fn" }).waitFor();
    expect(await page.locator("pre").last().textContent()).toBe(code);
    await clickInPlusMenu(page, "Show formatting");
    await button(page, "Table").click();
    const overflows = (selector: string) =>
      page.locator(selector).evaluate((it) => it.scrollWidth > it.clientWidth);
    expect(await Promise.all([".table-scroller", ".log", ".composer"].map(overflows))).toEqual([
      true,
      false,
      false,
    ]);
    expect(await violations(page)).toEqual([]);
  },
);

test("code that takes too long stays plain, and doesn't hold up other code", async () => {
  const page = await chatty.open();
  const code = (code: string) => rich({ source_code: { language: "python", code } });
  await put(page, code("pass"));
  await page.locator(".syntax-keyword").waitFor();
  await page.workers()[0]?.evaluate(() => void Object.assign(self, { postMessage: () => undefined }));
  await page.evaluate(() => {
    AbortSignal.timeout = () => {
      const deadline = new AbortController();
      setTimeout(() => deadline.abort());
      AbortSignal.timeout = () => new AbortController().signal;
      return deadline.signal;
    };
  });
  await put(page, code("while"), code("return"));
  await expect.poll(() => page.locator(".syntax-keyword").allTextContents()).toEqual(["pass", "return"]);
});

test("a mention is completed by full name, shows that name, and opens the profile", async () => {
  const page = await chatty.open("/?scene=people");
  await composer(page).pressSequentially("ask @Eva");
  await page.getByRole("option", { name: "Eva Núñez @pilot" }).waitFor();
  await page.keyboard.press("Enter");
  await page.keyboard.type("or @nobody, not a@pilot or `@pilot`");
  await page.keyboard.press("Enter");
  await echo(page);
  await button(message(page, "ask @Eva Núñez or @nobody, not a@pilot or @pilot"), "@Eva Núñez").click();
  await page.getByText("Harbour pilot").waitFor();
});

test("only the names of rooms become links, also of rooms that the user isn't in", async () => {
  const page = await chatty.open();
  await composer(page).pressSequentially("#Deck's not #decks, #12 or `#deck`. See #car");
  await page.getByRole("option", { name: "#cargo" }).click();
  await page.keyboard.press("Enter");
  await echo(page);
  await reply(page, { open_by_name: "#cargo" }, opened("cargo"));
  const links = message(page, "#decks").locator(".reference");
  await expect.poll(() => links.allTextContents()).toEqual(["#Deck", "#cargo"]);
  await links.last().click();
  await expect.poll(() => heading(page)).toBe("cargo");
});

test("a custom emoji is added, used in text and as a reaction, and removed", async () => {
  const page = await chatty.open(`/?files=${chatty.address}`, { acceptDownloads: false });
  await page.route("**/images/**", (route) => route.fulfill({ path: "static/icon-192.png" }));
  await receive(page, "Soup is ready");
  const emoji = [{ name: "cook-hat", image: "emoji-cook-hat", can_remove: true }];
  await reply(page, { people: { change: { add_emoji: ["cook-hat"] } } }, { people: { emoji } });
  await reply(page, { people: { change: { remove_emoji: "cook-hat" } } }, { people: { emoji: [] } });
  await acceptReaction(message(page, "Soup is ready"), ":cook-hat:");
  await clickAction(message(page, "Soup is ready"), "Add reaction");
  await button(page, "Custom emoji").click();
  const picker = page.getByRole("dialog").locator("[type=file]");
  await picker.setInputFiles({ name: "a.png", mimeType: "image/png", buffer: Buffer.from("soup") });
  await page.getByRole("alert").waitFor();
  await picker.setInputFiles("static/icon-192.png");
  await page.locator(".emoji-image img").waitFor();
  for (const [name, result] of [
    ["<b>", "A name needs a letter"],
    ["tada", "is the name of 🎉"],
    ["cook-hat", ":cook-hat:"],
  ] as const) {
    await page.getByLabel("Emoji name").fill(name);
    await button(page, "Add emoji").click();
    await page.getByText(result).waitFor();
  }
  expect(await violations(page)).toEqual([]);
  await page.keyboard.press("Escape");
  await page.getByRole("option", { name: "cook-hat" }).click();
  await composer(page).pressSequentially("`:cook-hat:` :cook-h");
  await page.getByRole("option", { name: ":cook-hat:" }).click();
  await page.keyboard.press("Enter");
  await echo(page);
  await put(page, rich({ text: ":" }, { mention: "cook" }, { text: "-hat:" }));
  await expect.poll(() => timeline(page).getByAltText(":cook-hat:").count()).toBe(3);

  await button(page, "Insert emoji").click();
  for (const label of ["Custom emoji", "Remove…", "Remove"]) await button(page, label).click();
  await message(page, ":cook-hat: :cook-hat:").waitFor();
});

test("joins collapse into one line, and all of them count as read", async () => {
  const page = await chatty.open("/?scene=people");
  const joins = ["radio", "cook", "mate", "cook", "skipper", "pilot"].map(joined);
  await put(page, { ...joined("mate"), membership: "left" }, ...joins);
  await button(page, "Dana Weiß and 4 others joined").click();
  await page.getByText("Dana Weiß, Cid Moreau, mate, Ann Lee and Eva Núñez").waitFor();
  await page.getByText("mate left").waitFor();
  expect(await sentActions(page)).toContainEqual({ mark_read: joins.at(-1)?.id });
});

test("more joins than the window holds hide neither the newest message nor older ones", async () => {
  const page = await chatty.open();
  const joins = Array.from({ length: 205 }, (_, n) => joined(`guest${String(n)}`));
  await put(page, entry("message", "cook", "Before them"), ...joins, entry("message", "cook", "After them"));
  await button(page, "Show older messages").waitFor();
  await message(page, "After them").waitFor();
  await button(page, "Show older messages").click();
  await message(page, "Before them").waitFor();
  await button(page, "Show newer messages").click();
  await message(page, "After them").waitFor();
});

test("a pinned message is marked and can be unpinned", async () => {
  const page = await chatty.open("/?scene=owner");
  const pinned = { ...entry("message", "cook", "House rules"), is_pinned: true };
  await put(page, pinned);
  await message(page, "House rules").getByText("Pinned").waitFor();
  await clickAction(message(page, "House rules"), "More actions");
  await button(page, "Unpin").click();
  expect(await sentActions(page)).toContainEqual({ rooms: { unpin: pinned.link } });
});
