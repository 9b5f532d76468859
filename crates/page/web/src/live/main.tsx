// The page of the cluster. It asks each second.

import "./live.css";
import { render } from "preact";
import { Page } from "./dashboard";
import { Source } from "./status-client";
import { Story } from "./cluster-history";

const EVERY_MS = 1000;

const [source, story] = [new Source(), new Story()];

async function look(): Promise<void> {
  const began = performance.now();
  const all = await source.ask();
  if (all) story.take(all, Date.now());
  else story.lose(source.name, Date.now());
  render(<Page story={story} now={Date.now()} />, document.body);
  setTimeout(again, Math.max(0, EVERY_MS - (performance.now() - began)));
}

function again(): void {
  look().catch((error: unknown) => {
    const why = error instanceof Error ? error.message : String(error);
    render(
      <main class="live">
        <p>{why}</p>
      </main>,
      document.body,
    );
  });
}

// Another link, opened where this page is.
addEventListener("hashchange", () => {
  location.reload();
});
await source.begin();
again();
