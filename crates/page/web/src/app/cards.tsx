// What opens beside a button: about somebody, about a conversation.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { ActiveConversation, Member } from "../types";
import { sinceOf } from "./crowd";
import { Face } from "./line";
import { linkTo } from "./links";
import { Settle } from "./settle";
import { Sheet } from "./sheet";
import type { Talk } from "./talk";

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
  const { beside, onClose, command, talk, account, nick, person, rank, now, write } = props;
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
          Write to <bdi>{nick}</bdi>
        </button>
        {person && (
          <button onClick={does(`/ignore ${nick}`)}>
            Hear nothing of <bdi>{nick}</bdi>
          </button>
        )}
      </div>
      {rank !== "member" && person && person.role !== "founder" && (
        <More name="As an op of this room">
          <button onClick={does(person.role === "moderator" ? `/deop ${nick}` : `/op ${nick}`)}>
            {person.role === "moderator" ? "No longer op" : "Make op"}
          </button>
          <button onClick={does(`/quiet ${nick}`)}>Let him read only</button>
          <button onClick={does(`/unquiet ${nick}`)}>Let him write again</button>
          <button class="warm" onClick={does(`/kick ${nick}`)}>
            Put out of this room
          </button>
          <button class="warm" onClick={does(`/ban ${nick} 1d`)}>
            Put out for a day
          </button>
          <button class="warm" onClick={does(`/ban ${nick}`)}>
            Put out for good
          </button>
        </More>
      )}
      {isGone && talk.affairs().is_owner && (
        <More name="As the owner of the cluster">
          <Settle
            talk={talk}
            does="Free his name"
            affair={() => ({ release_name: account })}
            onDone={onClose}
          >
            <p>
              Anybody can be called <bdi>{nick}</bdi> then. For guests who do not come back.
            </p>
          </Settle>
        </More>
      )}
    </Sheet>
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
  if (person.presence === "online") return <>here{rank}</>;
  const since = sinceOf(person, now);
  const why = "away" in person.presence ? person.presence.away.reason : "";
  return (
    <>
      away{since && ` for ${since}`}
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
      {front.is_private && <p>Only those who are let in can read here.</p>}
      {isRoom && (
        <form
          onSubmit={(event) => {
            event.preventDefault();
            onClose();
            command(topic.trim() ? `/topic ${topic.trim()}` : "/topic -delete");
          }}
        >
          <label>
            <small>What it is about</small>
            <input
              value={topic}
              onInput={(event) => setTopic(event.currentTarget.value)}
              maxLength={500}
              autocomplete="off"
            />
          </label>
          {topic !== front.topic && <button class="strong">Set the topic</button>}
        </form>
      )}
      <div class="menu">
        {isRoom && <button onClick={does("/pins")}>Pinned lines</button>}
        {isOp && <button onClick={invite}>Invite people</button>}
        {isRoom && !isOp && !front.is_private && <CopyLink room={front.name} />}
        <button onClick={mute}>{isMuted ? "Let it call me again" : "Mute it"}</button>
        <button class="warm" onClick={leave}>
          {isRoom ? "Leave this room" : "Take off my list"}
        </button>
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
  const [isSure, setSure] = useState(false);
  // The servers tell the settings at most once a second. Until then a switch stays as it was turned.
  const [turned, setTurned] = useState<string[]>([]);
  useEffect(() => setTurned([]), [rules.join()]);
  const [isOpening, setOpening] = useState(false);
  const isOn = (rule: string) => rules.includes(rule) !== turned.includes(rule);
  const turn = (rule: string, to: string) => {
    setOpening(false);
    setTurned(turned.includes(rule) ? turned.filter((one) => one !== rule) : [...turned, rule]);
    command(`/room ${to}`);
  };
  const rule = (title: string, on: string, off: string) => (
    <Switch name={title} isOn={isOn(on)} turn={() => turn(on, isOn(on) ? off : on)} />
  );
  return (
    <More name="Look after this room">
      <Switch
        name="Only who is invited comes in"
        isOn={isOn("invited")}
        turn={() => (isOn("invited") ? setOpening(!isOpening) : turn("invited", "invited"))}
      />
      {isOpening && (
        <>
          <p role="status">Then everybody can read what was said here before, too.</p>
          <button class="warm" onClick={() => turn("invited", "open")}>
            Open it all the same
          </button>
        </>
      )}
      {rule("Hidden from the list of rooms", "hidden", "listed")}
      {rule("Only ops write", "ops", "all")}
      <form
        onSubmit={(event) => {
          event.preventDefault();
          does(`/rename ${name.trim()}`)();
        }}
      >
        <label>
          <small>Its name</small>
          <input value={name} onInput={(event) => setName(event.currentTarget.value)} autocomplete="off" />
        </label>
        {name.trim() && name !== front.name && <button class="strong">Rename it</button>}
      </form>
      {front.role !== "moderator" && (
        <button class="warm" onClick={isSure ? does(`/delete ${front.name}`) : () => setSure(true)}>
          {isSure ? "Yes, delete it with all that was said" : "Delete this room"}
        </button>
      )}
    </More>
  );
}

/** The link takes a new person to that room, once he has given a name. */
function CopyLink({ room }: { room: string }) {
  const [isCopied, setCopied] = useState(false);
  return (
    <button onClick={() => void navigator.clipboard.writeText(linkTo(room)).then(() => setCopied(true))}>
      {isCopied ? "The link is copied" : "Copy a link to invite people"}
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
