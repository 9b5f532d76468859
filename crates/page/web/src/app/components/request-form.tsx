// A form for something that a server has to agree to. It stays open until one has, and says why one has not.

import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { AccountAction } from "../../types";
import type { ChatSession } from "../chat-session";

interface Props {
  session: ChatSession;
  /** What is sent; null: something is missing. */
  request: () => AccountAction | null;
  /** What the button says. */
  submitLabel: string;
  onDone?: () => void;
  children?: ComponentChildren;
}

export function RequestForm({ session, request, submitLabel, onDone, children }: Props) {
  const [isSent, setSent] = useState(false);
  const outcome = isSent ? session.accountState().status : "idle";
  const done = useRef(onDone);
  done.current = onDone;
  useEffect(() => {
    if (outcome !== "done") return;
    setSent(false);
    done.current?.();
  }, [outcome]);
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        const wanted = request();
        if (!wanted || outcome === "pending") return;
        setSent(true);
        session.act({ account: wanted });
      }}
    >
      {children}
      <button class="strong" aria-disabled={outcome === "pending"}>
        {outcome === "pending" ? "Please wait…" : submitLabel}
      </button>
      {typeof outcome === "object" && (
        <p class="warm" role="alert">
          {outcome.failed}
        </p>
      )}
    </form>
  );
}

/** A field with its name above it. */
export function Field({
  name,
  type = "text",
  value,
  set,
  fill = "off",
  isFirst = false,
}: {
  name: string;
  type?: "text" | "password";
  value: string;
  set: (value: string) => void;
  /** What a browser may fill in. */
  fill?: string;
  /** Whether this field has the focus when the form opens. */
  isFirst?: boolean;
}) {
  const how = {
    value,
    onInput: (event: { currentTarget: HTMLInputElement }) => set(event.currentTarget.value),
    autocomplete: fill,
    autofocus: isFirst,
    autocapitalize: "off",
    spellcheck: false,
  } as const;
  return (
    <label>
      <small>{name}</small>
      {type === "password" ? <input type="password" {...how} /> : <input {...how} />}
    </label>
  );
}
