import { expect, test } from "vitest";

import { with_origins } from "../cached-policy.js";

test("only new, well-formed origins are added, and not to other directives", () => {
  const policy = "default-src 'none'; connect-src 'self' https://a wss://a; base-uri 'none'";
  const origins = ["https://a", "https://[fd00::1]:8443", "https://b; script-src *", "https://*"];
  expect(with_origins(policy, origins)).toBe(
    "default-src 'none'; connect-src 'self' https://a wss://a https://*:8443 wss://*:8443; base-uri 'none'",
  );
});

test("files can be shown from the new origins, but scripts can't be loaded", () => {
  expect(with_origins("script-src 'self'; img-src 'self' blob:; media-src 'self'", ["https://a"])).toBe(
    "script-src 'self'; img-src 'self' blob: https://a; media-src 'self' https://a",
  );
});
