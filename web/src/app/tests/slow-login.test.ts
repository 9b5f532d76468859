// What the login screens ask their server, on a link where the response takes longer than they wait.

import { afterEach, expect, test, vi } from "vitest";
import { loadGuestPolicy } from "../auth/guest-policy";
import { fetchProvider } from "../auth/provider";

vi.mock("../local-settings", () => ({ localSettings: { servers: [] } }));

const RESPONSE_MS = 8000;

function respondSlowly(body: object): void {
  vi.useFakeTimers();
  // The real one does not follow fake timers.
  vi.spyOn(AbortSignal, "timeout").mockImplementation((ms) => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(), ms);
    return controller.signal;
  });
  vi.stubGlobal("navigator", {});
  vi.stubGlobal("location", { origin: "https://chat.example.org" });
  vi.stubGlobal(
    "fetch",
    (_: string, options?: RequestInit) =>
      new Promise((resolve, reject) => {
        options?.signal?.addEventListener("abort", reject);
        setTimeout(resolve, RESPONSE_MS, { ok: true, json: () => Promise.resolve(body) });
      }),
  );
}

afterEach(() => void vi.useRealTimers());

test("the login screen doesn't wait for a late guest policy, but still gets it", async () => {
  respondSlowly({ guests: "no" });
  const [onInviteOnly, show] = [vi.fn(), vi.fn()];
  void loadGuestPolicy(onInviteOnly).then(show);
  await vi.advanceTimersByTimeAsync(RESPONSE_MS / 2);
  expect(show).toHaveBeenCalled();
  expect(onInviteOnly).not.toHaveBeenCalled();
  await vi.runAllTimersAsync();
  expect(onInviteOnly).toHaveBeenCalled();
});

test("single sign-on is offered although its server responds slowly", async () => {
  const info = { name: "ACME", reachable: true };
  respondSlowly(info);
  const provider = fetchProvider();
  await vi.runAllTimersAsync();
  expect(await provider).toEqual(info);
});
