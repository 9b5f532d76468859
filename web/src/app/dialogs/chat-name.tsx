// The dialog in which a new owner names the chat.

import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { CHAT_NAME_CHARS_MAX } from "../../limits";
import { RequestForm } from "../components/request-form";
import { Dialog } from "../components/dialog";
import type { ChatSession } from "../chat-session";

interface Props {
  session: ChatSession;
  onClose: () => void;
}

export function ChatNameDialog({ session, onClose }: Props) {
  const [typed, setTyped] = useState("");
  const title = t("admin-name-your-chat");
  return (
    <Dialog name={title} variant="centered" onClose={onClose}>
      <h2>{title}</h2>
      <p>{t("admin-chat-name-hint")}</p>
      <RequestForm
        session={session}
        submitLabel={t("admin-save-name")}
        request={() => ({ set_chat_name: typed })}
        onDone={onClose}
      >
        <label>
          <small>{t("admin-chat-name")}</small>
          <input
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
            maxLength={CHAT_NAME_CHARS_MAX}
            autocomplete="off"
            autofocus
          />
        </label>
      </RequestForm>
    </Dialog>
  );
}
