/** The browser's part of `scripts/bench page`. All times are taken in the page, from the start of the navigation. */

import { X509Certificate, createHash, randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";

import { launch_chromium } from "./launch.js";
import { slow_proxy } from "./slow-proxy.js";

const LINK = { bits_per_s: 4e6, round_trip_ms: 150 };
const CPU_SLOWDOWN = 4;
/** How long Chromium gets to finish its own start, and the app to store its data. */
const SETTLE_MS = 3000;
const VISIT_MS = 60_000;

const { values: options } = parseArgs({
  options: {
    server: { type: "string" },
    proxy: { type: "string" },
    certificate: { type: "string" },
    runs: { type: "string", default: "5" },
    language: { type: "string", default: "en" },
    trace: { type: "string" },
  },
});
const key = new X509Certificate(readFileSync(options.certificate)).publicKey.export({
  type: "spki",
  format: "der",
});
process.env.CHATTY_TRUST = createHash("sha256").update(key).digest("base64");

/** Runs in the page, and acts as a user who types in no time. */
function act_as_user({ name, text }) {
  const all = (selector) => [...document.querySelectorAll(selector)];
  const painted = () => new Promise((resolve) => requestAnimationFrame(() => window.setTimeout(resolve)));
  const times = {};
  const step = async (label, find) => {
    await new Promise((resolve) => {
      const observer = new MutationObserver(() => find() && resolve(observer.disconnect()));
      if (find()) resolve();
      else observer.observe(document, { subtree: true, childList: true, attributes: true });
    });
    await painted();
    times[label] = performance.now();
    return find();
  };
  const type = async (field, value) => {
    field.value = value;
    field.dispatchEvent(new window.InputEvent("input", { bubbles: true }));
    await painted();
  };
  const run = async () => {
    if (name) {
      const field = await step("join form shown", () => all(".login input")[0]);
      await type(field, name);
      field.form.requestSubmit();
    }
    const composer = await step(
      "usable",
      () => all(".log .message")[0] && all(".composer-slot textarea:enabled")[0],
    );
    await type(composer, text);
    composer.dispatchEvent(
      new window.KeyboardEvent("keydown", { key: "Enter", bubbles: true, cancelable: true }),
    );
    await step("message confirmed", () =>
      all(".log .message:not(:has(.state))").some((row) => row.textContent.includes(text)),
    );
    return times;
  };
  window.visit = run();
}

/** Starts recording. Returns a function that prints the requests and writes the CPU profile. */
async function trace(page, devtools, kind) {
  const [began, events] = [performance.now(), []];
  const note = (what) => events.push(`${(performance.now() - began).toFixed().padStart(8)} ms  ${what}`);
  page.on("request", (request) => note(`start ${request.url()}`));
  page.on("requestfinished", (request) => note(`end   ${request.url()}`));
  page.on("websocket", (socket) => {
    note(`start ${socket.url()}`);
    for (const name of ["framesent", "framereceived"])
      socket.on(name, ({ payload }) => note(`${name}, ${payload.length} bytes`));
  });
  await devtools.send("Profiler.enable");
  await devtools.send("Profiler.start");
  return async () => {
    const { profile } = await devtools.send("Profiler.stop");
    mkdirSync(options.trace, { recursive: true });
    writeFileSync(join(options.trace, `${kind}.cpuprofile`), JSON.stringify(profile));
    console.log(events.join("\n"));
  };
}

/** Each visit has a new browser process, so it has no connections and nothing in memory. */
async function visit(profile, kind, proxy) {
  const browser = await launch_chromium({
    profile,
    locale: options.language,
    viewport: { width: 1366, height: 768 },
  });
  try {
    const [page] = browser.pages();
    const id = randomUUID().slice(0, 8);
    await page.addInitScript(act_as_user, { name: kind === "first" && `Ann ${id}`, text: `Hello ${id}` });
    await pause(SETTLE_MS);
    const devtools = await browser.newCDPSession(page);
    await devtools.send("Emulation.setCPUThrottlingRate", { rate: CPU_SLOWDOWN });
    const end_trace = options.trace && (await trace(page, devtools, kind));
    const before = proxy.downloaded();
    await page.goto(`https://127.0.0.1:${options.proxy}/`, { waitUntil: "commit" });
    const times = await Promise.race([
      page.evaluate(() => window.visit),
      pause(VISIT_MS, null, { ref: false }),
    ]);
    if (!times) throw new Error(`the ${kind} visit is stuck at: ${await page.innerText("body")}`);
    const kilobytes = (proxy.downloaded() - before) / 1000;
    await end_trace?.();
    await devtools.send("Emulation.setCPUThrottlingRate", { rate: 1 });
    await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
    await pause(SETTLE_MS);
    await page.goto("about:blank");
    return { times, kilobytes };
  } finally {
    await browser.close();
  }
}

function summary(values, unit) {
  const sorted = values.map(Math.round).sort((a, b) => a - b);
  return `median ${sorted[sorted.length >> 1]} ${unit} (${sorted[0]} to ${sorted.at(-1)})`;
}

const proxy = await slow_proxy(Number(options.proxy), Number(options.server), LINK);
const visits = { first: [], later: [] };
for (let run = 0; run < Number(options.runs); run++) {
  const profile = mkdtempSync(join(tmpdir(), "chatty-profile-"));
  try {
    for (const kind of Object.keys(visits)) visits[kind].push(await visit(profile, kind, proxy));
  } finally {
    rmSync(profile, { recursive: true, force: true });
  }
}
proxy.close();
for (const [kind, results] of Object.entries(visits)) {
  for (const label of Object.keys(results[0].times))
    console.log(
      `  ${kind} visit, ${label}: ${summary(
        results.map(({ times }) => times[label]),
        "ms",
      )}`,
    );
  console.log(
    `  ${kind} visit, downloaded: ${summary(
      results.map(({ kilobytes }) => kilobytes),
      "kB",
    )}`,
  );
}
