// Protects guests from losing their account, which exists only in this browser's storage.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import { localSettings } from "../local-settings";

/** How long "Not now" lasts. Safari deletes a site's storage after seven days without a visit. */
const SNOOZE_MS = 3 * 86_400_000;

/** Asks the browser not to evict this site's storage. It may ask the user, and it may refuse. */
export function requestPersistentStorage(): void {
  // The API is missing outside secure contexts.
  if ("storage" in navigator) navigator.storage.persist().catch(() => undefined);
}

/** Shown to a guest after their first message, or as soon as they own the chat. */
export function PasswordReminder({ isOwner, onAccept }: { isOwner: boolean; onAccept: () => void }) {
  const [isSnoozed, setSnoozed] = useState(() => Date.now() - localSettings.passwordSnoozedAt < SNOOZE_MS);
  useEffect(requestPersistentStorage, []);
  if (isSnoozed) return null;
  return (
    <section class="banner password-reminder" aria-label={t("login-password-reminder")}>
      <p role="status">{isOwner ? t("login-reminder-owner") : t("login-reminder")}</p>
      <button class="primary" onClick={onAccept}>
        {t("app-set-a-password")}
      </button>
      <button
        class="subtle"
        onClick={() => {
          localSettings.passwordSnoozedAt = Date.now();
          setSnoozed(true);
        }}
      >
        {t("login-not-now")}
      </button>
    </section>
  );
}
