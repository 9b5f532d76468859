// Vitest's global setup: launches one headless Chromium per worker, because windows of the same browser can steal each
// other's focus. Test files reuse the browsers.

import { execFileSync } from "node:child_process";
import { chromium } from "playwright-core";

declare module "vitest" {
  interface ProvidedContext {
    /** Each browser's WebSocket endpoint. */
    browsers: string[];
  }
}

interface Tests {
  config: { maxWorkers: number };
  provide(name: "browsers", addresses: string[]): void;
}

/** Launches the browsers, and returns a function that closes them. */
export default async function start(tests: Tests): Promise<() => Promise<unknown>> {
  const found = process.env.CHROMIUM ?? execFileSync("which", ["chromium"], { encoding: "utf8" }).trim();
  const args = [
    "--disable-quic",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
  ];
  const launch = () => chromium.launchServer({ executablePath: found, args });
  const browsers = await Promise.all(Array.from({ length: tests.config.maxWorkers }, launch));
  tests.provide(
    "browsers",
    browsers.map((browser) => browser.wsEndpoint()),
  );
  return () => Promise.all(browsers.map((browser) => browser.close()));
}
