// The owner's "Manage people and rooms" dialog: roles, suspensions, password resets, rooms without moderators and
// imported identities.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { AccountAction, RoomSummary, UserSummary } from "../../types";
import { ConfirmButton } from "../components/confirm";
import { DeleteAccount } from "../dialogs/delete-account";
import { ReleaseName } from "../dialogs/release-name";
import { IdentityRow } from "./identities";
import { ResetButton } from "./reset-button";
import { Field, RequestForm } from "../components/request-form";
import { Dialog } from "../components/dialog";
import type { ChatSession } from "../chat-session";
import { formatDuration } from "../util/time-format";

interface Props {
  session: ChatSession;
  now: number;
  invite: () => void;
  onClose: () => void;
}

/** The most rows that are shown. Searching finds the others. */
const ROWS_MAX = 200;

export function AdminDialog({ session, now, invite, onClose }: Props) {
  const [query, setQuery] = useState("");
  const [part, setPart] = useState<"People" | "Rooms" | "Imported">("People");
  useEffect(() => {
    session.act({ account: "load_users" });
    session.act({ account: "load_rooms" });
    session.act({ account: "load_identities" });
  }, [session]);
  const { users: people, rooms, identities, status: outcome } = session.accountState();
  const fits = (name: string) => name.toLowerCase().includes(query.trim().toLowerCase());
  const counts = { People: people.length, Rooms: rooms.length, Imported: identities.length };
  const parts = (["People", "Rooms", "Imported"] as const).filter((one) => one !== "Imported" || counts[one]);
  const found = {
    People: () =>
      people
        .filter((one) => fits(one.nick))
        .sort((a, b) => a.nick.localeCompare(b.nick))
        .map((one) => <UserRow key={one.account} one={one} now={now} session={session} />),
    Rooms: () =>
      rooms
        .filter((one) => fits(one.name))
        .sort((a, b) => a.name.localeCompare(b.name))
        .map((one) => <Room key={one.id} one={one} people={people} session={session} />),
    Imported: () =>
      identities
        .filter((one) => [one.name, one.source_id, one.holder ?? ""].some(fits))
        .sort((a, b) => a.name.localeCompare(b.name))
        .map((one) => <IdentityRow key={one.id} identity={one} users={people} session={session} />),
  }[part]();
  return (
    <Dialog name="Manage people and rooms" variant="centered wide" onClose={onClose}>
      <h2>Manage people and rooms</h2>
      <fieldset aria-label="Show">
        {parts.map((one) => (
          <label key={one}>
            <input type="radio" name="part" checked={part === one} onChange={() => setPart(one)} />
            <span>
              {one} {counts[one]}
            </span>
          </label>
        ))}
      </fieldset>
      <input
        aria-label={`Search ${part.toLowerCase()}`}
        placeholder="Search…"
        value={query}
        onInput={(event) => setQuery(event.currentTarget.value)}
        autocomplete="off"
      />
      {typeof outcome === "object" && (
        <p class="warning" role="alert">
          {outcome.failed}
        </p>
      )}
      <div class="rows">
        {found.slice(0, ROWS_MAX)}
        {found.length > ROWS_MAX && <p>and {found.length - ROWS_MAX} more</p>}
        {!found.length && <p>No results.</p>}
      </div>
      <button class="primary" onClick={invite}>
        Invite people
      </button>
    </Dialog>
  );
}

function Row({ name, note, children }: { name: string; note: string; children: ComponentChildren }) {
  return (
    <details>
      <summary>
        <bdi>{name}</bdi>
        <small>{note}</small>
      </summary>
      <div class="menu">{children}</div>
    </details>
  );
}

interface UserRowProps {
  one: UserSummary;
  now: number;
  session: ChatSession;
}

function UserRow({ one, now, session }: UserRowProps) {
  const send = (request: AccountAction) => () => session.act({ account: request });
  const { account, nick, role, presence: state, suspended } = one;
  const since = state !== "online" && "offline" in state ? state.offline.since_ms : 0;
  const notes = [
    role === "founder" ? "owner" : role === "moderator" ? "can invite" : "",
    suspended === null ? "" : "suspended",
    one.is_registered ? "" : "guest",
    state === "online"
      ? "online"
      : since
        ? `offline for ${formatDuration(Math.max(now - since, 0))}`
        : "away" in state
          ? "away"
          : "offline",
  ];
  return (
    <Row name={nick} note={notes.filter(Boolean).join(", ")}>
      {suspended !== null && <p>{suspended}</p>}
      {role === "founder" ? (
        <p>You own this chat. To transfer it, choose another person.</p>
      ) : suspended !== null ? (
        <button onClick={send({ unsuspend: account })}>Lift suspension</button>
      ) : (
        <>
          <button
            onClick={send({ set_cluster_role: [account, role === "moderator" ? "member" : "moderator"] })}
          >
            {role === "moderator" ? "Disallow inviting" : "Allow inviting"}
          </button>
          <ResetButton {...{ session, account, nick }} />
          <ConfirmButton
            title={`Suspend ${nick}?`}
            action="Suspend"
            onConfirm={send({ suspend: [account, ""] })}
          >
            They are disconnected and can't use this chat until you lift the suspension.
          </ConfirmButton>
        </>
      )}
      {!one.is_registered && state !== "online" && <ReleaseName {...{ session, account, nick }} />}
      {role !== "founder" && <DeleteAccount session={session} user={one} />}
      {role !== "founder" && suspended === null && (
        <>
          <hr />
          <ConfirmButton
            title={`Transfer ownership to ${nick}?`}
            action="Transfer ownership"
            onConfirm={send({ set_cluster_role: [account, "founder"] })}
          >
            They become the owner of this chat, and you stop being its owner. You can't undo this here.
          </ConfirmButton>
        </>
      )}
    </Row>
  );
}

function Room({ one, people, session }: { one: RoomSummary; people: UserSummary[]; session: ChatSession }) {
  const [nick, setNick] = useState("");
  const members = `${String(one.members)} ${one.members === 1 ? "member" : "members"}`;
  return (
    <Row name={one.name} note={one.moderators ? members : `${members}, no moderator`}>
      {one.moderators ? (
        <p>This room has {one.moderators === 1 ? "1 moderator" : `${String(one.moderators)} moderators`}.</p>
      ) : (
        <RequestForm
          session={session}
          submitLabel="Make moderator"
          request={() => {
            const account = people.find((person) => person.nick === nick.trim())?.account;
            return account === undefined ? null : { appoint_moderator: [one.id, account] };
          }}
        >
          <Field name="Nickname of the new moderator" value={nick} set={setNick} />
        </RequestForm>
      )}
    </Row>
  );
}
