// Web Push: keeps this browser's subscription in step with the user's settings, and sends it to the servers.

import type { ChatSession } from "./chat-session";
import { localSettings } from "./local-settings";
import { isNotifyingEnabled } from "./notifications";

/** How long a logout waits for the browser's push service. */
const LOGOUT_WAIT_MS = 2000;

export const supportsPush = () => "serviceWorker" in navigator && "PushManager" in window;

const toHex = (bytes: ArrayBuffer | null) =>
  Array.from(new Uint8Array(bytes ?? new ArrayBuffer(0)), (byte) => byte.toString(16).padStart(2, "0")).join(
    "",
  );
const fromHex = (hex: string) => Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));

/**
 * Subscribes if notifications are on, and otherwise unsubscribes. It never asks for permission, and repeating it is
 * harmless. Resolves to false if the browser failed.
 */
export async function syncPush(session: ChatSession): Promise<boolean> {
  if (!supportsPush()) return true;
  try {
    const { pushManager } = await navigator.serviceWorker.ready;
    // All tabs share the subscription.
    await navigator.locks.request("chatty push", () =>
      isNotifyingEnabled() ? subscribe(session, pushManager) : unsubscribe(session, pushManager),
    );
    return true;
  } catch {
    return false;
  }
}

async function subscribe(session: ChatSession, manager: PushManager): Promise<void> {
  const { key, account } = session.show({ count: 0, last: null }).push;
  if (key === null || account === null) return;
  // Another account's messages must stop arriving, and a subscription only works with the key that it was made for.
  const owner = `${account} ${key}`;
  if (localSettings.pushOwner !== owner) await unsubscribe(session, manager);
  localSettings.pushOwner = owner;
  // This returns the existing subscription, if there is one.
  const subscription = await manager.subscribe({ userVisibleOnly: true, applicationServerKey: fromHex(key) });
  const [p256dh, auth] = [toHex(subscription.getKey("p256dh")), toHex(subscription.getKey("auth"))];
  session.act({ subscribe_push: [subscription.endpoint, p256dh, auth] });
}

/** If no server gets the request, the push service tells them with the next push. */
async function unsubscribe(session: ChatSession, manager: PushManager): Promise<void> {
  const subscription = await manager.getSubscription();
  if (subscription === null) return;
  session.act({ unsubscribe_push: subscription.endpoint });
  await subscription.unsubscribe();
}

/** Unsubscribes and removes the account's notifications, before a logout. */
export async function endPush(session: ChatSession): Promise<void> {
  if (!supportsPush()) return;
  const end = async () => {
    const registration = await navigator.serviceWorker.getRegistration();
    if (!registration) return;
    for (const notification of await registration.getNotifications()) notification.close();
    await unsubscribe(session, registration.pushManager);
  };
  await Promise.race([end().catch(() => undefined), new Promise((done) => setTimeout(done, LOGOUT_WAIT_MS))]);
}
