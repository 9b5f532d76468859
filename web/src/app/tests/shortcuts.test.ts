// Which key presses are shortcuts, and which type a character.

import { afterEach, expect, test, vi } from "vitest";
import { shortcutFor } from "../input/shortcuts";

const EMPTY = { isText: true, isEmpty: true };

function press(userAgent: string, event: Partial<KeyboardEvent>, context = EMPTY) {
  vi.stubGlobal("navigator", { userAgent });
  return shortcutFor({ getModifierState: () => false, ...event } as KeyboardEvent, context);
}

afterEach(() => vi.unstubAllGlobals());

test.each([
  ["@", "Digit2"],
  ["#", "Digit3"],
  ["[", "Digit5"],
  ["¡", "Digit1"],
  ["ą", "KeyA"],
])("on a Mac, Option types %s at the start of a message", (key, code) => {
  const event = { key, code, altKey: true };
  expect(press("Macintosh", event)).toBeNull();
  expect(press("Macintosh", event, { isText: false, isEmpty: true })).toBe("write");
});

test("@ and # are never shortcuts, whatever system the browser claims to run on", () => {
  expect(press("Windows", { key: "@", code: "Digit2", altKey: true })).toBeNull();
  expect(press("Windows", { key: "#", code: "Digit3", altKey: true })).toBeNull();
});

test("a Mac has the shortcuts on Control, except where that edits a draft", () => {
  const two = { key: "2", code: "Digit2", ctrlKey: true };
  const a = { key: "a", code: "KeyA", ctrlKey: true };
  const draft = { isText: true, isEmpty: false };
  expect([press("Macintosh", two, draft), press("Macintosh", a)]).toEqual([{ nth: 2 }, "next_unread"]);
  expect([press("Macintosh", a, draft), press("Windows", two)]).toEqual([null, null]);
});

test("elsewhere Alt and a digit key is a shortcut on every layout", () => {
  expect(press("Windows", { key: "é", code: "Digit2", altKey: true })).toEqual({ nth: 2 });
});
