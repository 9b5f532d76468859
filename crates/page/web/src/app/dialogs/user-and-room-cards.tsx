// Popover cards for a user and for a conversation, with moderation actions and room settings.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { ActiveConversation, AttentionAction, Member, Request } from "../../types";
import { Confirm, ConfirmButton } from "../components/confirm";
import { absenceOf } from "../layout/member-list";
import { Avatar } from "../components/avatar";
import { linkTo } from "../util/links";
import { ReleaseName } from "./release-name";
import { Dialog } from "../components/dialog";
import type { ChatSession } from "../chat-session";

const DAY_MS = 86_400_000;

export interface CardProps {
  beside: DOMRect;
  onClose: () => void;
  /** Sends a request. Its result appears in the timeline. */
  send: (request: Request) => void;
}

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

/** Makes click handlers that close the card and send a request. */
export const closeAndSend =
  (close: () => void, send: (request: Request) => void) => (request: Request) => () => {
    close();
    send(request);
  };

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

/** A collapsed section for rarely used actions. */
function More({ name, children }: { name: string; children: ComponentChildren }) {
  return (
    <details>
      <summary>{name}</summary>
      <div class="menu">{children}</div>
    </details>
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

interface RoomProps extends CardProps {
  conversation: ActiveConversation;
  /** The room's settings, as arguments of `/room`. */
  rules: string[];
  /** Null if the server has no Activity. */
  attend: ((action: AttentionAction) => void) | null;
  isMuted: boolean;
  mute: () => void;
  leave: () => void;
  invite: () => void;
  openRestrictions: () => void;
  openWebhooks: () => void;
}

/** The card of a room or direct conversation. */
export function RoomCard(props: RoomProps) {
  const { beside, onClose, send, conversation, rules, attend, isMuted, mute, leave, invite, openWebhooks } =
    props;
  const [topic, setTopic] = useState(conversation.topic);
  const handlerFor = closeAndSend(onClose, send);
  const isRoom = "room" in conversation.id;
  const isModerator = isRoom && conversation.role !== "member";
  return (
    <Dialog name={`About ${conversation.name}`} variant="card" beside={beside} onClose={onClose}>
      <h2>
        <bdi>{conversation.name}</bdi>
      </h2>
      {conversation.is_private && <p>This room is private. Only its members can read it.</p>}
      {isRoom && (
        <form
          onSubmit={(event) => {
            event.preventDefault();
            onClose();
            send({ set_topic: topic.trim() });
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
          {topic !== conversation.topic && <button class="primary">Save topic</button>}
        </form>
      )}
      <div class="menu">
        {attend && (
          <button
            onClick={() => {
              onClose();
              attend({ mark_conversation_read: conversation.id });
            }}
          >
            Mark as read
          </button>
        )}
        {isRoom && <button onClick={handlerFor("list_pins")}>Pinned messages</button>}
        {isRoom && (
          <button aria-haspopup="dialog" onClick={props.openRestrictions}>
            Key, limit and bans
          </button>
        )}
        {isModerator && <button onClick={invite}>Invite to this room</button>}
        {isRoom && !isModerator && !conversation.is_private && <CopyLink room={conversation.name} />}
        {isRoom && (
          <Switch
            name="Notify me of all messages"
            isOn={conversation.notifies_all}
            toggle={handlerFor({ set_notify_all: !conversation.notifies_all })}
          />
        )}
        <button onClick={mute}>{isMuted ? "Unmute" : "Mute"}</button>
        {conversation.is_private ? (
          <ConfirmButton title={`Leave ${conversation.name}?`} action="Leave room" onConfirm={leave}>
            {conversation.members.total === 1
              ? "You are its last member. If you leave, nobody can read it or add you again."
              : "This room is private. You need a new invitation to rejoin it or read its messages."}
          </ConfirmButton>
        ) : (
          <button class="warning" onClick={leave}>
            {isRoom ? "Leave room" : "Close conversation"}
          </button>
        )}
      </div>
      {isModerator && <RoomSettings {...{ conversation, rules, attend, send, handlerFor, openWebhooks }} />}
    </Dialog>
  );
}

interface RoomSettingsProps extends Pick<
  RoomProps,
  "conversation" | "rules" | "attend" | "send" | "openWebhooks"
> {
  handlerFor: (request: Request) => () => void;
}

/** The room's settings, for moderators. */
function RoomSettings({ conversation, rules, attend, send, handlerFor, openWebhooks }: RoomSettingsProps) {
  const [name, setName] = useState(conversation.name);
  // Servers report settings at most once a second, so switches update optimistically.
  const [toggled, setToggled] = useState<string[]>([]);
  useEffect(() => setToggled([]), [rules.join()]);
  const [isOpening, setOpening] = useState(false);
  const isOn = (rule: string) => rules.includes(rule) !== toggled.includes(rule);
  const toggle = (rule: string, request: Request) => {
    setToggled(toggled.includes(rule) ? toggled.filter((one) => one !== rule) : [...toggled, rule]);
    send(request);
  };
  const rule = (title: string, name: string, request: (isOn: boolean) => Request) => (
    <Switch name={title} isOn={isOn(name)} toggle={() => toggle(name, request(!isOn(name)))} />
  );
  return (
    <More name="Room settings">
      <Switch
        name="Private room"
        isOn={isOn("invited")}
        toggle={() => (isOn("invited") ? setOpening(true) : toggle("invited", { set_private: true }))}
      />
      {isOpening && (
        <Confirm
          title={`Make ${conversation.name} public?`}
          action="Make public"
          onConfirm={() => toggle("invited", { set_private: false })}
          onClose={() => setOpening(false)}
        >
          Everyone in this chat will be able to read it, including all earlier messages.
        </Confirm>
      )}
      {rule("Hide from the room directory", "hidden", (isOn) => ({ set_hidden: isOn }))}
      {rule("Only moderators can post", "ops", (isOn) => ({ set_moderated: isOn }))}
      {attend && (
        <Switch
          name="Only moderators can use @channel and @here"
          isOn={conversation.restricts_room_mentions}
          toggle={() => attend({ restrict_room_mentions: !conversation.restricts_room_mentions })}
        />
      )}
      <button aria-haspopup="dialog" onClick={openWebhooks}>
        Webhooks
      </button>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          handlerFor({ rename_room: name.trim() })();
        }}
      >
        <label>
          <small>Room name</small>
          <input value={name} onInput={(event) => setName(event.currentTarget.value)} autocomplete="off" />
        </label>
        {name.trim() && name !== conversation.name && <button class="primary">Rename room</button>}
      </form>
      {conversation.role !== "moderator" && (
        <ConfirmButton
          title={`Delete ${conversation.name}?`}
          action="Delete room"
          onConfirm={handlerFor({ delete_room: conversation.name })}
        >
          The room and all its messages are deleted for everyone. This can't be undone.
        </ConfirmButton>
      )}
    </More>
  );
}

/** Copies a link that opens this room. A newcomer is asked for a nickname first. */
function CopyLink({ room }: { room: string }) {
  const [isCopied, setCopied] = useState(false);
  return (
    <button onClick={() => void navigator.clipboard.writeText(linkTo(room)).then(() => setCopied(true))}>
      {isCopied ? "Link copied" : "Copy link to this room"}
    </button>
  );
}

/** An on/off switch. */
export function Switch({
  name,
  isOn,
  isOff = false,
  toggle,
}: {
  name: string;
  isOn: boolean;
  isOff?: boolean;
  toggle: () => void;
}) {
  return (
    <button type="button" role="switch" aria-checked={isOn} disabled={isOff} onClick={toggle}>
      {name}
      <i aria-hidden="true" />
    </button>
  );
}
