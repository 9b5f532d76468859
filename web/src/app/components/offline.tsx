// Whether there is a server, for the components that need one.

import { createContext, type JSX } from "preact";
import { useContext } from "preact/hooks";

import { t } from "../../i18n";

export const IsConnected = createContext(false);

/** For a page that covers the conversation's banner. The style sheet delays it beyond a failover. */
export function OfflineNote(): JSX.Element | null {
  return useContext(IsConnected) ? null : (
    <p class="banner offline-note" role="status">
      {t("offline-page")}
    </p>
  );
}
