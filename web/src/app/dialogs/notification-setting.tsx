// The switch for this browser's notifications, with their current state or the reason why they don't work.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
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
  if (needsHomeScreen())
    return <button onClick={explainHomeScreen}>{t("notify-set-up-notifications")}</button>;
  const isOn = isNotifyingEnabled();
  const toggle = async () => {
    localSettings.hasDisabledNotifications = isOn;
    if (!isOn) await askToNotify();
    setToggles((count) => count + 1);
  };
  return (
    <>
      <Switch isOn={isOn} isOff={!canNotify()} name={t("notify-switch")} toggle={() => void toggle()} />
      <p role="status">{isOn ? describePush(push, browserWorks) : describeObstacle()}</p>
      {isOn && push.status === "done" && (
        <button disabled={push.test === "pending"} onClick={() => session.act("test_push")}>
          {t("notify-send-a-test-notification")}
        </button>
      )}
      {isOn && push.test !== "idle" && <p role="status">{describeTest(push)}</p>}
    </>
  );
}

/** Why notifications can't be turned on, if they can't. */
function describeObstacle(): string {
  if (!isSecureContext) return t("notify-needs-https");
  if (!("Notification" in window))
    return isIos() ? t("notify-needs-newer-ios") : t("notify-browser-cant-show-notifications");
  if (canNotify()) return "";
  return isIos() ? t("notify-blocked-ios") : t("notify-blocked");
}

function describePush({ status }: PushState, browserWorks: boolean): string {
  if (!supportsPush()) return t("notify-no-push");
  if (typeof status === "object") return t("notify-push-failed", { reason: status.failed });
  if (!browserWorks) return t("notify-no-push-service");
  return status === "done" ? t("notify-push-works") : t("notify-setting-up");
}

function describeTest({ test }: PushState): string {
  if (typeof test === "object") return t("notify-test-failed", { reason: test.failed });
  if (test === "pending") return t("notify-sending");
  return t("notify-test-accepted");
}
