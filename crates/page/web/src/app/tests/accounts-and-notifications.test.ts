// Who one is, what one may do, whom one writes to, and what one is called.

import { expect, test } from "vitest";
import { sentActions, composer, rendered, heading, receive, site } from "./helpers";

declare global {
  interface Window {
    /** Notifications that were shown. */
    notified: { title: string; body: string; onclick: () => void }[];
    /** Notes that wait until the page may sound. */
    notes: number;
  }
}

const chatty = await site();

test("where guests are not allowed, a visitor without an invitation can only log in", async () => {
  const asked = async (path: string) => {
    const page = await chatty.open(path);
    return page.locator("label small").allTextContents();
  };
  expect(await asked("/?scene=shut")).toEqual(["Nickname", "Password"]);
  expect(await asked("/?scene=shut#deck")).toEqual(["Nickname", "Password"]);
});

test("a password is no text, and what is wrong with it is told where it is typed", async () => {
  const page = await chatty.open();
  await page.getByRole("button", { name: "bosun profile and settings" }).click();
  await page.getByRole("button", { name: "My account" }).click();
  const password = page.getByLabel(/^New password/);
  for (const [typed, notified] of [
    ["short", "a password must have at least 8 characters"],
    ["correct horse", "You are registered as bosun"],
  ] as const) {
    await password.fill(typed);
    await page.keyboard.press("Enter");
    await page.getByText(notified).waitFor();
  }
  expect((await sentActions(page)).filter((act) => typeof act === "object" && "set_draft" in act)).toEqual(
    [],
  );
});

test("a password that is begun in the box goes on where nobody sees it", async () => {
  const page = await chatty.open();
  await composer(page).pressSequentially("/login ann correct horse");
  expect(await page.getByLabel("Password").inputValue()).toBe("correct horse");
  expect(await page.getByLabel("Account nickname").inputValue()).toBe("ann");
  expect(JSON.stringify(await sentActions(page))).not.toContain("horse");
});

test("another password that is begun in the box goes on there, too", async () => {
  const page = await chatty.open();
  await composer(page).pressSequentially("/password old horse");
  expect(await page.getByLabel("Current password").inputValue()).toBe("old horse");
  expect(JSON.stringify(await sentActions(page))).not.toContain("horse");
});

test("whoever opens a room hears before that its old lines are open then, too", async () => {
  const page = await chatty.open("/?scene=owner");
  await page.getByRole("button", { name: /^watch-plan/ }).click();
  await page.getByRole("button", { name: "About watch-plan" }).click();
  await page.getByText("Room settings").click();
  await page.getByRole("switch", { name: "Private room" }).click();
  await page.getByText("including all earlier messages").waitFor();
  expect(await sentActions(page)).not.toContainEqual({ run_command: "/room open" });
  await page.getByRole("button", { name: "Make public" }).click();
  expect(await sentActions(page)).toContainEqual({ run_command: "/room open" });
});

test("the owner frees the name of somebody who is gone", async () => {
  const page = await chatty.open("/?scene=owner");
  await page.getByRole("button", { name: /^mate/ }).last().click();
  await page.getByText("Owner actions").click();
  await page.getByRole("button", { name: "Release name…" }).click();
  await page.getByRole("button", { name: "Release name", exact: true }).click();
  await page.locator("dialog").waitFor({ state: "detached" });
  expect(await sentActions(page)).toContainEqual({ account: { release_name: "account-mate" } });
});

test("among all people, too, the owner frees the names of guests who are away, and no others", async () => {
  const page = await chatty.open("/?scene=owner");
  await page.getByRole("button", { name: "bosun profile and settings" }).click();
  await page.getByRole("button", { name: "Manage people and rooms" }).click();
  const free = (nick: string) =>
    page.locator("dialog details", { hasText: nick }).locator("button", { hasText: "Release name" });
  expect([await free("cook").count(), await free("radio").count()]).toEqual([0, 0]);
  await page.locator("dialog summary", { hasText: "skipper" }).click();
  await free("skipper").click();
  await page.getByRole("button", { name: "Release name", exact: true }).click();
  expect(await sentActions(page)).toContainEqual({ account: { release_name: "account-skipper" } });
});

test("a private group is made of those who are clicked and those who are typed", async () => {
  const page = await chatty.open();
  await page.getByRole("button", { name: "Browse or create" }).click();
  await page.getByRole("button", { name: "start a private group" }).click();
  await page.locator("dialog").getByRole("button", { name: "cook" }).click();
  await page.getByLabel("Add others by nickname").fill("ann, @bob");
  await page.keyboard.press("Enter");
  expect(await sentActions(page)).toContainEqual({ run_command: "/group cook ann @bob" });
});

