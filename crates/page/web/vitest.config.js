import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    globalSetup: "src/dev/launch-chromium.ts",
    // Also fine on two cores, because browser tests spend half of their time waiting.
    maxWorkers: 2,
    // Browsers are slow on a busy machine.
    testTimeout: 60_000,
    hookTimeout: 60_000,
  },
});
