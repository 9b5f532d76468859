import { expect, test } from "vitest";

import { with_origins } from "../cached-policy.js";

test("only new, well-formed origins are added, and only to connect-src", () => {
  const policy = "default-src 'none'; connect-src 'self' https://a wss://a; base-uri 'none'";
  const origins = ["https://a", "https://[fd00::1]:8443", "https://b; script-src *", "https://*"];
  expect(with_origins(policy, origins)).toBe(
    "default-src 'none'; connect-src 'self' https://a wss://a https://[fd00::1]:8443 wss://[fd00::1]:8443; base-uri 'none'",
  );
});
