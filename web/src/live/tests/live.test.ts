// The `/live` dashboard: its summaries, its event log and its fallback to other servers.

import { afterAll, expect, test } from "vitest";
import { type Site, site } from "../../dev/test-site";
import { type Status, summarize } from "../status";
import { ClusterHistory } from "../cluster-history";

const NAMES = ["s1", "s2", "s3"];

/** A cluster with this many users on each server. Null means that the server is down. */
function cluster(...sessions: (number | null)[]): Status[] {
  return sessions.map((sessions, at) => {
    const server = NAMES[at] ?? "";
    if (sessions === null)
      return { server, address: "127.0.0.1:7400", state: "down", reason: "connection refused" };
    const links = NAMES.filter((name) => name !== server).map((name) => ({
      server: name,
      state: "up",
      rtt_ms: 0.4,
      behind: 0,
    }));
    return {
      server,
      address: "127.0.0.1:7400",
      state: "ready",
      standing: "sound",
      uptime_s: 90,
      sessions,
      lag: 0,
      links,
      rooms: [],
    };
  });
}

test("the headline summarizes the cluster's health", () => {
  const title = (...sessions: (number | null)[]) => summarize(cluster(...sessions)).title;
  expect(title(1, 1, 1)).toBe("All servers are healthy.");
  expect(title(null, 1, 1)).toBe("s1 is down. s2 and s3 are still running.");
  expect(title(null, null, 1)).toBe("s1 and s2 are down. Only s3 is running.");
  expect(title(null, null, null)).toBe("All servers are down.");
  const cut = cluster(1, 1, 1);
  for (const link of cut[1]?.links ?? []) link.state = link.server === "s3" ? "suspect" : "up";
  expect(summarize(cut).title).toBe("s2 and s3 can't reach each other.");
});

test("the event log shows an outage and where its users reconnected", () => {
  const clusterHistory = new ClusterHistory();
  for (const [at, all] of [
    cluster(14, 3, 4),
    cluster(null, 3, 4),
    cluster(null, 10, 11),
    cluster(0, 10, 11),
  ].entries()) {
    clusterHistory.update(all, 1000 * (at + 1));
  }
  expect(clusterHistory.events.map((event) => event.text)).toEqual([
    "s1 is back up after 2 s.",
    "s1 stopped responding. 14 users were connected to it. They reconnected to s2 and s3 within 1 s.",
  ]);
});

test.each([
  ["s2", cluster(null, 5, 0)],
  ["s3", cluster(null, 3, 2)],
  ["s1 and s2", cluster(1, 4, 0)],
])("only the servers that gained users are named: %s", (names, after) => {
  const clusterHistory = new ClusterHistory();
  for (const [at, all] of [cluster(2, 3, 0), cluster(null, 3, 0), after].entries()) {
    clusterHistory.update(all, 1000 * (at + 1));
  }
  expect(clusterHistory.events.at(-1)?.text).toBe(
    `s1 stopped responding. 2 users were connected to it. They reconnected to ${names} within 1 s.`,
  );
});

let sites: Site[] = [];
afterAll(() => Promise.all(sites.map((site) => site.close())));

test("an outage of the page's own server is reported through another server", async () => {
  sites = await Promise.all([site("src/live/main.tsx", "live.html"), site("src/live/main.tsx", "live.html")]);
  const [own, other] = sites as [Site, Site];
  let all = cluster(1, 1, 1);
  const report = (query: string) => (query === "?key=1-pass" ? JSON.stringify(all) : null);
  for (const site of sites) site.answer("/live.json", report);
  own.answer("/cluster.json", () => JSON.stringify({ name: "s1", pages: [own.address, other.address] }));
  const page = await own.open("/#1-pass");
  await page.getByRole("heading", { name: "All servers are healthy." }).waitFor();
  expect(page.url()).toBe(`${own.address}/`);
  // Install a fake clock, so that the test can skip to the next poll.
  await page.clock.install();
  await page.reload();
  await page.getByRole("heading", { name: "All servers are healthy." }).waitFor();
  all = cluster(null, 1, 1);
  own.answer("/live.json", () => null);
  await page.clock.fastForward(1000);
  await page.getByRole("heading", { name: "s1 is down. s2 and s3 are still running." }).waitFor();
  other.answer("/live.json", () => null);
  await page.clock.fastForward(1000);
  await page.getByRole("heading", { name: "This page can't reach any server." }).waitFor();
});
