/**
 * What the web app costs Bob of the sample team: bytes, renders and main-thread time.
 *
 *   node costs.js --address ORIGIN --token TOKEN [--runs N] [--profile FOLDER]
 *
 * TOKEN is an API token of another member of #general. The result is one line of JSON, with the medians of N runs, and of
 * at least three reconnections.
 * With FOLDER, each step's CPU profile is written there.
 */

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";

import { launch_chromium } from "./launch.js";
import { Checker } from "./team/checks.js";
import { User } from "./team/user.js";

/** The background work is over when there has been nothing but pings for this long, after the app's own pause. */
const QUIET_MS = 2500;
/** Between background requests, the app pauses for this multiple of the time that the last one took. */
const PAUSE_FACTOR = 4;
/** The first reconnection also completes the pages that the app kept short while the server was slow. */
const RECONNECTIONS_MIN = 3;
/** No ping or pong is longer. */
const PING_BYTES = 16;
/** How many messages make one run, and the time between two, in which the cache is stored. */
const MESSAGES = 5;
const MESSAGE_MS = 1500;

const text = { type: "string" };
const { values: options } = parseArgs({
  options: { address: text, token: text, runs: { ...text, default: "1" }, profile: text },
});

/** Runs in the page. It counts frames and renders, and can hold back what the server sends. */
function watch(ping_bytes) {
  const seen = { bytes: 0, renders: 0, sent_at: 0, received_at: 0, socket: null, held: null };
  window.seen = seen;
  const count = (bytes, time) => {
    seen.bytes += bytes;
    if (bytes > ping_bytes) seen[time] = performance.now();
  };
  window.WebSocket = class extends WebSocket {
    constructor(...args) {
      super(...args);
      seen.socket = this;
      this.addEventListener("message", (event) => {
        count(event.data.byteLength, "received_at");
        if (!seen.held) return;
        event.stopImmediatePropagation();
        seen.held.push(() => this.onmessage(event));
      });
    }
    send(data) {
      count(data.byteLength, "sent_at");
      super.send(data);
    }
  };
  // Each render of the root component parses a snapshot from `Machine.draw`.
  const { parse } = JSON;
  JSON.parse = (json, reviver) => {
    if (typeof json === "string" && json.startsWith('[{"me":')) seen.renders += 1;
    return parse(json, reviver);
  };
}

const browser = await launch_chromium();
const checker = new Checker("costs");
const context = await browser.newContext({ viewport: { width: 1360, height: 860 }, locale: "en-US" });
await context.addInitScript(watch, PING_BYTES);
const bob = new User("Bob Okafor", context, checker, false);
await bob.visit(options.address);
const { page } = bob;
const devtools = await context.newCDPSession(page);
await devtools.send("Performance.enable", { timeDomain: "threadTicks" });
await devtools.send("Profiler.enable");

/** Runs in the page. */
function is_quiet([quiet_ms, pause_factor]) {
  const { sent_at, received_at } = window.seen;
  const took = Math.max(received_at - sent_at, 0);
  return performance.now() - Math.max(sent_at, received_at) > quiet_ms + pause_factor * took;
}

async function quiet() {
  do await pause(QUIET_MS / 2);
  while (!(await page.evaluate(is_quiet, [QUIET_MS, PAUSE_FACTOR])));
}

async function totals() {
  const { metrics } = await devtools.send("Performance.getMetrics");
  const counts = await page.evaluate(() => ({ bytes: window.seen.bytes, renders: window.seen.renders }));
  return { ...counts, cpu_ms: 1000 * metrics.find(({ name }) => name === "TaskDuration").value };
}

/** Returns the median cost of a step, divided by `count`. */
async function measure(name, step, { count = 1, runs_min = 1 }) {
  if (options.profile) await devtools.send("Profiler.start");
  const runs = [];
  for (let run = 0; run < Math.max(Number(options.runs), runs_min); run++) {
    const before = await totals();
    await step(run);
    const after = await totals();
    runs.push((key) => (after[key] - before[key]) / count);
  }
  if (options.profile) {
    const { profile } = await devtools.send("Profiler.stop");
    mkdirSync(options.profile, { recursive: true });
    writeFileSync(join(options.profile, `${name}.cpuprofile`), JSON.stringify(profile));
  }
  const median = (key) => runs.map((run) => run(key)).sort((a, b) => a - b)[runs.length >> 1];
  return Object.fromEntries(["bytes", "renders", "cpu_ms"].map((key) => [key, median(key)]));
}

async function reconnect() {
  await page.evaluate(() => {
    window.seen.socket.close();
    window.seen.bytes_before = window.seen.bytes;
  });
  await page.waitForFunction(() => window.seen.bytes > window.seen.bytes_before + 1000, null, {
    polling: 200,
  });
  await quiet();
}

async function receive(run) {
  for (let nth = 0; nth < MESSAGES; nth++) {
    const text = `Message ${nth} of run ${run}, which is about as long as most.`;
    const response = await fetch(`${options.address}/api/v1/rooms/general/messages`, {
      method: "POST",
      headers: { authorization: `Bearer ${options.token}`, "content-type": "application/json" },
      body: JSON.stringify({ text }),
    });
    if (!response.ok) throw new Error(await response.text());
    await pause(MESSAGE_MS);
    // This is cheaper for the page than a locator.
    const is_shown = (text) => document.querySelector(".log").textContent.includes(text);
    while (!(await page.evaluate(is_shown, text))) await pause(MESSAGE_MS);
  }
}

/** Opens a room that only the cache knows, while nothing arrives from the server. Returns how many messages it shows. */
async function open_without_server() {
  const row = await bob.find(".rooms li button", "kinds");
  return row.evaluate(async (row) => {
    window.seen.held = [];
    row.click();
    await new Promise((resolve) => requestAnimationFrame(resolve));
    const shown = document.querySelectorAll(".log .message").length;
    for (const deliver of window.seen.held) deliver();
    window.seen.held = null;
    return document.querySelector("main h1").textContent.includes("kinds") ? shown : 0;
  });
}

try {
  await (await bob.find("form input")).fill("bob");
  await (await bob.find("[type=password]")).fill("correct horse");
  await page.keyboard.press("Enter");
  await bob.find(".conversation-header");
  await bob.open("general");
  await page.keyboard.press("Escape");
  await quiet();
  const result = {
    rooms: await page.locator(".rooms li").count(),
    reconnection: await measure("reconnection", reconnect, { runs_min: RECONNECTIONS_MIN }),
  };
  // The first message of a day, or by an author, costs more.
  await receive("0");
  result.message = await measure("message", (run) => receive(run + 1), { count: MESSAGES });
  result.cached_messages = await open_without_server();
  console.log(JSON.stringify(result));
} catch (error) {
  checker.problems.push(error.stack);
  await bob.print_screen();
} finally {
  await browser.close();
}
for (const problem of checker.problems) console.error(problem);
process.exitCode = checker.problems.length > 0 ? 1 : 0;
