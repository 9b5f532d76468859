// The dialog in which the owner names the chat.

import { useState } from "preact/hooks";
import { RequestForm } from "../components/request-form";
import { Dialog } from "../components/dialog";
import type { ChatSession } from "../chat-session";

interface Props {
  session: ChatSession;
  /** The current name, if there is one. */
  name: string | null;
  onClose: () => void;
}

export function ChatNameDialog({ session, name, onClose }: Props) {
  const [typed, setTyped] = useState(name ?? "");
  const [title] = useState(name === null ? "Name your chat" : "Rename the chat");
  return (
    <Dialog name={title} variant="centered" onClose={onClose}>
      <h2>{title}</h2>
      <p>Everyone sees this name in the sidebar and on invitations. You can change it later.</p>
      <RequestForm
        session={session}
        submitLabel="Save name"
        request={() => ({ set_chat_name: typed })}
        onDone={onClose}
      >
        <label>
          <small>Chat name</small>
          <input
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
            maxLength={64}
            autocomplete="off"
            autofocus
          />
        </label>
      </RequestForm>
    </Dialog>
  );
}
