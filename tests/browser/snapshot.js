/**
 * A returning user reads and writes before the wasm module has loaded, and the app then takes over.
 *
 *   node snapshot.js ADDRESS
 */

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";

import { WAIT_MS, launch_chromium } from "./launch.js";
import { Checker } from "./team/checks.js";
import { User } from "./team/user.js";

const browser = await launch_chromium();
const checker = new Checker("snapshot");
const ann = new User("Ann Lee", await browser.newContext({ locale: "en-GB" }), checker, false);
const texts = () => ann.page.locator(".log .message .text > bdi").allTextContents();
const confirmed = (text) => ann.find(".log .message:not(:has(.state))", text);

/** Runs in the page. Returns the stored snapshot as JSON, if the next start can use it. */
async function usable_snapshot() {
  const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
  const get = async (name, key) => {
    const database = await done(indexedDB.open(name));
    const value = await done(database.transaction("kept").objectStore("kept").get(key));
    database.close();
    return value;
  };
  // This saves the drafts.
  window.dispatchEvent(new window.Event("pagehide"));
  const cache = (await indexedDB.databases()).find(({ name }) => name.startsWith("chatty cache"));
  const json = new TextDecoder().decode(cache && (await get(cache.name, "snapshot"))?.bytes);
  const [drafts, ...outbox] = await Promise.all(
    ["drafts 0", "outbox 0", "changes 0"].map((key) => get("chatty", key)),
  );
  return json && JSON.parse(json).inputs.endsWith([drafts?.[1], ...outbox].join(" ")) ? json : "";
}

async function wait_for_snapshot(fits) {
  const deadline = Date.now() + WAIT_MS;
  while (!fits(await ann.page.evaluate(usable_snapshot))) {
    assert(Date.now() < deadline, `no snapshot fits ${fits}`);
    await sleep(100);
  }
}

/** Runs in the page. */
function hold_wasm() {
  const { instantiateStreaming } = WebAssembly;
  const released = new Promise((resolve) => (window.release_wasm = resolve));
  WebAssembly.instantiateStreaming = (...args) => released.then(() => instantiateStreaming(...args));
}

async function send_and_delete() {
  await ann.visit(process.argv[2]);
  await ann.fill("Your name", ann.name);
  await ann.page.keyboard.press("Enter");
  for (const text of ["We sail at nine", "Wrong room"]) await ann.send(text);
  await wait_for_snapshot((json) => /"Wrong room"[^}]*}[^}]*"replicated"/.test(json));
  await (await confirmed("Wrong room")).press("Enter");
  await ann.click("Delete…");
  await ann.submit("Delete");
  await wait_for_snapshot((json) => json.includes("We sail at nine") && !json.includes("Wrong room"));
}

async function write_before_the_start() {
  await ann.page.addInitScript(hold_wasm);
  await ann.page.reload();
  await ann.read("We sail at nine");
  await ann.find(".rooms li button", "lobby");
  await ann.find("textarea:focus");
  const { keyboard } = ann.page;
  await keyboard.type("Bring soup\nand brad");
  for (const key of ["ArrowLeft", "ArrowLeft"]) await keyboard.press(key);
  await ann.find(".log .message:has(.sending)", "Bring soup");
  await checker.save(ann.page, "before-the-start");

  await ann.page.evaluate(() => window.release_wasm());
  await confirmed("Bring soup");
  await checker.save(ann.page, "after-the-start");
  await keyboard.type("e\n");
  await confirmed("and bread");
  assert.deepEqual(await texts(), ["We sail at nine", "Bring soup", "and bread"]);
}

try {
  await send_and_delete();
  await write_before_the_start();
} catch (error) {
  checker.problems.push(error.stack);
  await ann.print_screen();
} finally {
  await browser.close();
}
for (const problem of checker.problems) console.error(problem);
process.exitCode = checker.problems.length > 0 ? 1 : 0;
