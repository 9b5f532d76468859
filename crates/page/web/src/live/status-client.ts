// Whom the page asks: its own server first, and the others when that is gone. So a killed server is seen at once, even
// if it is this page's own. On another computer, the pass from the link is shown to them.

import type { Status } from "./status";

/** How long to wait for a server, which itself waits for others that do not answer. */
const TIMEOUT_MS = 3000;
const CLUSTER_KEY = "chatty.cluster";
const ACCESS_KEY = "chatty.live";

interface Cluster {
  name: string;
  pages: string[];
}

/** Not everybody may see this. The message says how to get access. */
export class AccessDenied extends Error {}

export class StatusClient {
  /** This page's own server. */
  name = "";
  #pages: string[] = [];
  #accessKey = "";

  /** Learns the pages of the other servers, or takes those that were kept last time. */
  async begin(): Promise<void> {
    this.#accessKey = location.hash.slice(1) || read(ACCESS_KEY);
    write(ACCESS_KEY, this.#accessKey);
    // The pass must stand in no address that is shown or passed on.
    history.replaceState(null, "", location.pathname);
    const cluster = await ask("/cluster.json").catch(
      () => JSON.parse(read(CLUSTER_KEY) || "null") as unknown,
    );
    if (cluster === null) return;
    write(CLUSTER_KEY, JSON.stringify(cluster));
    this.#setCluster(cluster as Cluster);
  }

  /** What the servers tell; null if none answers this page. */
  async ask(): Promise<Status[] | null> {
    const query = this.#accessKey && `?key=${this.#accessKey}`;
    for (const page of ["", ...this.#pages]) {
      try {
        return (await ask(`${page}/live.json${query}`)) as Status[];
      } catch (error) {
        // If another server refuses, the next one may still answer.
        if (error instanceof AccessDenied && !page) throw error;
      }
    }
    return null;
  }

  #setCluster({ name, pages }: Cluster) {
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
  const answer = await fetch(address, { cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (answer.status === 403) throw new AccessDenied(await answer.text());
  if (!answer.ok) throw new Error(String(answer.status));
  return answer.json();
}
