// Notifications for mentions and direct messages: tab title, favicon, system notification and sound.

import { t } from "../i18n";
import {
  type MessageNotification,
  as_urgent,
  conversation_of,
  show_notification,
} from "../service-worker/notification-data";
import type { Action, ChatNotification, ConversationId } from "../types";
import type { NamedNotification } from "./people/notification-names";
import { needsHomeScreen } from "./util/home-screen";
import { linkTo, linkToMessage, linkToPerson } from "./util/links";
import { formatCount } from "./util/unread-counts";
import { localSettings } from "./local-settings";
import { conversationKey } from "./chat-session";

/** The minimum time between two sounds, and between one conversation's notifications, as in the terminal client. */
const MIN_INTERVAL_MS = 2000;
/** The most characters of a message that a notification shows. */
const BODY_LENGTH_MAX = 200;

/** Shows the number of unread mentions in the tab's title and favicon. */
export function showMentionCount(mentions: number, where: string, chat: string | null): void {
  document.title = titleOf(mentions, where, chat);
  const icon = document.querySelector<HTMLLinkElement>('link[rel="icon"]');
  const wanted = mentions ? "/icon-calls.svg" : "/icon.svg";
  if (icon && icon.getAttribute("href") !== wanted) icon.setAttribute("href", wanted);
  // The icon badge of the installed app.
  if ("setAppBadge" in navigator) navigator.setAppBadge(mentions).catch(() => undefined);
}

export const canNotify = () => "Notification" in window && Notification.permission !== "denied";

export const isNotifyingEnabled = () =>
  "Notification" in window &&
  Notification.permission === "granted" &&
  !localSettings.hasDisabledNotifications;

/** Whether the user has never been asked about notifications. */
export const shouldOfferNotifications = () =>
  !localSettings.wasAskedToNotify &&
  (needsHomeScreen() || ("Notification" in window && Notification.permission === "default"));

/** Requests permission to notify. Call it only after a click: browsers penalize unprompted requests. */
export async function askToNotify(): Promise<boolean> {
  localSettings.wasAskedToNotify = true;
  return "Notification" in window && (await Notification.requestPermission()) === "granted";
}

/** When each conversation last notified, if that was within `MIN_INTERVAL_MS`. */
const recent = new Map<string, number>();

/** The action that shows a notification's message. */
export const openingOf = ({ link, conversation }: ChatNotification): Action =>
  link === null ? { open: conversation } : { open_message: link };

/** Notifies the user, unless the conversation has just done so. A click on the notification calls `go`. */
export function notify(message: NamedNotification, go: (action: Action) => void): void {
  const { conversation, is_urgent: isUrgent } = message;
  // The session reports no message that the user is looking at.
  const shouldNotify = isNotifyingEnabled();
  const now = performance.now();
  for (const [key, time] of recent) if (now - time >= MIN_INTERVAL_MS) recent.delete(key);
  const tag = conversationKey(conversation);
  if ((!shouldNotify && !localSettings.hasSound) || (!isUrgent && recent.has(tag))) return;
  if (localSettings.hasSound && (isUrgent || recent.size === 0)) playSound();
  recent.set(tag, now);
  if (!shouldNotify) return;
  // A room that the user can no longer read has no name.
  const hasRoom = "room" in conversation && message.name !== "";
  const sender = hasRoom ? t("push-title", { author: message.author, room: message.name }) : message.author;
  const title = isUrgent ? t("push-urgent", { title: sender }) : sender;
  const target =
    message.link === null
      ? {
          link:
            "room" in conversation
              ? linkTo(message.roomName ?? message.name)
              : linkToPerson(conversation.person),
        }
      : { link: linkToMessage(message.link), message: message.link };
  const plain: MessageNotification = {
    body: message.text.slice(0, BODY_LENGTH_MAX),
    tag,
    icon: "/icon-192.png",
    data: { go: conversation, ...target, time_ms: message.time_ms },
  };
  const options = isUrgent ? as_urgent(plain, message.round) : plain;
  // The service worker forwards a click to a tab, or opens a new one.
  const showInWorker = async () => show_notification(await navigator.serviceWorker.ready, title, options);
  // A push for the same message may follow, and the service worker only sees its own notifications.
  if ("serviceWorker" in navigator && navigator.serviceWorker.controller) {
    void showInWorker();
    return;
  }
  try {
    // Without `renotify`, it would silently replace an earlier notification with the same tag.
    const alerting = { ...options, renotify: true };
    const notification = new Notification(title, alerting);
    notification.onclick = () => {
      window.focus();
      notification.close();
      go(openingOf(message));
    };
  } catch {
    // On Android only the service worker can notify.
    void showInWorker();
  }
}

/** Removes the notifications of a conversation, or only the urgent ones. */
export function clearNotifications(conversationId: ConversationId, which: "all" | "urgent" = "all"): void {
  if (!isNotifyingEnabled() || !("serviceWorker" in navigator)) return;
  const key = conversationKey(conversationId);
  // Only an urgent notification has more in its tag than the conversation.
  const isCleared = (tag: string) => conversation_of(tag) === key && (which === "all" || tag !== key);
  void navigator.serviceWorker.ready
    .then((worker) => worker.getNotifications())
    .then((shown) => shown.filter(({ tag }) => isCleared(tag)))
    .then((shown) => shown.forEach((notification) => notification.close()));
}

let audio: AudioContext | undefined;

/** Plays short notes, given in hertz. */
export function playSound(notes = [587, 880]): void {
  // Browsers suspend audio until the first click. Discard queued notes, or they would all play at once.
  if (audio?.state === "suspended") {
    void audio.close();
    audio = undefined;
  }
  audio ??= new AudioContext();
  // It fails if the next sound discards this one first.
  audio.resume().catch(() => undefined);
  for (const [nth, pitch] of notes.entries()) {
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

/** The tab's title. */
export const titleOf = (mentions: number, where: string, chat: string | null): string =>
  `${mentions ? `(${formatCount(mentions)}) ` : ""}${where ? `${where} · ` : ""}${chat ?? "chatty"}`;
