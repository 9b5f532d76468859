// Finds out whether guests can join. If they can't, the login screen only offers to log in.

import { localSettings } from "../local-settings";

/** How long the login screen waits for the response. */
const TIMEOUT_MS = 1000;

/**
 * Asks the server of this address, and notes the others. On a slow link, this resolves before the response, and
 * `onInviteOnly` may be called later.
 */
export function loadGuestPolicy(onInviteOnly: () => void): Promise<void> {
  return Promise.race([
    askServer().then((isInviteOnly) => {
      if (isInviteOnly) onInviteOnly();
    }),
    new Promise<void>((resolve) => setTimeout(resolve, TIMEOUT_MS)),
  ]);
}

async function askServer(): Promise<boolean> {
  try {
    const response = await fetch("/cluster.json");
    const {
      guests,
      pages = [],
      direct = [],
    } = (await response.json()) as { guests?: string; pages?: string[]; direct?: string[] };
    localSettings.servers = [...pages, ...direct];
    return guests === "no";
  } catch {
    return false;
  }
}
