// The owner's button that lets others use the name of a guest who doesn't come back.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import { ConfirmButton } from "../components/confirm";
import type { ChatSession } from "../chat-session";

interface Props {
  session: ChatSession;
  account: string;
  nick: string;
  /** If this is given, the button waits for the result and shows an error itself. */
  onDone?: () => void;
}

export function ReleaseName({ session, account, nick, onDone }: Props) {
  const [isSent, setSent] = useState(false);
  const status = isSent && onDone ? session.accountState().status : "idle";
  useEffect(() => {
    if (status === "done") onDone?.();
  }, [status]);
  const release = () => {
    setSent(true);
    session.act({ account: { release_name: account } });
  };
  return (
    <>
      <ConfirmButton
        title={t("admin-release-question", { nick })}
        action={t("admin-release-name")}
        onConfirm={release}
      >
        {t("admin-release-effect")}
      </ConfirmButton>
      {typeof status === "object" && (
        <p class="warning" role="alert">
          {status.failed}
        </p>
      )}
    </>
  );
}
