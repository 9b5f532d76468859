/** The browser's part of `scripts/bench page`. All times are taken in the page, from the start of the navigation. */

import { X509Certificate, createHash, randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";

import { launch_chromium } from "./launch.js";
import { slow_proxy } from "./slow-proxy.js";
import { copy_page, serve_static_page } from "./static-page.js";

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
    key: { type: "string" },
    runs: { type: "string", default: "5" },
    language: { type: "string", default: "en" },
    trace: { type: "string" },
  },
});
const tls = { cert: readFileSync(options.certificate), key: readFileSync(options.key) };
const key = new X509Certificate(tls.cert).publicKey.export({
  type: "spki",
  format: "der",
});
process.env.CHATTY_TRUST = createHash("sha256").update(key).digest("base64");

/** Runs in the page, and acts as a user who types in no time. Without `text`, they only look. */
function act_as_user({ logs_in, text }) {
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
    if (logs_in) {
      const password = await step("form shown", () => all(".login [type=password]")[0]);
      await type(all(".login input")[0], "bob");
      await type(password, "correct horse");
      password.form.requestSubmit();
    }
    const composer = () => all(".composer-slot textarea:enabled")[0];
    await step("usable", () => all(".log .message")[0] && composer());
    if (!text) return times;
    await type(composer(), text);
    composer().form.requestSubmit();
    await step("message confirmed", () =>
      all(".log .message:not(:has(.state))").some((row) => row.textContent.includes(text)),
    );
    return times;
  };
  const paint = () => performance.getEntriesByName("first-contentful-paint")[0]?.startTime;
  window.visit = run().then(async (times) => {
    while (paint() === undefined) await painted();
    return { "first paint": paint(), ...times };
  });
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
async function visit(profile, kind, { port, proxy, is_app }) {
  const browser = await launch_chromium({
    profile,
    locale: options.language,
    viewport: { width: 390, height: 780 },
    isMobile: true,
    hasTouch: true,
  });
  try {
    const [page] = browser.pages();
    const id = randomUUID().slice(0, 8);
    await page.addInitScript(act_as_user, {
      logs_in: is_app && kind === "first",
      text: is_app && `Hello ${id}`,
    });
    await pause(SETTLE_MS);
    const devtools = await browser.newCDPSession(page);
    await devtools.send("Emulation.setCPUThrottlingRate", { rate: CPU_SLOWDOWN });
    const end_trace = options.trace && is_app && (await trace(page, devtools, kind));
    const before = proxy.downloaded();
    await page.goto(`https://127.0.0.1:${port}/`, { waitUntil: "commit" });
    const times = await Promise.race([
      page.evaluate(() => window.visit),
      pause(VISIT_MS, null, { ref: false }),
    ]);
    if (!times) throw new Error(`the ${kind} visit is stuck at: ${await page.innerText("body")}`);
    const kilobytes = (proxy.downloaded() - before) / 1000;
    if (end_trace) await end_trace();
    await devtools.send("Emulation.setCPUThrottlingRate", { rate: 1 });
    if (!is_app) await page.evaluate(() => void navigator.serviceWorker.register("/worker.js"));
    await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
    await pause(SETTLE_MS);
    const copy = is_app && (await page.evaluate(copy_page));
    await page.goto("about:blank");
    return { times, kilobytes, copy };
  } finally {
    await browser.close();
  }
}

const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

function summary(values, unit) {
  const rounded = values.map(Math.round);
  return `median ${median(rounded)} ${unit} (${Math.min(...rounded)} to ${Math.max(...rounded)})`;
}

/** Puts a slow link before a server. */
async function site_at(port, server, is_app) {
  return { port, is_app, proxy: await slow_proxy(port, server, LINK), first: [], later: [] };
}

async function visit_twice(site) {
  const profile = mkdtempSync(join(tmpdir(), "chatty-profile-"));
  try {
    for (const kind of ["first", "later"]) site[kind].push(await visit(profile, kind, site));
  } finally {
    rmSync(profile, { recursive: true, force: true });
  }
}

const app = await site_at(Number(options.proxy), Number(options.server), true);
let floor;
for (let run = 0; run < Number(options.runs); run++) {
  await visit_twice(app);
  floor ??= await site_at(app.port + 1, await serve_static_page(app.later[0].copy, tls), false);
  await visit_twice(floor);
}
for (const { proxy } of [app, floor]) proxy.close();
for (const kind of ["first", "later"]) {
  const times_of = (site, label) => site[kind].map(({ times }) => times[label]);
  const floor_ms = median(times_of(floor, "usable"));
  console.log(`${kind} visit, the static page: ${summary(times_of(floor, "usable"), "ms")}`);
  for (const label of Object.keys(app[kind][0].times)) {
    const times = times_of(app, label);
    const ratio = (median(times) / floor_ms).toFixed(1);
    console.log(`${kind} visit, ${label}: ${summary(times, "ms")}, ${ratio} times the static page`);
  }
  const sizes = app[kind].map(({ kilobytes }) => kilobytes);
  console.log(`${kind} visit, downloaded: ${summary(sizes, "kB")}`);
}
