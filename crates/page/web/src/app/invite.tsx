// A link that lets people in.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { ActiveConversation } from "../types";
import { pageOf } from "./links";
import { Field, Settle } from "./settle";
import { Sheet } from "./sheet";
import type { Talk } from "./talk";

interface Props {
  talk: Talk;
  /** Into that room; null: into the cluster alone. */
  into: Pick<ActiveConversation, "id" | "name"> | null;
  onClose: () => void;
}

export function InviteSheet({ talk, into, onClose }: Props) {
  const [typed, setTyped] = useState("5");
  const people = Math.max(1, Math.trunc(Number(typed)) || 1);
  const [isMade, setMade] = useState(false);
  const link = isMade ? pageOf(talk.affairs().links) : undefined;
  const room = into && "room" in into.id ? into.id.room : null;
  return (
    <Sheet name="Invite people" look="middle" onClose={onClose}>
      <h2>
        Invite people{" "}
        {into && (
          <>
            to <bdi>{into.name}</bdi>
          </>
        )}
      </h2>
      {link ? (
        <>
          <p>
            Whoever opens this link within a week comes in,{" "}
            {people === 1 ? "one person" : `${String(people)} people`} in all.
          </p>
          <Copy link={link} />
        </>
      ) : (
        <Settle
          talk={talk}
          does="Make a link"
          affair={() => ({ invite: [room, people] })}
          onDone={() => setMade(true)}
        >
          <Field name="For how many people?" value={typed} set={setTyped} />
        </Settle>
      )}
    </Sheet>
  );
}

/** A link, to be copied by a click or by hand. */
function Copy({ link }: { link: string }) {
  const [isCopied, setCopied] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => field.current?.select(), []);
  return (
    <>
      <input
        aria-label="The link"
        value={link}
        readOnly
        ref={field}
        onFocus={(event) => event.currentTarget.select()}
      />
      <button
        class="strong"
        onClick={() => void navigator.clipboard.writeText(link).then(() => setCopied(true))}
      >
        {isCopied ? "It is copied" : "Copy it"}
      </button>
    </>
  );
}
