import { beforeEach, expect, test, vi } from "vitest";

import { Connections } from "../connections.js";
import { with_head_start } from "../head-start.js";

const ORIGIN = "https://chat.example";

beforeEach(() => void vi.useFakeTimers());

/** Connects after the wasm module has taken this long. The first socket is in `state` by then. */
async function connect_after(ms: number, state = 1) {
  const first = { OPEN: 1, readyState: state, close: vi.fn() };
  const socket = vi.fn().mockReturnValueOnce(first).mockReturnValue({ OPEN: 1, readyState: 0 });
  const fetch = vi.fn().mockResolvedValue({ ok: true, text: () => Promise.resolve("") });
  const network = with_head_start({ fetch, socket, offline: () => undefined }, ORIGIN);
  await vi.advanceTimersByTimeAsync(ms);
  const connected = vi.fn();
  const listener = { connected, moved: vi.fn(), disconnected: vi.fn(), message: vi.fn() };
  new Connections(listener, network).dial(7, ORIGIN);
  await vi.runAllTimersAsync();
  return { first, socket, fetch, connected };
}

test("the session takes over the early socket without another request", async () => {
  const { first, socket, fetch, connected } = await connect_after(1000);
  expect(connected).toHaveBeenCalledExactlyOnceWith(7);
  expect(fetch).toHaveBeenCalledTimes(2);
  expect(socket).toHaveBeenCalledOnce();
  expect(first.close).not.toHaveBeenCalled();
});

test.each([
  ["old", 6000, 1],
  ["closed", 1000, 3],
])("an early socket that is %s is replaced", async (_, ms, state) => {
  const { first, socket, connected } = await connect_after(ms, state);
  expect(first.close).toHaveBeenCalled();
  expect(socket).toHaveBeenCalledTimes(2);
  expect(connected).not.toHaveBeenCalled();
});
