/**
 * A user works with the blocks, the form, the shortcut and the home page of `tests/apps/bot.py`.
 *
 *   node forms.js --address URL --width 1366|320 --timings N [--cut-off]
 *
 * It prints the arguments for `scripts/cluster` when it needs a server killed or started, and waits for a line of input.
 * With --cut-off, it only fills in the form, and prints `cut-off s3` when that server is to lose its peers.
 * The browser starts at the third server, and the bot at the first.
 */

import assert from "node:assert/strict";
import { createInterface } from "node:readline/promises";
import { parseArgs } from "node:util";

import { launch_chromium } from "./launch.js";
import { Checker } from "./team/checks.js";
import { User } from "./team/user.js";

const { values: options } = parseArgs({
  options: {
    ...Object.fromEntries(["address", "width", "timings"].map((name) => [name, { type: "string" }])),
    "cut-off": { type: "boolean" },
  },
});
const width = Number(options.width);
const browser = await launch_chromium();
const checker = new Checker(`forms-${width}`, /cluster|\bs[123]\b/i);
const context = await browser.newContext({ viewport: { width, height: 820 }, locale: "en-GB" });
const ann = new User("ann", context, checker, width <= 640);
const input = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

async function cluster(command) {
  console.log(command);
  await input.next();
}

async function log_in() {
  await ann.visit(options.address);
  await ann.click("I have an account");
  await ann.fill("Nickname", "ann");
  await ann.fill("Password", "correct horse");
  await ann.page.keyboard.press("Enter");
  await ann.find(".app");
  await ann.open("ops");
}

async function use_blocks() {
  const renderers = () =>
    performance.getEntriesByType("resource").filter(({ name }) => name.includes("renderer"));
  assert.deepEqual(await ann.page.evaluate(renderers), []);
  await ann.send("/deploy rows");
  const blocks = await ann.find(".app-blocks", "Environments");
  assert.match(await blocks.innerText(), /<img src=x onerror=alert\(1\)>/);
  assert.equal(await blocks.locator("a, img, b").count(), 0);
  await ann.check("blocks");
  await blocks.locator(".app-section", { hasText: "gamma" }).getByRole("button").click();
  await ann.read("deleted gamma");
  const note = ann.role("textbox", "Note");
  await note.fill("first");
  for (const key of ["ArrowUp", "End", "!"]) await ann.page.keyboard.press(key);
  await ann.role("combobox", "Choose a version").press("ArrowDown");
  await ann.page.keyboard.press("Escape");
  await ann.role("combobox", "Choose a version").selectOption({ label: "New" });
  await ann.read("chose new");
  await ann.lose(".app-blocks", "Environments");
  assert.equal(
    await ann.role("combobox", "Choose a version").inputValue(),
    "1",
    "an update keeps the choice",
  );
  assert.equal(await note.inputValue(), "first!");
  await (await ann.find(".log button", "1 reply")).click();
  await (await ann.find(".thread .app-section", "in a thread")).getByRole("button").click();
  await ann.find("[role=alertdialog] .secondary", "Keep it");
  await ann.click("Remove it");
  await ann.find(ann.is_phone ? ".thread .message" : ".log .message", "It is gone.");
  await ann.page.locator(".panel-header > :last-child").click();
  await ann.read("deleted a reply");
}

async function use_the_shortcut_and_the_home_page() {
  await (await ann.read("chose new")).press("Enter");
  await ann.click("Quote it (deploy)");
  await ann.read("you chose: chose new");
  await ann.page.locator("main .composer .icon-button").first().click();
  await ann.click("Apps", "Home page");
  await ann.find(".app-home", "No incidents");
  await ann.check("home");
  await ann.click("Declare");
  await ann.find(".app-form");
  await ann.click("Cancel");
  await ann.lose(".app-form");
  await ann.submit("Close");
}

/** Runs in the page, and returns the milliseconds from sending the draft to the frame that has the form. */
function time_form() {
  const started = performance.now();
  document
    .querySelector("main .composer textarea")
    .dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", bubbles: true }));
  return new Promise((resolve) => {
    new MutationObserver((_, observer) => {
      if (!document.querySelector(".app-form")) return;
      observer.disconnect();
      requestAnimationFrame(() => resolve(performance.now() - started));
    }).observe(document.body, { childList: true, subtree: true });
  });
}

async function time_forms() {
  const times = [];
  while (times.length < Number(options.timings)) {
    await ann.composer.fill("/deploy form");
    await ann.find(".app-recipient");
    times.push(await ann.page.evaluate(time_form));
    await ann.submit("Cancel");
  }
  times.sort((a, b) => a - b);
  if (times.length > 0)
    console.error(
      `command to modal: median ${times[times.length >> 1].toFixed(0)} ms, slowest ${times.at(-1).toFixed(0)} ms`,
    );
}

const what = () => ann.role("textbox", "What is happening?");

async function start_the_form() {
  await ann.send("/deploy form");
  await ann.find(".app-form", "deploy");
  await what().fill("nothing");
  await ann.click("Declare");
  await ann.find(".has-problem", "Fill in this field.");
  await ann.role("combobox", "Severity").selectOption({ label: "Critical" });
  await ann.role("checkbox", "Payments").check();
  await ann.click("Incident lead (optional) Choose…");
  await (await ann.find("[role=option]", "ann")).click();
  await ann.click("Declare");
  await ann.find(".has-problem", "Something must be happening.");
  await ann.check("form");
  await what().fill("fog");
}

async function finish_the_form_while_servers_die() {
  await cluster("kill s3");
  await what().pressSequentially(" at sea");
  await cluster("start s3");
  await cluster("kill s1");
  // It is refused until the bot has noticed and has reconnected.
  const form = ann.page.locator(".app-form");
  for (let tries = 0; tries < 40 && (await form.count()) > 0; tries++) {
    assert.equal(await what().inputValue(), "fog at sea");
    await ann.click("Declare");
    await form.waitFor({ state: "detached", timeout: 4500 }).catch(() => {});
  }
  await ann.read("declared fog at sea, critical, payments, @ann");
}

async function finish_the_form_at_another_server() {
  const is_at = (selector) =>
    ann.page.locator(`.logo ${selector}:has(.current)`).first().waitFor({ state: "attached" });
  await is_at("[data-server=s3]");
  await cluster("cut-off s3");
  await what().pressSequentially(" at");
  await is_at("[data-server]:not([data-server=s3])");
  await what().pressSequentially(" sea");
  await ann.submit("Declare");
  await ann.read("declared fog at sea, critical, payments, @ann");
}

const steps = options["cut-off"]
  ? [log_in, start_the_form, finish_the_form_at_another_server]
  : [
      log_in,
      use_blocks,
      use_the_shortcut_and_the_home_page,
      time_forms,
      start_the_form,
      finish_the_form_while_servers_die,
    ];

try {
  for (const step of steps) await step();
} catch (error) {
  checker.problems.push(error.stack);
  await ann.print_screen();
} finally {
  await browser.close();
}
for (const problem of checker.problems) console.error(problem);
process.exit(checker.problems.length > 0 ? 1 : 0);
