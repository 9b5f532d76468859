// Connects the app to notifications: shows them, handles clicks on them, and renews the push subscription.

import { useEffect, useRef, useState } from "preact/hooks";
import { type NotificationTarget, take_target } from "../service-worker/notification-data";
import type { Action, Snapshot } from "../types";
import type { ChatSession } from "./chat-session";
import { clearNotifications, notify, shouldOfferNotifications } from "./notifications";
import { syncPush } from "./push";
import { isInstalled } from "./util/home-screen";
import { totalMentions } from "./util/unread-counts";

/** `go` closes any dialog and performs an action. Returns whether to show the offer to enable notifications. */
export function useNotifications(session: ChatSession, snapshot: Snapshot, go: (action: Action) => void) {
  const { push, active, conversations } = snapshot;
  const [hasReason, setReason] = useState(false);
  const latestGo = useRef(go);
  latestGo.current = go;

  useEffect(() => {
    session.act("load_push_key");
    const open = (target: NotificationTarget | undefined) => {
      if (target?.message) latestGo.current({ open_message: target.message });
      else if (target?.go) latestGo.current({ open: target.go });
    };
    const onMessage = ({ data }: MessageEvent<NotificationTarget | "renew_push">) => {
      if (data === "renew_push") void syncPush(session);
      else void take_target().then(() => open(data));
    };
    void take_target().then(open);
    // Undefined where there are no service workers. See `service-worker/register.ts`.
    const workers = navigator.serviceWorker as ServiceWorkerContainer | undefined;
    workers?.addEventListener("message", onMessage);
    const stop = session.onNotification((message) => {
      notify(message, (conversationId) => latestGo.current({ open: conversationId }));
      setReason(true);
    });
    return () => {
      workers?.removeEventListener("message", onMessage);
      stop();
    };
  }, [session]);

  useEffect(() => void syncPush(session), [session, push.key, push.account]);

  useEffect(() => {
    const clear = () => active && document.hasFocus() && clearNotifications(active.id);
    clear();
    addEventListener("focus", clear);
    return () => removeEventListener("focus", clear);
  }, [JSON.stringify(active?.id)]);

  // On a phone the app is rarely open when a message arrives, so a waiting message counts as a reason too.
  const isAddressed = totalMentions(conversations) > 0 || (active !== null && "person" in active.id);
  const wouldPush = push.key !== null && (isInstalled() || (isAddressed && navigator.maxTouchPoints > 0));
  const isWanted = wouldPush || active?.notifies_all === true;
  useEffect(() => {
    if (isWanted) setReason(true);
  }, [isWanted]);

  return hasReason && shouldOfferNotifications();
}
