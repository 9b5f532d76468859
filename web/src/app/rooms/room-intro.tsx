// The start of a conversation. Until someone writes, it suggests what to do next, which guides a new owner too.

import { t, tx } from "../../i18n";
import type { ActiveConversation, ChatSummary } from "../../types";
import { Icon, type IconName } from "../components/icon";
import { useNavigation } from "../navigation";
import { usePeople } from "../people/use-people";
import type { DialogName } from "../routing/route";

export function RoomIntro({ conversation, chat }: { conversation: ActiveConversation; chat: ChatSummary }) {
  const people = usePeople();
  const name = <bdi>{people.conversationName(conversation)}</bdi>;
  if ("person" in conversation.id || conversation.group)
    return <p class="history-start">{tx("shell-intro-direct", { name })}</p>;
  if (
    conversation.is_archived ||
    conversation.newer > 0 ||
    conversation.entries.some((entry) => entry.link !== null)
  )
    return <p class="history-start">{tx("shell-intro-start", { name })}</p>;
  return (
    <div class="room-intro">
      <h2>{tx("shell-intro-welcome", { name })}</h2>
      <p>{t("shell-intro-empty")}</p>
      <div>
        {chat.can_administer && chat.name === null && (
          <Step icon="edit" kind="chat_name" label={t("shell-intro-name")} />
        )}
        {chat.can_invite && <Step icon="link" kind="invite" label={t("shell-intro-invite")} />}
        {conversation.can_add_people && (
          <Step icon="add_person" kind="add_people" label={t("shell-intro-add")} />
        )}
        {chat.can_administer ? (
          <Step icon="hash" kind="default_rooms" label={t("shell-intro-defaults")} />
        ) : (
          !chat.external && <Step icon="hash" kind="browse" label={t("shell-intro-browse")} />
        )}
        {people.me()?.photo === null && (
          <Step icon="camera" kind="edit_profile" label={t("shell-intro-profile")} />
        )}
      </div>
    </div>
  );
}

function Step({ icon, kind, label }: { icon: IconName; kind: DialogName | "chat_name"; label: string }) {
  const { openDialog } = useNavigation();
  return (
    <button aria-haspopup="dialog" onClick={() => openDialog({ kind })}>
      <Icon name={icon} />
      {label}
    </button>
  );
}
