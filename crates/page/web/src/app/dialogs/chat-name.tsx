// The dialog in which the owner names the chat.

import { useState } from "preact/hooks";
import { Settle } from "../components/request-form";
import { Sheet } from "../components/dialog";
import type { Talk } from "../chat-session";

interface Props {
  talk: Talk;
  /** The current name, if there is one. */
  name: string | null;
  onClose: () => void;
}

export function ChatNameSheet({ talk, name, onClose }: Props) {
  const [typed, setTyped] = useState(name ?? "");
  const [title] = useState(name === null ? "Name your chat" : "Rename the chat");
  return (
    <Sheet name={title} look="middle" onClose={onClose}>
      <h2>{title}</h2>
      <p>Everyone sees this name in the sidebar and on invitations. You can change it later.</p>
      <Settle talk={talk} does="Save name" affair={() => ({ set_chat_name: typed })} onDone={onClose}>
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
      </Settle>
    </Sheet>
  );
}
