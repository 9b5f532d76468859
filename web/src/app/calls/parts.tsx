// What a call's screen and its dialogs share.

import type { JSX } from "preact";
import type { ConversationId } from "../../types";
import { Icon, type IconName } from "../components/icon";
import { store } from "../people/store";
import { usePeople } from "../people/use-people";
import { deepEqual } from "../util/deep-equal";

export function useName(id: ConversationId): string {
  const people = usePeople();
  const listed = store.conversations.find((conversation) => deepEqual(conversation.id, id));
  return listed ? people.conversationName(listed) : "";
}

export function Control({
  icon,
  label,
  style = "",
  onClick,
}: {
  icon: IconName;
  label: string;
  style?: string;
  onClick: () => void;
}): JSX.Element {
  return (
    <button class={`call-control ${style}`} onClick={onClick}>
      <Icon name={icon} />
      <span>{label}</span>
    </button>
  );
}
