// A room's topic, and who can enter it and post.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import { SECTION_CHARS_MAX, TOPIC_BYTES_MAX } from "../../limits";
import type { ActiveConversation, Request, Snapshot } from "../../types";
import { Switch, closeAndSend } from "../components/card";
import { Confirm, ConfirmButton } from "../components/confirm";
import { Dialog } from "../components/dialog";
import { groupConversations } from "../layout/sections";
import { useNavigation } from "../navigation";
import { usePeople } from "../people/use-people";
import { useRoomRequest } from "./use-room-request";
import { DialogButton } from "./room-card";
import { toRoomName } from "./room-name";

interface Props {
  conversation: ActiveConversation;
  snapshot: Snapshot;
  onClose: () => void;
}

export function RoomSettingsDialog({ conversation, snapshot, onClose }: Props) {
  const { send } = useNavigation();
  const [topic, setTopic] = useState(conversation.topic);
  if (!("room" in conversation.id) || conversation.is_group_conversation) return null;
  const isModerator = conversation.role !== "member";
  return (
    <Dialog name={t("shell-room-settings")} variant="centered room-settings" onClose={onClose}>
      <h2>{t("shell-room-settings")}</h2>
      {!conversation.is_archived && (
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
              maxLength={TOPIC_BYTES_MAX}
              autocomplete="off"
            />
          </label>
          {topic !== conversation.topic && <button class="primary">{t("shell-save-topic")}</button>}
        </form>
      )}
      {isModerator && !conversation.is_archived && <SectionForm {...{ conversation, snapshot, onClose }} />}
      <div class="menu">
        {isModerator && !conversation.is_archived && (
          <DialogButton kind="invite_to_room" label={t("shell-invite-to-room")} />
        )}
        {!snapshot.chat.external && <DialogButton kind="restrictions" label={t("shell-restrictions")} />}
        {snapshot.chat.can_administer && !conversation.is_private && (
          <DialogButton kind="default_rooms" label={t("shell-defaults")} />
        )}
      </div>
      {isModerator && <ModeratorSettings {...{ conversation, snapshot, onClose }} />}
    </Dialog>
  );
}

function SectionForm({ snapshot: { conversations, rooms }, onClose }: Props) {
  const current = conversations.find((entry) => entry.is_active)?.section ?? "";
  const [section, setSection] = useState(current);
  const request = useRoomRequest(rooms.status, onClose);
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        request.submit({ set_section: section });
      }}
    >
      <label>
        <small>{t("section-label")}</small>
        <input
          list="sections"
          value={section}
          onInput={(event) => setSection(event.currentTarget.value)}
          maxLength={SECTION_CHARS_MAX}
          autocomplete="off"
        />
      </label>
      <datalist id="sections">
        {groupConversations(conversations).sections.map(({ key, name }) => (
          <option key={key} value={name} />
        ))}
      </datalist>
      {section !== current && (
        <button class="primary" aria-disabled={request.isPending}>
          {t("section-save")}
        </button>
      )}
      {request.error}
    </form>
  );
}

function ModeratorSettings({ conversation, snapshot, onClose }: Props) {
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
    <div class="menu">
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
          handlerFor({ rename_room: toRoomName(name) })();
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
    </div>
  );
}
