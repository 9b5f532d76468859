// Finds out what the login screen depends on: the chat's name, whether guests can join, and whether it sends email.

import { localSettings } from "../local-settings";

export interface GuestPolicy {
  isInviteOnly: boolean;
  chatName: string | undefined;
  hasEmail: boolean;
}

/** How long the login screen waits for the response. */
const TIMEOUT_MS = 1000;

/**
 * Asks the server of this address, and notes the others. On a slow link, this resolves before the response, and
 * `onLoaded` may be called later.
 */
export function loadGuestPolicy(onLoaded: (policy: GuestPolicy) => void): Promise<void> {
  return Promise.race([
    askServer().then(onLoaded, () => undefined),
    new Promise<void>((resolve) => setTimeout(resolve, TIMEOUT_MS)),
  ]);
}

async function askServer(): Promise<GuestPolicy> {
  const response = await fetch("/cluster.json");
  const cluster = (await response.json()) as {
    guests?: string;
    chat?: string;
    email?: boolean;
    pages?: string[];
    direct?: string[];
  };
  localSettings.servers = [...(cluster.pages ?? []), ...(cluster.direct ?? [])];
  return { isInviteOnly: cluster.guests === "no", chatName: cluster.chat, hasEmail: cluster.email === true };
}
