// The buttons that delete an account after a confirmation: the user's own, or as the owner someone else's.

import { useState } from "preact/hooks";
import { Confirm } from "../components/confirm";
import type { ChatSession } from "../chat-session";

interface Props {
  session: ChatSession;
  /** Whose account. By default the user's own. */
  user?: { account: string; nick: string };
  onSent?: () => void;
}

export function DeleteAccount({ session, user, onSent }: Props) {
  const [isAsking, setAsking] = useState(false);
  const [messages, setMessages] = useState(false);
  const openConfirmation = () => {
    setMessages(false);
    setAsking(true);
  };
  const confirm = () => {
    session.act({ account: { delete_account: { account: user?.account ?? null, messages } } });
    onSent?.();
  };
  return (
    <>
      <button
        type="button"
        class={user ? "warning" : "link"}
        aria-haspopup="dialog"
        onClick={openConfirmation}
      >
        {user ? "Delete account…" : "Delete my account…"}
      </button>
      {isAsking && (
        <Confirm
          title={user ? `Delete the account ${user.nick}?` : "Delete your account?"}
          action="Delete account"
          onConfirm={confirm}
          onClose={() => setAsking(false)}
        >
          {user
            ? "They are logged out everywhere and leave all rooms, and anyone can take their name."
            : "You are logged out everywhere and leave all rooms, and anyone can take your name."}{" "}
          You can't undo this.
          <label class="check">
            <input
              type="checkbox"
              checked={messages}
              onChange={(event) => setMessages(event.currentTarget.checked)}
            />
            Also delete all {user ? "their" : "my"} messages and reactions
          </label>
        </Confirm>
      )}
    </>
  );
}

/** The part of the "My account" dialog. On success the session ends, so it only shows waiting and errors. */
export function DeleteOwnAccount({ session }: { session: ChatSession }) {
  const [isSent, setSent] = useState(false);
  const { is_owner: isOwner, status } = session.accountState();
  if (isOwner) return <small>To delete your account, first transfer ownership of this chat.</small>;
  return (
    <>
      <DeleteAccount session={session} onSent={() => setSent(true)} />
      {isSent && status === "pending" && <p role="status">Deleting your account…</p>}
      {isSent && typeof status === "object" && (
        <p class="warning" role="alert">
          {status.failed}
        </p>
      )}
    </>
  );
}
