import { defineConfig } from "vitest/config";

import { WAIT_MS } from "./src/dev/timeouts.ts";

export default defineConfig({
  test: {
    globalSetup: "src/dev/launch-chromium.ts",
    // Also fine on two cores, because browser tests spend half of their time waiting.
    maxWorkers: 2,
    expect: { poll: { timeout: WAIT_MS } },
    testTimeout: 3 * WAIT_MS,
    hookTimeout: 3 * WAIT_MS,
  },
});
