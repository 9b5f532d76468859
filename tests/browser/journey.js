/**
 * What the journeys share that start their own servers. They run in namespaces of their own, with which the servers end:
 *
 *   unshare --map-root-user --net --pid --fork --kill-child --mount-proc node SCRIPT --width 1366|320 --language en|de
 *
 * CHATTY_BUILT names the folder of the programs.
 */

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { networkInterfaces, tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

import { messages } from "../../web/locales.js";
import { WAIT_MS, launch_chromium } from "./launch.js";
import { Checker } from "./team/checks.js";
import { User } from "./team/user.js";

const { values: options } = parseArgs({
  options: { width: { type: "string" }, language: { type: "string" } },
});
const [width, language] = [Number(options.width), options.language];
assert(width > 0 && language, "--width and --language are required");
assert(
  process.pid === 1 && Object.keys(networkInterfaces()).length === 0,
  "this needs namespaces of its own",
);
execFileSync("ip", ["link", "set", "lo", "up"]);

const journey = basename(process.argv[1], ".js");
export const folder = mkdtempSync(join(tmpdir(), `chatty-${journey}-`));

export function cluster(...args) {
  const script = fileURLToPath(new URL("../../scripts/cluster", import.meta.url));
  const { status, stderr } = spawnSync(script, [...args, "--dir", join(folder, "chat")], {
    encoding: "utf8",
  });
  assert.equal(status, 0, stderr);
  return stderr;
}

/** Starts servers that admit nobody without an invitation, and returns the owner's link. */
export const start_servers = () => /http\S+#own\/\w+/.exec(cluster("up", "--guests", "no"))[0];

const catalog = messages(language);
/** A text without arguments, in Bob's language. */
export const t = (id) => new RegExp(`^${id} = (.*)`, "m").exec(catalog)[1];

const browser = await launch_chromium();
export const checker = new Checker(`${journey}-${width}-${language}`);
const users = [];

/** By default with Bob's width and language. */
export async function new_user(name, own_width = width, locale = language === "en" ? "en-GB" : language) {
  const is_phone = own_width <= 640;
  const viewport = { width: own_width, height: is_phone ? 640 : 820 };
  const context = await browser.newContext({
    viewport,
    hasTouch: is_phone,
    locale,
    timezoneId: "Europe/Berlin",
  });
  users.push(new User(name, context, checker, is_phone));
  return users.at(-1);
}

/** The owner, and the member whose journey it is. */
export const ann = await new_user("Ann Lee", 1366, "en-GB");
export const bob = await new_user("Bob Okafor");

/** Bob clicks the buttons with these texts. */
export const click = (...ids) => bob.click(...ids.map(t));

export async function send(text) {
  await bob.composer.fill(text);
  await click("composer-send");
}

export async function choose(selector, id) {
  await (await bob.find(selector, t(id))).click();
}

export async function open_place(id) {
  await bob.home();
  await choose(".places button, .tabs button", id);
}

export async function eventually(what, is_true) {
  const deadline = Date.now() + WAIT_MS;
  while (!(await is_true())) {
    assert(Date.now() < deadline, `timed out: ${what}`);
    await sleep(100);
  }
}

/** Takes the steps, reports the problems and exits. */
export async function run(steps) {
  try {
    for (const step of steps) {
      console.log(`${process.uptime().toFixed(0).padStart(4)} s  ${step.name}`);
      await step();
    }
  } catch (error) {
    checker.problems.push(error.stack);
    await Promise.allSettled(users.map((user) => user.print_screen()));
  } finally {
    await browser.close();
    cluster("down");
    rmSync(folder, { recursive: true });
  }
  for (const problem of checker.problems) console.error(problem);
  process.exit(checker.problems.length > 0 ? 1 : 0);
}
