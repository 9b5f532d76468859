// The button that leads to the single sign-on provider, unless that is down.

import { t } from "../../i18n";
import type { ChatSession } from "../chat-session";
import { useTask } from "../people/use-task";
import { type Purpose, startTrip } from "./provider";

interface Props {
  /** The provider's name. */
  provider: string;
  purpose: Purpose;
  /** The session to save first. */
  session?: ChatSession;
  variant?: string;
}

export function ProviderButton({ provider, purpose, session, variant = "primary" }: Props) {
  const { run, isRunning, alert } = useTask();
  const go = async () => {
    const url = await startTrip(purpose);
    if (url === null)
      throw new Error(t(purpose === "login" ? "signin-down-use-approval" : "signin-down", { provider }));
    if (session && !(await session.save())) throw new Error(t("signin-needs-storage"));
    location.assign(url);
  };
  return (
    <>
      <button type="button" class={variant} aria-disabled={isRunning} onClick={() => run(go)}>
        {t(purpose === "link" ? "signin-link-to" : "signin-with", { provider })}
      </button>
      {alert}
    </>
  );
}
