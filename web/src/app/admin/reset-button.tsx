// The owner's button that creates a password reset link.

import { createPortal } from "preact";
import { useState } from "preact/hooks";
import { t, tx } from "../../i18n";
import type { ChatSession } from "../chat-session";
import { ConfirmButton } from "../components/confirm";
import { Dialog } from "../components/dialog";
import { CopyLink } from "../dialogs/invite";
import { webLinkOf } from "../util/links";

/** Asks for confirmation, makes a reset link for a user, and shows it. For the owner. */
export function ResetButton({
  session,
  account,
  nick,
}: {
  session: ChatSession;
  account: string;
  nick: string;
}) {
  const [isShown, setShown] = useState(false);
  return (
    <>
      <ConfirmButton
        label={t("reset-button")}
        title={t("reset-question", { nick })}
        action={t("reset-create-reset-link")}
        onConfirm={() => {
          session.act({ account: { create_reset_link: account } });
          setShown(true);
        }}
      >
        {tx("reset-effect", { nick: <bdi>{nick}</bdi> })}
      </ConfirmButton>
      {isShown && <CreatedLink session={session} nick={nick} onClose={() => setShown(false)} />}
    </>
  );
}

function CreatedLink({
  session,
  nick,
  onClose,
}: {
  session: ChatSession;
  nick: string;
  onClose: () => void;
}) {
  const { reset_links: links, status } = session.accountState();
  const link = webLinkOf(links, session.liveOrigin()) ?? links[0];
  // Outside the parent dialog, so that its styles don't apply.
  return createPortal(
    <Dialog name={t("reset-link-title")} variant="centered invite" onClose={onClose}>
      <h2>{t("reset-link-title")}</h2>
      {link !== undefined ? (
        <>
          <p>{tx("reset-send-link", { nick: <bdi>{nick}</bdi> })}</p>
          <CopyLink link={link} label={t("reset-link-label")} />
        </>
      ) : typeof status === "object" ? (
        <p class="warning" role="alert">
          {status.failed}
        </p>
      ) : (
        <p>{t("reset-creating-link")}</p>
      )}
    </Dialog>,
    document.body,
  );
}
