// Headless Chromium for the tests: one browser for each file that runs at the same time, since windows of the same
// browser may take the focus from each other. The next file reuses it.

import { execFileSync } from "node:child_process";
import { chromium } from "playwright-core";

declare module "vitest" {
  interface ProvidedContext {
    /** The address at which each browser is driven. */
    browsers: string[];
  }
}

interface Tests {
  config: { maxWorkers: number };
  provide(name: "browsers", addresses: string[]): void;
}

/** Starts them before the first test. Returns what ends them after the last one. */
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
