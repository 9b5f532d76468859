/** How long a test waits for a condition. It only ends tests that have failed, so it suits the busiest machine. */
export const WAIT_MS = 120_000;
