// The owner's banner about problems with the servers.

import axe from "axe-core";
import { expect, test } from "vitest";
import type { ServerProblem } from "../../types";
import { PHONE, composer, site, update } from "./helpers";

const chatty = await site();

test("the banner follows the problems, says what to do and leaves room to chat", async () => {
  const page = await chatty.open("/?scene=owner", PHONE);
  const report = (problems: ServerProblem[]) => update(page, { problems });
  await report(
    Array.from({ length: 20 }, (_, n) => ({
      summary: `s${String(n + 2)} is <b>unreachable</b>.`,
      action: `Run \`chatty-server remove s${String(n + 2)}\`.`,
    })),
  );
  const banner = page.locator(".health");
  expect(await banner.innerText()).not.toContain("s2");
  await banner.getByText("Show 20 problems").tap();
  await banner.getByText("s2 is <b>unreachable</b>.").waitFor();
  expect(await banner.locator("code").first().innerText()).toBe("chatty-server remove s2");
  const box = await composer(page).boundingBox();
  expect(box && box.y + box.height).toBeLessThanOrEqual(PHONE.viewport.height);
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => (window as unknown as { axe: typeof axe }).axe.run());
  expect(violations.map(({ id }) => id)).toEqual([]);

  await report([]);
  await banner.waitFor({ state: "detached" });
});
