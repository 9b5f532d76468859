// An imported identity in the owner's dialog, where it can be assigned to an account.

import { useState } from "preact/hooks";
import type { IdentitySummary, UserSummary } from "../../types";
import type { ChatSession } from "../chat-session";
import { Confirm, ConfirmButton } from "../components/confirm";
import { Field } from "../components/request-form";

interface Props {
  session: ChatSession;
  identity: IdentitySummary;
  users: UserSummary[];
}

const count = (rooms: number, kind: string) => `${String(rooms)} ${kind} ${rooms === 1 ? "room" : "rooms"}`;

export function IdentityRow({ session, identity, users }: Props) {
  const { id, name, source, source_id: sourceId, holder } = identity;
  // Never prefilled with the identity's name, because anyone can choose that name.
  const [typed, setTyped] = useState("");
  const [isUnknown, setUnknown] = useState(false);
  const [chosen, setChosen] = useState<UserSummary>();
  const rooms = `${count(identity.public_rooms, "public")} and ${count(identity.private_rooms, "private")}`;
  const assign = (account: string | null) => {
    setTyped("");
    session.act({ account: { assign_identity: [id, account] } });
  };
  const choose = (event: Event) => {
    event.preventDefault();
    const nick = typed.trim().replace(/^@/, "").toLowerCase();
    const user = users.find((user) => user.nick.toLowerCase() === nick);
    setUnknown(!user);
    setChosen(user);
  };
  return (
    <details class="identity">
      <summary>
        <bdi>{name}</bdi>
        <small>
          {identity.is_bot && "bot, "}
          {holder === null ? "unassigned" : `assigned to ${holder}`}
        </small>
      </summary>
      <div class="menu">
        <p>
          <bdi>{sourceId}</bdi> from <bdi>{source}</bdi>, in {rooms}.
        </p>
        <form onSubmit={choose}>
          <Field name="Nickname of the account to assign it to" value={typed} set={setTyped} />
          {isUnknown && (
            <p class="warning" role="alert">
              No user has that nickname. They must join this chat first.
            </p>
          )}
          <button class="primary" aria-haspopup="dialog">
            Assign…
          </button>
        </form>
        {holder !== null && (
          <ConfirmButton
            title={`Unassign the imported ${name}?`}
            action="Unassign"
            onConfirm={() => assign(null)}
          >
            <bdi>{holder}</bdi> loses its rooms, and can no longer edit or delete its messages.
          </ConfirmButton>
        )}
      </div>
      {chosen && (
        <Confirm
          title={`Assign the imported ${name} to ${chosen.nick}?`}
          action="Assign identity"
          onConfirm={() => assign(chosen.account)}
          onClose={() => setChosen(undefined)}
        >
          <bdi>{chosen.nick}</bdi> takes its place in {rooms}, including direct conversations. They can read
          those, and edit or delete its messages.{" "}
          {holder !== null && holder !== chosen.nick && (
            <>
              <bdi>{holder}</bdi> loses that access.{" "}
            </>
          )}
          Anyone can choose a name, so check who uses this {chosen.is_registered ? "" : "guest "}account.
        </Confirm>
      )}
    </details>
  );
}
