/**
 * A member reports messages, and a moderator and the owner handle them, by buttons alone.
 *
 *   node reports.js --width 1366|320 --link OWNER_LINK
 */

import assert from "node:assert/strict";
import { parseArgs } from "node:util";

import { launch_chromium } from "./launch.js";
import { Checker } from "./team/checks.js";
import { create_room, set_up_the_chat } from "./team/rooms.js";
import { User } from "./team/user.js";

const { values: options } = parseArgs({ options: { width: { type: "string" }, link: { type: "string" } } });
const width = Number(options.width);
assert(width > 0 && options.link, "--width and --link are required");

const browser = await launch_chromium();
const checker = new Checker(`reports-${width}`);
async function new_user(name, width) {
  const is_phone = width <= 640;
  const viewport = { width, height: is_phone ? 640 : 820 };
  const context = await browser.newContext({ viewport, hasTouch: is_phone, locale: "en-GB" });
  return new User(name, context, checker, is_phone);
}
// The owner, a moderator, the reported user and the reporter.
const ann = await new_user("Ann Lee", 1366);
const bob = await new_user("Bob Okafor", width);
const cid = await new_user("Cid Moreau", 1366);
const dee = await new_user("Dee Novak", width);

async function start_report(text) {
  await (await dee.read(text)).press("Enter");
  await dee.click("Report…");
}

async function send_report(reason) {
  await dee.fill("What is wrong with it?", reason);
  await dee.click("Send report");
  await dee.find("dialog", "Your report was sent.");
  await dee.submit("Done");
}

/** Waits for the count of one unread item, and opens Activity. */
async function open_queue(user) {
  await user.home();
  await (await user.find(".places button, .tabs button", /Activity\D*1|1\D*Activity/)).click();
}

async function offered(user) {
  return (await user.find(".report-actions")).getByRole("button").allInnerTexts();
}

async function set_up() {
  const team = { ann, owner_link: options.link };
  await set_up_the_chat(team, { checks: false });
  for (const user of [bob, cid, dee]) {
    await user.visit(team.invitation);
    await user.fill("Your name", user.name);
    await user.click("Join");
    await user.is_in("general");
  }
  await create_room(bob, "choir", "Private");
  await bob.click("About choir", "Add people");
  for (const user of [cid, dee]) await bob.pick(user);
  await bob.submit("Add");
  await cid.open("choir");
}

async function find_nobody_above_the_owner() {
  await start_report("Ahoy!");
  await dee.find("dialog", "Nobody else could receive");
  assert.equal(await dee.role("button", "Send report").count(), 0);
  await dee.check("nobody");
  await dee.submit("Close");
}

async function report_to_the_moderator() {
  await cid.send("You sing like a <b>crow</b>");
  await dee.open("choir");
  await start_report("crow");
  await dee.find("dialog [role=status]", "This room's moderators will see");
  await dee.check("dialog");
  await send_report("It is <i>unkind</i>");
  await open_queue(bob);
  await bob.find(".report", /Cid Moreau.*#choir.*a <b>crow<\/b>.*Dee Novak.*It is <i>unkind<\/i>/);
  assert.deepEqual(await offered(bob), ["Show message", "Delete…", "Remove from room…", "Close report…"]);
  await bob.check("queue");
  await bob.click("Delete…", "Delete");
  await dee.lose(".log .message", "crow");
  await bob.find(".report", /deleted.*crow/);
}

async function report_to_the_owner() {
  await cid.send("Nobody wants you here");
  await start_report("Nobody wants");
  await dee.role("checkbox", "Send it only to the administrators").check();
  await dee.find("dialog [role=status]", "The administrators will see this one message");
  await dee.check("dialog-administrators");
  await send_report("Again");
  await open_queue(ann);
  await ann.find(".report", /A private conversation.*Nobody wants you here/);
  assert.deepEqual(await offered(ann), ["Suspend…", "Close report…"]);
  await ann.check("queue-owner");
  assert.equal(await bob.page.locator(".report").count(), 1);
}

async function remove_suspend_and_close() {
  await bob.click("Remove from room…", "Remove from room");
  await bob.lose(".report button", "Remove from room");
  await dee.find(".log", /removed/);
  await ann.click("Suspend…", "Suspend");
  await cid.find("body", "suspended");
  for (const user of [bob, ann]) {
    await user.click("Close report…", "Close report");
    await user.lose(".report");
  }
}

const STEPS = [
  set_up,
  find_nobody_above_the_owner,
  report_to_the_moderator,
  report_to_the_owner,
  remove_suspend_and_close,
];

try {
  for (const step of STEPS) {
    console.log(`${process.uptime().toFixed(0).padStart(4)} s  ${step.name}`);
    await step();
  }
} catch (error) {
  checker.problems.push(error.stack);
  await Promise.allSettled([ann, bob, cid, dee].map((user) => user.print_screen()));
} finally {
  await browser.close();
}
for (const problem of checker.problems) console.error(problem);
process.exitCode = checker.problems.length > 0 ? 1 : 0;
