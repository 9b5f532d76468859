import { readFileSync } from "node:fs";

import { beforeAll, expect, test, vi } from "vitest";

const PAGE = "https://chat.example/";

/** A cache key: a path or a request. */
type CacheKey = string | { url: string };
type Listener = (event: object) => void;
const listeners = new Map<string, Listener>();

/** The fake caches: each build's files, by cache name. */
const builds = new Map<string, Map<string, Response>>();
/** The server's response, or undefined if it is down. */
let served: Response | undefined;

const path_of = (key: CacheKey) => new URL(typeof key === "string" ? key : key.url, PAGE).pathname;
const caches = {
  open(name: string) {
    const files = builds.get(name) ?? new Map<string, Response>();
    builds.set(name, files);
    return Promise.resolve({
      match: (key: CacheKey) => Promise.resolve(files.get(path_of(key))?.clone()),
      put: (key: CacheKey, response: Response) => Promise.resolve(void files.set(path_of(key), response)),
    });
  },
  match(key: CacheKey) {
    const found = [...builds.values()].map((files) => files.get(path_of(key)));
    return Promise.resolve(found.find((file) => file !== undefined)?.clone());
  },
};

beforeAll(async () => {
  vi.stubGlobal("BUILD", "1");
  vi.stubGlobal("FILES", ["/index.html", "/index-11111111.js"]);
  vi.stubGlobal("LIVE", ["/live-11111111.js", "/live.html"]);
  vi.stubGlobal("ON_DEMAND", { "/emoji-11111111.json": "sha256-e", "/part-rust-AAAAAAAA.js": "sha256-r" });
  vi.stubGlobal("APP_TAGS", "<app>");
  vi.stubGlobal("SCRIPT", "/index-11111111.js");
  vi.stubGlobal("BOOT", "/boot-11111111.js");
  vi.stubGlobal("caches", caches);
  vi.stubGlobal("fetch", () =>
    served ? Promise.resolve(served.clone()) : Promise.reject(new TypeError("Failed to fetch")),
  );
  const addEventListener = (name: string, callback: Listener) => void listeners.set(name, callback);
  const skipWaiting = () => Promise.resolve();
  vi.stubGlobal("self", { addEventListener, skipWaiting, location: new URL(PAGE) });
  // Imported dynamically, because the tests don't have the worker's types.
  const worker = "../worker.ts";
  await import(/* @vite-ignore */ worker);
});

/** Sends a fetch event and waits for all its work. Returns undefined if the worker doesn't handle it. */
async function load(path: string, mode = "navigate", cache = "no-cache"): Promise<Response | undefined> {
  const request = { url: new URL(path, PAGE).href, method: "GET", mode, cache };
  let response: Promise<Response> | undefined;
  const more: Promise<unknown>[] = [];
  listeners.get("fetch")?.({
    request,
    respondWith: (given: Promise<Response>) => (response = given),
    waitUntil: (until: Promise<unknown>) => more.push(until),
  });
  await response;
  await Promise.all(more);
  return response;
}

/** Installs the worker while the server responds to every request with `text`. */
async function install(text: string): Promise<void> {
  served = new Response(text);
  let done: Promise<void> | undefined;
  listeners.get("install")?.({ waitUntil: (until: Promise<void>) => (done = until) });
  await done;
}

test("the cached page gets the latest content security policy", async () => {
  const headers = (policy: string) => ({ headers: { "content-security-policy": policy } });
  builds.set("page 1", new Map([["/index.html", new Response("page", headers("s1"))]]));
  const policy = async (response?: Response) => {
    served = response;
    return (await load("/"))?.headers.get("content-security-policy");
  };
  expect(await policy(new Response("page", headers("s1 s2")))).toBe("s1 s2");
  expect(await policy()).toBe("s1 s2");
  // Another build's page isn't cached, because its files are missing.
  expect(await policy(new Response("newer", headers("s1 s3")))).toBe("s1 s3");
  expect(await policy()).toBe("s1 s2");
});

