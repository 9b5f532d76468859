/**
 * The floor for `bench-page.js`: a page with the app's elements and styles, and no code. Like the app, it is served over
 * HTTP/2 with Brotli, and later from a service worker's cache.
 */

import { once } from "node:events";
import { createSecureServer } from "node:http2";
import { brotliCompressSync } from "node:zlib";

const WORKER = `
addEventListener("install", (event) => event.waitUntil(caches.open("page").then((cache) => cache.addAll(["/", "/page.css"]))));
addEventListener("activate", (event) => event.waitUntil(clients.claim()));
addEventListener("fetch", (event) => event.respondWith(caches.match(event.request).then((found) => found ?? fetch(event.request))));
`;

/** Runs in the app. Returns its elements, with one screenful of messages, and its style sheet. */
export async function copy_page() {
  const root = document.documentElement.cloneNode(true);
  for (const part of root.querySelectorAll("script, link, img")) part.remove();
  for (const row of [...root.querySelectorAll(".log > *")].slice(0, -20)) row.remove();
  root.querySelector("head").insertAdjacentHTML("beforeend", '<link rel="stylesheet" href="/page.css">');
  const sheet = await fetch(document.querySelector("link[rel=stylesheet]").href);
  return { html: `<!doctype html>${root.outerHTML}`, css: await sheet.text() };
}

/** Listens on a free port of 127.0.0.1. `tls` has a `key` and a `cert`. */
export async function serve_static_page({ html, css }, tls) {
  const files = {
    "/": ["text/html", brotliCompressSync(html)],
    "/page.css": ["text/css", brotliCompressSync(css)],
    "/worker.js": ["text/javascript", brotliCompressSync(WORKER)],
  };
  const server = createSecureServer(tls, (request, response) => {
    const [type, body] = files[request.url] ?? [];
    if (body) response.writeHead(200, { "content-type": type, "content-encoding": "br" }).end(body);
    else response.writeHead(404).end();
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return server.address().port;
}
