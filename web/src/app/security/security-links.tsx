// The part of "My account" that says how the user logs in, and leads to the dialogs that change it.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import { ProviderButton } from "../auth/provider-button";
import type { ChatSession } from "../chat-session";
import { useNavigation } from "../navigation";
import type { DialogName } from "../routing/route";

export function SecurityLinks({ session }: { session: ChatSession }) {
  const { openDialog } = useNavigation();
  const { status } = session.accountState().security;
  const [wasGuest] = useState(() => session.accountState().is_guest);
  const lacksFactor = status?.has_password && status.requires_second_factor && !status.has_second_factor;
  // The session in which a guest registers goes on, but would end at the next reconnection, even during a setup.
  useEffect(() => {
    if (wasGuest && lacksFactor) session.requireFactor();
  }, [lacksFactor]);
  // Older servers have none of this.
  if (!status) return null;
  const { provider, is_linked: isLinked, has_password: hasPassword } = status;
  const opener = (kind: DialogName, label: string) => (
    <button class="secondary" aria-haspopup="dialog" onClick={() => openDialog({ kind })}>
      {label}
    </button>
  );
  return (
    <>
      <div class="button-row">
        {opener("approve", t("approving-title"))}
        {hasPassword && opener("second_factor", t("factor-title"))}
        {(hasPassword || isLinked) && opener("app_passwords", t("apps-title"))}
      </div>
      {provider !== null &&
        (isLinked ? (
          <p>{t("signin-linked", { provider })}</p>
        ) : (
          <ProviderButton {...{ provider, session }} purpose="link" variant="secondary" />
        ))}
    </>
  );
}
