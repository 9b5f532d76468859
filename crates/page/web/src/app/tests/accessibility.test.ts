// The page by keyboard, for screen readers, in both colours, on a phone and in small windows.

import axe from "axe-core";
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { composer, rendered, heading, receive, timeline, PHONE, site } from "./helpers";

const chatty = await site();

/** The rules that other colours can break. */
const COLOURS = ["color-contrast", "link-in-text-block"];

/** What axe finds, by all of its rules or by some. */
const axeViolations = (page: Page, rules?: string[]) =>
  page.evaluate(async (rules) => {
    // Elements that appear late are there, too.
    for (const animation of document.getAnimations()) animation.finish();
    const { violations } = await (window as unknown as { axe: typeof axe }).axe.run(document, {
      resultTypes: ["violations"],
      ...(rules && { runOnly: { type: "rule", values: rules } }),
    });
    return violations.map(({ id, nodes }) => [id, ...nodes.map((node) => node.html.slice(0, 120))]);
  }, rules);

test("keys lead to every conversation", async () => {
  const page = await chatty.open();
  const after = async (...keys: string[]) => {
    for (const key of keys) await page.keyboard.press(key);
    await rendered(page);
    return heading(page);
  };
  expect(await after("Alt+2")).toBe("engine-room");
  expect(await after("Alt+ArrowDown")).toBe("watch-plan");
  expect(await after("Alt+a")).toBe("radio");
  expect(await after("Control+k", "g", "Enter")).toBe("galley");
  expect(await after("Control+k", "t", "e", "a", "Enter")).toBe("tea-time");
  await page.keyboard.type("hi");
  expect(await composer(page).inputValue()).toBe("hi");
});

test("lines are read out that come, and not all those of a conversation that opens", async () => {
  const page = await chatty.open();
  await timeline(page).evaluate((timeline) => {
    let heard = 0;
    const listen = (changes: MutationRecord[]) => {
      if (timeline.ariaLive !== "polite") return;
      for (const { addedNodes } of changes) heard += addedNodes.length;
      timeline.dataset.heard = String(heard);
    };
    new MutationObserver(listen).observe(timeline, { childList: true });
  });
  await page.getByRole("button", { name: /^watch-plan/ }).click();
  await rendered(page);
  await receive(page, "soup!", { room: "room-watch-plan" });
  await rendered(page);
  expect(await timeline(page).getAttribute("data-heard")).toBe("1");
});

test("the list is one stop of the Tab key, and the arrows walk in it", async () => {
  const page = await chatty.open();
  const focused = () => page.evaluate(() => document.activeElement?.textContent);
  await page.getByRole("button", { name: "Jump to" }).focus();
  await page.keyboard.press("Tab");
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("ArrowDown");
  expect(await focused()).toContain("watch-plan");
  await receive(page, "soup!");
  await rendered(page);
  expect(await focused()).toContain("watch-plan");
  for (const next of ["Browse or create", "Invite people", "bbosun profile and settings"]) {
    await page.keyboard.press("Tab");
    expect(await focused()).toBe(next);
  }
});

test("what opens gives the focus back", async () => {
  const page = await chatty.open();
  const about = page.getByRole("button", { name: "About deck" });
  await about.click();
  await page.keyboard.press("Escape");
  expect(await about.evaluate((about) => about === document.activeElement)).toBe(true);
  expect(await page.locator("dialog").count()).toBe(0);
});

test("colours follow the system, or the switch, which is kept", async () => {
  const page = await chatty.open("/", { colorScheme: "dark" });
  const theme = () => page.evaluate(() => document.documentElement.dataset.theme);
  expect(await theme()).toBe("dark");
  await page.getByRole("button", { name: "bosun" }).first().click();
  await page.getByText("Light").click();
  expect(await theme()).toBe("light");
  await page.reload();
  expect(await theme()).toBe("light");
});

