import { defineConfig } from "vitest/config";

import { messages } from "./locales.js";
import { WAIT_MS } from "./src/dev/timeouts.ts";

export default defineConfig({
  define: { ENGLISH: JSON.stringify(messages("en")) },
  test: {
    globalSetup: "src/dev/launch-chromium.ts",
    // Also fine on two cores, because browser tests spend half of their time waiting.
    maxWorkers: 2,
    expect: { poll: { timeout: WAIT_MS } },
    testTimeout: 3 * WAIT_MS,
    hookTimeout: 3 * WAIT_MS,
  },
});
