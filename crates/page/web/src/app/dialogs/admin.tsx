// The cluster, for its owner: its people and its rooms, and what only he may do with them.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { AccountAction, RoomSummary, UserSummary } from "../../types";
import { ConfirmButton } from "../components/confirm";
import { ReleaseName } from "./release-name";
import { ResetButton } from "../auth/password-reset";
import { Field, Settle } from "../components/request-form";
import { Sheet } from "../components/dialog";
import type { Talk } from "../chat-session";
import { lasting } from "../util/time-format";

interface Props {
  talk: Talk;
  now: number;
  invite: () => void;
  onClose: () => void;
}

/** Most rows that are drawn at once. Others are found by typing some of their letters. */
const MOST = 200;

export function OwnerSheet({ talk, now, invite, onClose }: Props) {
  const [letters, setLetters] = useState("");
  const [part, setPart] = useState<"People" | "Rooms">("People");
  useEffect(() => {
    talk.act({ account: "load_users" });
    talk.act({ account: "load_rooms" });
  }, [talk]);
  const { users: people, rooms, status: outcome } = talk.affairs();
  const fits = (name: string) => name.toLowerCase().includes(letters.trim().toLowerCase());
  const found =
    part === "People"
      ? people
          .filter((one) => fits(one.nick))
          .sort((a, b) => a.nick.localeCompare(b.nick))
          .map((one) => <Somebody key={one.account} one={one} now={now} talk={talk} />)
      : rooms
          .filter((one) => fits(one.name))
          .sort((a, b) => a.name.localeCompare(b.name))
          .map((one) => <Room key={one.id} one={one} people={people} talk={talk} />);
  return (
    <Sheet name="Manage people and rooms" look="middle wide" onClose={onClose}>
      <h2>Manage people and rooms</h2>
      <fieldset aria-label="Show">
        {(["People", "Rooms"] as const).map((one) => (
          <label key={one}>
            <input type="radio" name="part" checked={part === one} onChange={() => setPart(one)} />
            <span>
              {one} {one === "People" ? people.length : rooms.length}
            </span>
          </label>
        ))}
      </fieldset>
      <input
        aria-label={`Search ${part.toLowerCase()}`}
        placeholder="Search…"
        value={letters}
        onInput={(event) => setLetters(event.currentTarget.value)}
        autocomplete="off"
      />
      {typeof outcome === "object" && (
        <p class="warm" role="alert">
          {outcome.failed}
        </p>
      )}
      <div class="rows">
        {found.slice(0, MOST)}
        {found.length > MOST && <p>and {found.length - MOST} more</p>}
        {!found.length && <p>No results.</p>}
      </div>
      <button class="strong" onClick={invite}>
        Invite people
      </button>
    </Sheet>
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

interface SomebodyProps {
  one: UserSummary;
  now: number;
  talk: Talk;
}

function Somebody({ one, now, talk }: SomebodyProps) {
  const settle = (affair: AccountAction) => () => talk.act({ account: affair });
  const { account, nick, role: rank, presence: state, suspended } = one;
  const since = state !== "online" && "offline" in state ? state.offline.since_ms : 0;
  const notes = [
    rank === "founder" ? "owner" : rank === "moderator" ? "can invite" : "",
    suspended === null ? "" : "suspended",
    one.is_registered ? "" : "guest",
    state === "online"
      ? "online"
      : since
        ? `offline for ${lasting(Math.max(now - since, 0))}`
        : "away" in state
          ? "away"
          : "offline",
  ];
  return (
    <Row name={nick} note={notes.filter(Boolean).join(", ")}>
      {suspended !== null && <p>{suspended}</p>}
      {rank === "founder" ? (
        <p>You own this chat. To transfer it, choose another person.</p>
      ) : suspended !== null ? (
        <button onClick={settle({ unsuspend: account })}>Lift suspension</button>
      ) : (
        <>
          <button
            onClick={settle({ set_cluster_role: [account, rank === "moderator" ? "member" : "moderator"] })}
          >
            {rank === "moderator" ? "Disallow inviting" : "Allow inviting"}
          </button>
          <ResetButton {...{ talk, account, nick }} />
          <ConfirmButton
            title={`Suspend ${nick}?`}
            action="Suspend"
            onConfirm={settle({ suspend: [account, ""] })}
          >
            They are disconnected and can't use this chat until you lift the suspension.
          </ConfirmButton>
        </>
      )}
      {!one.is_registered && state !== "online" && <ReleaseName {...{ talk, account, nick }} />}
      {rank !== "founder" && suspended === null && (
        <>
          <hr />
          <ConfirmButton
            title={`Transfer ownership to ${nick}?`}
            action="Transfer ownership"
            onConfirm={settle({ set_cluster_role: [account, "founder"] })}
          >
            They become the owner of this chat, and you stop being its owner. You can't undo this here.
          </ConfirmButton>
        </>
      )}
    </Row>
  );
}

function Room({ one, people, talk }: { one: RoomSummary; people: UserSummary[]; talk: Talk }) {
  const [nick, setNick] = useState("");
  const members = `${String(one.members)} ${one.members === 1 ? "member" : "members"}`;
  return (
    <Row name={one.name} note={one.moderators ? members : `${members}, no moderator`}>
      {one.moderators ? (
        <p>This room has {one.moderators === 1 ? "1 moderator" : `${String(one.moderators)} moderators`}.</p>
      ) : (
        <Settle
          talk={talk}
          does="Make moderator"
          affair={() => {
            const account = people.find((person) => person.nick === nick.trim())?.account;
            return account === undefined ? null : { appoint_moderator: [one.id, account] };
          }}
        >
          <Field name="Nickname of the new moderator" value={nick} set={setNick} />
        </Settle>
      )}
    </Row>
  );
}
