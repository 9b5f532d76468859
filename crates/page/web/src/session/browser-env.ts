/** What a session needs of the browser around it. Tests bring another one. */

import init from "../../machine/chatty_page.js";
import type { Network } from "./connections.js";
import type { StorageEnv } from "./storage.js";
import type { ConversationId } from "../types.js";

/** What happens to a page. */
export interface PageListener {
  /** Somebody can see it again. */
  seen(): void;
  /** Nobody can. */
  hidden(): void;
  /** The computer slept, or is in another network. */
  woke(): void;
  /** It may be gone in a moment. */
  ends(): void;
  /** Somebody tapped on a notification of this conversation. */
  notification_clicked(conversation: ConversationId): void;
}

/** A page of a browser. */
export interface BrowserEnv extends Network, StorageEnv {
  /** Where it came from: `https://chat.example.org`. */
  origin: string;
  /** 64 random bits. */
  seed(): bigint;
  watch(watch: PageListener): void;
  /** Loads this page again, with all that was kept. */
  restart(): void;
  /** Calls back before the next picture, or soon if nothing is drawn. */
  next_frame(then: () => void): void;
}

/** If a page fails again within this time it stays as it is, for somebody to look at. */
const RESTART_INTERVAL_MS = 60_000;

/** A hidden page gets no pictures, but its title still counts new lines. */
const NO_FRAME_MS = 100;

/** The build puts the name of the wasm file here. */
declare const MACHINE: string;

/** The tab in which this runs, ready for a session. */
export async function browser(): Promise<BrowserEnv> {
  await init({ module_or_path: MACHINE });
  // Chrome prepares a page that somebody may open in a moment, but gives it no locks until he does. Without them, its
  // person would begin as somebody new.
  if ((document as Document & { prerendering?: boolean }).prerendering) {
    await new Promise((resolve) => {
      document.addEventListener("prerenderingchange", resolve, { once: true });
    });
  }
  return {
    origin: location.origin,
    // If storage is forbidden, asking for it fails. Then nothing is kept, and the page opens all the same.
    get database() {
      return indexedDB;
    },
    locks: navigator.locks,
    get page() {
      return sessionStorage;
    },
    fetch: (url, how) => fetch(url, how),
    socket: (url, protocol) => new WebSocket(url, protocol),
    offline(signal) {
      if (navigator.onLine) return undefined;
      return new Promise((resolve) => {
        const then = () => {
          resolve();
        };
        addEventListener("online", then, { once: true, signal });
      });
    },
    seed: () => crypto.getRandomValues(new BigUint64Array(1))[0] ?? 0n,
    watch(watch) {
      document.addEventListener("visibilitychange", () => {
        if (document.hidden) watch.hidden();
        else watch.seen();
      });
      if (document.hidden) watch.hidden();
      for (const [where, name] of [
        [window, "online"],
        [window, "pageshow"],
        [document, "resume"],
      ] as const) {
        where.addEventListener(name, () => {
          watch.woke();
        });
      }
      for (const [where, name] of [
        [window, "pagehide"],
        [document, "freeze"],
      ] as const) {
        where.addEventListener(name, () => {
          watch.ends();
        });
      }
      // Missing if the page is not kept: see offline.ts.
      (navigator.serviceWorker as ServiceWorkerContainer | undefined)?.addEventListener(
        "message",
        ({ data }: MessageEvent<{ go: ConversationId }>) => {
          watch.notification_clicked(data.go);
        },
      );
    },
    restart() {
      const before = Number(sessionStorage.getItem("chatty anew"));
      if (Date.now() - before < RESTART_INTERVAL_MS) return;
      sessionStorage.setItem("chatty anew", String(Date.now()));
      location.reload();
    },
    next_frame,
  };
}

/** See [`Tab`]. A page may become hidden between this call and the picture. */
export function next_frame(then: () => void): void {
  const tell = () => {
    clearTimeout(timer);
    cancelAnimationFrame(picture);
    then();
  };
  const timer = setTimeout(tell, NO_FRAME_MS);
  const picture = requestAnimationFrame(tell);
}
