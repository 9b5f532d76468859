// How the page calls somebody who looks elsewhere: title, icon, notification, sound.

import type { Called } from "../service-worker/notification-data";
import type { ChatNotification, ConversationId } from "../types";
import { linkTo, linkToPerson } from "./util/links";
import { countOf } from "./util/unread-counts";
import { own } from "./local-settings";
import { keyOf } from "./chat-session";

/** Time between two notifications, as in the terminal. */
const APART_MS = 2000;
/** Most letters of a text in a notification. */
const LETTERS = 200;

/** Shows in the window's title and icon how many lines call. */
export function showCalls(calls: number, where: string, chat: string | null): void {
  document.title = `${calls ? `(${countOf(calls)}) ` : ""}${where ? `${where} · ` : ""}${chat ?? "chatty"}`;
  const icon = document.querySelector<HTMLLinkElement>('link[rel="icon"]');
  const wanted = calls ? "/icon-calls.svg" : "/icon.svg";
  if (icon && icon.getAttribute("href") !== wanted) icon.setAttribute("href", wanted);
  // On the icon of the installed page.
  if ("setAppBadge" in navigator) navigator.setAppBadge(calls).catch(() => undefined);
}

export const canNotify = () => "Notification" in window && Notification.permission !== "denied";

export const mayNotify = () =>
  "Notification" in window && Notification.permission === "granted" && !own.isQuiet;

/** Whether the person was never asked. */
export const isToBeAsked = () =>
  "Notification" in window && Notification.permission === "default" && !own.isAsked;

/** Asks whether the page may notify. Only after a click: browsers hold it against a page that asks unasked. */
export async function askToNotify(): Promise<boolean> {
  own.isAsked = true;
  return "Notification" in window && (await Notification.requestPermission()) === "granted";
}

let last = -APART_MS;

/** Calls, once in two seconds. `go` leads there when the notification is clicked. */
export function call(call: ChatNotification, go: (conv: ConversationId) => void): void {
  const isToNotify = mayNotify() && !(document.visibilityState === "visible" && document.hasFocus());
  const now = performance.now();
  if ((!isToNotify && !own.hasSound) || now - last < APART_MS) return;
  last = now;
  if (own.hasSound) ring();
  if (!isToNotify) return;
  const title = "room" in call.conversation ? `${call.author} in ${call.name}` : call.author;
  const options = {
    body: call.text.slice(0, LETTERS),
    tag: keyOf(call.conversation),
    // Otherwise it silently replaces the notification before, if that is still there.
    renotify: true,
    icon: "/icon-192.png",
  };
  try {
    const notification = new Notification(title, options);
    notification.onclick = () => {
      window.focus();
      notification.close();
      go(call.conversation);
    };
  } catch {
    // On Android only the service worker can notify. On a click it tells the session, or opens a page.
    const link = "room" in call.conversation ? linkTo(call.name) : linkToPerson(call.conversation.person);
    const data: Called = { go: call.conversation, link };
    void navigator.serviceWorker.ready.then((worker) => worker.showNotification(title, { ...options, data }));
  }
}

let audio: AudioContext | undefined;

/** Two short notes. */
export function ring(): void {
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
