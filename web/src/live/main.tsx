// The entry point of `/live`. It polls the cluster's status every second.

import "./live.css";
import { render } from "preact";
import { Dashboard } from "./dashboard";
import { StatusClient } from "./status-client";
import { ClusterHistory } from "./cluster-history";

const EVERY_MS = 1000;

const [client, clusterHistory] = [new StatusClient(), new ClusterHistory()];

async function poll(): Promise<void> {
  const began = performance.now();
  const all = await client.fetchStatus();
  if (all) clusterHistory.update(all, Date.now());
  else clusterHistory.markUnreachable(client.name, Date.now());
  render(<Dashboard clusterHistory={clusterHistory} now={Date.now()} />, document.body);
  setTimeout(again, Math.max(0, EVERY_MS - (performance.now() - began)));
}

function again(): void {
  poll().catch((error: unknown) => {
    const reason = error instanceof Error ? error.message : String(error);
    render(
      <main class="live">
        <p>{reason}</p>
      </main>,
      document.body,
    );
  });
}

// A link with another access key was opened in this tab.
addEventListener("hashchange", () => {
  location.reload();
});
await client.begin();
again();
