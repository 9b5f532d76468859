// Renews a single sign-on login before it expires: without a prompt in a quiet moment, or else with a banner.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { Renewal as RenewalState } from "../../types";
import type { ChatSession } from "../chat-session";
import { localSettings } from "../local-settings";
import { UNSTORED } from "../screen";
import { formatDateTime } from "../util/time-format";
import { startTrip } from "./provider";
import { ProviderButton } from "./provider-button";

/** How long the user must have done nothing. */
const IDLE_MS = 30_000;
/** The least time between two attempts of a browser, whatever became of the first. */
const RETRY_MS = 6 * 3_600_000;
const ACTIVITY = ["keydown", "input", "pointerdown", "pointermove", "wheel", "visibilitychange"];

/** Whether leaving the page would disturb nothing. A hidden tab stays: nobody would notice if it didn't come back. */
function isQuiet(session: ChatSession): boolean {
  const { connection, uploads } = session.show({ count: 0, last: null });
  return (
    !document.hidden &&
    connection === "connected" &&
    uploads.length === 0 &&
    !document.querySelector(`${UNSTORED}, dialog[open], .scrolled-up, .urgent-banner, progress`) &&
    [...document.querySelectorAll("textarea")].every((field) => !field.value) &&
    [...document.querySelectorAll<HTMLMediaElement>("audio, video")].every((media) => media.paused)
  );
}

const wasTried = (): boolean => Math.abs(Date.now() - localSettings.renewalTriedAt) < RETRY_MS;

/** Waits for a quiet moment in which the provider is reachable, and goes there. Returns a function that stops it. */
function renewWhenQuiet(session: ChatSession): () => void {
  let timer: ReturnType<typeof setInterval> | undefined;
  const attempt = async () => {
    const startedBy = timer;
    const canGo = () => timer === startedBy && !wasTried() && isQuiet(session);
    const url = canGo() ? await startTrip("silent") : null;
    if (url === null || !(await session.save()) || !canGo()) return;
    localSettings.renewalTriedAt = Date.now();
    location.assign(url);
  };
  const wait = () => {
    clearInterval(timer);
    // After a failure, the banner takes over.
    timer = setInterval(() => void attempt().catch(() => undefined), IDLE_MS);
  };
  wait();
  for (const event of ACTIVITY) addEventListener(event, wait, { capture: true, passive: true });
  return () => {
    for (const event of ACTIVITY) removeEventListener(event, wait, true);
    clearInterval(timer);
    timer = undefined;
  };
}

/** Rendered while a renewal is due. */
export function Renewal({ session, renewal }: { session: ChatSession; renewal: RenewalState }) {
  const { provider, by_ms: deadline, is_urgent: isUrgent } = renewal;
  const [dismissedAt, setDismissedAt] = useState(0);
  useEffect(() => renewWhenQuiet(session), [session]);
  if (!(isUrgent || wasTried()) || Date.now() - dismissedAt < RETRY_MS) return null;
  return (
    <div class="banner" role="status">
      <p>
        {deadline > Date.now()
          ? t("signin-renew-by", { time: formatDateTime(deadline) })
          : t("signin-renew-now")}
      </p>
      <ProviderButton {...{ provider, session }} purpose="renew" />
      <button class="subtle" onClick={() => setDismissedAt(Date.now())}>
        {t("login-not-now")}
      </button>
    </div>
  );
}
