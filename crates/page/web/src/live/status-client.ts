// Whom the page asks: its own server first, and the others when that is gone. So a killed server is seen at once, even
// if it is this page's own. On another computer, the pass from the link is shown to them.

import type { Status } from "./status";

/** How long to wait for a server, which itself waits for others that do not answer. */
const PATIENCE_MS = 3000;
const KEPT = "chatty.cluster";
const PASS = "chatty.live";

interface Cluster {
  name: string;
  pages: string[];
}

/** Not everybody may see this. The message says how to get access. */
export class Refusal extends Error {}

export class Source {
  /** This page's own server. */
  name = "";
  #pages: string[] = [];
  #pass = "";

  /** Learns the pages of the other servers, or takes those that were kept last time. */
  async begin(): Promise<void> {
    this.#pass = location.hash.slice(1) || read(PASS);
    write(PASS, this.#pass);
    // The pass must stand in no address that is shown or passed on.
    history.replaceState(null, "", location.pathname);
    const cluster = await ask("/cluster.json").catch(() => JSON.parse(read(KEPT) || "null") as unknown);
    if (cluster === null) return;
    write(KEPT, JSON.stringify(cluster));
    this.#take(cluster as Cluster);
  }

  /** What the servers tell; null if none answers this page. */
  async ask(): Promise<Status[] | null> {
    const pass = this.#pass && `?key=${this.#pass}`;
    for (const page of ["", ...this.#pages]) {
      try {
        return (await ask(`${page}/live.json${pass}`)) as Status[];
      } catch (error) {
        // If another server refuses, the next one may still answer.
        if (error instanceof Refusal && !page) throw error;
      }
    }
    return null;
  }

  #take({ name, pages }: Cluster) {
    this.name = name;
    this.#pages = pages.filter((page) => page !== location.origin);
  }
}

function read(name: string): string {
  try {
    return localStorage.getItem(name) ?? "";
  } catch {
    return "";
  }
}

function write(name: string, value: string): void {
  try {
    localStorage.setItem(name, value);
  } catch {
    // Storage is forbidden: it is known until the page is closed.
  }
}

async function ask(address: string): Promise<unknown> {
  const answer = await fetch(address, { cache: "no-store", signal: AbortSignal.timeout(PATIENCE_MS) });
  if (answer.status === 403) throw new Refusal(await answer.text());
  if (!answer.ok) throw new Error(String(answer.status));
  return answer.json();
}
