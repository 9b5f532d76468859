// A room's name, topic and section, and who can enter it and post.

import type { JSX } from "preact";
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
import { deepEqual } from "../util/deep-equal";
import { useRoomRequest } from "./use-room-request";
import { DialogButton } from "./room-card";
import { toRoomName } from "./room-name";

interface Props {
  conversation: ActiveConversation;
  snapshot: Snapshot;
  onClose: () => void;
}

export function RoomSettingsDialog({ conversation, snapshot, onClose }: Props) {
  if (!("room" in conversation.id) || conversation.is_group_conversation) return null;
  const isModerator = conversation.role !== "member";
  return (
    <Dialog name={t("shell-room-settings")} variant="centered room-settings" onClose={onClose}>
      <h2>{t("shell-room-settings")}</h2>
      <TextsForm {...{ conversation, snapshot, onClose }} />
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

interface Texts {
  name: string;
  topic: string;
  section: string;
}

/** The name, the topic and the section. Only what the user has changed is saved. */
function TextsForm({ conversation, snapshot: { conversations, rooms }, onClose }: Props): JSX.Element {
  const { send } = useNavigation();
  const sectionRequest = useRoomRequest(rooms.status, onClose);
  const [edits, setEdits] = useState<Partial<Texts>>({});
  const current: Texts = {
    name: conversation.name,
    topic: conversation.topic,
    section: conversations.find((entry) => entry.is_active)?.section ?? "",
  };
  const texts = { ...current, ...edits };
  const isChanged = (field: keyof Texts): boolean => texts[field] !== current[field];
  const isModerator = conversation.role !== "member";
  const save = (event: Event): void => {
    event.preventDefault();
    if (sectionRequest.isPending) return;
    if (isChanged("topic")) send({ set_topic: texts.topic.trim() });
    if (isChanged("name")) send({ rename_room: toRoomName(texts.name) });
    if (isChanged("section")) sectionRequest.submit({ set_section: texts.section });
    else onClose();
  };
  const field = (name: keyof Texts, label: string, maxLength?: number): JSX.Element => (
    <label>
      <small>{label}</small>
      <input
        value={texts[name]}
        onInput={(event) => setEdits({ ...edits, [name]: event.currentTarget.value })}
        list={name === "section" ? "sections" : undefined}
        required={name === "name"}
        maxLength={maxLength}
        autocomplete="off"
      />
    </label>
  );
  return (
    <form onSubmit={save}>
      {!conversation.is_archived && field("topic", t("shell-topic"), TOPIC_BYTES_MAX)}
      {isModerator && !conversation.is_archived && field("section", t("section-label"), SECTION_CHARS_MAX)}
      {isModerator && field("name", t("shell-room-name"))}
      <datalist id="sections">
        {groupConversations(conversations).sections.map(({ key, name }) => (
          <option key={key} value={name} />
        ))}
      </datalist>
      {!deepEqual(texts, current) && (
        <button class="primary" aria-disabled={sectionRequest.isPending}>
          {t("composer-save")}
        </button>
      )}
      {sectionRequest.error}
    </form>
  );
}

function ModeratorSettings({ conversation, snapshot, onClose }: Props) {
  const { act, send } = useNavigation();
  const handlerFor = closeAndSend(onClose, send);
  const archiving = useRoomRequest(snapshot.rooms.status, onClose);
  const { rules } = conversation;
  const shownName = usePeople().conversationName(conversation);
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
