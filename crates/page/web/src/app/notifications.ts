// How the page calls somebody who looks elsewhere: title, icon, notification, sound.

import type { NotificationData } from "../service-worker/notification-data";
import type { ChatNotification, ConversationId } from "../types";
import { linkTo, linkToPerson } from "./util/links";
import { formatCount } from "./util/unread-counts";
import { localSettings } from "./local-settings";
import { conversationKey } from "./chat-session";

/** Time between two notifications, as in the terminal. */
const MIN_INTERVAL_MS = 2000;
/** Most letters of a text in a notification. */
const BODY_LENGTH_MAX = 200;

/** Shows in the window's title and icon how many lines call. */
export function showMentionCount(mentions: number, where: string, chat: string | null): void {
  document.title = `${mentions ? `(${formatCount(mentions)}) ` : ""}${where ? `${where} · ` : ""}${chat ?? "chatty"}`;
  const icon = document.querySelector<HTMLLinkElement>('link[rel="icon"]');
  const wanted = mentions ? "/icon-calls.svg" : "/icon.svg";
  if (icon && icon.getAttribute("href") !== wanted) icon.setAttribute("href", wanted);
  // On the icon of the installed page.
  if ("setAppBadge" in navigator) navigator.setAppBadge(mentions).catch(() => undefined);
}

export const canNotify = () => "Notification" in window && Notification.permission !== "denied";

export const mayNotify = () =>
  "Notification" in window &&
  Notification.permission === "granted" &&
  !localSettings.hasDisabledNotifications;

/** Whether the person was never asked. */
export const shouldOfferNotifications = () =>
  "Notification" in window && Notification.permission === "default" && !localSettings.wasAskedToNotify;

/** Asks whether the page may notify. Only after a click: browsers hold it against a page that asks unasked. */
export async function askToNotify(): Promise<boolean> {
  localSettings.wasAskedToNotify = true;
  return "Notification" in window && (await Notification.requestPermission()) === "granted";
}

let last = -MIN_INTERVAL_MS;

/** Calls, once in two seconds. `go` leads there when the notification is clicked. */
export function notify(message: ChatNotification, go: (conversationId: ConversationId) => void): void {
  const shouldNotify = mayNotify() && !(document.visibilityState === "visible" && document.hasFocus());
  const now = performance.now();
  if ((!shouldNotify && !localSettings.hasSound) || now - last < MIN_INTERVAL_MS) return;
  last = now;
  if (localSettings.hasSound) playSound();
  if (!shouldNotify) return;
  const title = "room" in message.conversation ? `${message.author} in ${message.name}` : message.author;
  const options = {
    body: message.text.slice(0, BODY_LENGTH_MAX),
    tag: conversationKey(message.conversation),
    // Otherwise it silently replaces the notification before, if that is still there.
    renotify: true,
    icon: "/icon-192.png",
  };
  try {
    const notification = new Notification(title, options);
    notification.onclick = () => {
      window.focus();
      notification.close();
      go(message.conversation);
    };
  } catch {
    // On Android only the service worker can notify. On a click it tells the session, or opens a page.
    const link =
      "room" in message.conversation ? linkTo(message.name) : linkToPerson(message.conversation.person);
    const data: NotificationData = { go: message.conversation, link };
    void navigator.serviceWorker.ready.then((worker) => worker.showNotification(title, { ...options, data }));
  }
}

let audio: AudioContext | undefined;

/** Two short notes. */
export function playSound(): void {
  // Browsers let a page sound only after a click. Notes from before would wait for it, and all sound at once.
  if (audio?.state === "suspended") {
    void audio.close();
    audio = undefined;
  }
  audio ??= new AudioContext();
  void audio.resume();
  for (const [nth, pitch] of [587, 880].entries()) {
    const at = audio.currentTime + nth * 0.09;
    const tone = audio.createOscillator();
    const volume = audio.createGain();
    tone.frequency.value = pitch;
    volume.gain.setValueAtTime(0.0001, at);
    volume.gain.exponentialRampToValueAtTime(0.12, at + 0.01);
    volume.gain.exponentialRampToValueAtTime(0.0001, at + 0.22);
    tone.connect(volume).connect(audio.destination);
    tone.start(at);
    tone.stop(at + 0.25);
  }
}
