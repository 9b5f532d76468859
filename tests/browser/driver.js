/**
 * Drives a browser for the web app's tests. `tests/src/browser.rs` sends one JSON line per command, with the name of
 * an action below and its arguments, and gets one line in response.
 *
 *   ["open", "ann", "http://127.0.0.1:20000"]   {"done": 0}
 *   ["types", 0, "Good evening."]               {"done": null}
 *   ["clicks", 0, "No such button"]             {"failed": "…"}
 */

import { createSocket } from "node:dgram";
import { once } from "node:events";
import { statSync } from "node:fs";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";

import { WAIT_MS, launch_chromium, launch_firefox, load } from "./launch.js";

/** How long an expression may take: some scroll back through thousands of messages. */
const EVALUATE_MS = 60_000;

// Use Firefox instead, with this profile for all users.
const { CHATTY_FIREFOX_PROFILE: firefox_profile } = process.env;
const browser = await (firefox_profile ? launch_firefox({ profile: firefox_profile }) : launch_chromium());
/** Each user has their own browser profile. */
const users = new Map();
const tabs = [];
/** The device that new profiles emulate. */
let device = { viewport: { width: 1280, height: 800 } };

async function profile_of(user) {
  if (firefox_profile) return browser;
  if (!users.has(user)) {
    const profile = await browser.newContext({
      ...device,
      // The cluster page animates constantly and would be redrawn 60 times a second.
      reducedMotion: "reduce",
    });
    profile.setDefaultTimeout(WAIT_MS);
    users.set(user, profile);
  }
  return users.get(user);
}

const commands = {
  phones() {
    device = { viewport: { width: 390, height: 780 }, isMobile: true, hasTouch: true };
  },
  /** Cuts a user's profile off from the network, or connects it again. */
  set_offline: (user, is_offline) => users.get(user).setOffline(is_offline),
  /** Opens a tab and returns its number. */
  async open(user, address) {
    const tab = await (await profile_of(user)).newPage();
    // The description of a screen includes the members.
    await tab.addInitScript(() => {
      if (location.protocol.startsWith("http")) window.localStorage.setItem("chatty.members", "yes");
    });
    await load(tab, address);
    return tabs.push(tab) - 1;
  },
  /** Goes to an address. If the browser saves a file instead of showing it, returns the file's name and size. */
  async follow_link(tab, address) {
    const download = tabs[tab].waitForEvent("download");
    // A navigation that becomes a download fails.
    const shown = tabs[tab].goto(address).then(
      () => null,
      () => download,
    );
    const saved = await Promise.race([shown, download]);
    return saved && [saved.suggestedFilename(), statSync(await saved.path()).size];
  },
  /** Clicks a button that opens the file picker, and chooses a file. */
  async choose_file(tab, button, path) {
    const [picker] = await Promise.all([tabs[tab].waitForEvent("filechooser"), commands.clicks(tab, button)]);
    await picker.setFiles(path);
  },
  /** Clicks a button that downloads a file, and returns where it was saved. */
  async download(tab, button) {
    const [saved] = await Promise.all([tabs[tab].waitForEvent("download"), commands.clicks(tab, button)]);
    return saved.path();
  },
  reloads: (tab) => load(tabs[tab]),
  closes: (tab) => tabs[tab].close().then(() => null),
  types: (tab, text) => tabs[tab].keyboard.type(text),
  /** Sends the draft. On a touch screen, Enter alone starts a new line. */
  submits: (tab) => tabs[tab].keyboard.press(device.hasTouch ? "Control+Enter" : "Enter"),
  /** Presses a key, named as in the help: `Alt-A`. */
  presses: (tab, key) => tabs[tab].keyboard.press(key.replace("-", "+")),
  clicks: (tab, button) => tabs[tab].getByRole("button", { name: button, exact: true }).click(),
  taps: (tab, selector) => tabs[tab].locator(selector).click(),
  hovers: (tab, selector) => tabs[tab].locator(selector).hover(),
  /** Waits until exactly one element matches and is visible. */
  async finds(tab, selector) {
    try {
      await tabs[tab].locator(selector).waitFor();
    } catch (error) {
      throw new Error(`${error}\nThe page shows:\n${await tabs[tab].locator("body").ariaSnapshot()}`, { cause: error });
    }
  },
  reads: (tab, field) => tabs[tab].getByLabel(field, { exact: true }).inputValue(),
  fills: (tab, field, text) => tabs[tab].getByLabel(field, { exact: true }).fill(text),
  /** Returns the page's content once it differs from `before`. */
  async look(tab, before) {
    for (const deadline = Date.now() + WAIT_MS; ; await pause(20)) {
      try {
        return await tabs[tab].evaluate(look, { before, wait_ms: WAIT_MS });
      } catch (error) {
        // If the page reloads meanwhile, read it again. One reload can interrupt several attempts.
        if (!String(error).includes("context was destroyed") || Date.now() > deadline) throw error;
      }
    }
  },
  /** Evaluates an expression, with a timeout so that it cannot outlive its test. */
  runs: (tab, script) => Promise.race([tabs[tab].evaluate(script), timeout()]),
  /** Returns a page's memory use in bytes, after garbage collection. */
  async weighs(tab) {
    const session = await tabs[tab].context().newCDPSession(tabs[tab]);
    await session.send("HeapProfiler.collectGarbage");
    const { usedSize } = await session.send("Runtime.getHeapUsage");
    // The wasm memory is not part of the JavaScript heap.
    const { result } = await session.send("Runtime.evaluate", {
      expression: "WebAssembly.Memory.prototype",
    });
    const { objects } = await session.send("Runtime.queryObjects", {
      prototypeObjectId: result.objectId,
    });
    const machines = await session.send("Runtime.callFunctionOn", {
      objectId: objects.objectId,
      functionDeclaration:
        "function () { return this.reduce((sum, { buffer }) => sum + buffer.byteLength, 0); }",
    });
    await session.detach();
    return usedSize + machines.result.value;
  },
  /** Serves an empty page from an unrelated origin and returns its URL. */
  async site() {
    const site = createServer((_, response) => response.setHeader("content-type", "text/html").end());
    await once(site.listen(0, "127.0.0.1").unref(), "listening");
    return `http://127.0.0.1:${site.address().port}/`;
  },
  /** Acts as this machine's DNS server, resolving every name to these addresses. */
  async names(...addresses) {
    const socket = createSocket("udp4");
    socket.on("message", (query, { port, address }) =>
      socket.send(dns_response(query, addresses), port, address),
    );
    socket.bind(53, "127.0.0.1").unref();
    await once(socket, "listening");
  },
  /** Allows notifications, and replaces the push service with one that hands out this subscription. */
  async allows_push(user, subscription) {
    const profile = await profile_of(user);
    await profile.addInitScript(stub_push_manager, subscription);
    await profile.addInitScript(lock_while_showing);
    await profile.grantPermissions(["notifications"]);
  },
  /** Delivers a decrypted push to the user's service worker. */
  async delivers_push(user, data) {
    const profile = await profile_of(user);
    // DevTools needs a tab, but not one of the app.
    const blank = await profile.newPage();
    const session = await profile.newCDPSession(blank);
    const registered = new Promise((done) =>
      session.on("ServiceWorker.workerRegistrationUpdated", ({ registrations: [one] }) => one && done(one)),
    );
    await session.send("ServiceWorker.enable");
    const { registrationId, scopeURL } = await Promise.race([registered, timeout()]);
    const { origin } = new URL(scopeURL);
    await worker_of(user).evaluate(lock_while_showing);
    await session.send("ServiceWorker.deliverPushMessage", { origin, registrationId, data });
  },
  notifications: (user) =>
    worker_of(user).evaluate(async () => {
      const shown = await navigator.locks.request("showing", () => registration.getNotifications());
      return shown.map(({ title, body, renotify }) => ({ title, body, renotify }));
    }),
  /** Clicks the user's notification. Returns the address of the window that this would open, if any. */
  clicks_notification: (user) => worker_of(user).evaluate(click_notification),
  /** Returns the browser's process ids. */
  async processes() {
    const session = await browser.newBrowserCDPSession();
    const { processInfo } = await session.send("SystemInfo.getProcessInfo");
    return processInfo.map(({ id }) => id);
  },
};

