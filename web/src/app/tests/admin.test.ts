// The administration area.

import type { Locator, Page } from "playwright-core";
import { expect, test } from "vitest";
import type { AuditItem, ManagedUser } from "../../types";
import { AUDIT, accounts } from "../../dev/account-fixtures";
import { ADMIN_PAGES, type AdminPage } from "../routing/route";
import { button, rendered, reply, sent, sentActions, site, update, violations } from "./helpers";

const chatty = await site();

const open = (scene: string, name: AdminPage): Promise<Page> =>
  chatty.open(`/?scene=${scene}#/room/room-deck?dialog=${name}`);
const area = (page: Page): Locator => page.getByRole("dialog", { name: "Administration" });
const confirm = (page: Page): Promise<void> => page.locator(".confirm .danger").click();

/** Opens a row, and returns the labels of its buttons. */
async function expand(page: Page, name: string): Promise<string[]> {
  const row = area(page).locator("details", { has: page.getByText(name, { exact: true }) });
  await row.locator("summary").click();
  return row.getByRole("button").allTextContents();
}

test("a member is not offered the area, and its address loads nothing", async () => {
  const page = await open("people", "audit");
  await page.getByText("Only the owner and administrators").waitFor();
  expect(JSON.stringify(await sentActions(page))).not.toContain("load_audit");
  await button(page, "Close").click();
  await page.getByRole("button", { name: "profile and settings" }).click();
  await button(page, "My account").waitFor();
  expect(await button(page, /Administration/).count()).toBe(0);
});

test("a page survives a reload, and Back returns to the conversation", async () => {
  const page = await chatty.open("/?scene=owner");
  await button(page, /Administration/).click();
  await button(page, "Servers").click();
  await page.waitForURL(/dialog=servers/);
  await page.reload();
  await page.getByText("3 of 3 servers").waitFor();
  await page.goBack();
  await area(page).waitFor({ state: "detached" });
});

test("the owner appoints an administrator, unlinks a user, and sees a refusal", async () => {
  const page = await open("owner", "admin");
  const administrators = (change: Partial<ManagedUser>) => {
    const changes: Record<string, Partial<ManagedUser>> = {
      bosun: {},
      cook: { role: "administrator" },
      radio: change,
    };
    const users = accounts().flatMap((user) =>
      user.nick in changes ? { ...user, ...changes[user.nick] } : [],
    );
    return { account: { accounts: { users } } };
  };
  await reply(page, { account: { load_accounts: { filter: "administrators" } } }, administrators({}));
  await expand(page, "cook");
  await button(page, "Make administrator…").click();
  await confirm(page);
  await sent(page, { account: { set_administrator: ["account-cook", true] } });
  await page.getByLabel("Show", { exact: true }).selectOption("Administrators");
  await expect.poll(() => page.locator(".admin-name").allTextContents()).toEqual(["bosun", "cook", "radio"]);
  // The provider decides both.
  expect((await expand(page, "radio")).join()).not.toMatch(/administrator|Reset/);
  await reply(page, { account: { unlink_provider: "account-radio" } }, administrators({ is_linked: false }));
  await button(page, "Unlink from single sign-on…").click();
  await confirm(page);
  await sent(page, { account: { unlink_provider: "account-radio" } });
  await expect.poll(() => button(page, "Reset password…").count()).toBe(2);
  await reply(
    page,
    { account: { set_administrator: ["account-cook", false] } },
    { account: { status: { failed: "try again later" } } },
  );
  await button(page, "Remove as administrator").click();
  await page.getByRole("alert").getByText("try again later").waitFor();
});

test("an administrator is offered only their own powers, until they lose the role", async () => {
  const page = await open("administrator", "imported");
  for (const nick of ["bosun", "radio"]) expect(await expand(page, nick)).toEqual(["Show in audit log"]);
  expect(await expand(page, "skipper")).toEqual(["Make external member…", "Show in audit log", "Suspend…"]);
  await button(page, "Suspend…").click();
  await page.getByLabel("Reason").fill("mutiny");
  await confirm(page);
  expect(await sentActions(page)).toContainEqual({ account: { suspend: ["account-skipper", "mutiny"] } });
  await button(area(page), "Rooms").click();
  expect(await expand(page, "engine-room")).toEqual(["Open room"]);
  await button(page, "Settings").click();
  await page.getByLabel("Anyone can join").waitFor();
  expect(await page.getByLabel(/second factor|Days to keep/).count()).toBe(0);
  await update(page, { chat: { can_administer: false } });
  await page.getByText("Only the owner and administrators").waitFor();
});

test("requiring a second factor asks first", async () => {
  const page = await open("owner", "settings");
  const change_setting = { key: "require_second_factor", value: "yes", is_confirmed: false };
  await page.getByLabel("Require a second factor").selectOption("yes");
  await button(page, "Save").click();
  expect(await sentActions(page)).not.toContainEqual({ account: { change_setting } });
  await confirm(page);
  await page.getByText("Saved.").waitFor();
  expect(await sentActions(page)).toContainEqual({ account: { change_setting } });
});

test("the audit log loads older entries, and filters by category and person", async () => {
  const page = await open("administrator", "audit");
  const hasEntries = (count: number) => expect.poll(() => area(page).locator("ol li").count()).toBe(count);
  const showing = (entries: AuditItem[]) => ({ account: { audit: { entries, has_more: false } } });
  const moderation = AUDIT.filter(({ category }) => category === "moderation");
  await reply(page, { account: "load_older_audit" }, showing(AUDIT));
  for (const [user, entries] of [
    [null, moderation],
    ["account-cook", moderation.slice(1)],
  ] as const)
    await reply(page, { account: { load_audit: { category: "moderation", user } } }, showing(entries));
  await page.getByText("<b>no ticket</b>").waitFor();
  await button(page, "Load older entries").click();
  await hasEntries(4);
  await page.getByLabel("Show", { exact: true }).selectOption("Moderation");
  await hasEntries(2);
  await page.getByLabel("Filter by person").fill("coo");
  await button(area(page), "@cook").click();
  await hasEntries(1);
  await button(page, "By or about cook").click();
  await hasEntries(2);
});

test("without a connection no server is called healthy, and a list loads once it is back", async () => {
  const page = await open("owner", "servers");
  const connect = (isConnected: boolean) =>
    update(page, { connection: isConnected ? "connected" : { connecting: { elapsed_ms: 0, errors: [] } } });
  await page.getByText("No problems").waitFor();
  await connect(false);
  await area(page).getByText("You're not connected").waitFor();
  expect(await page.getByText("No problems").count()).toBe(0);
  await button(page, "Audit log").click();
  await connect(true);
  await page.getByText("radio suspended stowaway").waitFor();
});

test.each([
  [1366, "light"],
  [320, "dark"],
] as const)("every page fits %i px and passes axe in the %s theme", async (width, colorScheme) => {
  const page = await chatty.open("/?scene=owner", { viewport: { width, height: 800 }, colorScheme });
  await update(page, { problems: [{ summary: "The disk is full.", action: "Run `df`." }] });
  for (const name of ADMIN_PAGES) {
    await page.evaluate((name) => (location.hash = `/room/room-deck?dialog=${name}`), name);
    await rendered(page);
    await page.locator(".admin-list, .admin form, .user-groups").first().waitFor();
    const overflow = await page.locator(".admin-page").evaluate((content) => {
      for (const row of content.querySelectorAll("details")) row.open = true;
      return content.scrollWidth - content.clientWidth;
    });
    expect.soft([overflow, await violations(page)], name).toEqual([0, []]);
  }
});
