// The owner's button that creates a password reset link.

import { createPortal } from "preact";
import { useState } from "preact/hooks";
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
        label="Reset password…"
        title={`Reset the password of ${nick}?`}
        action="Create reset link"
        onConfirm={() => {
          session.act({ account: { create_reset_link: account } });
          setShown(true);
        }}
      >
        Whoever opens the link chooses a new password and takes over the account, and all its devices are
        logged out. <bdi>{nick}</bdi> will see that you made the link. Any earlier reset link stops working.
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
  const link = webLinkOf(links) ?? links[0];
  // Outside the parent dialog, so that its styles don't apply.
  return createPortal(
    <Dialog name="Password reset link" variant="centered invite" onClose={onClose}>
      <h2>Password reset link</h2>
      {link !== undefined ? (
        <>
          <p>
            Send this link to <bdi>{nick}</bdi> privately. It works once, for a day.
          </p>
          <CopyLink link={link} label="Reset link" />
        </>
      ) : typeof status === "object" ? (
        <p class="warning" role="alert">
          {status.failed}
        </p>
      ) : (
        <p>Creating link…</p>
      )}
    </Dialog>,
    document.body,
  );
}
