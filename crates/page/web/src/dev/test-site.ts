// The page in headless Chromium, with the ship of `fake.ts` for a server, and under the strict policy that the real
// server sends.

import { readFile } from "node:fs/promises";
import { type IncomingMessage, type Server, type ServerResponse, createServer } from "node:http";
import { type AddressInfo } from "node:net";
import { extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { type BrowserContextOptions, type Page, type ViewportSize, chromium } from "playwright-core";
import { inject } from "vitest";

const WEB = fileURLToPath(new URL("../..", import.meta.url));
const POLICY =
  "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; img-src 'self'; connect-src 'self' http://127.0.0.1:*; " +
  "manifest-src 'self'; worker-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
const TYPES: Record<string, string> = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
  ".png": "image/png",
  ".json": "application/json",
  ".webmanifest": "application/manifest+json",
};

/** The window, unless a test says otherwise. */
const DESK = { width: 1280, height: 800 };

/** How a page is opened. Anything but size and colours needs a browser profile of its own. */
type Options = BrowserContextOptions & { viewport?: ViewportSize; colorScheme?: "light" | "dark" };

export interface Site {
  address: string;
  /**
   * Opens a page. Whatever is wrong in its console is an error of the test. It may reuse the page that was opened
   * before.
   */
  open(path?: string, options?: Options): Promise<Page>;
  /** Answers that path from now on, by what stands behind it; null: the connection is cut. */
  answer(path: string, body: (query: string) => string | null): void;
  /** Closes the pages that had a profile of their own, or all: the next test must not get one that hangs. */
  leave(what: "own" | "all"): Promise<void>;
  /** What pages complained of. */
  complaints: string[];
  close(): Promise<void>;
}

/** Builds `entry` as the script of `html`, and serves it on this machine. */
export async function site(entry = "src/dev/main.tsx", html = "index.html"): Promise<Site> {
  const script = html.replace(".html", "").replace("index", "app");
  const built = await build({
    entryPoints: { [script]: join(WEB, entry) },
    bundle: true,
    write: false,
    outdir: "/",
    format: "esm",
    jsx: "automatic",
    jsxImportSource: "preact",
  });
  const files = new Map<string, Uint8Array | string>(
    built.outputFiles.map((file) => [file.path, file.contents]),
  );
  const tags = `<link rel="stylesheet" href="/${script}.css" /><script type="module" src="/${script}.js"></script>`;
  files.set("/", (await readFile(join(WEB, "static", html), "utf8")).replace("<!-- files -->", tags));
  const answers = new Map<string, (query: string) => string | null>();
  const respond = async ({ url = "/" }: IncomingMessage, response: ServerResponse) => {
    const { pathname: path, search } = new URL(url, "http://localhost");
    const said = answers.get(path)?.(search);
    if (said === null) {
      response.destroy();
      return;
    }
    const body = said ?? files.get(path) ?? (await readFile(join(WEB, "static", path)).catch(() => null));
    if (body === null) {
      response.writeHead(404).end();
      return;
    }
    response
      .writeHead(200, {
        "access-control-allow-origin": "*",
        // The files do not change while the tests run, so the next test has them without asking.
        "cache-control": said === undefined ? "max-age=3600" : "no-store",
        "content-type": TYPES[extname(path) || ".html"] ?? "text/plain",
        "content-security-policy": POLICY,
      })
      .end(body);
  };
  const server = createServer((request, response) => void respond(request, response));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  // Vitest numbers the files that run at the same time, from 1.
  const nth = Number(process.env.VITEST_POOL_ID) - 1;
  const browser = await chromium.connect(inject("browsers")[nth] ?? "");
  const complaints: string[] = [];
  const newPage = async (options: BrowserContextOptions) => {
    // No test waits until a drawer has slid in.
    const page = await browser.newPage({ reducedMotion: "reduce", ...options });
    page.on("console", (said) => said.type() === "error" && complaints.push(said.text()));
    page.on("pageerror", (error) => complaints.push(String(error)));
    return page;
  };
  let shared: Page | undefined;
  /** The page of the test before, as if it were new: a really new one would need a profile and a process. */
  const samePage = async (viewport: ViewportSize, colorScheme: "light" | "dark") => {
    if (shared) {
      await shared.evaluate(() => {
        localStorage.clear();
        // Whatever still runs there can keep nothing more.
        Storage.prototype.setItem = () => undefined;
      });
      await shared.goto("about:blank");
      await shared.mouse.move(-1, -1);
    }
    shared ??= await newPage({});
    await shared.setViewportSize(viewport);
    await shared.emulateMedia({ colorScheme });
    return shared;
  };
  return {
    address: addressOf(server),
    complaints,
    answer: (path, body) => answers.set(path, body),
    async open(path = "/", { viewport = DESK, colorScheme = "light", ...others } = {}) {
      const page = await (Object.keys(others).length
        ? newPage({ viewport, colorScheme, ...others })
        : samePage(viewport, colorScheme));
      await page.goto(addressOf(server) + path);
      // Keys work from the first picture on.
      await page.evaluate(
        () => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))),
      );
      return page;
    },
    async leave(what) {
      if (what === "all") shared = undefined;
      const own = browser.contexts().filter((context) => context !== shared?.context());
      await Promise.all(own.map((context) => context.close()));
    },
    async close() {
      await browser.close();
      server.closeAllConnections();
      server.close();
    },
  };
}

const addressOf = (server: Server) => `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
