// The popover card of a user, with moderation actions.

import { useEffect } from "preact/hooks";
import type { ActiveConversation, Member, Request } from "../../types";
import { type CardProps, More, closeAndSend } from "../components/card";
import { ConfirmButton } from "../components/confirm";
import { absenceOf } from "../layout/member-list";
import { Avatar } from "../components/avatar";
import { ReleaseName } from "./release-name";
import { Dialog } from "../components/dialog";
import type { ChatSession } from "../chat-session";

const DAY_MS = 86_400_000;

interface UserCardProps extends CardProps {
  session: ChatSession;
  account: string;
  nick: string;
  /** Their membership, if they are in the room. */
  person: Member | undefined;
  /** The ID of the room in which the card was opened. */
  room: string;
  /** The current user's role in this room. If it is unknown (null), every action is offered. */
  role: ActiveConversation["role"];
  now: number;
  write: () => void;
}

/** The card of another user. */
export function UserCard(props: UserCardProps) {
  const { beside, onClose, send, session, account, nick, person, room, role, now, write } = props;
  // Loads whether the current user is the owner.
  useEffect(() => session.act({ account: "load_account" }), [session]);
  const handlerFor = closeAndSend(onClose, send);
  const isGone = !person || (person.presence !== "online" && "offline" in person.presence);
  return (
    <Dialog name={nick} variant="card" beside={beside} onClose={onClose}>
      <header>
        <Avatar nick={nick} />
        <div>
          <h2>
            <bdi>{nick}</bdi>
          </h2>
          <p>{person ? <PresenceText person={person} now={now} /> : "not in this room"}</p>
        </div>
      </header>
      <div class="menu">
        <button onClick={write}>
          Message <bdi>{nick}</bdi>
        </button>
        {person && (
          <button onClick={handlerFor({ ignore: nick })}>
            Block <bdi>{nick}</bdi>
          </button>
        )}
      </div>
      {role !== "member" && person && person.role !== "founder" && (
        <Moderation {...{ session, room, person, handlerFor }} />
      )}
      {isGone && session.accountState().is_owner && (
        <More name="Owner actions">
          <ReleaseName session={session} account={account} nick={nick} onDone={onClose} />
        </More>
      )}
    </Dialog>
  );
}

interface ModerationProps extends Pick<UserCardProps, "session" | "room"> {
  person: Member;
  handlerFor: (request: Request) => () => void;
}

/** What a moderator can do about a member of the room. */
function Moderation({ session, room, person: { account, nick, role }, handlerFor }: ModerationProps) {
  useEffect(() => session.act({ account: { load_read_only: { room, account } } }), [session, room, account]);
  const known = session.accountState().read_only;
  return (
    <More name="Moderate">
      <button onClick={handlerFor({ set_moderator: [nick, role !== "moderator"] })}>
        {role === "moderator" ? "Remove moderator role" : "Make moderator"}
      </button>
      {known?.room === room && known.account === account && (
        <button onClick={handlerFor({ set_read_only: [nick, !known.is_read_only] })}>
          {known.is_read_only ? "Allow posting again" : "Make read-only"}
        </button>
      )}
      <hr />
      <ConfirmButton
        title={`Remove ${nick} from this room?`}
        action="Remove from room"
        onConfirm={handlerFor({ kick: { nick, reason: "" } })}
      >
        They can rejoin a public room. To return to a private room, they need a new invitation.
      </ConfirmButton>
      <ConfirmButton
        title={`Ban ${nick} for a day?`}
        action="Ban for a day"
        onConfirm={handlerFor({ ban: { nick, duration_ms: DAY_MS, reason: "" } })}
      >
        They are removed from this room and can't rejoin for 24 hours.
      </ConfirmButton>
      <ConfirmButton
        title={`Ban ${nick} permanently?`}
        action="Ban permanently"
        onConfirm={handlerFor({ ban: { nick, duration_ms: 0, reason: "" } })}
      >
        They are removed from this room and can't rejoin unless a moderator lifts the ban with /unban.
      </ConfirmButton>
    </More>
  );
}

function PresenceText({ person, now }: { person: Member; now: number }) {
  const role = person.role === "member" ? "" : `, ${person.role}`;
  if (person.presence === "online") return <>online{role}</>;
  const since = absenceOf(person, now);
  const reason = "away" in person.presence ? person.presence.away.reason : "";
  return (
    <>
      {"away" in person.presence ? "away" : "offline"}
      {since && ` for ${since}`}
      {role}
      {reason && (
        <>
          : <bdi>{reason}</bdi>
        </>
      )}
    </>
  );
}
