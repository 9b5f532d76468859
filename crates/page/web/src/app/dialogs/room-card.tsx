// The popover card of a conversation, with the room's settings.

import { useEffect, useState } from "preact/hooks";
import type { ActiveConversation, AttentionAction, Request } from "../../types";
import { type CardProps, More, Switch, closeAndSend } from "../components/card";
import { Confirm, ConfirmButton } from "../components/confirm";
import { linkTo } from "../util/links";
import { Dialog } from "../components/dialog";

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
