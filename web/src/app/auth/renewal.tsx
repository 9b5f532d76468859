// Asks the user to renew a single sign-on login before it expires. Some providers don't send a browser back from a login
// without a prompt, so the app never goes there by itself.

import { useState } from "preact/hooks";
import { t } from "../../i18n";
import type { Renewal as RenewalState } from "../../types";
import type { ChatSession } from "../chat-session";
import { localSettings } from "../local-settings";
import { formatDateTime } from "../util/time-format";
import { ProviderButton } from "./provider-button";

const HOUR_MS = 3_600_000;

/** Rendered while a renewal is due. */
export function Renewal({ session, renewal }: { session: ChatSession; renewal: RenewalState }) {
  const { provider, by_ms: deadline, is_urgent: isUrgent } = renewal;
  const [snoozedAt, setSnoozedAt] = useState(localSettings.renewalSnoozedAt);
  if (Math.abs(Date.now() - snoozedAt) < (isUrgent ? 6 : 24) * HOUR_MS) return null;
  const snooze = () => {
    localSettings.renewalSnoozedAt = Date.now();
    setSnoozedAt(Date.now());
  };
  return (
    <div class="banner" role="status">
      <p>
        {deadline > Date.now()
          ? t("signin-renew-by", { time: formatDateTime(deadline) })
          : t("signin-renew-now")}
      </p>
      <ProviderButton {...{ provider, session }} purpose="renew" />
      <button class="subtle" onClick={snooze}>
        {t("login-not-now")}
      </button>
    </div>
  );
}
