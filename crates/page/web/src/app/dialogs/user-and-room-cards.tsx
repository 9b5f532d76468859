// What opens beside a button: about somebody, about a conversation.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { ActiveConversation, Member } from "../../types";
import { Confirm, ConfirmButton } from "../components/confirm";
import { sinceOf } from "../layout/member-list";
import { Face } from "../timeline/message-row";
import { linkTo } from "../util/links";
import { ReleaseName } from "./release-name";
import { Sheet } from "../components/dialog";
import type { Talk } from "../chat-session";

export interface CardProps {
  beside: DOMRect;
  onClose: () => void;
  /** Carries out a command as if it were typed. */
  command: (text: string) => void;
}

interface PersonProps extends CardProps {
  talk: Talk;
  account: string;
  nick: string;
  /** What is known of him if he is in the room. */
  person: Member | undefined;
  /** The ID of the room in which the card was opened. */
  room: string;
  /** My rank in this room; null: it is not known, so offer everything. */
  rank: ActiveConversation["role"];
  now: number;
  write: () => void;
}

/** Closes the card and does what it was opened for. */
export const doer = (close: () => void, command: (text: string) => void) => (text: string) => () => {
  close();
  command(text);
};

/** Somebody. */
export function PersonCard(props: PersonProps) {
  const { beside, onClose, command, talk, account, nick, person, room, rank, now, write } = props;
  // Asks whether the cluster is mine.
  useEffect(() => talk.act({ account: "load_account" }), [talk]);
  const does = doer(onClose, command);
  const isGone = !person || (person.presence !== "online" && "offline" in person.presence);
  return (
    <Sheet name={nick} look="card" beside={beside} onClose={onClose}>
      <header>
        <Face nick={nick} />
        <div>
          <h2>
            <bdi>{nick}</bdi>
          </h2>
          <p>{person ? <Whereabouts person={person} now={now} /> : "not in this room"}</p>
        </div>
      </header>
      <div class="menu">
        <button onClick={write}>
          Message <bdi>{nick}</bdi>
        </button>
        {person && (
          <button onClick={does(`/ignore ${nick}`)}>
            Block <bdi>{nick}</bdi>
          </button>
        )}
      </div>
      {rank !== "member" && person && person.role !== "founder" && (
        <Moderation {...{ talk, room, person, does }} />
      )}
      {isGone && talk.affairs().is_owner && (
        <More name="Owner actions">
          <ReleaseName talk={talk} account={account} nick={nick} onDone={onClose} />
        </More>
      )}
    </Sheet>
  );
}

interface ModerationProps extends Pick<PersonProps, "talk" | "room"> {
  person: Member;
  does: (text: string) => () => void;
}

/** What a moderator can do about a member of the room. */
function Moderation({ talk, room, person: { account, nick, role }, does }: ModerationProps) {
  useEffect(() => talk.act({ account: { load_read_only: { room, account } } }), [talk, room, account]);
  const known = talk.affairs().read_only;
  return (
    <More name="Moderate">
      <button onClick={does(role === "moderator" ? `/deop ${nick}` : `/op ${nick}`)}>
        {role === "moderator" ? "Remove moderator role" : "Make moderator"}
      </button>
      {known?.room === room && known.account === account && (
        <button onClick={does(known.is_read_only ? `/unquiet ${nick}` : `/quiet ${nick}`)}>
          {known.is_read_only ? "Allow posting again" : "Make read-only"}
        </button>
      )}
      <hr />
      <ConfirmButton
        title={`Remove ${nick} from this room?`}
        action="Remove from room"
        onConfirm={does(`/kick ${nick}`)}
      >
        They can rejoin a public room. To return to a private room, they need a new invitation.
      </ConfirmButton>
      <ConfirmButton
        title={`Ban ${nick} for a day?`}
        action="Ban for a day"
        onConfirm={does(`/ban ${nick} 1d`)}
      >
        They are removed from this room and can't rejoin for 24 hours.
      </ConfirmButton>
      <ConfirmButton
        title={`Ban ${nick} permanently?`}
        action="Ban permanently"
        onConfirm={does(`/ban ${nick}`)}
      >
        They are removed from this room and can't rejoin unless a moderator lifts the ban with /unban.
      </ConfirmButton>
    </More>
  );
}

/** Commands that only few people need. */
function More({ name, children }: { name: string; children: ComponentChildren }) {
  return (
    <details>
      <summary>{name}</summary>
      <div class="menu">{children}</div>
    </details>
  );
}

function Whereabouts({ person, now }: { person: Member; now: number }) {
  const rank = person.role === "member" ? "" : `, ${person.role}`;
  if (person.presence === "online") return <>online{rank}</>;
  const since = sinceOf(person, now);
  const why = "away" in person.presence ? person.presence.away.reason : "";
  return (
    <>
      {"away" in person.presence ? "away" : "offline"}
      {since && ` for ${since}`}
      {rank}
      {why && (
        <>
          : <bdi>{why}</bdi>
        </>
      )}
    </>
  );
}

