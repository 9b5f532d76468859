/**
 * The service worker. It caches the app so that it opens while its server is down, and handles pushes and
 * clicks on notifications.
 *
 * Each build has its own cache, so a page and its files always match. The previous build is kept for tabs that still
 * run it.
 */

import { find_first_screen, with_first_screen } from "./first-screen.js";
import type { NotificationData } from "./notification-data.js";
import { fetch_anywhere } from "./other-servers.js";
import { open_target, renew_subscription, show_push } from "./push.js";

/** The build's ID and files, defined by `build.js`. */
declare const BUILD: string;
declare const FILES: string[];
/** The files that only `/live` needs. They are cached on first use. */
declare const LIVE: string[];
/** Emoji data, languages and syntax colouring, which are also cached on first use, with their integrity hashes. */
declare const ON_DEMAND: Record<string, string>;
declare const self: ServiceWorkerGlobalScope;

const NAME = "page ";
/** How long a reload waits for the server before falling back to the cached page. */
const TIMEOUT_MS = 1000;
/** Each route's HTML file. These names have no hash, and are the same in every build. */
const PAGES: Record<string, string> = { "/": "/index.html", "/live": "/live.html" };
/** Matches file names that contain a content hash. */
const HASHED = /\/[\w-]+-[0-9a-fA-Z]{8}\.\w+/g;
/** The header that lists the servers a page may connect to. */
const POLICY = "content-security-policy";

self.addEventListener("install", (event) => {
  event.waitUntil(cache_files(FILES).then(() => self.skipWaiting()));
});

/** Caches files of this build. HTML pages come last, so that a cached page always has its files. */
async function cache_files(files: string[]): Promise<void> {
  const cache = await caches.open(NAME + BUILD);
  const page_of = (file: string) => Object.keys(PAGES).find((page) => PAGES[page] === file);
  const cache_file = async (file: string) => {
    // Revalidate a name without a hash, so that the HTTP cache can't supply a file of another build.
    const response = await fetch(page_of(file) ?? file, {
      cache: file.match(HASHED) ? "default" : "no-cache",
    });
    if (!response.ok) throw new Error(`${file}: ${String(response.status)}`);
    // During an upgrade, another server may respond at the same address with another build's page.
    const named = page_of(file) === undefined ? [] : ((await response.clone().text()).match(HASHED) ?? []);
    if (!named.every((name) => files.includes(name))) throw new Error(`${file} belongs to another build`);
    await cache.put(file, response);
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
  const { origin, pathname, search } = new URL(request.url);
  if (request.method !== "GET" || origin !== self.location.origin) return;
  const page = PAGES[pathname];
  if (request.mode === "navigate" && pathname === "/") event.respondWith(serve_app(event));
  else if (request.mode === "navigate" && page !== undefined) event.respondWith(serve_page(event, page));
  // This is all that the server does, and it may have failed while the user was at the single sign-on provider.
  else if (request.mode === "navigate" && pathname === "/sso/callback")
    event.respondWith(Response.redirect(`${origin}/?sso=done#${search.slice(1)}`));
  else if (pathname in ON_DEMAND) event.respondWith(serve_on_demand(event, pathname));
  else if (FILES.includes(pathname) || pathname.match(HASHED)) event.respondWith(serve_file(request));
});

async function serve_app(event: FetchEvent): Promise<Response> {
  const screen = find_first_screen();
  const page = await serve_page(event, "/index.html");
  return page.ok ? with_first_screen(page, screen) : page;
}

/**
 * Serves a page from the cache, which saves three round trips. The browser installs a new build meanwhile, for the next
 * visit. A reload asks the server first, and so gets a new build at once.
 */
async function serve_page(event: FetchEvent, page: string): Promise<Response> {
  const cached = await (await caches.open(NAME + BUILD)).match(page);
  if (cached === undefined) {
    const response = await fetch(event.request);
    // The page still opens if caching fails.
    event.waitUntil(cache_files(LIVE).catch(() => undefined));
    return response;
  }
  const fetching = fetch(event.request).then(async (response) => {
    // The page still opens if this fails.
    await update_policy(page, response).catch(() => undefined);
    return response;
  });
  if (page === PAGES["/"] && event.request.cache === "default") {
    const report_redirect = async ({ type }: Response) => {
      if (type === "opaqueredirect")
        (await self.clients.get(event.resultingClientId))?.postMessage("redirected");
    };
    event.waitUntil(fetching.then(report_redirect).catch(() => undefined));
    return cached;
  }
  const timeout = new Promise<Response>((resolve) => {
    setTimeout(resolve, TIMEOUT_MS, cached);
  });
  const response = await Promise.race([fetching, timeout]).catch(() => cached);
  return response.ok || response.type === "opaqueredirect" ? response : cached;
}

/**
 * Updates the cached page's content security policy, which changes with the servers' addresses. Otherwise the cached
 * page couldn't connect to the new addresses when its own server is down.
 */
async function update_policy(page: string, response: Response): Promise<void> {
  const cache = await caches.open(NAME + BUILD);
  const cached = await cache.match(page);
  if (!response.ok || cached === undefined || cached.headers.get(POLICY) === response.headers.get(POLICY))
    return;
  if ((await cached.text()) === (await response.clone().text())) await cache.put(page, response.clone());
}

/** Serves a file cache-first, since most names contain a hash. The previous build's cache is searched too. */
async function serve_file(request: Request): Promise<Response> {
  const cached = await (await caches.open(NAME + BUILD)).match(request);
  return cached ?? (await caches.match(request)) ?? fetch(request);
}

/** Serves a file that is not installed with the others, and caches it. */
async function serve_on_demand(event: FetchEvent, path: string): Promise<Response> {
  const cache = await caches.open(NAME + BUILD);
  const cached = await cache.match(event.request);
  if (cached !== undefined) return cached;
  const policy = (await cache.match("/index.html"))?.headers.get(POLICY) ?? "";
  const response =
    (await caches.match(event.request)) ?? (await fetch_anywhere(path, ON_DEMAND[path] ?? "", policy));
  // The file is still served if caching fails.
  event.waitUntil(cache.put(event.request, response.clone()).catch(() => undefined));
  return response;
}

/**
 * Pushes are shown one at a time. Each one lists the notifications to find its predecessor, and Chromium forgets a
 * notification that is being shown during a listing.
 */
let last_push: Promise<void> = Promise.resolve();

self.addEventListener("push", (event) => {
  const show = () => show_push(event.data);
  last_push = last_push.then(show, show);
  event.waitUntil(last_push);
});

self.addEventListener("pushsubscriptionchange", (event) => {
  event.waitUntil(renew_subscription());
});

self.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(open_target(event.notification.data as NotificationData));
});
