import { configDefaults, defineConfig } from "vitest/config";

import { messages } from "./locales.js";
import { WAIT_MS } from "./src/dev/timeouts.ts";

/** The slowest tests of whole screens. They run if CHATTY_SLOW is set, as in `scripts/release-check web`. */
const SLOW = "src/app/tests/{accessibility,admin,files,formatting,people,pseudo-locale}.test.ts";

export default defineConfig({
  define: { ENGLISH: JSON.stringify(messages("en")) },
  test: {
    exclude: [...configDefaults.exclude, ...(process.env.CHATTY_SLOW ? [] : [SLOW])],
    globalSetup: "src/dev/launch-chromium.ts",
    // Also fine on two cores, because browser tests spend half of their time waiting.
    maxWorkers: 2,
    expect: { poll: { timeout: WAIT_MS } },
    testTimeout: 3 * WAIT_MS,
    hookTimeout: 3 * WAIT_MS,
  },
});