interface RoomProps extends CardProps {
  front: ActiveConversation;
  /** How the room is, in the words of `/room`. */
  rules: string[];
  isMuted: boolean;
  mute: () => void;
  leave: () => void;
  invite: () => void;
}

/** A conversation. */
export function RoomCard(props: RoomProps) {
  const { beside, onClose, command, front, rules, isMuted, mute, leave, invite } = props;
  const [topic, setTopic] = useState(front.topic);
  const does = doer(onClose, command);
  const isRoom = "room" in front.id;
  const isOp = isRoom && front.role !== "member";
  return (
    <Sheet name={`About ${front.name}`} look="card" beside={beside} onClose={onClose}>
      <h2>
        <bdi>{front.name}</bdi>
      </h2>
      {front.is_private && <p>This room is private. Only its members can read it.</p>}
      {isRoom && (
        <form
          onSubmit={(event) => {
            event.preventDefault();
            onClose();
            command(topic.trim() ? `/topic ${topic.trim()}` : "/topic -delete");
          }}
        >
          <label>
            <small>Topic</small>
            <input
              value={topic}
              onInput={(event) => setTopic(event.currentTarget.value)}
              maxLength={500}
              autocomplete="off"
            />
          </label>
          {topic !== front.topic && <button class="strong">Save topic</button>}
        </form>
      )}
      <div class="menu">
        {isRoom && <button onClick={does("/pins")}>Pinned messages</button>}
        {isOp && <button onClick={invite}>Invite to this room</button>}
        {isRoom && !isOp && !front.is_private && <CopyLink room={front.name} />}
        <button onClick={mute}>{isMuted ? "Unmute" : "Mute"}</button>
        {front.is_private ? (
          <ConfirmButton title={`Leave ${front.name}?`} action="Leave room" onConfirm={leave}>
            This room is private. You may need a new invitation to rejoin it or read its messages.
          </ConfirmButton>
        ) : (
          <button class="warm" onClick={leave}>
            {isRoom ? "Leave room" : "Close conversation"}
          </button>
        )}
      </div>
      {isOp && <Keeping {...{ front, rules, command, does }} />}
    </Sheet>
  );
}

interface KeepingProps extends Pick<RoomProps, "front" | "rules" | "command"> {
  does: (text: string) => () => void;
}

/** Settings of the room, for its ops. */
function Keeping({ front, rules, command, does }: KeepingProps) {
  const [name, setName] = useState(front.name);
  // The servers tell the settings at most once a second. Until then a switch stays as it was turned.
  const [turned, setTurned] = useState<string[]>([]);
  useEffect(() => setTurned([]), [rules.join()]);
  const [isOpening, setOpening] = useState(false);
  const isOn = (rule: string) => rules.includes(rule) !== turned.includes(rule);
  const turn = (rule: string, to: string) => {
    setTurned(turned.includes(rule) ? turned.filter((one) => one !== rule) : [...turned, rule]);
    command(`/room ${to}`);
  };
  const rule = (title: string, on: string, off: string) => (
    <Switch name={title} isOn={isOn(on)} turn={() => turn(on, isOn(on) ? off : on)} />
  );
  return (
    <More name="Room settings">
      <Switch
        name="Private room"
        isOn={isOn("invited")}
        turn={() => (isOn("invited") ? setOpening(true) : turn("invited", "invited"))}
      />
      {isOpening && (
        <Confirm
          title={`Make ${front.name} public?`}
          action="Make public"
          onConfirm={() => turn("invited", "open")}
          onClose={() => setOpening(false)}
        >
          Everyone in this chat will be able to read it, including all earlier messages.
        </Confirm>
      )}
      {rule("Hide from the room directory", "hidden", "listed")}
      {rule("Only moderators can post", "ops", "all")}
      <form
        onSubmit={(event) => {
          event.preventDefault();
          does(`/rename ${name.trim()}`)();
        }}
      >
        <label>
          <small>Room name</small>
          <input value={name} onInput={(event) => setName(event.currentTarget.value)} autocomplete="off" />
        </label>
        {name.trim() && name !== front.name && <button class="strong">Rename room</button>}
      </form>
      {front.role !== "moderator" && (
        <ConfirmButton
          title={`Delete ${front.name}?`}
          action="Delete room"
          onConfirm={does(`/delete ${front.name}`)}
        >
          The room and all its messages are deleted for everyone. This can't be undone.
        </ConfirmButton>
      )}
    </More>
  );
}

/** The link takes a new person to that room, once he has given a name. */
function CopyLink({ room }: { room: string }) {
  const [isCopied, setCopied] = useState(false);
  return (
    <button onClick={() => void navigator.clipboard.writeText(linkTo(room)).then(() => setCopied(true))}>
      {isCopied ? "Link copied" : "Copy link to this room"}
    </button>
  );
}

/** Something that is on or off. */
export function Switch({
  name,
  isOn,
  isOff = false,
  turn,
}: {
  name: string;
  isOn: boolean;
  isOff?: boolean;
  turn: () => void;
}) {
  return (
    <button type="button" role="switch" aria-checked={isOn} disabled={isOff} onClick={turn}>
      {name}
      <i aria-hidden="true" />
    </button>
  );
}