test("a phone that is held sideways does not zoom into the box", async () => {
  const page = await chatty.open("/", { ...PHONE, viewport: { width: 750, height: 340 } });
  expect(await composer(page).evaluate((composer) => getComputedStyle(composer).fontSize)).toBe("16px");
});

test("all that unfolds in a card at the foot of the page can be clicked", async () => {
  const page = await chatty.open("/?scene=owner", { viewport: { width: 1280, height: 600 } });
  await page.getByRole("button", { name: /^mate/ }).last().click();
  await page.getByText("Moderate").click();
  await rendered(page);
  const last = await page.getByRole("button", { name: "Ban permanently" }).boundingBox();
  expect((last?.y ?? 600) + (last?.height ?? 0)).toBeLessThan(600);
});

test("whoever zooms in four times still reaches rooms and names, and reads long ones", async () => {
  const page = await chatty.open("/", { viewport: { width: 320, height: 200 } });
  await page.evaluate(() => window.fake.receive("M".repeat(32), "soup?"));
  await rendered(page);
  expect(await timeline(page).evaluate((timeline) => timeline.scrollWidth - timeline.clientWidth)).toBe(0);
  await composer(page).fill("/");
  expect((await page.locator(".offer").boundingBox())?.y).toBeGreaterThan(0);
  await page.getByRole("button", { name: /^Conversations/ }).click();
  expect((await page.locator("dialog .rooms").boundingBox())?.height).toBeGreaterThan(100);
});

test("where the door is higher than the window, one scrolls to the way in", async () => {
  const page = await chatty.open("/?scene=enter", { viewport: { width: 640, height: 300 } });
  await page.mouse.move(320, 150);
  await page.mouse.wheel(0, 1000);
  await page.waitForFunction(() => {
    const login = document.querySelector(".enter .link")?.getBoundingClientRect();
    return (login?.bottom ?? innerHeight) < innerHeight;
  });
});

test("on a phone the list is behind a button with the count of calls", async () => {
  const page = await chatty.open("/", PHONE);
  await page.getByRole("button", { name: "Conversations, 3 mentions" }).tap();
  await page.getByRole("button", { name: /^watch-plan, 2 mentions|^watch-plan/ }).tap();
  await rendered(page);
  expect(await heading(page)).toBe("watch-plan");
  expect(await page.locator("dialog").count()).toBe(0);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(375);
});

test.each([
  ["the page", "/", ""],
  ["troubles", "/?scene=trouble", ""],
  ["the entrance", "/?scene=enter", ""],
  ["the entrance where no guests come in", "/?scene=shut", ""],
  ["a device that was taken back", "/?scene=locked", ""],
  ["jumping", "/", "Control+k"],
  ["the room directory", "/", "Browse or create"],
  ["a confirmation", "/?scene=owner", "About deck > Room settings > Delete room"],
  ["a group", "/", "Browse or create > start a private group"],
  ["a closed room", "/?scene=owner", "watch-plan > About watch-plan > Room settings"],
  ["somebody", "/?scene=owner", "cook > Moderate"],
  ["an account", "/?scene=owner", "bosun profile and settings > My account > Change password"],
  ["the cluster", "/?scene=owner", "bosun profile and settings > Manage people and rooms > stowaway"],
])("axe finds nothing wrong with %s, light or dark", async (_, path, way) => {
  const page = await chatty.open(path);
  for (const step of way.split(" > ").filter(Boolean)) {
    if (step.startsWith("Control")) await page.keyboard.press(step);
    else
      await page
        .getByText(step)
        .or(page.getByRole("button", { name: step }))
        .last()
        .click();
  }
  await page.evaluate(axe.source);
  expect(await axeViolations(page)).toEqual([]);
  await page.emulateMedia({ colorScheme: "dark" });
  await page.locator("[data-theme=dark]").waitFor({ state: "attached" });
  expect(await axeViolations(page, COLOURS)).toEqual([]);
});