test("one writes to whom one clicked, whoever has his name by then", async () => {
  const page = await chatty.open();
  await page.getByRole("button", { name: /^mate/ }).last().click();
  await page.getByRole("button", { name: "Message mate" }).click();
  await rendered(page);
  expect(await sentActions(page)).toContainEqual({ open: { person: "account-mate" } });
  expect(await heading(page)).toBe("mate");
});

test("one reads one's newest name before any server tells it", async () => {
  const page = await chatty.open();
  await composer(page).fill("/nick mate");
  await page.keyboard.press("Enter");
  const mate = page.locator(".list .me bdi", { hasText: /^mate$/ });
  await mate.waitFor();
  await page.evaluate(() => {
    window.fake.me = "";
    window.fake.changed();
  });
  await rendered(page);
  expect(await mate.count()).toBe(1);
});

test("title and icon tell how many lines call", async () => {
  const page = await chatty.open();
  expect(await page.title()).toBe("(3) deck · chatty");
  await receive(page, "bosun?", { person: "account-cook" });
  await rendered(page);
  expect(await page.title()).toBe("(4) deck · chatty");
  expect(await page.locator("link[rel=icon]").getAttribute("href")).toBe("/icon-calls.svg");
});

test("whoever looks elsewhere is notified once he allowed it, and a click leads there", async () => {
  const page = await chatty.open("/", { permissions: ["notifications"] });
  const notified = () => page.evaluate(() => window.notified.map(({ title, body }) => `${title}: ${body}`));
  await page.evaluate(() => {
    window.notified = [];
    const { permission } = Notification;
    const Stub = function (title: string, { body = "" }: NotificationOptions) {
      const one = { title, body, onclick: () => undefined, close: () => undefined };
      window.notified.push(one);
      return one;
    };
    window.Notification = Object.assign(Stub, { permission }) as unknown as typeof Notification;
  });
  await receive(page, "bosun, soup!", { room: "room-galley" });
  expect(await notified()).toEqual([]);
  await page.evaluate(() => (document.hasFocus = () => false));
  await receive(page, "bosun, soup!!", { room: "room-galley" });
  expect(await notified()).toEqual(["cook in galley: bosun, soup!!"]);
  await page.evaluate(() => window.notified[0]?.onclick());
  await rendered(page);
  expect(await heading(page)).toBe("galley");
});

test("a second call is heard, too, where the first one still stands", async () => {
  const page = await chatty.open("/", { permissions: ["notifications"] });
  const called = await page.evaluate(
    () =>
      new Promise((tell) => {
        const { permission } = Notification;
        const Stub = function (_: string, options: object) {
          tell(options);
          return {};
        };
        window.Notification = Object.assign(Stub, { permission }) as unknown as typeof Notification;
        document.hasFocus = () => false;
        window.fake.receive("cook", "soup?", { person: "account-cook" });
      }),
  );
  expect(called).toMatchObject({ tag: "@account-cook", renotify: true });
});

test("where only the worker notifies, a call leads to whoever called by his account", async () => {
  const page = await chatty.open("/", { permissions: ["notifications"] });
  const called = await page.evaluate(
    () =>
      new Promise((tell) => {
        const { permission } = Notification;
        const Stub = function () {
          throw new TypeError("Illegal constructor");
        };
        window.Notification = Object.assign(Stub, { permission }) as unknown as typeof Notification;
        const worker = { showNotification: (_: string, { data }: NotificationOptions) => tell(data) };
        Object.defineProperty(navigator, "serviceWorker", { value: { ready: Promise.resolve(worker) } });
        document.hasFocus = () => false;
        window.fake.receive("cook", "soup?", { person: "account-cook" });
      }),
  );
  const link = `${chatty.address}/#person/account-cook`;
  expect(called).toEqual({ go: { person: "account-cook" }, link });
});

test("calls that nobody could hear do not sound all at once later", async () => {
  const page = await chatty.open();
  await page.evaluate(() => {
    window.notes = 0;
    /** Takes whatever is done with it, as a sound does. */
    const sound: () => unknown = new Proxy(() => sound, { get: () => sound, set: () => true });
    const Stub = function () {
      const createOscillator = () => {
        window.notes += 1;
        return sound;
      };
      const close = () => (window.notes = 0);
      const context = { currentTime: 0, resume: sound, createGain: sound, createOscillator, close };
      return { ...context, state: "suspended" };
    };
    window.AudioContext = Stub as unknown as typeof AudioContext;
  });
  await page.getByRole("button", { name: "bosun profile and settings" }).click();
  const onAndOff = page.getByRole("switch", { name: "Play a sound" });
  for (let nth = 0; nth < 5; nth++) await onAndOff.click();
  expect(await page.evaluate(() => window.notes)).toBe(2);
});