const worker_of = (user) => users.get(user).serviceWorkers().at(-1);

/** Runs in a page. Without it, the browser would contact its maker's push service. */
function stub_push_manager({ endpoint, ...keys }) {
  if (!("PushManager" in window)) return;
  const subscription = {
    endpoint,
    getKey: (name) => new Uint8Array(keys[name]).buffer,
    unsubscribe: async () => localStorage.removeItem("subscribed"),
  };
  PushManager.prototype.getSubscription = async () => (localStorage.subscribed ? subscription : null);
  PushManager.prototype.subscribe = async ({ applicationServerKey, userVisibleOnly }) => {
    const curve = { name: "ECDSA", namedCurve: "P-256" };
    await crypto.subtle.importKey("raw", applicationServerKey, curve, false, ["verify"]);
    if (!userVisibleOnly) throw new Error("browsers refuse invisible pushes");
    localStorage.subscribed = "yes";
    return subscription;
  };
}

/**
 * Runs in a page or a service worker. Chromium forgets a notification if the notifications are listed while it is being
 * shown, so `notifications` waits for this lock. It is shared, so that it doesn't order the app's own calls.
 */
function lock_while_showing() {
  if (!("ServiceWorkerRegistration" in self) || self.show_unlocked) return;
  const { prototype } = ServiceWorkerRegistration;
  self.show_unlocked = prototype.showNotification;
  prototype.showNotification = function (...args) {
    return navigator.locks.request("showing", { mode: "shared" }, () => self.show_unlocked.apply(this, args));
  };
}