test("a visit gets the cached page, and a reload the server's", async () => {
  await install("page");
  served = new Response("newer");
  expect(await (await load("/", "navigate", "default"))?.text()).toBe("page");
  expect(await (await load("/"))?.text()).toBe("newer");
});

test("this build's page loads the boot script instead of the app, also if storage fails", async () => {
  await install("<app><body></body>");
  const booting = '<script defer src="/boot-11111111.js"></script><body></body>';
  for (const cache of ["default", "no-cache"])
    expect(await (await load("/", "navigate", cache))?.text()).toBe(booting);
});

test("a chunk comes from another server if this one is down, and must have its hash", async () => {
  const headers = { "content-security-policy": "img-src https://x; connect-src 'self' https://s2 wss://s2" };
  builds.set("page 1", new Map([["/index.html", new Response("page", { headers })]]));
  served = new Response("code");
  const fetching = vi.spyOn(globalThis, "fetch").mockRejectedValueOnce(new TypeError("Failed to fetch"));
  expect(await (await load("/part-rust-AAAAAAAA.js", "cors"))?.text()).toBe("code");
  expect(fetching).toHaveBeenLastCalledWith("https://s2/part-rust-AAAAAAAA.js", { integrity: "sha256-r" });
  fetching.mockRestore();
});

test("a tab on the previous build still gets its files", async () => {
  builds.set("page 0", new Map([["/index-00000000.js", new Response("before")]]));
  served = undefined;
  expect(await (await load("/index-00000000.js", "cors"))?.text()).toBe("before");
});

test("attachments bypass the worker", async () => {
  for (const path of ["/files/0123abcd", "/files/0123abcd/thumbnail", "/files/0123abcd?download"]) {
    for (const mode of ["navigate", "cors", "no-cors"]) expect(await load(path, mode)).toBeUndefined();
  }
});

test("/live is cached only after it has been opened", async () => {
  const cached = () => [...(builds.get("page 1")?.keys() ?? [])].filter((file) => file.startsWith("/live"));
  await install("page");
  expect(cached()).toEqual([]);
  await load("/live");
  expect(cached()).toEqual(["/live-11111111.js", "/live.html"]);
  served = undefined;
  expect(await (await load("/live"))?.text()).toBe("page");
});

test("the emoji data is cached only after it has been used", async () => {
  await install("page");
  expect(builds.get("page 1")?.has("/emoji-11111111.json")).toBe(false);
  served = new Response("emoji");
  await load("/emoji-11111111.json", "cors");
  served = undefined;
  expect(await (await load("/emoji-11111111.json", "cors"))?.text()).toBe("emoji");
});

test("installation fails if the page belongs to another build", async () => {
  await install('<script src="/index-11111111.js"></script>');
  await expect(install('<script src="/index-22222222.js"></script>')).rejects.toThrow("another build");
});

test("the icons have the sizes that the manifest declares", () => {
  const manifest = JSON.parse(readFileSync("static/manifest.webmanifest", "utf8")) as {
    icons: { src: string; sizes: string }[];
  };
  const drawn = manifest.icons.filter(({ src }) => src.endsWith(".png"));
  // Width and height are at the same place in every PNG.
  const sizes = drawn.map(({ src }) => {
    const picture = readFileSync(`static${src}`);
    return [16, 20].map((at) => picture.readUInt32BE(at)).join("x");
  });
  expect(sizes).toEqual(["192x192", "512x512", "512x512"]);
  expect(drawn.map((icon) => icon.sizes)).toEqual(sizes);
});

test("single sign-on goes to the server, and its return works without one", async () => {
  await install("page");
  served = undefined;
  expect(await load("/sso/info", "cors")).toBeUndefined();
  const redirect = await load("/sso/callback?code=1&state=2");
  expect(redirect?.headers.get("location")).toBe(new URL("/?sso=done#code=1&state=2", PAGE).href);
  expect(await (await load("/?sso=done"))?.text()).toBe("page");
});
