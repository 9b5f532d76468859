// The switch for this browser's notifications, with their current state or the reason why they don't work.

import { useEffect, useState } from "preact/hooks";
import type { PushState } from "../../types";
import type { ChatSession } from "../chat-session";
import { localSettings } from "../local-settings";
import { askToNotify, canNotify, isNotifyingEnabled } from "../notifications";
import { supportsPush, syncPush } from "../push";
import { isIos, needsHomeScreen } from "../util/home-screen";
import { Switch } from "../components/card";

interface Props {
  session: ChatSession;
  push: PushState;
  explainHomeScreen: () => void;
}

export function NotificationSetting({ session, push, explainHomeScreen }: Props) {
  const [toggles, setToggles] = useState(0);
  const [browserWorks, setBrowserWorks] = useState(true);
  useEffect(() => void syncPush(session).then(setBrowserWorks), [session, toggles, push.key]);
  if (needsHomeScreen()) return <button onClick={explainHomeScreen}>Set up notifications…</button>;
  const isOn = isNotifyingEnabled();
  const toggle = async () => {
    localSettings.hasDisabledNotifications = isOn;
    if (!isOn) await askToNotify();
    setToggles((count) => count + 1);
  };
  return (
    <>
      <Switch
        isOn={isOn}
        isOff={!canNotify()}
        name="Notify me of mentions and direct messages"
        toggle={() => void toggle()}
      />
      <p role="status">{isOn ? describePush(push, browserWorks) : describeObstacle()}</p>
      {isOn && push.status === "done" && (
        <button disabled={push.test === "pending"} onClick={() => session.act("test_push")}>
          Send a test notification
        </button>
      )}
      {isOn && push.test !== "idle" && <p role="status">{describeTest(push)}</p>}
    </>
  );
}

/** Why notifications can't be turned on, if they can't. */
function describeObstacle(): string {
  if (!isSecureContext)
    return "Notifications need HTTPS. Ask the owner of this chat for an https:// address.";
  if (!("Notification" in window))
    return isIos() ? "Notifications need iOS 16.4 or later." : "This browser can't show notifications.";
  if (canNotify()) return "";
  return `Notifications are blocked. Allow them in ${isIos() ? "the Settings app" : "your browser's settings for this site"}.`;
}

function describePush({ status }: PushState, browserWorks: boolean): string {
  const limited = "Only while chatty is open";
  if (!supportsPush()) return `${limited}: this browser has no push notifications.`;
  if (typeof status === "object") return `${limited}: ${status.failed}.`;
  if (!browserWorks) return `${limited}: the browser's push service is unavailable, as in a private window.`;
  return status === "done" ? "Also while chatty is closed." : "Setting up…";
}

function describeTest({ test }: PushState): string {
  if (typeof test === "object") return `The test failed: ${test.failed}.`;
  if (test === "pending") return "Sending…";
  return "The push service accepted it. If nothing appears, check this device's notification settings.";
}