/** Runs in a service worker. DevTools can't click, and a synthetic event may not open or focus a window. */
async function click_notification() {
  const [notification] = await registration.getNotifications();
  let [opened, handled] = [null, null];
  clients.openWindow = async (url) => void (opened = new URL(url, location).href);
  WindowClient.prototype.focus = async () => {};
  const event = new NotificationEvent("notificationclick", { notification });
  event.waitUntil = (work) => (handled = work);
  dispatchEvent(event);
  await handled;
  return opened;
}

/** Rejects when an expression times out. The timer does not keep the driver running. */
async function timeout() {
  await pause(EVALUATE_MS, null, { ref: false });
  throw new Error(`no value after ${EVALUATE_MS / 1000} s`);
}

/** Builds the response to a DNS query (RFC 1035, section 4). It only contains IPv4 addresses. */
function dns_response(query, addresses) {
  const end = query.indexOf(0, 12) + 5;
  const found = query.readUInt16BE(end - 4) === 1 ? addresses : [];
  const head = Buffer.from("000081800001000000000000", "hex");
  query.copy(head, 0, 0, 2);
  head[7] = found.length;
  // A pointer to the name at offset 12, type A, a TTL of one minute, and four bytes of data.
  const record = (address) => [
    Buffer.from("c00c000100010000003c0004", "hex"),
    Buffer.from(address.split(".")),
  ];
  return Buffer.concat([head, query.subarray(12, end), ...found.flatMap(record)]);
}

/**
 * Returns the page's content as rows comparable to a terminal screen: see `tests/src/recording.rs`. If it still equals
 * `before`, waits until it changes or `wait_ms` runs out, so that the caller can give up.
 */
function look({ before, wait_ms }) {
  const all = (what, within = document) => [...(within?.querySelectorAll(what) ?? [])];
  const text = (what, within = document) => within?.querySelector(what)?.textContent ?? "";
  const row = (...parts) => parts.filter(Boolean).join(" ");
  const entry = (button) => {
    const count = (kind) => button.querySelector(`b.${kind}`)?.firstChild.textContent;
    const mentions = count("mention-count");
    return row(
      text("bdi", button),
      button.querySelector(".private") && "◇",
      mentions ? `@${mentions}` : count("visually-hidden"),
    );
  };
  const line = (line) => {
    if (line.matches(".unread-marker")) return "new";
    const state = text(".state", line);
    const content = row(text(".text", line).slice(0, -state.length || undefined), state && ` ${state}`);
    return line.matches(".inline")
      ? `${line.matches(".notice") ? "-" : "*"} ${content}`
      : row(text(".nickname, .visually-hidden", line).replace(/: $/, ""), content);
  };
  const person = (button) => row(text("bdi", button), text("small", button) === "you" && "you");
  const users = (part) => [text("h2", part).toLowerCase(), ...all("button", part).map(person)];
  const screen = () => {
    // Dialogs, the screens shown before the chat, and the cluster page.
    const topDialog = all("dialog[open]:not(.confirm)").at(-1);
    const over = topDialog ?? document.querySelector("dialog[open], .login, .live");
    if (over) return over.innerText;
    const box = document.querySelector(".composer textarea");
    // The terminal shows this reason as its composer's placeholder.
    const readOnlyReason = document.querySelector(".composer .read-only")?.textContent ?? "";
    // The terminal, whose screens are compared with these, lists direct messages last.
    const conversations = [":not(:has(.avatar))", ":has(.avatar)"].flatMap((kind) =>
      all(`.sidebar .rooms li button${kind}`),
    );
    const dots = all(".sidebar .logo g").map((server) =>
      server.querySelector(".current") ? "◉" : server.querySelector(".up") ? "●" : "○",
    );
    return [
      [row(text(".sidebar .me bdi"), ...dots.sort()), ...conversations.map(entry)],
      [
        row(text(".conversation-header h1"), document.querySelector(".conversation-header .private") && "◇"),
        // The terminal has no offers, such as that of notifications after a direct message.
        ...all(".banner:not(.offers *), .log .unread-marker, .log .entry, .failure").map(line),
        ...(box ? [`▏${box.value || box.placeholder || readOnlyReason}`] : []),
      ],
      all("aside section").flatMap(users),
    ]
      .map((part) => part.map((row) => `${row}\n`).join(""))
      .join("\n");
  };
  return new Promise((resolve) => {
    const end = (now) => {
      changes.disconnect();
      clearInterval(rest);
      clearTimeout(timeout);
      resolve(now);
    };
    const compare = () => {
      const now = screen();
      if (now !== before) end(now);
    };
    const changes = new MutationObserver(compare);
    changes.observe(document, { attributes: true, characterData: true, childList: true, subtree: true });
    // Field values and delayed CSS changes do not mutate any DOM node.
    const rest = setInterval(compare, 100);
    const timeout = setTimeout(() => end(before), wait_ms);
    compare();
  });
}

for await (const input of createInterface({ input: process.stdin })) {
  const [command, ...parameters] = JSON.parse(input);
  const response = await Promise.resolve(commands[command](...parameters)).then(
    (done) => ({ done: done ?? null }),
    (error) => ({ failed: String(error) }),
  );
  console.log(JSON.stringify(response));
}
await browser.close();
