// What one says: the box, and what becomes of what is typed into it.

import { expect, test } from "vitest";
import { sentActions, composer, rendered, receive, site, texts } from "./helpers";

const chatty = await site();

test("what is half said stays in its conversation", async () => {
  const page = await chatty.open();
  await composer(page).pressSequentially("is the soup");
  await page.getByRole("button", { name: /^galley/ }).click();
  expect(await composer(page).inputValue()).toBe("is there any coffee");
  await page.keyboard.press("Alt+1");
  await rendered(page);
  expect(await composer(page).inputValue()).toBe("is the soup");
});

test("the first letter that is typed is heard, however soon it comes", async () => {
  const page = await chatty.open();
  const watching = await page.addInitScript(() => {
    new MutationObserver((_, seeing) => {
      const field = document.querySelector("textarea");
      if (!field) return;
      seeing.disconnect();
      document.documentElement.lang = document.activeElement === field ? "heard" : "lost";
    }).observe(document, { childList: true, subtree: true });
  });
  await page.reload();
  await watching.dispose();
  await composer(page).waitFor();
  expect(await page.locator("html").getAttribute("lang")).toBe("heard");
});

test("what is typed right after Enter is a new text", async () => {
  const page = await chatty.open();
  await composer(page).focus();
  await page.evaluate(() => {
    const field = document.querySelector("textarea");
    const type = (text: string) => {
      field?.setRangeText(text, field.selectionStart, field.selectionEnd, "end");
      field?.dispatchEvent(new InputEvent("input", { bubbles: true }));
    };
    type("one");
    field?.dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", bubbles: true }));
    type("two");
  });
  await rendered(page);
  expect(await composer(page).inputValue()).toBe("two");
  expect((await texts(page)).at(-1)).toMatch(/^one/);
});

test("a letter that is being composed is not cut off by what happens meanwhile", async () => {
  const page = await chatty.open();
  await composer(page).focus();
  const browser = await page.context().newCDPSession(page);
  await browser.send("Input.imeSetComposition", { text: "にほ", selectionStart: 2, selectionEnd: 2 });
  await receive(page, "soup!");
  await page.evaluate(() => window.fake.act({ set_draft: "from elsewhere" }));
  await receive(page, "soup!!");
  await rendered(page);
  await browser.send("Input.insertText", { text: "日本" });
  await rendered(page);
  expect(await composer(page).inputValue()).toBe("日本");
  expect((await sentActions(page)).at(-1)).toEqual({ set_draft: "日本" });
});

test("a paste of 100 KB is not told with each key, and said whole", async () => {
  const page = await chatty.open();
  const drafts = async () =>
    (await sentActions(page)).filter((act) => typeof act === "object" && "set_draft" in act).length;
  const long = "soup ".repeat(20_000);
  await composer(page).focus();
  await page.keyboard.insertText(long);
  const before = await drafts();
  await page.evaluate(() => {
    const field = document.querySelector("textarea");
    for (let nth = 0; nth < 20; nth++) {
      field?.setRangeText("!", field.selectionStart, field.selectionEnd, "end");
      field?.dispatchEvent(new InputEvent("input", { bubbles: true }));
    }
  });
  expect((await drafts()) - before).toBeLessThan(4);
  await page.keyboard.press("Enter");
  await rendered(page);
  expect((await texts(page)).at(-1)?.startsWith(long + "!".repeat(20))).toBe(true);
});

test("the arrows bring back what was said, and what was half said", async () => {
  const page = await chatty.open();
  const values: string[] = [];
  await composer(page).focus();
  for (const text of ["one", "two"]) {
    await page.keyboard.type(text);
    await page.keyboard.press("Enter");
  }
  await page.keyboard.type("thr");
  for (const key of ["ArrowUp", "ArrowUp", "ArrowUp", "ArrowDown", "ArrowDown"]) {
    await page.keyboard.press(key);
    values.push(await composer(page).inputValue());
  }
  expect(values).toEqual(["two", "one", "one", "two", "thr"]);
});

test("Enter says nothing that came into the box since it was drawn", async () => {
  const page = await chatty.open();
  await composer(page).fill("for the cook");
  await page.evaluate(() => {
    window.fake.act({ set_draft: "half said" });
    const enter = new KeyboardEvent("keydown", { key: "Enter", bubbles: true });
    document.querySelector("textarea")?.dispatchEvent(enter);
  });
  await rendered(page);
  expect(await composer(page).inputValue()).toBe("half said");
});

test("what was not understood may be a password, and is not brought back", async () => {
  const page = await chatty.open();
  await composer(page).fill("/logni ann correct horse");
  await page.keyboard.press("Enter");
  await page.getByText("Unknown command /logni").waitFor();
  await composer(page).fill("");
  await page.keyboard.press("ArrowUp");
  expect(await composer(page).inputValue()).toBe("");
});

test("Tab completes a name, offers several, and else leads on", async () => {
  const page = await chatty.open();
  await composer(page).pressSequentially("coo");
  await page.keyboard.press("Tab");
  expect(await composer(page).inputValue()).toBe("cook: ");
  await page.keyboard.type("ask @");
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  expect(await composer(page).inputValue()).toBe("cook: ask @skipper ");
  await page.keyboard.press("Tab");
  expect(
    await page.getByRole("button", { name: "Send" }).evaluate((say) => say === document.activeElement),
  ).toBe(true);
});

test("the box grows to eight rows", async () => {
  const page = await chatty.open();
  const height = async () => (await composer(page).boundingBox())?.height ?? 0;
  const one = await height();
  await composer(page).fill("a\nb");
  const row = (await height()) - one;
  await composer(page).fill("a\n".repeat(30));
  expect(Math.round(((await height()) - one) / row)).toBe(7);
});

test("a line that was not said can be said again or taken away", async () => {
  const page = await chatty.open();
  await page.evaluate(() => (window.fake.rejection = "you are muted here"));
  await composer(page).fill("drop it");
  await page.keyboard.press("Enter");
  await page.getByText("not sent: you are muted here").waitFor();
  await page.evaluate(() => (window.fake.rejection = ""));
  await page.getByRole("button", { name: "retry" }).click();
  await rendered(page);
  expect((await texts(page)).filter((text) => text.startsWith("drop it"))).toHaveLength(1);
});

test("one goes on writing after a form that is done", async () => {
  const page = await chatty.open();
  await composer(page).pressSequentially("/register ann correct horse");
  await page.keyboard.press("Enter");
  await page.getByText("You are registered as").waitFor();
  await page.keyboard.press("Escape");
  await page.keyboard.type("hi");
  expect(await composer(page).inputValue()).toBe("hi");
});

test("whoever may not write is told why, and what he has half said stays", async () => {
  const page = await chatty.open();
  await page.getByRole("button", { name: /^watch-plan/ }).click();
  expect(await composer(page).getAttribute("placeholder")).toBe("Only moderators can post in watch-plan");
  await composer(page).fill("but");
  await receive(page, "soup!");
  await page.getByText("Only moderators can post").waitFor();
  expect(await composer(page).inputValue()).toBe("but");
});
