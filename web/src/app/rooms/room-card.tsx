// The popover card of a conversation, with the room's settings.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { Action, ActiveConversation, Request, Snapshot } from "../../types";
import { More, Switch, closeAndSend } from "../components/card";
import { Confirm, ConfirmButton } from "../components/confirm";
import { linkTo } from "../util/links";
import { Dialog } from "../components/dialog";
import { useNavigation } from "../navigation";
import { usePeople } from "../people/use-people";
import type { DialogName } from "../routing/route";
import { useRoomRequest } from "./use-room-request";

interface Props {
  conversation: ActiveConversation;
  snapshot: Snapshot;
  onClose: () => void;
}

/** The card of a room or direct conversation. */
export function RoomCard({ conversation, snapshot, beside, onClose }: Props & { beside: DOMRect }) {
  const { act, go, send, openPanel } = useNavigation();
  const [topic, setTopic] = useState(conversation.topic);
  const { id, is_favourite: isFavourite, is_archived: isArchived } = conversation;
  const people = usePeople();
  const name = people.conversationName(conversation);
  const isRoom = "room" in id;
  const isModerator = isRoom && conversation.role !== "member";
  const isMuted = snapshot.conversations.some((entry) => entry.is_active && entry.is_muted);
  const handlerFor = closeAndSend(onClose, send);
  const closeAndAct = (action: Action) => () => {
    onClose();
    act(action);
  };
  const leave = () => go({ leave: id });
  return (
    <Dialog name={t("shell-about", { name })} variant="card" beside={beside} onClose={onClose}>
      <h2>
        <bdi>{name}</bdi>
      </h2>
      {conversation.is_private && <p>{t("shell-room-is-private")}</p>}
      {conversation.added_by && <p>{t("shell-added-by", { name: people.name(conversation.added_by) })}</p>}
      {isRoom && !isArchived && (
        <form
          onSubmit={(event) => {
            event.preventDefault();
            onClose();
            send({ set_topic: topic.trim() });
          }}
        >
          <label>
            <small>{t("shell-topic")}</small>
            <input
              value={topic}
              onInput={(event) => setTopic(event.currentTarget.value)}
              maxLength={500}
              autocomplete="off"
            />
          </label>
          {topic !== conversation.topic && <button class="primary">{t("shell-save-topic")}</button>}
        </form>
      )}
      <div class="menu">
        {!isRoom && (
          <button onClick={() => openPanel({ kind: "profile", value: id.person })}>
            {t("shell-view-profile")}
          </button>
        )}
        {conversation.can_add_people && <DialogButton kind="add_people" label={t("shell-add-people")} />}
        {isModerator && !isArchived && (
          <DialogButton kind="invite_to_room" label={t("shell-invite-to-room")} />
        )}
        {!isArchived && (
          <button onClick={closeAndAct({ rooms: { set_favourite: [id, !isFavourite] } })}>
            {isFavourite ? t("shell-remove-favourite") : t("shell-add-favourite")}
          </button>
        )}
        {snapshot.activity && (
          <button onClick={closeAndAct({ attention: { mark_conversation_read: id } })}>
            {t("shell-mark-read")}
          </button>
        )}
        {isRoom && <DialogButton kind="restrictions" label={t("shell-restrictions")} />}
        {isRoom && snapshot.chat.can_administer && !conversation.is_private && (
          <DialogButton kind="default_rooms" label={t("shell-defaults")} />
        )}
        {isRoom && !isModerator && !conversation.is_private && <CopyLink room={conversation.name} />}
        {isRoom && (
          <Switch
            name={t("shell-notify-all")}
            isOn={conversation.notifies_all}
            toggle={handlerFor({ set_notify_all: !conversation.notifies_all })}
          />
        )}
        <button onClick={closeAndAct(isMuted ? { unmute: id } : { mute: id })}>
          {isMuted ? t("shell-unmute") : t("shell-mute")}
        </button>
        {conversation.is_private ? (
          <ConfirmButton
            title={t("shell-leave-question", { name })}
            action={t("shell-leave")}
            onConfirm={leave}
          >
            {conversation.members.total === 1 ? t("shell-leave-last") : t("shell-leave-private")}
          </ConfirmButton>
        ) : (
          <button class="warning" onClick={leave}>
            {isRoom ? t("shell-leave") : t("shell-close-conversation")}
          </button>
        )}
      </div>
      {isModerator && <RoomSettings {...{ conversation, snapshot, onClose }} />}
    </Dialog>
  );
}

function DialogButton({ kind, label }: { kind: DialogName; label: string }) {
  const { openDialog } = useNavigation();
  return (
    <button aria-haspopup="dialog" onClick={() => openDialog({ kind })}>
      {label}
    </button>
  );
}

/** The room's settings, for moderators. */
function RoomSettings({ conversation, snapshot, onClose }: Props) {
  const { act, send } = useNavigation();
  const handlerFor = closeAndSend(onClose, send);
  const archiving = useRoomRequest(snapshot.rooms.status, onClose);
  const { rules } = conversation;
  const shownName = usePeople().conversationName(conversation);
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
    <More name={t("shell-room-settings")}>
      <Switch
        name={t("shell-private-room")}
        isOn={isOn("invited")}
        toggle={() => (isOn("invited") ? setOpening(true) : toggle("invited", { set_private: true }))}
      />
      {isOpening && (
        <Confirm
          title={t("shell-make-public-question", { name: shownName })}
          action={t("shell-make-public")}
          onConfirm={() => toggle("invited", { set_private: false })}
          onClose={() => setOpening(false)}
        >
          {t("shell-make-public-effect")}
        </Confirm>
      )}
      {rule(t("shell-hide-room"), "hidden", (isOn) => ({ set_hidden: isOn }))}
      {rule(t("shell-moderated"), "ops", (isOn) => ({ set_moderated: isOn }))}
      {snapshot.activity && (
        <Switch
          name={t("shell-restrict-mentions")}
          isOn={conversation.restricts_room_mentions}
          toggle={() => act({ attention: { restrict_room_mentions: !conversation.restricts_room_mentions } })}
        />
      )}
      <DialogButton kind="webhooks" label={t("shell-webhooks")} />
      <form
        onSubmit={(event) => {
          event.preventDefault();
          handlerFor({ rename_room: name.trim() })();
        }}
      >
        <label>
          <small>{t("shell-room-name")}</small>
          <input value={name} onInput={(event) => setName(event.currentTarget.value)} autocomplete="off" />
        </label>
        {name.trim() && name !== conversation.name && (
          <button class="primary">{t("shell-rename-room")}</button>
        )}
      </form>
      {conversation.can_archive && !conversation.is_archived && (
        <ConfirmButton
          title={t("shell-archive-question", { name: shownName })}
          action={t("shell-archive")}
          variant=""
          onConfirm={() => archiving.submit({ set_archived: true })}
        >
          {t("shell-archive-effect")}
        </ConfirmButton>
      )}
      {archiving.error}
      {conversation.role !== "moderator" && (
        <ConfirmButton
          title={t("shell-delete-question", { name: shownName })}
          action={t("shell-delete")}
          onConfirm={handlerFor({ delete_room: conversation.name })}
        >
          {t("shell-delete-effect")}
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
      {isCopied ? t("shell-link-copied") : t("shell-copy-link")}
    </button>
  );
}
