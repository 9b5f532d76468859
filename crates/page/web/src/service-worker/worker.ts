/**
 * Keeps the page, so that it opens while its server is dead. It has nothing to do with the chat itself.
 *
 * Each build is kept whole in a cache of its own, so a page and its files always fit each other. The build before stays
 * for pages that are still open with it.
 */

import type { NotificationData } from "./notification-data.js";

/** The build puts its name and its files here. */
declare const BUILD: string;
declare const FILES: string[];
/** Those that only `/live` needs, which few people ever open. */
declare const LIVE: string[];
declare const self: ServiceWorkerGlobalScope;

const NAME = "page ";
/** How long to wait for the server if the page is here, too. */
const TIMEOUT_MS = 1000;
/** The pages: each is a file without a hash in its name, the same in every build. */
const PAGES: Record<string, string> = { "/": "/index.html", "/live": "/live.html" };
/** Files with a hash of their contents in their name. */
const HASHED = /\/\w+-[0-9a-f]{8}\.\w+/g;
/** The header that says which servers a page may talk to. */
const POLICY = "content-security-policy";

self.addEventListener("install", (event) => {
  event.waitUntil(cache_files(FILES).then(() => self.skipWaiting()));
});

/** Keeps files of this build. A page comes after all that it needs, so that it can be opened if it is here. */
async function cache_files(files: string[]): Promise<void> {
  const cache = await caches.open(NAME + BUILD);
  const page_of = (file: string) => Object.keys(PAGES).find((page) => PAGES[page] === file);
  const cache_file = async (file: string) => {
    // Asks whether the file is still the same, so that all are of this build.
    const answer = await fetch(page_of(file) ?? file, { cache: "no-cache" });
    if (!answer.ok) throw new Error(`${file}: ${String(answer.status)}`);
    // During an upgrade another server may answer under the same name, with the page of another build.
    const named = page_of(file) === undefined ? [] : ((await answer.clone().text()).match(HASHED) ?? []);
    if (!named.every((name) => files.includes(name))) throw new Error(`${file} belongs to another build`);
    await cache.put(file, answer);
  };
  await Promise.all(files.filter((file) => page_of(file) === undefined).map(cache_file));
  await Promise.all(files.filter((file) => page_of(file) !== undefined).map(cache_file));
}

self.addEventListener("activate", (event) => {
  event.waitUntil(
    (async () => {
      const builds = (await caches.keys()).filter((name) => name.startsWith(NAME));
      const before = builds.filter((name) => name !== NAME + BUILD).at(-1);
      await Promise.all(
        builds.filter((name) => name !== before && name !== NAME + BUILD).map((name) => caches.delete(name)),
      );
      await self.clients.claim();
    })(),
  );
});

self.addEventListener("fetch", (event) => {
  const { request } = event;
  const { origin, pathname } = new URL(request.url);
  if (request.method !== "GET" || origin !== self.location.origin) return;
  const page = PAGES[pathname];
  if (request.mode === "navigate" && page !== undefined) event.respondWith(serve_page(event, page));
  else if (FILES.includes(pathname) || pathname.match(HASHED)) event.respondWith(serve_file(request));
});

/** From the server if it answers soon, so that a new build is there at once. */
async function serve_page(event: FetchEvent, page: string): Promise<Response> {
  const cached = await (await caches.open(NAME + BUILD)).match(page);
  if (cached === undefined) {
    const answer = await fetch(event.request);
    // Without it, this page opens all the same.
    event.waitUntil(cache_files(LIVE).catch(() => undefined));
    return answer;
  }
  const asked = fetch(event.request).then(async (answer) => {
    // Without it, the page opens all the same.
    await update_policy(page, answer).catch(() => undefined);
    return answer;
  });
  const late = new Promise<Response>((resolve) => {
    setTimeout(resolve, TIMEOUT_MS, cached);
  });
  const answer = await Promise.race([asked, late]).catch(() => cached);
  return answer.ok || answer.type === "opaqueredirect" ? answer : cached;
}

/**
 * The same page may come with another policy after servers got other addresses. The new policy is kept, or else the
 * page could not talk to them on the day its own server is dead.
 */
async function update_policy(page: string, answer: Response): Promise<void> {
  const cache = await caches.open(NAME + BUILD);
  const cached = await cache.match(page);
  if (!answer.ok || cached === undefined || cached.headers.get(POLICY) === answer.headers.get(POLICY)) return;
  if ((await cached.text()) === (await answer.clone().text())) await cache.put(page, answer.clone());
}

/** From here: most files have a hash in their name. A page of the build before finds its files, too. */
async function serve_file(request: Request): Promise<Response> {
  const cached = await (await caches.open(NAME + BUILD)).match(request);
  return cached ?? (await caches.match(request)) ?? fetch(request);
}

/** On Android only the worker can show notifications. */
self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(answer(event.notification.data as NotificationData));
});

/** A tap leads to where the call was: in the page that is open, or else in a new one. */
async function answer({ go, link }: NotificationData): Promise<void> {
  const open = await self.clients.matchAll({ type: "window", includeUncontrolled: true });
  const page = open.find(({ url }) => new URL(url).pathname === "/");
  if (page === undefined) {
    await self.clients.openWindow(link);
    return;
  }
  page.postMessage({ go });
  await page.focus();
}
