import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    globalSetup: "src/dev/launch-chromium.ts",
    // This holds on two cores, too: tests in a browser wait half of their time.
    maxWorkers: 2,
    // Browsers are slow while much else is going on.
    testTimeout: 60_000,
    hookTimeout: 60_000,
  },
});
